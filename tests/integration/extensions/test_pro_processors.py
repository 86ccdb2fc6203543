"""The processors elasticsearch, email and slack. Email goes to aiosmtpd, and the others to a stand-in web server."""

import base64
import email
import email.policy
import json
import signal
import socketserver
import subprocess
import time

import cases
from harness import ROOT, ServerTest, eventually
from receivers import Receiver, Smtp, open_web


class ProProcessors(ServerTest):
    def setUp(self):
        self.s = self.server()
        self.files = self.s.directory / "config"
        self.files.mkdir()

    def write(self, processor, entries):
        (self.files / f"dkron-processor-{processor}.json").write_text(json.dumps(entries))

    def output_of(self, command, **processors):
        self.s.set_job("job", executor_config={"command": command, "shell": "true"}, processors=processors)
        self.s.run("job")
        return max(self.s.executions("job"), key=lambda execution: execution["group"])["output"]

    def test_email_reports_failures_and_on_request_successes(self):
        smtp = self.enterContext(subprocess.Popen(
            ["/usr/bin/python3", "-B", ROOT / "tests/integration/support/smtp_server.py"], stdout=subprocess.PIPE))
        self.addCleanup(smtp.kill)
        self.write("email", {"Ops": {"host": "127.0.0.1", "port": json.loads(smtp.stdout.readline()), "username": "u",
                                     "password": "p", "from": "cron@example.com", "subjectPrefix": "[Staging] "}})
        self.s.start()
        settings = {"provider": "Ops", "emails": "a@example.com, b@example.com", "forward": "true"}
        self.assertEqual(self.output_of("echo quiet", email={**settings, "forward": "false"}), "quiet\n")
        for command, more, subject in (("echo loud; exit 1", {}, "failed"),
                                       ("echo loud", {"onSuccess": "true"}, "succeeded")):
            self.assertIn("loud", self.output_of(command, email={**settings, **more}))
            mail = json.loads(smtp.stdout.readline())
            self.assertEqual((mail["login"], mail["to"]), (["PLAIN", "u", "p"], ["a@example.com", "b@example.com"]))
            message = email.message_from_string(mail["content"], policy=email.policy.default)
            self.assertEqual(message["Subject"], f"[Staging] [Dkron] job {subject} execution report")
            self.assertIn("loud", message.get_content())

    def test_slack_gets_text_as_text_and_its_file_is_reloaded(self):
        web = open_web(self, hook=[429], gone=[404])
        self.s.start()
        job = {"name": "job", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"},
               "processors": {"slack": {"team": "ops"}}}
        self.assertIn("no file dkron-processor-slack.yml",
                      self.s.call("POST", "/v1/jobs", job).headers["X-Dkron-Warning"])
        url = f"http://127.0.0.1:{web.port}/"
        self.write("slack", {"ops": {"webhook_url": url + "hook", "bot_name": "Cron"},
                             "old": {"webhook_url": url + "gone"}})
        self.s.process.send_signal(signal.SIGHUP)
        eventually(lambda: not self.s.call("POST", "/v1/jobs", job).headers["X-Dkron-Warning"], "the file is read")

        settings = {"team": "ops", "channel": "#cron"}
        self.assertIn("x" * 5000, self.output_of("printf %5000s | tr ' ' x; echo '<!all> ```'; exit 1", slack=settings))
        refused, accepted = (json.loads(web.get()[2]) for _ in range(2))
        self.assertEqual(refused, accepted)
        attachment = accepted["attachments"][0]
        self.assertEqual((accepted["username"], accepted["channel"], attachment["color"]), ("Cron", "#cron", "danger"))
        self.assertIn("&lt;!all&gt;", attachment["text"])
        self.assertEqual(attachment["text"].count("```"), 2)
        self.assertIn("kept", self.output_of("echo kept; exit 1", slack={"team": "old"}))
        self.s.wait_log("A processor failed.*status 404")

    def test_slack_waits_out_throttling(self):
        web = open_web(self, hook=[429, 429, 429, (429, {"Retry-After": "11"})], busy=[(429, {"Retry-After": "100"})])
        self.write("slack", {team: {"webhook_url": f"http://127.0.0.1:{web.port}/{team}"} for team in ("hook", "busy")})
        self.s.start()
        began = time.monotonic()
        self.assertIn("kept", self.output_of("echo kept", slack={"team": "hook", "onSuccess": "true"}))
        self.assertEqual(len({web.get()[2] for _ in range(5)}), 1)
        self.assertGreater(time.monotonic() - began, 11)
        self.assertNotIn("A processor failed", self.s.log())

        self.s.set_job("job", "true", processors={"slack": {"team": "busy", "onSuccess": "true"}})
        self.s.run("job", wait=False)
        web.get()
        self.assertEqual(self.s.stop(), 0)  # Its deadline is shorter than the wait.
        self.assertRegex(self.s.log(), "A processor failed.*status 429")

    def test_email_is_sent_again_after_a_temporary_refusal(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        mail.server.refusals = {"RCPT TO:<a@example.com>": [b"450 4.2.1 too many messages\r\n"]}
        self.write("email", {"ops": {"host": "127.0.0.1", "port": mail.port, "from": "cron@example.com"}})
        self.s.start()
        self.output_of("echo out", email={"provider": "ops", "emails": "a@example.com", "onSuccess": "true"})
        self.assertEqual(mail.get()[0][1:], ["RCPT TO:<a@example.com>"])

        mail.server.drops_after_data = True
        self.output_of("echo out", email={"provider": "ops", "emails": "a@example.com", "onSuccess": "true"})
        self.s.wait_log("A processor failed")
        self.assertEqual(len(mail.take_all()), 1)

    def test_elasticsearch_fails_over_and_keeps_credentials_from_a_jobs_url(self):
        web, other = open_web(self), open_web(self)
        self.write("elasticsearch", {"logs": {"url": f"http://{self.s.ip}:1, http://127.0.0.1:{web.port}/",
                                              "index": "cron", "index_date_format": "2006", "username": "u",
                                              "password": "p"}})
        self.s.start()
        self.output_of(r"printf 'a\377'", elasticsearch={"config": "logs", "url": f"http://127.0.0.1:{other.port}"})
        path, headers, body = web.get()
        document = json.loads(body)
        self.assertTrue(path.startswith(f"/cron-{document['@timestamp'][:4]}/_create/"), path)
        self.assertEqual(headers["Authorization"], "Basic " + base64.b64encode(b"u:p").decode())
        self.assertEqual((document["job_name"], document["output"], document["success"]), ("job", "a\ufffd", True))
        self.output_of("true", elasticsearch={"url": f"http://127.0.0.1:{other.port}", "index": "own"})
        path, headers, _ = other.get()
        self.assertEqual((path.split("/")[1], headers.get("Authorization")), ("own", None))


if __name__ == "__main__":
    cases.main()
