"""An incident opens and resolves at each kind of receiver (docs/reference/receivers.md).

Alertmanager is real. So is ntfy, which is not in Debian 12 and takes part only in `./dev test peers`.
"""

import base64
import email
import email.policy
import hmac
import json
import os
import pathlib
import socketserver
import subprocess

import cases
from harness import ServerTest, eventually, http
from receivers import Discord, Mattermost, PagerDuty, Receiver, Slack, Smtp, Teams, open_service, open_web

CHATS = {"slack": Slack, "discord": Discord, "mattermost": Mattermost, "teams": Teams}
SIGNING_KEY = b"the key that signs the webhook.."
TOPIC = "s3cret-topic"
LINK = "https://cron.example.com/ui/#/"
# The last line also becomes a part of the title.
LAST_LINE = '<!channel> @all @everyone <@123> <https://a.example|b> ``` *bold* [c](d) =?UTF-8?q?x?= "THE-END'
OUTPUT = ("&<`\u20ac" * 500 + "\n```\n@here *bold*\r\nBcc: x@example.com\n.\n\x1b[31m\0").encode() + b"\xff\n"


class Receivers(ServerTest):
    def setUp(self):
        self.smtp = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        self.s = self.server(arguments=[
            "--cluster-name=prod", "--ui-url=https://cron.example.com", "--mail-host=127.0.0.1",
            f"--mail-port={self.smtp.port}", "--mail-from=dkron@example.com"]).start()
        self.chats = {name: open_service(self, service) for name, service in CHATS.items()}
        self.pagerduty = open_service(self, PagerDuty)

    def add(self, name, url, **settings):
        answer = self.s.call("PUT", f"/v1/destinations/{name}",
                             {"format": name, "url": url, "events": ["owed", "job"], **settings})
        self.assertEqual(answer.status, 200, answer.text)

    def send_test(self, name):
        answer = self.s.call("POST", f"/v1/destinations/{name}/test")
        self.assertEqual(answer.status, 200, answer.text)
        self.assertNotIn("s3cret", answer.text)
        return answer.text

    def start_program(self, health_url, *command):
        log = self.s.directory / f"{pathlib.Path(command[0]).name}.log"
        process = self.enterContext(subprocess.Popen(command, stdout=self.enterContext(log.open("w")),
                                                     stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)

        def is_ready():
            self.assertIsNone(process.poll(), log.read_text())
            try:
                return http("GET", health_url).status == 200
            except OSError:
                return False

        eventually(is_ready, f"{command[0]} is ready")

    def start_alertmanager(self):
        """Returns a function that lists its firing alerts."""
        address, config = f"{self.s.ip}:9093", self.s.directory / "alertmanager.yml"
        config.write_text("route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        self.start_program(f"http://{address}/-/ready", "prometheus-alertmanager", f"--config.file={config}",
                           f"--storage.path={self.s.directory}/alertmanager", f"--web.listen-address={address}",
                           "--cluster.listen-address=")
        self.add("alertmanager", f"http://{address}")
        return lambda: http("GET", f"http://{address}/api/v2/alerts").json

    def start_ntfy(self):
        """Returns a function that lists the messages of its topic, or None without ntfy."""
        if "DKRON_PEERS" not in os.environ:
            return None
        address, config, token = f"{self.s.ip}:2586", self.s.directory / "ntfy.yml", "tk_s3cret" + "0" * 23
        # The user has no password that works: this has only the form of a bcrypt hash.
        config.write_text(json.dumps({
            "listen-http": address, "auth-file": f"{self.s.directory}/ntfy.db", "auth-default-access": "read-only",
            "auth-users": ["dkron:$2a$10$" + "a" * 53 + ":admin"], "auth-tokens": [f"dkron:{token}"],
            "visitor-request-limit-burst": 10000}))
        self.start_program(f"http://{address}/v1/health", f"{os.environ['DKRON_PEERS']}/ntfy/bin/ntfy", "serve",
                           f"--config={config}")
        self.add("ntfy", f"http://{address}/{TOPIC}")
        self.assertIn("status 403", self.send_test("ntfy"))
        self.add("ntfy", f"http://{address}/{TOPIC}", key=token)
        return lambda: list(map(json.loads, http("GET", f"http://{address}/{TOPIC}/json?poll=1").body.splitlines()))

    def next_mail(self):
        envelope, content = self.smtp.get()
        self.assertEqual(envelope[1:], ["RCPT TO:<a@example.com>", "RCPT TO:<b@example.com>"])
        return email.message_from_string(content, policy=email.policy.default)

    def next_webhook(self, web):
        _, headers, body = web.get()
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.{body}".encode()
        self.assertEqual(headers["webhook-signature"],
                         "v1," + base64.b64encode(hmac.digest(SIGNING_KEY, signed, "sha256")).decode())
        return json.loads(body)

    def check_chats_show_the_failure(self):
        for name, chat in self.chats.items():
            shown = chat.get()
            self.assertEqual(shown.mentions, [], name)
            for part in ("prod: ", "export", "@here *bold*", "THE-END", LINK):
                self.assertIn(part, shown.text, name)
            for markup in ("*bold*", "[c](d)", "@here", "`"):
                self.assertNotIn(markup, shown.prose, name)
            for rewritten in ("RESOLVED", "\n@channel", "[b](", "\x1b"):
                self.assertNotIn(rewritten, shown.text, name)

    @cases.takes(30)
    def test_an_incident_with_hostile_output_opens_and_resolves_everywhere(self):
        firing, pushed = self.start_alertmanager(), self.start_ntfy()
        for name, chat in self.chats.items():
            self.add(name, chat.url)
        self.add("pagerduty", self.pagerduty.url, key=PagerDuty.KEY)
        self.add("email", "a@example.com, b@example.com")
        web, templated = open_web(self), open_web(self)
        key = "whsec_" + base64.b64encode(SIGNING_KEY).decode()
        self.add("webhook", f"http://127.0.0.1:{web.port}/hook", key=key)
        self.add("templated", f"http://127.0.0.1:{templated.port}/hook", key=key, format="webhook",
                 template='{"body": "{{.State}}: {{.Output}}"}')
        output, fixed = self.s.directory / "output", self.s.directory / "fixed"
        output.write_bytes(OUTPUT + LAST_LINE.encode())
        self.s.set_job("export", executor_config={
            "shell": "true", "command": f"test -e {fixed} || {{ cat {output}; exit 2; }}"})

        self.s.run("export")
        opened = self.next_webhook(web)
        self.assertEqual((opened["state"], opened["cluster"], opened["jobs"], opened["test"]),
                         ("open", "prod", ["export"], False))
        self.assertIn(LAST_LINE, opened["output"])
        self.assertEqual(self.next_webhook(templated), {"body": "open: " + opened["output"]})
        self.check_chats_show_the_failure()
        trigger = self.pagerduty.get()
        self.assertEqual((trigger["event_action"], trigger["dedup_key"]), ("trigger", opened["key"]))
        self.assertIn(LAST_LINE, trigger["payload"]["custom_details"]["output"])
        [alert] = eventually(firing, "Alertmanager has the alert")
        self.assertEqual(alert["labels"], {"alertname": "DkronIncident", "cluster": "prod", "incident": opened["key"]})
        self.assertIn(LAST_LINE, alert["annotations"]["output"])
        first_mail = self.next_mail()
        self.assertIn(f"[{opened['severity'].upper()}] prod: ", first_mail["Subject"])
        self.assertIn(LAST_LINE, first_mail.get_content())
        self.assertIsNone(first_mail["Bcc"])
        if pushed:
            [push] = eventually(pushed, "ntfy has the message")
            self.assertIn(LAST_LINE, push["message"])
            self.assertEqual(push["click"], opened["link"])

        fixed.touch()
        self.s.run("export")
        resolved = self.next_webhook(web)
        self.assertEqual((resolved["state"], resolved["key"], resolved["since"]),
                         ("resolved", opened["key"], opened["since"]))
        for name, chat in self.chats.items():
            self.assertIn("RESOLVED", chat.get().text[:20], name)
        self.assertEqual(self.pagerduty.get()["event_action"], "resolve")
        eventually(lambda: not firing(), "Alertmanager has resolved the alert")
        last_mail = self.next_mail()
        self.assertIn("[RESOLVED] prod: ", last_mail["Subject"])
        self.assertEqual(last_mail["References"].split(), first_mail["References"].split())
        self.assertNotEqual(last_mail["Message-ID"], first_mail["Message-ID"])
        if pushed:
            [replacement] = eventually(lambda: pushed()[1:], "ntfy has the resolution")
            self.assertTrue(replacement["title"].startswith("[RESOLVED] prod: "), replacement)
            self.assertEqual(replacement["sequence_id"], push["sequence_id"])

    def test_a_test_is_marked_and_leaves_no_alert_open(self):
        firing = self.start_alertmanager()
        self.assertIn("status 200", self.send_test("alertmanager"))
        self.assertEqual(firing(), [])
        self.add("pagerduty", self.pagerduty.url, key=PagerDuty.KEY)
        self.send_test("pagerduty")
        self.assertTrue(self.pagerduty.get()["payload"]["summary"].startswith("[TEST] prod: "))
        self.assertEqual(self.pagerduty.get()["event_action"], "resolve")
        for name, chat in self.chats.items():
            self.add(name, chat.url)
            self.send_test(name)
            self.assertIn("TEST", chat.get().text[:20], name)

    def test_a_wrong_address_is_reported_without_its_secret(self):
        for name, status in {"slack": 404, "discord": 404, "mattermost": 400, "teams": 401}.items():
            self.add(name, self.chats[name].url + "x")
            self.assertIn(f"status {status}", self.send_test(name))
        self.add("pagerduty", self.pagerduty.url, key=PagerDuty.KEY[:-1] + "x")
        self.assertIn("Invalid routing key", self.send_test("pagerduty"))


if __name__ == "__main__":
    cases.main()
