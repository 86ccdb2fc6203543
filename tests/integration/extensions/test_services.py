"""dkron with real outside services on loopback: rsyslog, an SMTP server, and web servers."""

import email
import email.policy
import http.server
import json
import re
import select
import shutil
import socket
import subprocess

import cases
from harness import DEADLINE_S, ROOT, ServerTest, eventually
from receivers import Receiver, WebServer, open_web

RSYSLOG_CONFIG = """
module(load="imtcp")
template(name="plain" type="string" string="%syslogtag%|%msg:2:$%\\n")
input(type="imtcp" address="{ip}" port="0" listenPortFileName="{directory}/port" ruleset="jobs")
ruleset(name="jobs") {{ action(type="omfile" file="{directory}/messages" template="plain") }}
"""


class LargeResponse(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.received.put(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Encoding", "UTF-8")
        self.end_headers()
        self.wfile.write(b"." * (30 << 20) + b"finished")

    def log_message(self, *args):
        pass


class Services(ServerTest):
    def start_program(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def read_json_line(self, process):
        self.assertTrue(select.select([process.stdout], [], [], DEADLINE_S)[0], "the program printed nothing")
        return json.loads(process.stdout.readline())

    def start_rsyslog(self, server):
        """Returns its address."""
        directory = server.directory
        (directory / "rsyslog.conf").write_text(RSYSLOG_CONFIG.format(ip=server.ip, directory=directory))
        program = shutil.which("rsyslogd") or "/usr/sbin/rsyslogd"
        self.start_program(program, "-n", "-iNONE", "-f", directory / "rsyslog.conf")
        port = directory / "port"
        address = (server.ip, int(eventually(lambda: port.exists() and port.read_text(), "rsyslog has a port")))

        def accepts():
            with socket.socket() as probe:
                return probe.connect_ex(address) == 0

        eventually(accepts, "rsyslog listens")
        return "tcp://%s:%d" % address

    def test_rsyslog_stores_a_long_output_completely(self):
        s = self.server().start()
        address = self.start_rsyslog(s)
        messages = s.directory / "messages"
        output = "\n".join(f"<{n}> größe" for n in range(5000))
        (s.directory / "output").write_text(output + "\n", encoding="utf-8")

        def stored(tag):
            text = messages.read_text(encoding="utf-8", errors="replace") if messages.exists() else ""
            parts = re.findall(rf"(?m)^{re.escape(tag)}\[\d+\]:\|\((\d+)/(\d+)\) (.*)\n", text)
            return parts and parts[-1][0] == parts[-1][1] and "".join(part[2] for part in parts)

        for framing in ("octet-counting", "newline"):
            s.set_job("job", f"cat {s.directory}/output",
                      processors={"syslog": {"address": address, "framing": framing, "tag": f"by {framing}"}})
            s.run("job")
            text = eventually(lambda: stored(f"by_{framing}"), "the last part is stored")
            self.assertTrue(text.replace("#012", "\n") == output, framing)

    def test_mail_logs_in_and_reaches_every_recipient(self):
        smtp = self.start_program("/usr/bin/python3", "-B", ROOT / "tests/integration/support/smtp_server.py")
        port = self.read_json_line(smtp)
        prefix = "[Überwachung der nächtlichen Läufe, Rechenzentrum Köln-Süd] "
        s = self.server(environment={"TZ": "Asia/Tokyo"}, arguments=[
            "--mail-host=127.0.0.1", f"--mail-port={port}", "--mail-username=u", "--mail-password=p",
            "--mail-from=Zeitpläne <dkron@example.com>", f"--mail-subject-prefix={prefix}",
            '--mail-payload={{(.StartTime.Add 1e9).Local.Format "-0700 MST"}}']).start()
        s.set_job("job", owner_email='"Müller, Jürg" <j@example.com>; ops@example.com')
        s.run("job")
        mail = self.read_json_line(smtp)
        self.assertEqual((mail["login"], mail["to"]), (["PLAIN", "u", "p"], ["j@example.com", "ops@example.com"]))
        message = email.message_from_string(mail["content"], policy=email.policy.default)
        self.assertEqual(message["Subject"], prefix + "Success job execution report")
        self.assertEqual([message[name].addresses[0].display_name for name in ("From", "To")],
                         ["Zeitpläne", "Müller, Jürg"])
        self.assertEqual(message.get_content().strip(), "+0900 JST")

    def test_webhooks_send_valid_json_through_the_proxy(self):
        proxy = open_web(self)
        s = self.server(name='a"b', environment={"HTTP_PROXY": f"127.0.0.1:{proxy.port}", "NO_PROXY": "other.invalid"},
                        arguments=["--webhook-endpoint=http://hooks.invalid/end",
                                   '--webhook-payload={"text":"{{.Output}}"}',
                                   "--pre-webhook-endpoint=http://hooks.invalid/begin",
                                   '--pre-webhook-payload={"text":"{{.NodeName}}"}']).start()
        output = 'say "hi"\n\x1b[0m C:\\new'
        (s.directory / "output").write_text(output)
        s.set_job("job", f"cat {s.directory}/output")
        s.run("job")
        texts = {url: json.loads(body)["text"] for url, _, body in (proxy.get(), proxy.get())}
        self.assertEqual(texts, {"http://hooks.invalid/begin": 'a"b', "http://hooks.invalid/end": output})

    def test_an_http_job_sends_and_reads_whole_bodies(self):
        web = Receiver(self, WebServer(("127.0.0.1", 0), LargeResponse))
        s = self.server().start()
        s.set_job("job", executor="http", executor_config={
            "method": "POST", "url": f"http://127.0.0.1:{web.port}/", "body": "0123456789",
            "headers": '["Content-Length: 3"]', "expectBody": "finished$"})
        s.run("job")
        self.assertEqual(web.get(), b"0123456789")
        execution = s.wait_finished("job")[0]
        self.assertTrue(execution["success"], execution["output"][-300:])


if __name__ == "__main__":
    cases.main()
