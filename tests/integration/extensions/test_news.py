"""What leaves the cluster: outputs through processors, and notifications by mail, webhook and Cronitor."""

import contextlib
import hashlib
import hmac
import json
import os
import socket
import socketserver
import time

import cases
from cluster import ClusterTest
from harness import DEADLINE_S, ServerTest, eventually
from hooks import wait_queue
from receivers import Receiver, Smtp, open_web


class Silent(socketserver.BaseRequestHandler):
    """Takes connections and says nothing until the client goes."""

    def handle(self):
        self.server.received.put(self.client_address)
        with contextlib.suppress(ConnectionResetError):
            while self.request.recv(65536):
                pass


class News(ServerTest):
    def web(self, **statuses):
        return open_web(self, **statuses)

    def test_outputs_go_through_the_processors_of_the_job(self):
        s = self.server().start()
        s.set_job("files", command="echo out", processors={"files": {"log_dir": "logs"}, "nonsense": {}})
        s.run("files")
        execution = s.executions("files")[0]
        path = f"logs/{execution['id']}.log"
        self.assertEqual(execution["output"].splitlines(),
                         [path, 'dkron: the processor "nonsense" is not available on the leader'])
        self.assertEqual((s.directory / path).read_text(), "out\n")
        s.set_job("log", command="echo out", processors={"log": {}})
        s.run("log")
        self.assertEqual(s.executions("log")[0]["output"], "Output in dkron log")
        s.set_job("both", command="echo out", processors={"log": {}, "files": {"log_dir": "logs", "forward": "true"}})
        s.run("both")
        self.assertEqual(s.executions("both")[0]["output"], "Output in dkron log")

    def test_a_processor_that_fails_or_hangs_costs_no_record(self):
        s = self.server().start()
        (s.directory / "file").write_text("")
        s.set_job("broken", command="echo out", processors={"files": {"log_dir": "file"}})
        s.run("broken")
        self.assertEqual(s.executions("broken")[0]["output"], "out\n")
        s.wait_log(r'agent: A processor failed" .*processor=files')
        os.mkfifo(s.directory / "1.log")
        # A server that takes the connection and reads nothing.
        silent = socketserver.TCPServer(("127.0.0.1", 0), None)
        self.addCleanup(silent.server_close)
        s.set_job("hangs", command="yes", executor_config={"command": "head -c 250000 /dev/zero"},
                  processors={"fluent": {"address": f"127.0.0.1:{silent.server_address[1]}"}})
        s.run("hangs")
        self.assertEqual(s.get("/v1/jobs/hangs")["success_count"], 1)

    def test_a_destination_that_hangs_holds_up_only_the_runs_that_go_to_it(self):
        s = self.server().start()
        # Its queue of connections is full, so further ones wait to be made.
        full = socket.create_server(("127.0.0.1", 0), backlog=0)
        self.addCleanup(full.close)
        for _ in range(4):
            waiting = socket.socket()
            self.addCleanup(waiting.close)
            waiting.setblocking(False)
            waiting.connect_ex(full.getsockname())
        s.set_job("hangs", processors={"fluent": {"address": f"127.0.0.1:{full.getsockname()[1]}"}})
        s.set_job("goes", processors={"files": {"log_dir": "logs"}})
        for _ in range(4):
            s.run("hangs", wait=False)
        for _ in range(3):
            s.run("goes")
        self.assertEqual(s.finished("hangs"), [])
        self.assertEqual(len(list((s.directory / "logs").iterdir())), 3)

    def test_a_mail_server_that_hangs_delays_no_webhook(self):
        web = self.web()
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Silent))
        s = self.server(arguments=[
            "--mail-host=127.0.0.1", f"--mail-port={mail.port}", "--mail-from=dkron@example.com",
            f"--webhook-endpoint=http://127.0.0.1:{web.port}/end", "--webhook-payload={{.JobName}}",
            f"--pre-webhook-endpoint=http://127.0.0.1:{web.port}/begin", "--pre-webhook-payload={{.JobName}}"]).start()
        s.set_job("mails", owner_email="a@example.com")
        for _ in range(8):
            s.run("mails")
        for _ in range(2):
            mail.get()
        s.set_job("hooks")
        s.run("hooks")
        told = [web.get() for _ in range(18)]
        self.assertEqual({path for path, _, body in told if body == "hooks"}, {"/begin", "/end"})
        self.assertTrue(mail.received.empty(), "the first mails were given up meanwhile")

    def test_a_webhook_tells_when_a_run_begins_and_ends(self):
        web = self.web(end=[503])
        s = self.server(arguments=[
            f"--webhook-endpoint=http://127.0.0.1:{web.port}/end", "--webhook-headers=X-Link: https://a:1",
            '--webhook-payload={"text":{{json .Output}},"ok":{{.IsSuccess}},"try":{{.Attempt}}}',
            f"--pre-webhook-endpoint=http://127.0.0.1:{web.port}/begin", "--pre-webhook-payload={{.JobName}}"]).start()
        s.set_job("hook", executor_config={"command": "echo 'a \"b\"'; exit 1", "shell": "true"}, retries=1)
        s.run("hook")
        began = web.get()
        self.assertEqual((began[0], began[2]), ("/begin", "hook"))
        told = [web.get() for _ in range(3)]  # The second attempt begins; its end, twice because of the 503.
        ends = [t for t in told if t[0] == "/end"]
        self.assertEqual(len(ends), 2, told)
        self.assertEqual(ends[0][1]["X-Link"], "https://a:1")
        self.assertEqual(ends[0][1]["Content-Type"], "application/json")
        self.assertEqual(json.loads(ends[0][2]), {"text": 'exit status 1\na "b"\n', "ok": False, "try": 2})

    def test_a_webhook_waits_out_throttling_and_a_lost_one_is_counted(self):
        web = self.web(hook=[(429, {"Retry-After": "5"}), 200, 404])
        s = self.server(arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/hook", "--enable-prometheus",
                                   "--webhook-payload={{.ExecutionID}}"]).start()
        s.set_job("hook")
        began = time.monotonic()
        s.run("hook")
        self.assertEqual(web.get()[2], web.get()[2])
        self.assertGreater(time.monotonic() - began, 5)
        self.assertIn("\ndkron_notifications_lost_total 0\n", s.call("GET", "/metrics").text)
        s.run("hook")
        eventually(lambda: "\ndkron_notifications_lost_total 1\n" in s.call("GET", "/metrics").text, "it is counted")

    def test_a_template_that_does_not_parse_is_told_at_the_start_and_in_place_of_its_text(self):
        web = self.web()
        s = self.server(arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/end",
                                   "--webhook-payload={{.JobName"]).start()
        s.wait_log("Invalid template.*webhook-payload")
        s.set_job("job")
        s.run("job")
        self.assertTrue(s.finished("job")[0]["success"])
        self.assertIn("Failed to parse template", web.get()[2])

    def test_a_webhook_that_is_no_url_is_told_when_its_job_is_saved(self):
        job = {"name": "job", "schedule": "@manually", "metadata": {"notify_webhook": "127.0.0.1:1/own"}}
        answer = self.server().start().call("POST", "/v1/jobs", job)
        self.assertIn("notify_webhook is not an http or https URL", answer.headers["X-Dkron-Warning"])

    def test_a_job_has_its_own_webhook_and_calls_are_signed(self):
        web = self.web()
        s = self.server(arguments=["--webhook-secret=s3cret", '--webhook-payload={"key": "private"}']).start()
        s.set_job("own", "echo out", metadata={"notify_webhook": f"http://127.0.0.1:{web.port}/own"})
        s.set_job("other")
        s.run("other")
        s.run("own")
        path, headers, body = web.get()
        told = json.loads(body)
        self.assertEqual((path, told["job"], told["news"], told["output"]), ("/own", "own", "success", "out\n"))
        digest = hmac.new(b"s3cret", body.encode(), hashlib.sha256).hexdigest()
        self.assertEqual(headers["X-Hub-Signature-256"], "sha256=" + digest)

    def test_the_last_run_of_an_ephemeral_job_is_told_like_any_other(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        web = self.web()
        s = self.server(arguments=["--mail-host=127.0.0.1", f"--mail-port={mail.port}", "--mail-from=a@example.com",
                                   f"--webhook-endpoint=http://127.0.0.1:{web.port}/",
                                   "--webhook-payload={{.JobName}}|{{.Output}}"]).start()
        s.set_job("silent", "echo out", ephemeral=True, notify_on=["failure"])
        s.run("silent", wait=False)
        s.set_job("once", "echo out", ephemeral=True, owner_email="b@example.com")
        s.run("once", wait=False)
        self.assertEqual(web.get()[2], "once|out\n")
        self.assertIn("out", mail.get()[1])
        self.assertEqual(s.call("GET", "/v1/jobs/once").status, 404)

    def test_mail_goes_to_the_owners(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        s = self.server(arguments=["--mail-host=127.0.0.1", f"--mail-port={mail.port}",
                                   "--mail-from=Dkron <dkron@example.com>"]).start()
        s.set_job("post", command="echo out", owner_email="a@example.com, b@example.com")
        s.run("post")
        envelope, message = mail.get()
        self.assertEqual([line.split(":")[1].split()[0] for line in envelope],
                         ["<dkron@example.com>", "<a@example.com>", "<b@example.com>"])
        self.assertIn("Subject: [Dkron]Success post execution report\r\n", message)
        self.assertTrue(message.endswith("\r\n\r\nout\r\n\r\n"), message)

    def test_a_mail_reaches_later_who_was_to_wait(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Smtp))
        mail.server.refusals = {"RCPT TO:<b@example.com>": [b"450 not now\r\n"], "RCPT TO:<c@example.com>": [b"550 who?\r\n"]}
        s = self.server(arguments=["--mail-host=127.0.0.1", f"--mail-port={mail.port}", "--mail-from=d@example.com"]).start()
        s.set_job("post", owner_email="a@example.com, b@example.com, c@example.com")
        s.run("post")
        for addressee in ("a", "b"):
            envelope, _ = mail.get()
            self.assertEqual(envelope[1:], [f"RCPT TO:<{addressee}@example.com>"])
        s.wait_log(r'notifier: error sending email" .*b@example.com: 450 not now, c@example.com: 550 who')

    def test_a_mail_server_that_hangs_does_not_keep_a_server_that_is_to_stop(self):
        mail = Receiver(self, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Silent))
        s = self.server(arguments=["--mail-host=127.0.0.1", f"--mail-port={mail.port}", "--mail-from=d@example.com"]).start()
        s.set_job("post", owner_email="a@example.com")
        for _ in range(3):
            s.run("post")
        for _ in range(2):
            mail.get()
        begun = time.monotonic()
        s.stop()
        self.assertLess(time.monotonic() - begun, 15)
        self.assertEqual(s.log().count("notifier: Dropped an unsent notification"), 3)

    def told(self, **job):
        """What the webhook hears of a job, with its server."""
        web = self.web()
        s = self.server(arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/",
                                   "--webhook-payload={{.News}}|{{.Reason}}|{{.Output}}"]).start()
        s.set_job("j", **job)
        return s, lambda: web.get()[2].split("|")

    def test_a_job_says_of_what_people_are_told(self):
        s, told = self.told()
        there = s.directory / "there"
        s.set_job("j", command=f"test -e {there}", notify_on=["failure", "recovery"])
        for is_there in (False, True, True, False):
            there.touch() if is_there else there.unlink(missing_ok=True)
            s.run("j")
        self.assertEqual([told()[0] for _ in range(3)], ["failure", "recovery", "failure"])

    def test_what_did_not_run_is_told_with_its_reason(self):
        _, told = self.told(command="sleep 1000", schedule="@every 1s", concurrency="forbid", notify_on=["missed"])
        news, reason, text = told()
        self.assertEqual((news, reason), ("missed", "concurrency"))
        self.assertRegex(text, r"^No run was launched for the scheduled time 20.*Z: concurrency\.$")

    def test_a_late_start_is_told(self):
        _, told = self.told(command="sleep 1.8", schedule="@every 1s", concurrency="queue", notify_on=["late"],
                            late_after="200ms")
        news, _, text = told()
        self.assertEqual(news, "late")
        self.assertRegex(text, r"^The run was scheduled for 20.*Z and was launched .*s late\.$")

    def test_a_run_that_takes_too_long_is_told_and_goes_on(self):
        s, told = self.told(command="sleep 1000", notify_on=["too_long"], too_long_after="1s")
        s.run("j", wait=False)
        self.assertEqual(told()[0], "too_long")
        self.assertEqual(s.finished("j"), [])

    def test_cronitor_hears_of_each_run(self):
        web = self.web()
        s = self.server(arguments=[f"--cronitor-endpoint=http://127.0.0.1:{web.port}/p"]).start()
        s.set_job("c1")
        s.run("c1")
        series = s.executions("c1")[0]["id"]
        self.assertCountEqual([web.get()[0], web.get()[0]],
                              [f"/p/c1?host=node1&message=Job+{state}+by+Dkron&series={series}&state={state}"
                               for state in ("run", "complete")])


class AcrossTheCluster(ClusterTest):
    def test_a_new_leader_repeats_nothing(self):
        web = open_web(self)
        cluster = self.cluster_with_worker(3, arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/",
                                                         "--webhook-payload={{.JobName}} {{.News}}"])
        leader = cluster.wait_leader()
        leader.set_job("long", command="sleep 1000", tags={"kind": "worker"}, notify_on=["too_long"], too_long_after="1s")
        leader.run("long", wait=False)
        self.assertEqual(web.get()[2], "long too_long")
        wait_queue(leader)
        leader.kill()
        successor = cluster.wait_leader(among=[n for n in cluster.servers if n is not leader])
        successor.set_job("short", tags={"kind": "worker"})
        successor.run("short")
        self.assertEqual(web.get()[2], "short success")

    def test_without_a_leader_one_server_tells(self):
        web = open_web(self)
        cluster = self.cluster(servers=3, arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/",
                                                     "--webhook-payload={{.News}} {{.Output}}"]).start()
        for node in cluster.servers[1:]:
            node.kill()
        told = web.received.get(timeout=2 * DEADLINE_S)[2]
        self.assertRegex(told, "^no_leader .*server2.*server3")


if __name__ == "__main__":
    cases.main()
