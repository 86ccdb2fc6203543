"""What the receiver of an http job or a webhook sees: run headers and signatures, and the effect of its Retry-After."""

import base64
import email.utils
import http.server
import json
import pathlib
import socket
import ssl
import subprocess
import threading
import time

import cases
from cluster import ClusterTest
from credentials import Authority, openssl
from dkron4_agent import Dkron4Agent
from harness import DEADLINE_S, ServerTest, eventually, parse_time, soon
from receivers import Receiver, WebServer, open_web
from versions import HOLD

UI = pathlib.Path(__file__).resolve().parents[3] / "ui"
QUICK = {"delay": "10ms", "max_delay": "10ms", "jitter": 0}
INTERNAL_ERROR_ALERT = bytes([21, 3, 3, 0, 2, 2, 80])
VERIFY = """
const { Webhook } = require('standardwebhooks');
const verdicts = JSON.parse(process.argv[1]).map(([secret, [, headers, body]]) => {
  try {
    new Webhook(secret).verify(body, headers);
    return true;
  } catch {
    return false;
  }
});
console.log(JSON.stringify(verdicts));
"""


def secret_of(key):
    return "whsec_" + base64.b64encode(key).decode()


OLD, NEW = secret_of(bytes(range(24))), secret_of(bytes(range(192, 256)))


def verify(*checks):
    """Whether the Standard Webhooks library accepts each (secret, request)."""
    return json.loads(subprocess.check_output(["node", "-e", VERIFY, json.dumps(checks)], cwd=UI, timeout=DEADLINE_S))


def set_http_job(server, port, name, config=None, **fields):
    config = {"method": "POST", "url": f"http://127.0.0.1:{port}/{name}", "expectCode": "200", "body": '"ä"',
              **(config or {})}
    server.set_job(name, executor="http", executor_config=config, **fields)


def retry_pause_s(server, name):
    first = eventually(lambda: [e for e in server.finished(name) if e.get("retry_at")], "a retry that waits")[0]
    return (parse_time(first["retry_at"]) - parse_time(first["finished_at"])).total_seconds()


class KeptAlive(http.server.BaseHTTPRequestHandler):
    """Reports for each request whether its connection was used before, and whether that has resumed a TLS session."""

    protocol_version = "HTTP/1.1"

    def setup(self):
        if self.server.refusals > 0:
            self.server.refusals -= 1
            self.request.recv(65536)
            self.request.sendall(INTERNAL_ERROR_ALERT)
            raise ConnectionAbortedError
        self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        self.is_used = False
        super().setup()

    def finish(self):
        super().finish()
        self.request.close()

    def do_POST(self):
        self.server.received.put((self.is_used, self.request.session_reused))
        scheduled_at = self.headers["Dkron-Scheduled-At"]
        self.server.bridged.append(self.is_used and scheduled_at != self.scheduled_at)
        self.is_used, self.scheduled_at = True, scheduled_at
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    def log_message(self, *_):
        pass


class Connections(ServerTest):
    def setUp(self):
        self.node = self.server().start()
        self.authority = Authority(self.node.directory / "ca", "receivers")

    def receiver(self, version=ssl.TLSVersion.TLSv1_3, ip="127.0.0.1"):
        web = Receiver(self, WebServer(("127.0.0.1", 0), KeptAlive))
        web.server.refusals, web.server.bridged = 0, []
        web.server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        web.server.tls.maximum_version = version
        web.server.tls.load_cert_chain(*self.authority.issue("web", ip))
        return web

    def set_job(self, web, name, schedule="@manually", **config):
        config = {"url": f"https://127.0.0.1:{web.port}/", "tlsRootCAsFile": str(self.authority.certificate),
                  "body": "x" * 70_000 + "end", "expectBody": "xend$", **config}
        set_http_job(self.node, web.port, name, config, schedule=schedule)

    def succeeds(self, web, name, **config):
        self.set_job(web, name, **{"headers": '["Connection: close"]', **config})
        self.node.run(name)
        return self.node.wait_finished(name)[0]["success"]

    @cases.takes(15)
    def test_connections_stay_open_between_the_times_of_a_schedule(self):
        web, names = self.receiver(), [f"job-{number}" for number in range(4)]
        for name in names:
            self.set_job(web, name, "*/2 * * * * *")
        eventually(lambda: any(web.server.bridged), "a connection that has bridged a pause")
        for name in names:
            self.assertEqual([run["output"][:200] for run in self.node.finished(name) if not run["success"]], [])

    def test_a_session_is_resumed_only_with_the_same_trust(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            web, name = self.receiver(version), version.name.lower()
            roots = self.node.directory / f"{name}.pem"
            roots.write_bytes(self.authority.certificate.read_bytes())
            for number, config in enumerate([{"tlsRootCAsFile": str(roots)}] * 2 + [{"tlsNoVerifyPeer": "true"}]):
                self.assertTrue(self.succeeds(web, f"{name}-{number}", **config))
            self.assertEqual([web.get()[1] for _ in range(3)], [False, True, False])
            self.assertFalse(self.succeeds(web, f"{name}-system", tlsRootCAsFile=""))
            roots.write_bytes(Authority(self.node.directory / name, "others").certificate.read_bytes())
            self.assertFalse(self.succeeds(web, f"{name}-replaced", tlsRootCAsFile=str(roots)))

    def test_a_certificate_for_another_host_is_refused_until_it_is_corrected(self):
        web = self.receiver(ssl.TLSVersion.TLSv1_2, ip="127.0.0.2")
        self.assertEqual([self.succeeds(web, name) for name in "ab"], [False, False])
        web.server.tls.load_cert_chain(*self.authority.issue("web", "127.0.0.1"))
        self.assertTrue(self.succeeds(web, "c"))

    def test_the_log_of_a_failure_hides_the_query(self):
        web = self.receiver(ip="127.0.0.2")
        self.node.set_job("a", executor="http", executor_config={
            "method": "GET", "url": f"https://127.0.0.1:{web.port}/?token=hunter2"})
        self.node.run("a")
        self.node.wait_log("command error output.*token=")
        self.assertNotIn("hunter2", self.node.log())

    def test_a_server_that_fails_to_resume_gets_the_request_once_and_no_further_session(self):
        for kind, headers in (("own", '["Connection: close"]'), ("pooled", "")):
            web = self.receiver()
            self.assertTrue(self.succeeds(web, f"{kind}-a"))
            web.server.refusals = 1
            self.assertTrue(self.succeeds(web, f"{kind}-b", headers=headers))
            self.assertTrue(self.succeeds(web, f"{kind}-c"))
            self.assertEqual(web.take_all(), [(False, False)] * 3)

    def test_a_proxy_with_tls_is_trusted_through_the_environment_also_for_a_plain_url(self):
        proxy = self.receiver()
        server = self.server(environment={"HTTP_PROXY": f"https://127.0.0.1:{proxy.port}", "NO_PROXY": "",
                                          "SSL_CERT_FILE": str(self.authority.certificate)},
                             arguments=["--webhook-endpoint=http://hooks.invalid/", "--webhook-payload=failed"]).start()
        server.set_job("a", "false")
        server.run("a")
        self.assertEqual(proxy.get(), (False, False))

    def test_the_clients_chain_is_completed_from_the_trusted_file(self):
        web, clients = self.receiver(), Authority(self.node.directory / "clients", "intermediate")
        extensions = clients.directory / "ca.ext"
        extensions.write_text("basicConstraints=critical,CA:TRUE\n")
        openssl("x509", "-in", str(clients.certificate), "-CA", str(self.authority.certificate), "-CAkey",
                str(self.authority.key), "-clrext", "-extfile", str(extensions), "-out", str(clients.directory / "new"))
        (clients.directory / "new").replace(clients.certificate)
        certificate, key = clients.issue("client", "127.0.0.1")
        roots = clients.directory / "roots.pem"
        roots.write_text(self.authority.certificate.read_text() + clients.certificate.read_text())
        web.server.tls.verify_mode = ssl.CERT_REQUIRED
        web.server.tls.load_verify_locations(self.authority.certificate)
        self.assertTrue(self.succeeds(web, "a", tlsRootCAsFile=str(roots), tlsCertificateFile=str(certificate),
                                      tlsCertificateKeyFile=str(key)))


class OneServer(ServerTest):
    def test_run_headers_can_be_replaced_and_turned_off(self):
        server, web = self.server().start(), open_web(self)
        set_http_job(server, web.port, "größe", {"headers": '["dkron-attempt: mine"]'}, schedule="@every 1s")
        headers = web.get()[1]
        self.assertEqual((headers["Dkron-Job"], headers["dkron-attempt"]), ("gr%C3%B6%C3%9Fe", "mine"))
        self.assertFalse({"Dkron-Attempt", "webhook-signature"} & set(headers))
        times = [row["scheduled_at"] for row in server.ledger(headers["Dkron-Job"])]
        self.assertIn(headers["Dkron-Scheduled-At"], times)
        web = open_web(self)
        set_http_job(server, web.port, "plain", {"runHeaders": "false"})
        server.run("plain")
        self.assertEqual([name for name in web.get()[1] if name.startswith("Dkron")], [])

    def test_requests_are_signed(self):
        server, web = self.server().start(), open_web(self)
        set_http_job(server, web.port, "signed", {"signingSecret": f"{OLD} {NEW}", "debug": "true"})
        server.run("signed")
        both = web.get()
        self.assertEqual(both[1]["webhook-id"], both[1]["Dkron-Run-Id"])
        self.assertNotIn("whsec_", server.finished("signed")[0]["output"])
        set_http_job(server, web.port, "own", {"signingSecret": NEW, "headers": '["Webhook-Id: mine"]'})
        server.call("POST", "/v1/jobs/own/run", {"payload": "[1]"})
        own = web.get()
        self.assertEqual((own[1]["Webhook-Id"], own[2]), ("mine", "[1]"))
        self.assertEqual(verify((OLD, both), (NEW, both), (NEW, own), (OLD, own), (NEW, (*own[:2], "[2]"))),
                         [True, True, True, False, False])
        for host, is_signed in (("127.0.0.1", True), ("localhost", False)):
            first = open_web(self, moved=[(307, {"Location": f"http://{host}:{web.port}/"})])
            set_http_job(server, first.port, "moved", {"signingSecret": NEW})
            server.run("moved")
            self.assertEqual("webhook-signature" in web.get()[1], is_signed)
        for bad in (" ", "password", "whsec_!", secret_of(bytes(23)), secret_of(bytes(65)), f"{OLD} " * 5):
            with self.assertRaisesRegex(AssertionError, "400.*signingSecret"):
                set_http_job(server, web.port, "bad", {"signingSecret": bad})

    def test_webhooks_are_signed(self):
        for setting, secret in ((NEW, NEW), ("any text", secret_of(b"any text"))):
            web = open_web(self, hook=[503])
            server = self.server(arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/hook",
                                            "--webhook-payload={}", f"--webhook-secret={setting}"]).start()
            server.set_job("job")
            server.run("job")
            requests = [web.get(), web.get()]
            server.run("job")
            requests.append(web.get())
            first, retried, other = (request[1]["webhook-id"] for request in requests)
            self.assertTrue(first == retried != other)
            self.assertEqual(verify(*((secret, request) for request in requests)), [True] * 3)

    def test_the_forms_of_retry_after(self):
        server = self.server().start()
        date = email.utils.formatdate(time.time() + 900, usegmt=True)
        for name, value, pause_s in (("date", date, 900), ("huge", "9" * 30, 3600), ("short", "1", 300),
                                     ("invalid", "soon", 300), ("fraction", "604.5", 604.5)):
            web = open_web(self, **{name: [(503, {"Retry-After": value})]})
            set_http_job(server, web.port, name, retries=1, retry={"delay": "5m", "max_delay": "5m", "jitter": 0})
            server.run(name, wait=False)
            self.assertAlmostEqual(retry_pause_s(server, name), pause_s, delta=60, msg=name)


class Agents(ClusterTest):
    def start(self):
        """The agent "old" advertises the cluster version of the previous release."""
        cluster = self.cluster(servers=1)
        keys = cluster.directory / "secrets.key"
        keys.touch(0o600)
        keys.write_bytes(base64.b64encode(bytes(range(32))))
        cluster["server1"].arguments += [f"--secrets-key-file={keys}", "--tag=node=server1"]
        cluster.add("new", False, arguments=["--tag=node=new", "--tag=kind=worker"])
        cluster.add("old", False, arguments=["--tag=node=old", "--tag=kind=worker", HOLD])
        server = cluster.start().wait_leader()
        eventually(lambda: len(server.members()) == 3, "the agents")
        return cluster, server

    def test_the_run_id_stays_when_a_retry_moves(self):
        (_, server), web = self.start(), open_web(self, moves=[500])
        server.call("PUT", "/v1/pools/one", {"max_running": 1})
        moving = {"tags": {"kind": "worker:1"}, "retries": 1, "retry": QUICK, "retry_node": "other"}
        set_http_job(server, web.port, "moves", **moving)
        server.set_job("shell", "printenv DKRON_RUN_ID UNSET", pool="one", **moving)
        for name in ("moves", "shell"):
            server.run(name)
            self.assertEqual({e["node_name"] for e in server.wait_finished(name, 2)}, {"new", "old"})
        for execution in server.finished("shell"):
            self.assertIn(f"shell/{execution['group']}/1\n", execution["output"])
        first, second = web.get()[1], web.get()[1]
        run_id = f"moves/{server.finished('moves')[0]['group']}/1"
        self.assertEqual([(h["Dkron-Run-Id"], h["Dkron-Attempt"]) for h in (first, second)],
                         [(run_id, "1"), (run_id, "2")])
        self.assertLess(int(first["Dkron-Fence"]), int(second["Dkron-Fence"]))
        self.assertNotIn("Dkron-Scheduled-At", first)
        set_http_job(server, web.port, "all", pool="one")
        server.run("all")
        self.assertEqual({web.get()[1]["Dkron-Run-Id"][-2:] for _ in range(3)}, {"/1", "/2", "/3"})

    def test_nothing_is_sent_unsigned(self):
        (_, server), web = self.start(), open_web(self)
        Dkron4Agent(self, server)
        set_http_job(server, web.port, "signed", {"signingSecret": NEW})
        server.run("signed")
        self.assertCountEqual([e["node_name"] for e in server.finished("signed")], ["new", "old", "server1"])
        for name, value in (("valid", NEW + "\n"), ("invalid", "not a key")):
            self.assertLess(server.call("PUT", f"/v1/secrets/{name}", value.encode()).status, 300)
            set_http_job(server, web.port, name, secrets={"config": {"signingSecret": name}})
            server.run(name)
            self.assertEqual({e["node_name"] for e in server.finished(name)}, {"new", "old", "server1"})
        self.assertIn("signingSecret: expected whsec_", server.finished("invalid")[0]["output"])
        self.assertEqual(verify(*((NEW, request) for request in web.take_all())), [True] * 6)

    def test_retry_after_survives_the_way_from_an_agent_and_a_crash(self):
        cluster, server = self.start()
        for name in ("new", "old"):
            web = open_web(self, **{name: [(429, {"Retry-After": "600"})]})
            set_http_job(server, web.port, name, tags={"node": name}, retries=1, retry=QUICK)
            server.run(name, wait=False)
            self.assertAlmostEqual(retry_pause_s(server, name), 600, delta=60)
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(DEADLINE_S)
            set_http_job(server, listener.getsockname()[1], "crash", tags={"node": "new"}, retries=1, retry=QUICK)
            server.run("crash", wait=False)
            with listener.accept()[0] as connection:
                server.kill()
                connection.sendall(b"HTTP/1.1 503 Busy\r\nRetry-After: 600\r\nContent-Length: 9\r\n\r\ntry later")
                journal = next(cluster["new"].directory.rglob("journal"))
                eventually(lambda: b"try later" in journal.read_bytes(), "the result in the journal")
        cluster["new"].kill()
        server.start()
        cluster["new"].start()
        cluster.wait_leader()
        self.assertAlmostEqual(retry_pause_s(server, "crash"), 600, delta=60)


class SerialHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.server.bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class SerialReceiver(ServerTest):
    def test_fifty_requests_to_a_server_that_serves_one_connection_at_a_time_succeed(self):
        web = http.server.HTTPServer(("127.0.0.1", 0), SerialHandler)
        web.socket.listen(128)
        web.bodies = []
        threading.Thread(target=web.serve_forever, daemon=True).start()
        self.addCleanup(web.server_close)
        server, names = self.server().start(), [f"job-{number:02}" for number in range(50)]
        self.assertEqual(server.call("POST", "/v1/scheduler/pause").status, 200)
        due = soon(2)
        for name in names:
            server.set_job(name, schedule=due, executor="http", executor_config={
                "method": "POST", "url": f"http://127.0.0.1:{web.server_port}/", "body": name, "timeout": "10"})
        self.assertEqual(server.call("POST", "/v1/scheduler/resume").status, 200)
        self.assertEqual([name for name in names if not server.wait_finished(name)[0]["success"]], [])
        self.assertEqual(sorted(web.bodies), names)


if __name__ == "__main__":
    cases.main()
