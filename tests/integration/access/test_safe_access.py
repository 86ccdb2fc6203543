"""What tokens, policies and the CLI do by default: few permissions, masked credentials, and no false success."""

import http.server
import json
import subprocess
import threading

import cases
from harness import DEADLINE_S, eventually, run_dkron
from test_access import EVERYTHING, AccessTest, Caller, job
from test_access_matrix import field

SECRET = "hunter2"
MASK = "***masked***"


def holder(admin, policy):
    return Caller(admin.server, admin.ok("POST", "/v1/acl/tokens", {"policies": [policy]}))


class Defaults(AccessTest):
    def test_nothing_is_granted_by_omission(self):
        _, admin = self.secured()
        for body in ({}, {"policies": []}):
            refused = admin.call("POST", "/v1/acl/tokens", body)
            self.assertEqual((refused.status, "at least one policy" in refused.text), (400, True))
        refused = admin.dkron("acl", "token", "create", "--name=ci")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("--policy is required", refused.stderr)

        def rules(**limits):
            return {"job": {"team-*": {"capabilities": EVERYTHING, **limits}}}

        team = admin.grant("team", rules())
        with_secret = job("team-a", secrets={"env": {"P": "other/db"}})
        self.assert_denied(team.call("POST", "/v1/jobs", with_secret), "other/db")
        self.assert_denied(team.call("POST", "/v1/jobs", job("team-a", processors={"files": {}})), "files")
        team.ok("POST", "/v1/jobs", job("team-a", processors={"log": {}}))

        path = "/v1/acl/policies/team"
        admin.ok("PUT", path, rules(secrets=["team/*"], processors=["files"]))
        refused = admin.call("PUT", path, rules())
        self.assertEqual((refused.status, 'add "secrets": ["team/*"]' in refused.text), (400, True), refused.text)
        self.assertEqual(json.loads(admin.ok("PUT", path, rules(secrets=[]))["Rules"]),
                         rules(secrets=[], processors=["files"]))

    def test_only_an_administrator_chooses_where_processors_write(self):
        _, admin = self.secured()
        operator = holder(admin, "operator")
        logs = admin.server.directory / "logs"
        logged = job("a", processors={"files": {"log_dir": str(logs)}})
        self.assert_denied(operator.call("POST", "/v1/jobs", logged), "have an administrator save")
        self.assertIn("have an administrator save", operator.call("POST", "/v1/restore", [logged]).text)
        admin.ok("POST", "/v1/jobs", logged)
        operator.ok("POST", "/v1/jobs", {**logged, "retries": 1})
        operator.ok("POST", "/v1/jobs/a/run?wait=true")
        file, = eventually(lambda: list(logs.glob("*.log")), "the output is written")
        self.assertEqual((logs.stat().st_mode & 0o777, file.stat().st_mode & 0o777), (0o750, 0o640))

    def test_a_reader_sees_no_credentials(self):
        _, admin = self.secured()
        reader, operator = holder(admin, "readonly"), holder(admin, "operator")
        config = {"method": "GET", "url": f"http://{admin.server.ip}:1/a?key={SECRET}", "username": "me",
                  "password": SECRET, "headers": json.dumps([f"X-Api-Key: {SECRET}"]), "debug": "true"}
        admin.ok("POST", "/v1/jobs", job("web", executor="http", executor_config=config))
        admin.ok("POST", "/v1/jobs", job("sh", f"true -H 'Authorization: Bearer {SECRET}'"))
        admin.ok("POST", "/v1/jobs/web/run?wait=true")
        admin.ok("POST", "/v1/jobs/sh/run?wait=true", {"env": {"A": SECRET}})
        paths = ["jobs", "backup"]
        for name in ("web", "sh"):
            run = f"jobs/{name}/executions/" + admin.ok("GET", f"/v1/jobs/{name}/executions")[0]["id"]
            paths += [f"jobs/{name}", f"jobs/{name}/history", f"jobs/{name}/executions", run]
            paths += [run + "/output", run + "/output?follow=true"] if name == "web" else []
        for path in paths:
            # The cached list of one caller must not reach the other.
            for caller, sees in ((operator, True), (reader, False), (operator, True)):
                response = caller.call("GET", "/v1/" + path)
                self.assertEqual((response.status, SECRET in response.text), (200, sees), path + ": " + response.text)
        for path in ("runs", "owed", "cluster/health", "incidents", "notifications", "jobs/web/ledger"):
            self.assertNotIn(SECRET, reader.call("GET", "/v1/" + path).text, path)

        request = field(1, "web")
        for caller, sees in ((operator, True), (reader, False)):
            reply = subprocess.run(
                ["curl", "-s", "--http2-prior-knowledge", "--data-binary", "@-", "-H", "content-type: application/grpc",
                 "-H", "te: trailers", "-H", "authorization: " + caller.headers["Authorization"],
                 f"http://{admin.server.rpc}/types.v1.Dkron/GetJob"],
                input=b"\0" + len(request).to_bytes(4, "big") + request, capture_output=True, timeout=DEADLINE_S).stdout
            self.assertEqual((b"username" in reply, SECRET.encode() in reply), (True, sees))

        exported = reader.dkron("job", "export")
        self.assertIn("a token that may write", exported.stderr)
        file = admin.server.directory / "jobs.yaml"
        file.write_text(exported.stdout)
        applied = admin.dkron("job", "apply", str(file))
        self.assertEqual((applied.returncode, MASK in applied.stderr), (1, True), applied.stderr)
        masked = reader.ok("GET", "/v1/jobs/web")
        for path, body in (("/v1/jobs", masked), ("/v1/restore", [masked])):
            self.assertIn("in place of a credential", admin.call("POST", path, body).text)
        self.assertEqual(admin.ok("GET", "/v1/jobs/web")["executor_config"]["password"], SECRET)


class Proxy(http.server.BaseHTTPRequestHandler):
    """Redirects to the server's `target` with its `status`, and shows a sign-in page otherwise."""

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_page = self.server.status == 200 or self.path.startswith("/sign-in")
        self.send_response(200 if is_page else self.server.status)
        self.send_header(*(("Content-Type", "text/html") if is_page else ("Location", self.server.target + self.path)))
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_POST = do_PUT = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class BehindAProxy(AccessTest):
    def test_a_command_reports_only_what_the_server_confirms(self):
        cluster = self.cluster(servers=1)
        server = cluster.servers[0].start()
        cluster.wait_leader()
        server.call("POST", "/v1/jobs", job("kept"))
        file = server.directory / "new.json"
        file.write_text(json.dumps(job("new")))
        proxy = http.server.ThreadingHTTPServer((server.ip, 0), Proxy)
        threading.Thread(target=proxy.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        address = f"http://{server.ip}:{proxy.server_port}"

        def names():
            return [one["name"] for one in server.call("GET", "/v1/jobs").json]

        for proxy.status, proxy.target, error in ((301, server.address, "redirects to " + server.address),
                                                  (307, address + "/sign-in", "redirects to " + address + "/sign-in"),
                                                  (200, "", "sign-in page")):
            for line in (f"job apply {file}", "job delete kept", "job disable kept", "job run kept",
                         "job hold kept --reason=test", "pool apply p --max-running=1", "scheduler pause"):
                with self.subTest(status=proxy.status, line=line):
                    result = run_dkron(*line.split(), "--api-addr", address)
                    self.assertEqual(result.returncode, 1, result.stdout + result.stderr)
                    self.assertIn(error, result.stdout + result.stderr)
        self.assertEqual(names(), ["kept"])

        proxy.status, proxy.target = 308, server.address
        self.assertEqual(run_dkron("job", "apply", str(file), "--api-addr", address).returncode, 0)
        self.assertEqual(names(), ["kept", "new"])


if __name__ == "__main__":
    cases.main()
