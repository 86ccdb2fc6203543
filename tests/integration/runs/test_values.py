"""Values that jobs pass to their children (docs/values.md)."""

import json
import os
import shlex
import unittest
import urllib.parse

import cases
from administered_server import AdministeredServer
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron
from receivers import open_web

PREFIX = "DKRON_VALUE_"


def shell(command, **settings):
    return {"command": command, "shell": "true", **settings}


def set_pair(server, name, config, **fields):
    """A job, and a child that prints its environment."""
    server.set_job(name, executor_config=config, **fields)
    server.set_job(name + "-child", "env -0", schedule="", parent_job=name, on_parent="always", wait_for_node="1m")


def received(server, name):
    entries = server.wait_finished(name + "-child")[0]["output"].split("\0")
    return dict(entry.removeprefix(PREFIX).split("=", 1) for entry in entries if entry.startswith(PREFIX))


class OneServer(ServerTest):
    def check(self, server, name, expected):
        """`expected` is the values, or a part of the error."""
        server.run(name)
        run, is_valid = server.finished(name)[0], isinstance(expected, dict)
        self.assertEqual(run["success"], is_valid, run)
        self.assertEqual(received(server, name), expected if is_valid else {})
        if not is_valid:
            self.assertIn(expected, run["output"])

    def test_the_file(self):
        server = self.server().start()
        source = server.directory / "values.txt"
        for number, (text, expected) in enumerate((
                (b"", {}),
                (b"a=1\n\na= $(id) <<'=\nb=", {"a": " $(id) <<'=", "b": ""}),
                (b"\xef\xbb\xbfa<<E=\r\n\r\nb=\xc3\xa4\r\nE=\r\n", {"a": "\nb=ä"}),
                (b"a=" + b"x" * 4095, {"a": "x" * 4095}),
                (b"a=" + b"x" * 4096, "4097 bytes; the limit is 4096"),
                (b"".join(b"v%d=\n" % i for i in range(33)), "33 values; the limit is 32"),
                (b"a=1\n" * 20000, "larger than 64 KiB"),
                (b"a=1\nmore\n", "line 2: expected name=value"),
                (b"a-b=1", "line 1: a name must"),
                (b"a<<E\n1\n", "line 1: the block must end"),
                (b"a=1\rb=2\r", "LF or CRLF"),
                (b"a=\xe4", "UTF-8"),
                (b"a=\0", "NUL"))):
            source.write_bytes(text)
            set_pair(server, f"job{number}", shell(f'cat {source} >> "$DKRON_OUTPUT"', cwd="/"))
            self.check(server, f"job{number}", expected)
        for name, command in (("link", f"ln -s {source}"), ("pipe", "mkfifo")):
            set_pair(server, name, shell(f'test -f "$DKRON_OUTPUT" && rm "$DKRON_OUTPUT" && {command} "$DKRON_OUTPUT"'))
            self.check(server, name, "regular file")
        server.set_job("alone", executor_config=shell('echo anything >> "$DKRON_OUTPUT"'))
        server.run("alone")
        self.assertTrue(server.finished("alone")[0]["success"])
        eventually(lambda: not os.listdir(server.directory / "data/runs/spool"), "the removal of all files")

    def test_outputs(self):
        server = self.server().start()
        for number, (output, pointers, expected) in enumerate((
                ('{\n"a/~": [null, 1.50, {"b": "x\\n"}]}', {"n": "/a~1~0/0", "f": "/a~1~0/1", "s": "/a~1~0/2/b"},
                 {"n": "", "f": "1.50", "s": "x\n"}),
                ("2 files\n[1, 2]\n", {"all": ""}, {"all": "[1, 2]"}),
                ('{"a": 1}', {"id": "/a/b"}, 'id: the output has nothing at "/a/b"'),
                ('"\\u0000"', {"id": ""}, "NUL"),
                ("", {"id": "/a"}, "nor its last line is JSON"))):
            set_pair(server, f"job{number}", shell("printf %s " + shlex.quote(output)), outputs=pointers)
            self.check(server, f"job{number}", expected)
        for pointers in ({"a": "$.id"}, {"a": "/~"}, {"a b": "/a"}, {f"v{i}": "" for i in range(33)}):
            with self.assertRaisesRegex(AssertionError, "400.*outputs"):
                server.set_job("bad", outputs=pointers)

    def test_standard_output_wins(self):
        server = self.server().start()
        result, log = """echo '{"id": "result"}'""", """echo '{"id": "log"}' >&2"""
        for number, (command, expected) in enumerate((
                (f"{result}; {log}", {"id": "result"}),
                (f"""echo '{{'; {log}; printf '"id": "res'; {log}; echo 'ult"}}'""", {"id": "result"}),
                (f"{result}; seq 200000 >&2", {"id": "result"}),
                (f"{result} > /dev/stdout; echo done > /dev/stderr", {"id": "result"}),
                (log, {"id": "log"}),
                ("echo 'using ${HOME}'; " + log, {"id": "log"}),
                (f"echo start >&2; echo '[INFO] rows:'; echo 42; {log}", {"id": "log"}),
                (f"echo '{{}}'; {log}", "has nothing at"),
                (f"{result}; echo done; {log}", "nor its last line is JSON"),
                (f"""printf '{{"id": "%300000s"}}' x; {log}""", "only its last 256,000 bytes"))):
            set_pair(server, f"job{number}", shell(command), outputs={"id": "/id"})
            self.check(server, f"job{number}", expected)
        self.assertCountEqual(server.finished("job0")[0]["output"].splitlines(), ['{"id": "result"}', '{"id": "log"}'])
        eventually(lambda: not os.listdir(server.directory / "data/runs/spool"), "the removal of all files")

    def test_http_jobs(self):
        server, web = self.server().start(), open_web(self)
        text = "a&b=ä +\r\nX: 1"
        server.set_job("data", metadata={"text": text})
        request = {"method": "GET", "expectCode": "200"}
        server.set_job("fetch", executor="http", outputs={"my_text": "/metadata/text"}, schedule="@every 1s",
                       executor_config={**request, "url": server.address + "/v1/jobs/data"})
        server.set_job("send", executor="http", schedule="", parent_job="fetch",
                       executor_config={**request, "url": f"http://127.0.0.1:{web.port}/"})
        # The first run may have started before the child existed.
        headers = eventually(lambda: "Dkron-Values" in (sent := web.get()[1]) and sent, "a request with values")
        self.assertEqual(urllib.parse.parse_qsl(headers["Dkron-Values"]), [("my_text", text)])
        self.assertIn(headers["Dkron-Pipeline-Scheduled-At"], [row["scheduled_at"] for row in server.ledger("fetch")])

    def test_only_the_last_attempt_counts(self):
        server = self.server().start()
        set_pair(server, "job", shell('echo "try$DKRON_ATTEMPT=1" >> "$DKRON_OUTPUT"; false'), retries=1,
                 retry={"delay": "10ms"})
        server.run("job")
        self.assertEqual(received(server, "job"), {"try2": "1"})

    @unittest.skipUnless(os.geteuid() == 0, "su needs root")
    def test_another_user(self):
        server = self.server().start()
        set_pair(server, "job", shell('echo "file=$DKRON_OUTPUT" >> "$DKRON_OUTPUT"', su="nobody", cwd="/"))
        server.run("job")
        self.assertFalse(os.path.exists(received(server, "job")["file"]))


class InputsOfTheRoot(ClusterTest):
    def test_a_default_of_the_root_yields_to_the_step_and_its_node(self):
        cluster = self.cluster(servers=1, agents=1)
        cluster["agent1"].environment["TARGET"] = "node"
        cluster["agent1"].arguments.append("--tag=has=variable")
        cluster["server1"].arguments.append("--tag=has=nothing")
        server = cluster.start().wait_leader()
        eventually(lambda: (v := server.get("/v1/cluster/version"))["cluster_version"] == v["max_cluster_version"],
                   "the highest cluster version")
        server.set_job("load", inputs={"TARGET": {"default": "production"}}, tags={"has": "nothing"})
        steps = {"scratch": {"inputs": {"TARGET": {"default": "scratch"}}, "tags": {"has": "variable"}},
                 "node": {"tags": {"has": "variable"}},
                 "production": {"tags": {"has": "nothing"}}}
        for name, fields in steps.items():
            server.set_job(name, schedule="", parent_job="load", executor_config=shell('printf "$TARGET"'),
                           wait_for_node="1m", **fields)
        server.run("load")
        for name in steps:
            self.assertEqual(server.wait_finished(name)[0]["output"], name)
        server.call("POST", "/v1/jobs/load/run", {"env": {"TARGET": "given"}})
        for name in steps:
            self.assertCountEqual([run["output"] for run in server.wait_finished(name, 2)], [name, "given"])

    def test_saving_either_job_says_that_the_defaults_differ(self):
        server = self.cluster(servers=1).start().wait_leader()

        def apply(*jobs):
            common = {"executor": "shell", "executor_config": {"command": "true"}}
            result = run_dkron("job", "apply", "-", "--api-addr", server.address,
                               stdin=json.dumps([{**common, **job} for job in jobs]))
            self.assertEqual(result.returncode, 0, result.stderr)
            return [line for line in result.stderr.splitlines() if line.startswith("notice: ")]

        def root(default):
            return {"name": "load", "schedule": "@daily", "must_succeed": "each",
                    "inputs": {"TARGET": {"default": default}}}

        step = {"name": "clean", "parent_job": "load", "inputs": {"TARGET": {"default": "scratch"}}}
        self.assertRegex("\n".join(apply(root("production"), step)), "job clean: .*TARGET.* in job load above it")
        (notice,) = apply(root("staging"))
        self.assertRegex(notice, "job load: .*TARGET.* in job clean below it")
        self.assertEqual(apply(root("scratch")), [])

    def test_an_undeclared_variable_reaches_no_request_and_no_other_team(self):
        server, web = AdministeredServer(), open_web(self)
        self.addCleanup(server.close)
        server.start()
        for team in ("db", "web"):
            rules = {"job": {f"{team}-*": {"capabilities": ["read", "logs", "write", "run"]}}}
            self.assertLess(server.call("POST", f"/v1/acl/policies/{team}", rules).status, 300)
        server.set_job("db-migrate")
        for name in ("db-check", "web-check"):
            server.set_job(name, "env", schedule="", parent_job="db-migrate")
        server.set_job("db-notify", executor="http", schedule="", parent_job="db-migrate",
                       executor_config={"method": "GET", "url": f"http://127.0.0.1:{web.port}/"})
        server.call("POST", "/v1/jobs/db-migrate/run", {"env": {"DB_PASSWORD": "hunter2"}})
        self.assertNotIn("hunter2", str(web.get()))
        self.assertIn("DKRON_VALUE_DB_PASSWORD=hunter2", server.wait_finished("db-check")[0]["output"])
        self.assertNotIn("hunter2", str(server.wait_finished("web-check")))


class Restarts(ClusterTest):
    def test_values_are_masked_and_survive_a_crash_of_the_node_and_the_leader(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster["server1"], cluster["agent1"]
        key, gate = cluster.directory / "secrets.key", cluster.directory / "gate"
        key.touch(0o600)
        key.write_text(run_dkron("keygen").stdout)
        os.mkfifo(gate)
        server.arguments += [f"--secrets-key-file={key}", "--executors-allow=none"]
        cluster.start()
        eventually(lambda: len(server.members()) == 2, "the agent is a member")
        eventually(lambda: server.call("PUT", "/v1/secrets/key", "q7Zk2mXw9Lp4").status == 200, "the secret")
        fields = {"secrets": {"env": {"KEY": "key"}}, "outputs": {"json": "/0"}}
        set_pair(server, "escaped", shell(r"""printf %s '["\u00717Zk2mXw9Lp4"]'"""), **fields)
        server.run("escaped")
        self.assertEqual(received(server, "escaped"), {"json": "***"})

        set_pair(server, "split", shell("""printf '["q7Zk2m'; seq 30000 >&2; echo 'Xw9Lp4"]'"""), **fields)
        server.run("split")
        self.assertEqual(received(server, "split"), {"json": "***"})
        self.assertNotIn("q7Zk2m", server.finished("split")[0]["output"])

        command = f'echo "file=<$KEY>" >> "$DKRON_OUTPUT"; read go < {gate}; echo ' + json.dumps('["$KEY"]')
        set_pair(server, "job", shell(command + "; echo [0] >&2"), **fields)
        server.run("job", wait=False)
        with gate.open("w"):
            server.kill()
            agent.kill()
            agent.start().wait_log("Reattaching to a run")
        server.start()
        cluster.wait_leader()
        self.assertEqual(received(server, "job"), {"file": "<***>", "json": "***"})


if __name__ == "__main__":
    cases.main()
