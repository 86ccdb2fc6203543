"""Secrets and executors-allow on real nodes, and a search for a planted secret and token in all that they write."""

import base64
import gzip
import http.server
import os
import pathlib
import pty
import signal
import subprocess
import termios
import threading
import urllib.parse
import unittest

from cluster import ClusterTest, start_together
from collector import Collector
from events import EventStream
from harness import BINARY, DEADLINE_S, eventually, run_dkron

SECRET = "q7Zk2mXw9Lp4-Vb8Rt1Nc6Hy3"


def write_keys(path, *keys):
    path.touch(0o600)
    path.write_text("".join(keys))


def new_key():
    return run_dkron("keygen").stdout


class Echo(http.server.BaseHTTPRequestHandler):
    """Returns the password of a request in two pieces, and pauses between them."""

    def do_GET(self):
        header = self.headers["Authorization"]
        password = base64.b64decode(header.split()[1]).partition(b":")[2]
        self.server.passwords.append(password.decode())
        self.send_response(200)
        self.end_headers()
        self.wfile.write(header.encode() + b" is " + password[:15])
        self.server.may_finish.wait(DEADLINE_S)
        self.wfile.write(password[15:] + b".")

    def log_message(self, *_):
        pass


class Secrets(ClusterTest):
    headers = {}
    token = ""

    def ask(self, node, method, path, body=None, status=200):
        answer = node.call(method, path, body, self.headers)
        self.assertEqual(answer.status, status, answer.body)
        return answer

    def cli(self, node, *arguments, stdin=None, status=0):
        result = run_dkron(*arguments, stdin=stdin,
                           environment={"DKRON_API_ADDR": node.address, "DKRON_TOKEN": self.token})
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout + result.stderr

    def save(self, node, name, executor, config, status=201, **fields):
        job = {"name": name, "schedule": "@manually", "executor": executor, "executor_config": config, **fields}
        return self.ask(node, "POST", "/v1/jobs", job, status)

    def result(self, node, name):
        def newest():
            runs = self.ask(node, "GET", f"/v1/jobs/{name}/executions").json
            return runs and not runs[0]["finished_at"].startswith("0001") and runs[0]
        return eventually(newest, f"the result of {name}")

    def output_of_run(self, node, name):
        self.ask(node, "DELETE", f"/v1/jobs/{name}/executions")
        self.ask(node, "POST", f"/v1/jobs/{name}/run?wait=true")
        return self.result(node, name)["output"]

    def start_and_see(self, node, name, expected):
        self.ask(node, "POST", f"/v1/jobs/{name}/run")
        path = f"/v1/jobs/{name}/executions"
        run = eventually(lambda: self.ask(node, "GET", path).json, f"the start of {name}")[0]
        eventually(lambda: self.ask(node, "GET", f"{path}/{run['id']}/output").text.endswith(expected),
                   f"the live output of {name}")

    def test_a_planted_secret_and_token_are_found_nowhere(self):
        collector = Collector()
        self.addCleanup(collector.close)
        cluster = self.cluster(servers=1, agents=1, arguments=[
            "--acl-enabled", "--log-level=debug", f"--otel-endpoint=http://{collector.address}"])
        server, agent = cluster["server1"], cluster["agent1"]
        key, key_file = new_key(), cluster.directory / "secrets.key"
        write_keys(key_file, key)
        server.arguments += [f"--secrets-key-file={key_file}", "--executors-allow=none",
                             f"--audit-file={server.directory / 'audit.jsonl'}"]
        start_together([server, agent])
        cluster.wait_leader()
        self.token = eventually(lambda: (a := server.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json,
                                "the first token")["secret"]
        self.headers = {"Authorization": "Bearer " + self.token}
        eventually(lambda: len(self.ask(server, "GET", "/v1/members").json) == 2, "the agent is a member")
        events = EventStream(server.address + "/v1/events", headers=self.headers)
        self.addCleanup(events.close)
        self.cli(server, "secret", "set", "db/password", stdin=SECRET + "\n")
        self.ask(server, "PUT", "/v1/acl/policies/team", {"path": {"/v1/secrets/team/*": {"capabilities": ["update"]}}})
        team = self.ask(server, "POST", "/v1/acl/tokens", {"policies": ["team"]}).json["secret"]
        for name, status in (("team/a", 200), ("team%2Fb", 200), ("db/password", 403), ("team/..%2Fdb", 403)):
            answer = server.call("PUT", "/v1/secrets/" + name, SECRET, {"Authorization": "Bearer " + team})
            self.assertEqual(answer.status, status, name)
        seen = {}

        # The job has no tags, but the server does not run it. Its agent dies between two pieces of the secret.
        gate = cluster.directory / "gate"
        os.mkfifo(gate)
        command = (f'printf "one $P two %.15s" "$P"; read go < {gate}; echo "${{P#???????????????}} three"; '
                   'yes "$P" | head -n 100000; exit 1')
        self.save(server, "shell", "shell", {"command": command, "shell": "true"},
                  secrets={"env": {"P": "db/password"}})
        self.start_and_see(server, "shell", "one *** two ")
        agent.kill()
        seen["the agent's first log"] = "\n".join(agent.lines).encode()
        seen.update({f"{path} in mid-run": path.read_bytes() for path in agent.directory.rglob("*") if path.is_file()})
        agent.start().wait_log("Reattaching to a run")
        gate.write_text("\n")
        run = self.result(server, "shell")
        self.assertEqual((run["node_name"], run["exit_code"]), ("agent1", 1))
        path = f"/v1/jobs/shell/executions/{run['id']}/output"
        output = eventually(lambda: "cannot read them" not in (text := self.ask(server, "GET", path).text) and text,
                            "the server's new connection to the agent")
        self.assertTrue("one *** two *** three\n" + "***\n" * 100000 in output, output[:200])

        echo = http.server.ThreadingHTTPServer((server.ip, 0), Echo)
        echo.passwords, echo.may_finish = [], threading.Event()
        threading.Thread(target=echo.serve_forever, args=(0.05,), daemon=True).start()
        for cleanup in (echo.server_close, echo.shutdown, echo.may_finish.set):
            self.addCleanup(cleanup)
        url = f"http://{server.ip}:{echo.server_port}/"
        saved = self.save(server, "http", "http", {"method": "GET", "url": url, "username": "me"},
                          secrets={"config": {"password": "db/password"}})
        self.assertIsNone(saved.headers["X-Dkron-Warning"])
        self.start_and_see(server, "http", "*** is ")
        echo.may_finish.set()
        self.assertEqual((self.result(server, "http")["output"], echo.passwords), ("*** is ***.", [SECRET]))

        self.ask(server, "PUT", "/v1/secrets/login", url.replace("//", f"//me:{urllib.parse.quote(SECRET, safe='')}@"))
        self.save(server, "login", "http", {"method": "GET"}, secrets={"config": {"url": "login"}})
        self.assertEqual(self.output_of_run(server, "login"), "Basic *** is ***.")

        # An error message and the debug output quote the URL. Nothing listens on this port of the server's address.
        self.ask(server, "PUT", "/v1/secrets/hook", f"http://me:pw@{server.ip}:1/{SECRET}")
        self.save(server, "error", "http", {"method": "GET", "debug": "true"}, secrets={"config": {"url": "hook"}})
        self.assertIn("connection refused", self.output_of_run(server, "error"))

        events.wait(lambda kind, data: "error" in data.values() and "finished" in kind, "the last run")
        eventually(lambda: any(span["attributes"].get("job_name") == "error" for span in collector.spans), "its span")
        eventually(lambda: "/v1/jobs/error/run" in self.ask(server, "GET", "/v1/audit").text, "its audit record")
        seen.update(events=repr(events.events).encode(), traces=repr(collector.spans).encode() + collector.heads)
        for path in ("audit", "secrets", "jobs", "backup", "jobs/shell/history", "agent/config", "acl/tokens"):
            seen[path] = self.ask(server, "GET", "/v1/" + path).body
        self.assertIn(b"db/password", seen["audit"])
        self.assertIn(b"db/password", seen["jobs/shell/history"])
        self.cli(server, "debug", f"--output={server.directory / 'debug.tar.gz'}")
        self.cli(server, "snapshot", "save", str(server.directory / "live.tar.gz"))
        for node in (agent, server):
            self.assertEqual(node.stop(), 0)
            seen[f"the log of {node.name}"] = "\n".join(node.lines).encode()
        # The store's files are compressed, so its rows are also searched as a snapshot of the stopped server.
        self.cli(server, "snapshot", "save", f"--data-dir={server.directory / 'data'}",
                 str(server.directory / "store.tar.gz"))
        for path in filter(pathlib.Path.is_file, [*server.directory.rglob("*"), *agent.directory.rglob("*")]):
            seen[path] = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        self.assertIn(b"v/db/password", seen[server.directory / "store.tar.gz"])

        planted = [SECRET[:12].encode(), SECRET[-12:].encode(), base64.b64encode(b"me:" + SECRET.encode()),
                   self.token.encode(), team.encode(), key.strip().encode(), base64.b64decode(key)]
        self.assertEqual([(place, text) for place, content in seen.items() for text in planted if text in content], [])

    def test_keys_rotate_and_a_missing_secret_or_key_fails_the_run(self):
        old, new = new_key(), new_key()
        cluster = self.cluster(servers=2)
        key_file = cluster.directory / "secrets.key"
        write_keys(key_file, old)
        for node in cluster.servers:
            node.arguments += [f"--secrets-key-file={key_file}", f"--tag=name={node.name}"]
        leader = cluster.start().wait_leader()
        (follower,) = cluster.followers()
        eventually(lambda: follower.call("PUT", "/v1/secrets/pin", "123").headers["X-Dkron-Warning"],
                   "cluster version 5")

        def use_keys(*keys):
            write_keys(key_file, *keys)
            for node in cluster.servers:
                before = sum("Loaded the keys" in line for line in node.lines)
                node.signal(signal.SIGHUP)
                eventually(lambda: sum("Loaded the keys" in line for line in node.lines) > before, "the reload")

        fields = {"secrets": {"env": {"P": "team/db/password"}}, "tags": {"name": leader.name}}
        config = {"command": 'echo "${#P} $P"', "shell": "true"}
        saved = self.save(follower, "job", "shell", config, **fields)
        self.assertIn("does not exist", saved.headers["X-Dkron-Warning"])
        self.assertIn('not started: secret "team/db/password" does not exist', self.output_of_run(leader, "job"))
        self.ask(follower, "PUT", "/v1/secrets/team/db/password", SECRET)
        self.assertEqual(self.output_of_run(leader, "job"), f"{len(SECRET)} ***\n")
        self.assertIn("cannot be read", self.ask(leader, "GET", "/v1/secrets/team/db/password", status=405).text)
        self.ask(leader, "POST", "/v1/jobs/job/run", {"env": {"P": "other"}}, 400)
        self.save(leader, "bad", "http", {}, 400, secrets={"env": {"P": "pin"}})
        self.save(leader, "bad", "shell", {}, 400, secrets={"config": {"timeout": "pin"}})

        use_keys(new)
        self.assertIn(f"server {leader.name} does not have key", self.output_of_run(leader, "job"))
        self.assertIn("cannot decrypt 2 secrets", self.cli(follower, "secret", "rotate", status=1))
        use_keys(new, old)
        self.assertRegex(self.cli(follower, "secret", "rotate"), r"key \w{12}: 2\n")
        use_keys(new)
        self.assertRegex(self.cli(follower, "secret", "list"), r"team/db/password +\w{12} +yes")
        key_file.write_text("damaged")
        leader.signal(signal.SIGHUP)
        leader.wait_log("keeping the current one.*line 1 is not valid Base64")
        self.assertEqual(self.output_of_run(leader, "job"), f"{len(SECRET)} ***\n")

        snapshot = str(cluster.directory / "snapshot.tar.gz")
        self.cli(leader, "snapshot", "save", snapshot)
        self.cli(leader, "secret", "delete", "team/db/password", "pin")
        self.assertEqual(self.ask(leader, "GET", "/v1/secrets").json, [])
        self.cli(leader, "snapshot", "restore", "--yes", snapshot)
        cluster.wait_leader()
        self.assertEqual(self.output_of_run(leader, "job"), f"{len(SECRET)} ***\n")

    def test_input_forms_and_a_node_that_allows_no_shell_jobs(self):
        cluster = self.cluster(servers=1)
        server, key_file = cluster["server1"], cluster.directory / "secrets.key"
        write_keys(key_file, new_key())
        server.arguments += [f"--secrets-key-file={key_file}"]
        cluster.start()
        eventually(lambda: server.call("PUT", "/v1/secrets/s", "value").status == 200, "cluster version 5")
        self.save(server, "hex", "shell", {"command": 'printf %s "$P" | od -An -tx1', "shell": "true"},
                  secrets={"env": {"P": "s"}})
        for flags, given, stored in (([], "\ufeffa b \r\n", b"a b "), ([], "a\nb\n", b"a\nb\n"),
                                     (["--raw"], "a\n", b"a\n")):
            self.cli(server, "secret", "set", "s", *flags, stdin=given)
            self.assertEqual(bytes.fromhex(self.output_of_run(server, "hex")), stored)
        self.assertNotIn(SECRET, self.cli(server, "secret", "set", "s", SECRET, status=1))
        self.assertIn("empty", self.cli(server, "secret", "set", "s", stdin="\n", status=1))

        terminal, device = pty.openpty()
        self.addCleanup(os.close, terminal)
        for keys, status in ((b"typed\n", 0), (b"half\x03", 1)):
            with subprocess.Popen([BINARY, "secret", "set", "s", f"--api-addr={server.address}"],
                                  stdin=device, stdout=device, stderr=device) as process:
                self.assertIn(b"Value of s", os.read(terminal, 100))
                os.write(terminal, keys)
                self.assertEqual(process.wait(DEADLINE_S), status)
            self.assertNotIn(keys[:-1], os.read(terminal, 1000))
            self.assertTrue(termios.tcgetattr(device)[3] & termios.ECHO)
        os.close(device)
        self.assertEqual(bytes.fromhex(self.output_of_run(server, "hex")), b"typed")

        server.stop()
        server.arguments.append("--executors-allow=http")
        cluster.start()
        refused = server.call("POST", "/v1/jobs/hex/run")
        self.assertIn('server1 does not allow the executor "shell"', refused.text)

    def test_check_config_reports_mistakes(self):
        directory = self.cluster(servers=0).directory
        key, key_file = new_key(), directory / "secrets.key"
        key_file.write_text(key)
        key_file.chmod(0o644)
        with_key = f"--secrets-key-file={key_file}"
        for arguments, status, text in (
                ([with_key], 0, "can be read by every user"),
                ([with_key, f"--snapshot-dir={directory}"], 0, "is in snapshot-dir"),
                ([with_key, f"--encrypt={key.strip()}"], 0, "contains the gossip key"),
                ([with_key + ".missing"], 1, "cannot use secrets-key-file"),
                ([f"--audit-file={directory}/missing/audit"], 1, "cannot use audit-file"),
                (["--acl-enabled"], 0, "security: authentication on, TLS off"),
                (["--executors-allow=http,shel"], 1, 'unknown executor "shel"'),
                (["--executors-allow=none,http"], 1, "together with an executor"),
                (["--executors-allow="], 1, "executors-allow is empty")):
            result = run_dkron("agent", "--server", "--check-config", "--bind-addr=127.0.0.1:8946",
                               "--advertise-addr=127.0.0.1:8946", f"--data-dir={directory / 'data'}", *arguments)
            self.assertEqual(result.returncode, status, result.stderr)
            self.assertIn(text, result.stdout + result.stderr)


if __name__ == "__main__":
    unittest.main()
