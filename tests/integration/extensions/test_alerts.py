"""Failure thresholds, short runs, webhook-notify-on and sample notifications (docs/notifications.md)."""

import json
import socketserver

import cases
from harness import ServerTest, eventually, run_dkron
from receivers import Receiver, Smtp, open_web


class Alerts(ServerTest):
    def start(self, *arguments, **statuses):
        self.web = open_web(self, **statuses)
        self.url = f"http://127.0.0.1:{self.web.port}"
        self.node = self.server(arguments=[f"--webhook-endpoint={self.url}/hook",
                                           "--webhook-payload={{.News}} {{.Output}}", *arguments]).start()

    def expect(self, name, results, events, **fields):
        """Runs a job once for each exit code. An unwanted event takes the place of the next expected one."""
        for number, (code, event) in enumerate(zip(results, events.split(), strict=True)):
            self.node.set_job(name, f"sh -c 'echo {name}{number}; exit {code}'", **fields)
            self.node.run(name)
            if event != "-":
                words = self.web.get()[2].split()
                self.assertEqual((words[0], words[-1]), (event, f"{name}{number}"))

    def notify(self, *arguments, token=""):
        return run_dkron("notify", "test", *arguments,
                         environment={"DKRON_API_ADDR": self.node.address, "DKRON_TOKEN": token})

    def test_thresholds(self):
        self.start()
        self.expect("flaky", "11011110", "- - - - - failure failure recovery", notify_after_failures=3,
                    notify_on=["failure", "recovery"], retries=1, retry={"delay": "1ms"})
        self.assertFalse(self.node.get("/v1/jobs/flaky")["disabled"])
        self.expect("slow", "0", "-", notify_on=["too_short"], too_short_under="1us")
        self.expect("quick", "10", "- too_short", notify_on=["too_short"], too_short_under="1h")
        with self.assertRaisesRegex(AssertionError, "must be set together"):
            self.node.set_job("bad", too_short_under="1s")

    def test_webhook_notify_on(self):
        self.start("--webhook-notify-on=change")
        self.expect("a", "0011001", "- - failure - success - failure")
        self.expect("b", "101110", "- - - failure - success", notify_after_failures=2)
        self.start("--webhook-notify-on=success")
        self.expect("a", "10", "- success")
        self.start("--webhook-notify-on=failure")
        self.expect("a", "011", "- failure failure")
        self.node.set_job("own", metadata={"notify_webhook": self.url + "/own"})
        self.node.run("own")
        self.assertEqual(self.web.get()[0], "/own")
        self.assertIn("use always, success", run_dkron("agent", "--check-config", "--webhook-notify-on=often").stderr)

    def test_samples(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        self.start("--mail-host=127.0.0.1", f"--mail-port={mail.port}", "--mail-from=dkron@example.com", hook=[503])
        result = self.notify("--format=json")
        self.assertEqual(result.returncode, 1)
        self.assertEqual([(one["target"], one["ok"]) for one in json.loads(result.stdout)],
                         [("dkron@example.com", True), (self.url, False)])
        self.assertIn("status 503", result.stdout)
        self.assertIn("Test dkron-test", mail.get()[1])
        self.assertTrue(self.web.get()[2].startswith("test This is a test"))
        self.assertEqual(self.notify("--email=jo@example.com").returncode, 0)
        self.assertIn("RCPT TO:<jo@example.com>", mail.get()[0])
        self.assertIn("list of addresses", self.notify("--email=not an address").stderr)
        self.node.set_job("job", notify_on=["none"], processors={"slack": {"team": "nobody"}})
        self.assertRegex(self.notify("job").stdout, r"webhook .* ok .*\nslack processor +nobody +failed")
        self.assertIn("not found", self.notify("missing").stderr)

    def test_a_team_sees_no_response_body(self):
        self.start("--acl-enabled")
        call = self.node.call
        admin = eventually(lambda: call("POST", "/v1/acl/bootstrap").json.get("secret"), "the first token")
        headers = {"Authorization": "Bearer " + admin}
        rule = {"capabilities": ["read", "write"], "processors": ["webhook"]}
        call("PUT", "/v1/acl/policies/team", {"job": {"job*": rule}}, headers)
        team = call("POST", "/v1/acl/tokens", {"policies": ["team"]}, headers).json["secret"]
        call("POST", "/v1/jobs", {"name": "job", "schedule": "@manually",
                                  "metadata": {"notify_webhook": self.node.address + "/v1/jobs"}}, headers)
        self.assertRegex(self.notify("job", token=admin).stdout, r"status 401: \S")
        self.assertRegex(self.notify("job", token=team).stdout, r"status 401\n")
        self.assertIn("permission denied", self.notify(token=team).stderr)

    def test_executor_schemas(self):
        shell = {one["id"]: one for one in self.server().start().get("/v1/plugins/executors")}["shell"]
        self.assertEqual((shell["name"], shell["schema"]["required"]), ("shell", ["command"]))
        self.assertEqual(shell["schema"]["properties"]["shell"]["type"], "boolean")


if __name__ == "__main__":
    cases.main()
