"""Executor and processor plugins, with real Go plugins (tests/plugins and examples/plugins)."""

import base64
import contextlib
import os
import pathlib
import signal

import cases
from cluster import ClusterTest
from harness import ROOT, ServerTest, eventually, run_dkron

BUILT = pathlib.Path(os.environ.get("DKRON_TEST_PLUGINS", ROOT / "build/release/tests/plugins"))
SECRET = "correct-horse-battery"
# Completes the handshake, and then sends bytes that are neither gRPC nor yamux.
BABBLER = """#!/usr/bin/env python3
import os, socket, sys
path = os.environ["PLUGIN_UNIX_SOCKET_DIR"] + "/s"
listener = socket.socket(socket.AF_UNIX)
listener.bind(path)
listener.listen()
print(f"1|1|unix|{path}|{'grpc' if 'dkron-executor' in sys.argv[0] else 'netrpc'}|", flush=True)
connection = listener.accept()[0]
connection.sendall(b"nonsense " * 100)
listener.accept()
"""


def is_alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def thread_names(pid):
    names = set()
    for path in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            names.add((path / "comm").read_text().strip())
    return names


class Plugins(ServerTest):
    def start(self, *arguments, scripts=None, environment=None):
        self.assertTrue((BUILT / "test-plugin").exists(), "the Go plugins were not built; run packaging/install-deps")
        s = self.node = self.server(environment=environment)
        plugins, self.temporary = s.directory / "plugins", s.directory / "tmp"
        plugins.mkdir()
        self.temporary.mkdir()
        for name in ("executor-new", "executor-old", "executor-shell", "processor-upper", "processor-log"):
            (plugins / f"dkron-{name}").symlink_to(BUILT / "test-plugin")
        (plugins / "dkron-executor-hello").symlink_to(BUILT / "dkron-executor-hello")
        for name, text in (scripts or {}).items():
            (plugins / f"dkron-{name}").write_text(text)
            (plugins / f"dkron-{name}").chmod(0o755)
        key = s.directory / "secrets.key"
        key.write_text(base64.b64encode(bytes(range(32))).decode() + "\n")
        key.chmod(0o600)
        s.arguments += [f"--plugin-dir={plugins}", f"--secrets-key-file={key}", "--enable-prometheus", *arguments]
        s.environment["TMPDIR"] = str(self.temporary)
        return s.start()

    def begin(self, job, executor="new", fields=None, **config):
        saved = self.node.set_job(job, executor=executor, executor_config=config, **(fields or {}))
        self.assertFalse(saved.get("warnings"))
        self.node.run(job, wait=False)

    def execute(self, job, executor="new", fields=None, **config):
        self.begin(job, executor, fields, **config)
        return self.node.wait_finished(job)[0]

    def hang(self, job):
        """Returns the path of a run that has sent live output and never ends."""
        self.begin(job, do="hang", text=f"live {job}")
        run = eventually(lambda: [e for e in self.node.executions(job) if e["started_at"] > "1970"], "the start")[0]
        path = f"/v1/jobs/{job}/executions/{run['id']}"
        eventually(lambda: self.node.call("GET", path + "/output").text == f"live {job}", "the live output")
        return path

    def plugin(self, name):
        return next(p for p in self.node.get("/v1/plugins") if p["name"] == name)

    def test_executors_start_at_first_use_and_stop_with_the_agent(self):
        s = self.start("--executors-allow=new,old,hello,shell", environment={"DKRON_MAIL_PASSWORD": SECRET, "A": "b"})
        self.assertEqual({p["state"] for p in s.get("/v1/plugins")}, {"idle", "overridden"})
        self.assertNotIn("plugin", thread_names(s.process.pid))
        for name in ("new", "old"):
            for do, success, output in (("echo", True, "ü"), ("stream", True, "ü"),
                                        ("fail", False, "it went wrong\nü")):
                run = self.execute(f"{name}-{do}", name, do=do, text="ü")
                self.assertEqual((run["success"], run["output"]), (success, output))
        self.assertEqual(self.execute("greet", "hello", name="Ada")["output"], "Hello, Ada, from job greet\n")
        self.assertEqual(self.execute("built-in", "shell", command="echo hi")["output"], "hi\n")
        variables = self.execute("variables", do="environment")["output"].split("\n")
        self.assertIn("A=b", variables)
        self.assertEqual([v.split("=")[0] for v in variables if v.startswith("DKRON_")], ["DKRON_PLUGIN_MAGIC_COOKIE"])
        s.wait_log('plugin=executor-new text="printed by the executor"')
        table = run_dkron("plugins", "list", "--api-addr", s.address).stdout
        self.assertRegex(table, r"(?m)^new +executor +running +0 +/\S+/dkron-executor-new")
        self.assertRegex(table, r"(?m)^shell +executor +overridden by built-in ")
        self.assertRegex(table, r"(?m)^log +processor +overridden by built-in ")

        pids = [self.plugin(name)["pid"] for name in ("new", "old", "hello")]
        self.assertEqual(s.stop(), 0)
        self.assertEqual(([p for p in pids if is_alive(p)], list(self.temporary.iterdir())), ([], []))

    def test_concurrent_runs_get_their_own_live_output(self):
        s = self.start()
        for number in range(30):
            s.set_job(f"j{number}", executor="new", executor_config={"do": "stream", "text": f"text {number}"})
        for number in range(30):
            s.run(f"j{number}", wait=False)
        for number in range(30):
            self.assertEqual(s.wait_finished(f"j{number}")[0]["output"], f"text {number}")

    def test_cancel_and_timeout_end_the_process_once_it_has_no_other_run(self):
        s = self.start()
        path, pid = self.hang("canceled"), self.plugin("new")["pid"]
        for job, config in (("own", {"plugin_timeout": "50ms", "timeout": "1h"}), ("shared", {"timeout": "50ms"})):
            run = self.execute(job, do="hang", **config)
            self.assertTrue(run["timed_out"])
            self.assertIn("plugin executor-new timed out after", run["output"])
        self.assertTrue(is_alive(pid))
        self.assertEqual(s.call("POST", path + "/cancel").status, 202)
        self.assertRegex(s.wait_finished("canceled")[0]["output"], r"^canceled.*\nlive canceled")
        eventually(lambda: not is_alive(pid), "the end of the process")
        self.assertTrue(self.execute("next")["success"])
        self.assertEqual(self.plugin("new")["failures"], 0)
        response = s.call("POST", "/v1/jobs", {"name": "bad", "schedule": "@manually", "executor": "new",
                                               "executor_config": {"plugin_timeout": "soon"}})
        self.assertEqual((response.status, "plugin_timeout must be" in response.text), (400, True))

    def test_a_crash_fails_its_runs_and_a_killed_agent_leaves_no_plugin(self):
        s = self.start()
        self.hang("victim")
        reason = "plugin executor-new has exited (exit status 2): panic: boom"
        self.assertEqual(self.execute("crash", do="crash", text="boom")["output"].strip(), reason)
        self.assertEqual(s.wait_finished("victim")[0]["output"], reason + "\nlive victim")
        self.assertTrue(self.execute("next")["success"])
        self.assertEqual((s.call("GET", "/health").status, self.plugin("new")["failures"]), (200, 1))
        pid = self.plugin("new")["pid"]
        s.signal(signal.SIGKILL)
        eventually(lambda: not is_alive(pid), "the end of the plugin")

    def test_broken_plugins_fail_only_their_own_runs(self):
        broken = {"chatty": ("#!/bin/sh\necho hello\n", 'not a plugin handshake: "hello"'),
                  "quits": ("#!/bin/sh\necho no licence >&2\nexit 3\n", "has exited (exit status 3): no licence"),
                  "garbage": ("\0\0\0\0", "exec format error"),
                  "babbler": (BABBLER, "lost its connection")}
        s = self.start(scripts={"processor-babbler": BABBLER} | {f"executor-{n}": b[0] for n, b in broken.items()})
        for name, (_, reason) in broken.items():
            self.assertIn(reason, self.execute(name, name)["output"])
        run = self.execute("works", fields={"processors": {"babbler": {}}}, text="kept")
        self.assertEqual((run["success"], run["output"]), (True, "kept"))
        s.wait_log("A processor failed.*processor-babbler broke the protocol: yamux")
        health = s.call("GET", "/health")
        self.assertEqual((health.status, health.json["status"]), (503, "unhealthy"))
        self.assertIn("plugin executor-quits has exited", health.json["issues"])
        self.assertRegex(s.call("GET", "/metrics").text, r'(?m)^dkron_plugin_up\{.*"executor-quits".*\} 0$')

        repaired = s.directory / "plugins/repaired"
        repaired.symlink_to(BUILT / "test-plugin")
        repaired.replace(s.directory / "plugins/dkron-executor-quits")
        eventually(lambda: "plugin executor-quits has exited" not in s.call("GET", "/health").text, "the restart")
        self.assertTrue(self.execute("repaired", "quits")["success"])

    def test_secrets_are_masked_and_floods_are_cut(self):
        s = self.start("--log-level=debug")
        eventually(lambda: s.call("PUT", "/v1/secrets/token", SECRET).status == 200, "the secret is stored")
        fields = {"secrets": {"config": {"text": "token"}}}
        for do, output in (("echo", "***"), ("leak", "refused ***\nlive ***"), ("crash", "panic: ***")):
            self.assertIn(output, self.execute(do, fields=fields, do=do)["output"])
        s.wait_log(r'level=warning .*the text is \*\*\*')
        s.wait_log(r'level=error .*text="structured token=\*\*\*"')
        s.wait_log("Dropped log lines.* lines=1 ")
        self.assertNotIn(SECRET, str(s.lines))
        run = self.execute("flood", do="flood")
        self.assertTrue(run["success"])
        self.assertIn("the last 4194304 bytes were dropped", run["output"])

    def test_a_processor_replaces_the_output_and_its_failure_changes_nothing(self):
        s = self.start()
        # Output and settings together exceed the window of a yamux stream.
        s.set_job("large", "sh -c 'printf %250000s | tr \" \" a'", processors={"upper": {"anything": "x" * 50_000}})

        # Results do not wait for a processor after a slow call, which the first may be on a busy machine.
        def processed():
            s.run("large")
            return next((e for e in s.finished("large") if e["output"].startswith("A")), None)
        run = eventually(processed, "a processed output")
        started = int(run["id"].split("-")[0]) // 10**9
        self.assertEqual(run["output"], "A" * 250_000 + f"large true 1 {s.name} {started}")
        s.wait_log('plugin=processor-upper text="printed by the processor"')
        for do, reason in (("fail", "cannot process fail"), ("crash", "has exited.*panic: processor bug")):
            run = self.execute(do, fields={"processors": {"upper": {"do": do}}}, text="kept")
            self.assertEqual((run["success"], run["output"]), (True, "kept"))
            s.wait_log("A processor failed.*" + reason)
        eventually(lambda: self.plugin("upper")["state"] == "running", "the restart")
        self.assertEqual(s.stop(), 0)

    def test_a_missing_plugin_directory_is_an_error(self):
        result = run_dkron("agent", "--plugin-dir=/nonexistent/plugins")
        self.assertEqual(result.returncode, 1)
        self.assertIn("plugin-dir: cannot read /nonexistent/plugins", result.stderr)


class Placement(ClusterTest):
    def test_a_run_goes_only_to_the_node_that_has_the_plugin(self):
        cluster = self.cluster(servers=1, agents=2)
        plugins = cluster.directory / "plugins"
        plugins.mkdir()
        (plugins / "dkron-executor-hello").symlink_to(BUILT / "dkron-executor-hello")
        cluster["agent2"].arguments.append(f"--plugin-dir={plugins}")
        leader = cluster.start().wait_leader()
        eventually(lambda: len(leader.members()) == 3, "all nodes have joined")
        saved = leader.call("POST", "/v1/jobs", {"name": "greet", "schedule": "@manually", "executor": "hello",
                                                 "executor_config": {"name": "Ada"}})
        self.assertEqual((saved.status, saved.headers["X-Dkron-Warning"]), (201, None))
        leader.run("greet")
        self.assertEqual([(e["node_name"], e["success"]) for e in leader.executions("greet")], [("agent2", True)])


if __name__ == "__main__":
    cases.main()
