"""What a node tells systemd, which a socket stands in for. tests/hosts has the same with the real one."""

import contextlib
import os
import queue
import re
import signal
import socket
import threading
import time

import cases
from cluster import ClusterTest
from fencing import recover, wait_no_leader
from harness import DEADLINE_S, ROOT, ServerTest, eventually

UNIT = (ROOT / "packaging/dkron.service").read_text()
WATCHDOG = "WATCHDOG_USEC=400000"


def unit_values(name):
    return " ".join(re.findall(f"^{name}=(.*)", UNIT, re.MULTILINE)).split()


class Manager:
    """Supervises a node that has not started yet."""

    def __init__(self, test, node, settings=""):
        self.socket = test.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.socket.bind(str(node.directory / "notify"))
        self.socket.settimeout(DEADLINE_S)
        self.config, self.result = node.directory / "dkron.yml", node.directory / "result"
        self.config.write_text(settings)
        self.lines = []
        node.environment = {**node.environment, "NOTIFY_SOCKET": self.socket.getsockname(), "WATCHDOG_USEC": "400000",
                            "DKRON_CONFIG": str(self.config), "DKRON_RELOAD_RESULT_FILE": str(self.result)}
        self._unread = queue.Queue()
        threading.Thread(target=self._receive, daemon=True).start()

    def _receive(self):
        with contextlib.suppress(OSError):
            while True:
                for line in self.socket.recv(4096).decode().splitlines():
                    self._unread.put(line)

    def expect(self, *patterns):
        """Waits for lines that match, in this order."""
        deadline = time.monotonic() + DEADLINE_S
        for pattern in patterns:
            while True:
                assert time.monotonic() < deadline, f"no {pattern} in {set(self.lines)}"
                self.lines.append(self._unread.get(timeout=DEADLINE_S))
                if re.fullmatch(pattern, self.lines[-1]):
                    break

    def reload(self, node, settings):
        self.result.unlink(missing_ok=True)
        self.config.write_text(settings)
        node.signal(signal.SIGHUP)
        self.expect("RELOADING=1", r"MONOTONIC_USEC=\d+", "READY=1")
        eventually(self.result.exists, "the reload has a result")
        return self.result.read_text()


class Service(ServerTest):
    def test_start_reload_and_stop(self):
        server = self.server()
        manager = Manager(self, server)
        server.start()
        manager.expect(r"EXTEND_TIMEOUT_USEC=\d+", "READY=1", WATCHDOG, "WATCHDOG=1", "STATUS=Leader")
        server.set_job("env", "env")
        server.run("env")
        self.assertNotRegex(server.wait_finished("env")[0]["output"], "NOTIFY_SOCKET|WATCHDOG_|RELOAD_RESULT")
        self.assertIn("unknown profile", manager.reload(server, 'profile: "one\\nSTOPPING=1"'))
        manager.expect("STATUS=Leader. The last reload failed: .*one STOPPING=1")
        self.assertEqual(manager.reload(server, "log-level: info"), "")
        manager.expect("STATUS=Leader")
        self.assertEqual(server.stop(), 0)
        manager.expect("STOPPING=1", r"EXTEND_TIMEOUT_USEC=\d+", "WATCHDOG_USEC=0")

    def test_only_a_leave_or_invalid_settings_prevent_a_restart(self):
        self.assertEqual(unit_values("Restart") + unit_values("OOMPolicy"), ["always", "continue"])
        server = self.server(environment=dict(pair.split("=") for pair in unit_values("Environment")))
        self.assertEqual(server.launch().wait_exit(), 1)
        server.environment["DKRON_ALLOW_INSECURE_CLUSTER"] = "true"
        manager = Manager(self, server)
        self.assertEqual(server.start().call("POST", "/v1/leave?force=true").status, 200)
        left = str(server.wait_exit())
        self.assertNotEqual(left, "0")
        self.assertEqual(unit_values("SuccessExitStatus"), [left])
        self.assertEqual(unit_values("RestartPreventExitStatus"), ["78", left])
        for settings, status in (("[", 78), ("profile: none", 78), ("job-dir: data", 78),
                                 ("secrets-key-file: /not-yet-mounted", 1)):
            manager.config.write_text(settings)
            self.assertEqual(server.launch().wait_exit(), status, settings)
            manager.expect("STATUS=Failed: .+")
        manager.config.write_text("")
        with socket.create_server((server.ip, 0)) as taken:
            server.arguments = [f"--rpc-port={taken.getsockname()[1]}"]
            self.assertEqual(server.launch().wait_exit(), 1)
        server.arguments = ["--no-such-flag"]
        self.assertEqual(server.launch().wait_exit(), 78)

    def test_a_server_that_lost_its_data_says_so_also_where_no_token_works(self):
        server = self.server().start()
        server.set_job("gone")
        (server.directory / "data").rename(server.directory / "aside")
        self.assertEqual(server.wait_exit(), 1)
        server.arguments.append("--acl-enabled")
        manager = Manager(self, server)
        server.start()
        manager.expect("STATUS=node1 started with an empty data directory.*")
        answer = server.call("GET", "/v1/cluster/health", headers={"Authorization": "Bearer earlier"})
        self.assertIn("whether it has lost its data", answer.text)

    def test_a_reload_during_the_start_waits_for_it(self):
        server = self.server(arguments=["--config=pipe.yml"])
        config = server.directory / "pipe.yml"
        os.mkfifo(config)
        server.launch()
        with config.open("w"):
            server.signal(signal.SIGHUP)
            config.unlink()
            config.touch()
        server.wait_log("Reloading configuration")

    def test_a_node_that_waits_to_join_is_ready_and_survives_a_reload(self):
        server = self.server()
        settings = f"join-token-file: {server.directory}/missing"
        manager = Manager(self, server, settings)
        server.launch()
        manager.expect("WATCHDOG_USEC=0", "READY=1", "STATUS=Waiting to join.*")
        self.assertEqual(manager.reload(server, settings), "")

    def test_a_node_that_restarts_itself_keeps_reporting(self):
        server = self.server()
        manager = Manager(self, server)
        pid = server.start().process.pid
        with open(f"/proc/{pid}/task/{pid}/children") as children:
            os.kill(int(children.read()), signal.SIGKILL)  # Its reaper.
        manager.expect("STATUS=Restarting", "READY=1", WATCHDOG)

    def test_only_the_journal_gets_priorities(self):
        server = self.server(arguments=["--log-level=loud"], environment={"JOURNAL_STREAM": "1:1"})
        server.launch().wait_log("^time=.* level=error")
        server.kill()
        as_journal = 'JOURNAL_STREAM=$(stat -L -c %d:%i /dev/stderr) exec "$@"'
        server.command = ["sh", "-c", as_journal, "sh", *server.command()].copy
        server.launch().wait_log("^<3>time=.* level=error")
        server.wait_log("^<6>time=.* level=info")


class Recovery(ClusterTest):
    @cases.takes(8)
    def test_the_watchdog_pauses_for_a_recovery_and_follows_a_fenced_server(self):
        cluster = self.cluster(servers=2)
        survivor, lost = cluster.servers
        of_survivor, of_lost = Manager(self, survivor), Manager(self, lost)
        cluster.start()
        of_survivor.expect("READY=1", "STATUS=Server; no leader.*")
        lost.kill()
        wait_no_leader([survivor])
        eventually(lambda: recover(survivor, "--dry-run").returncode == 0, "the quorum counts as lost")
        self.assertEqual(recover(survivor, "--yes").returncode, 0)
        of_survivor.expect("WATCHDOG_USEC=0", "STATUS=Recovering", "READY=1", WATCHDOG, "STATUS=Leader")
        lost.launch()
        of_lost.expect("STATUS=Fenced; .*", WATCHDOG, "WATCHDOG=1", "WATCHDOG=1")


if __name__ == "__main__":
    cases.main()
