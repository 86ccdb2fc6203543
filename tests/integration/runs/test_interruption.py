"""Work that a shutdown interrupts has failed. tests/hosts/test_shutdown.py shows the same with a real systemd."""

import os
import pathlib
import signal
import subprocess

import cases
from harness import Server, ServerTest, eventually

ALONE = ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]
TRAP = "trap 'echo cleaned; exit 0' TERM"


class Container(Server):
    def command(self):
        return [*ALONE, *super().command()]


def child_of(server):
    return int(pathlib.Path(f"/proc/{server.process.pid}/task/{server.process.pid}/children").read_text())


def start_job(server, name, trap, **settings):
    """Returns the ID of the job's process, which runs until the file `go` exists."""
    mark = server.directory / name
    command = f"{trap}; echo $$ >{mark}; until [ -e {server.directory}/go ]; do sleep 0.05; done"
    server.set_job(name, executor_config={"command": command, "shell": "true", **settings})
    server.set_job(f"{name}-child", parent_job=name)
    server.run(name, wait=False)
    return int(eventually(lambda: mark.exists() and mark.read_text(), "the job has started"))


class Interruption(ServerTest):
    def assert_interrupted(self, server, name, pattern):
        run, = server.wait_finished(name)
        self.assertEqual((run["success"], run.get("lost", False), run.get("exit_code")), (False, False, 143), run)
        self.assertRegex(run["output"], "(?s)^interrupted: " + pattern)
        self.assertEqual(server.get(f"/v1/jobs/{name}-child")["blocked_by"], name)

    def test_a_container_ends_its_jobs_in_order(self):
        if subprocess.run([*ALONE, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            self.skipTest("needs user namespaces")
        s = Container(arguments=["--drain-timeout=100ms"])
        self.addCleanup(s.close)
        start_job(s.start(), "traps", TRAP)
        start_job(s, "ignores", "trap '' TERM", kill_grace="100ms")
        os.kill(child_of(s), signal.SIGTERM)
        self.assertEqual(s.wait_exit(), 0)
        self.assert_interrupted(s.start(), "traps", r"the host or container was shut down \(exit status 0\).*cleaned")
        self.assert_interrupted(s, "ignores", ".*signal: killed")

    def test_the_service_manager_signals_all_processes(self):
        s = self.server().start()
        job = start_job(s, "traps", TRAP)
        script = f"printf systemd >/proc/self/comm; kill {child_of(s)} {job}; read -r line"
        with subprocess.Popen(["sh", "-c", script], stdin=subprocess.PIPE):
            self.assert_interrupted(s, "traps", "the service manager.*cleaned")

    def test_a_signal_to_all_processes_named_dkron_is_only_a_restart(self):
        s = self.server(arguments=["--drain-timeout=100ms"]).start()
        start_job(s, "traps", TRAP)
        os.kill(child_of(s), signal.SIGTERM)
        s.stop()
        s.start()
        (s.directory / "go").touch()
        self.assertTrue(s.wait_finished("traps")[0]["success"])


if __name__ == "__main__":
    cases.main()
