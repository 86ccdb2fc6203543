"""Redirects, digests, links, pipeline events and processors of failed runs (docs/notifications.md)."""

import email
import email.policy
import json
import signal
import socketserver

import cases
from harness import ServerTest, eventually, run_dkron
from receivers import Receiver, Smtp, open_web

PAYLOAD = '--webhook-payload={"news": "{{.News}}", "title": "{{.Title}}", "text": "{{.Output}}", "link": "{{.Link}}"}'


class Messages(ServerTest):
    def start(self, *arguments, **statuses):
        self.web = open_web(self, **statuses)
        self.url = f"http://127.0.0.1:{self.web.port}"
        self.s = self.server(arguments=[f"--webhook-endpoint={self.url}/hook", PAYLOAD, "--enable-prometheus",
                                        *arguments]).start()

    def message(self):
        return json.loads(self.web.get()[2])

    def dkron(self, *arguments):
        return run_dkron(*arguments, "--api-addr", self.s.address)

    def test_only_a_redirect_that_keeps_the_body_is_followed(self):
        login = (302, {"Location": "/login"})
        self.start(hook=[login, login, (307, {"Location": "/moved"})])
        tested = self.dkron("notify", "test")
        self.assertEqual(tested.returncode, 1)
        self.assertIn("status 302, a redirect", tested.stdout)
        self.s.set_job("job", "false")
        self.s.run("job")
        eventually(lambda: "\ndkron_notifications_lost_total 1\n" in self.s.call("GET", "/metrics").text, "given up")
        self.s.run("job")
        requests = [self.web.get() for _ in range(4)]
        self.assertEqual([path for path, _, _ in requests], ["/hook"] * 3 + ["/moved"])
        self.assertEqual(len({headers["webhook-id"] for _, headers, _ in requests}), 3)
        self.assertEqual(json.loads(requests[3][2])["title"], "job failed: exit code 1")

    def test_a_storm_is_one_message(self):
        self.start("--notify-digest=5s", "--ui-url=https://example.com/cron/ui/#/jobs")
        self.s.set_job("root", notify_on=["none"])
        for number in range(27):
            self.s.set_job(f"job{number}", parent_job="root", tags={"kind": "worker:1"})
        self.s.run("root")
        digest = self.message()
        self.assertEqual((digest["news"], digest["title"], digest["link"]),
                         ("digest", "27 jobs failed: no node with kind=worker is available",
                          "https://example.com/cron/ui/#/runs"))

    def test_a_pipeline_says_how_to_resume_it_and_that_it_has_recovered(self):
        self.start("--ui-url=https://example.com")
        fixed = self.s.directory / "fixed"
        self.s.set_job("export", notify_on=["pipeline_failed", "pipeline_recovered"])
        self.s.set_job("render", parent_job="export", notify_on=["none"],
                       executor_config={"shell": "true", "command": f"seq 50; test -e {fixed}"})
        self.s.set_job("send", parent_job="render", notify_on=["none"])
        for repair in ("resume", "mark", "later run"):
            fixed.unlink(missing_ok=True)
            self.s.run("export")
            failed = self.message()
            cause, blocked, advice, *output = failed["text"].splitlines()
            run = advice.split()[-1]
            self.assertIn("the step render failed", cause)
            self.assertEqual((blocked, output), ("Blocked: send", ["Last lines:", *map(str, range(41, 51))]))
            self.assertEqual(failed["link"], f"https://example.com/ui/#/jobs/export/show/pipeline?id={run}")
            fixed.touch()
            done = self.dkron(*{"resume": advice.split("dkron ")[1].split(), "later run": ["job", "run", "export"],
                                "mark": ["pipeline", "mark", "render", "--done", "--reason=by hand"]}[repair])
            self.assertEqual(done.returncode, 0, done.stderr)
            recovered = self.message()
            self.assertEqual(recovered["news"], "pipeline_recovered")
            self.assertEqual("still unsuccessful" in recovered["text"], repair == "later run")
            # Repeating a step of a successful run is no recovery.
            self.assertEqual(self.dkron("pipeline", "resume", "export", "--from=send", "--wait").returncode, 0)

    def test_a_root_without_children_reports_its_own_results(self):
        self.start()
        for command, event in (("false", "failure"), ("true", "recovery")):
            self.s.set_job("alone", command, notify_on=["pipeline_failed", "pipeline_recovered"])
            self.s.run("alone")
            self.assertEqual(self.message()["news"], event)

    def test_a_corrected_address_gets_the_pending_message(self):
        self.start(typo=[503] * 100)
        self.s.set_job("job", "false", metadata={"notify_webhook": self.url + "/typo"})
        self.s.run("job")
        first = self.web.get()
        self.s.set_job("job", "false", metadata={"notify_webhook": self.url + "/right"})
        second = eventually(lambda: (request := self.web.get())[0] == "/right" and request, "the new address")
        self.assertEqual(first[1]["webhook-id"], second[1]["webhook-id"])

    def test_processors_deliver_the_original_output_after_a_crash(self):
        web = open_web(self, slack=[503] * 100)
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        mail.server.refusals = {"RCPT TO:<a@example.com>": [b"450 not now\r\n"] * 100}
        s = self.server()
        (s.directory / "config").mkdir()
        for name, entry in (("slack", {"webhook_url": f"http://127.0.0.1:{web.port}/slack"}),
                            ("email", {"host": "127.0.0.1", "port": mail.port, "from": "cron@example.com"})):
            (s.directory / f"config/dkron-processor-{name}.json").write_text(json.dumps({"ops": entry}))
        s.start().set_job("job", "sh -c 'echo broken; false'", processors={
            "slack": {"team": "ops"}, "email": {"provider": "ops", "emails": "a@example.com"}, "log": {}})
        s.run("job")
        first = web.get()
        self.assertEqual(s.executions("job")[0]["output"], "Output in dkron log")
        self.assertEqual(s.call("DELETE", "/v1/jobs/job").status, 200)
        s.process.send_signal(signal.SIGKILL)
        s.wait_exit()
        web.take_all()
        web.server.statuses = mail.server.refusals = {}
        s.start()
        second = web.get()
        self.assertEqual(first[1]["webhook-id"], second[1]["webhook-id"])
        self.assertIn("broken", json.loads(second[2])["attachments"][0]["text"])
        self.assertIn("broken", email.message_from_string(mail.get()[1], policy=email.policy.default).get_content())

    def test_settings_that_could_not_work_are_refused(self):
        for setting, error in (("notify-findings=true", "requires webhook-endpoint"),
                               ("notify-findings=ops@example.com", "requires mail-host"),
                               ("notify-findings=hooks.example.com/x", "must list"),
                               ("heartbeat-url=example.com", "must be an http"),
                               ("notify-digest=2h", "from 1s to 1h"), ("ui-url=https://a:b@example.com", "a user")):
            with self.subTest(setting):
                checked = run_dkron("agent", "--check-config", "--" + setting)
                self.assertEqual(checked.returncode, 1)
                self.assertIn(error, checked.stderr)


if __name__ == "__main__":
    cases.main()
