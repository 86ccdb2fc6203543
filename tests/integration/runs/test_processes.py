"""Where runs have their processes: a job that kills its parent, dkron as process 1, nodes that come back."""

import contextlib
import fcntl
import os
import pathlib
import re
import signal
import subprocess

import cases
from cluster import ClusterTest
from harness import Server, ServerTest, eventually, parse_time

SHELL = {"shell": "true"}
ALONE = ["unshare", "--user", "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"]


class Contained(Server):
    """Process 1 of a process namespace, as in a container."""

    def command(self):
        return [*ALONE, *super().command()]


class WithFewFiles(Server):
    def command(self):
        return ["prlimit", "--nofile=777:", *super().command()]


class Processes(ServerTest):
    def test_a_job_that_kills_its_parent_does_not_end_the_node(self):
        s = WithFewFiles()
        self.addCleanup(s.close)
        s.start()
        s.set_job("murder", executor_config={"command": "kill -9 $PPID; sleep 1", **SHELL})
        with contextlib.suppress(ConnectionError):  # The program may begin anew before it answers.
            s.run("murder", wait=False)
        s.wait_log("The reaper process was killed; restarting")
        eventually(lambda: sum("cluster leadership acquired" in line for line in s.lines) == 2, "it leads again")
        s.address = "http://" + re.findall(r'Running HTTP server" address="?([^" ]+)', "\n".join(s.lines))[-1]
        self.assertRegex(pathlib.Path(f"/proc/{s.process.pid}/comm").read_text(), "^dkron")
        run, = s.wait_finished("murder")
        self.assertTrue(run["lost"], run)
        s.set_job("after", executor_config={"command": "ulimit -n", **SHELL})
        s.run("after")
        self.assertEqual(s.finished("after")[0]["output"], "777\n")  # What dkron was given, not what it took.
        self.assertEqual(s.stop(), 0)

    def test_a_job_that_closes_its_output_is_followed_to_its_end(self):
        s = self.server().start()
        s.set_job("silent", executor_config={"command": "echo last; exec >&- 2>&- <&-; sleep 1; exit 3", **SHELL})
        s.run("silent")
        run, = s.finished("silent")
        self.assertEqual((run["output"], run["exit_code"], run["success"]), ("exit status 3\nlast\n", 3, False))
        lasted = parse_time(run["finished_at"]) - parse_time(run["started_at"])
        self.assertGreater(lasted.total_seconds(), 0.9)

    @cases.measured
    def test_a_hundred_megabytes_of_output_cost_the_server_little(self):
        s = self.server().start()
        before = s.resident_mb()
        s.set_job("loud", executor_config={"command": "head -c 100000000 /dev/zero | tr '\\0' x", **SHELL})
        s.run("loud")
        run, = s.finished("loud")
        self.assertEqual((run["success"], run["output_bytes"], run["output_truncated"]), (True, 100_000_000, True))
        self.assertLess(len(run["output"]), 257_000)
        self.assertLess(s.resident_mb() - before, 20)

    def test_as_process_1_it_collects_what_jobs_leave_behind(self):
        if subprocess.run([*ALONE, "true"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("no namespaces here")
        s = Contained()
        self.addCleanup(s.close)
        s.start()
        s.set_job("orphans", executor_config={"command": "for i in 1 2 3 4 5; do (sleep 0.2 &) ; done", **SHELL})
        s.run("orphans")
        s.set_job("look", executor_config={"command": "cat /proc/[0-9]*/stat | grep -c ') Z ' || true", **SHELL})

        def zombies():
            s.run("look")
            return s.finished("look")[0]["output"].strip()
        eventually(lambda: zombies() == "0", "no zombie is left")
        first, = pathlib.Path(f"/proc/{s.process.pid}/task/{s.process.pid}/children").read_text().split()
        os.kill(int(first), signal.SIGTERM)
        self.assertEqual(s.wait_exit(), 0)


class StartsThatHang(ServerTest):
    """As on a dead network's file system: the kernel has an exec wait while somebody has a lease on the program."""

    def setUp(self):
        self.s = self.server().start()
        program = self.s.directory / "far"
        program.write_text("#!/bin/sh\n")
        program.chmod(0o700)
        lease = self.enterContext(open(program))
        fcntl.fcntl(lease, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(lease, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        self.program = str(program)

    def hang(self, count, **config):
        self.s.set_job("far", executor_config={"command": self.program, **config})
        for _ in range(count):
            self.s.run("far", wait=False)

    def ends(self, count):
        return self.s.wait_finished("far", count, deadline_s=20)  # After 45 s the kernel takes the lease away.

    def test_they_hold_up_no_other_job_and_can_be_canceled(self):
        self.hang(20)
        self.s.set_job("near")
        self.s.run("near")
        self.assertEqual(self.s.finished("far"), [])
        self.assertEqual(self.s.call("POST", "/v1/jobs/far/cancel?by=anna").status, 202)
        self.assertEqual({run["status"] for run in self.ends(20)}, {"cancelled"})

    def test_the_timeout_of_the_job_ends_them(self):
        self.hang(1, timeout="1s")
        run, = self.ends(1)
        self.assertIn("the process did not start within 1s", run["output"])
        self.assertTrue(run["timed_out"], run)

    def test_they_keep_no_agent_from_starting_again(self):
        self.hang(1)
        eventually(lambda: self.s.executions("far"), "it is under way")
        self.s.kill()
        self.s.start()
        run, = self.ends(1)
        self.assertTrue(run["lost"], run)


class ComingBack(ClusterTest):
    def test_a_run_that_was_canceled_without_its_node_ends_there_too(self):
        cluster = self.cluster_with_worker(servers=1)
        server, agent = cluster["server1"], cluster["agent1"]
        pid_file = cluster.directory / "pid"
        server.set_job("long", tags={"kind": "worker"},
                       executor_config={"command": f"echo $$ > {pid_file}; exec sleep 1000", **SHELL})
        server.run("long", wait=False)
        eventually(lambda: pid_file.exists() and pid_file.read_text().strip(), "it runs")
        eventually(lambda: server.executions("long"), "its start is known")
        agent.signal(signal.SIGSTOP)
        self.assertEqual(server.call("POST", "/v1/jobs/long/cancel?by=anna").status, 202)
        run, = server.wait_finished("long")
        self.assertEqual(run["status"], "cancelled")
        server.kill()  # And with it all that only its leader's memory had.
        server.start()
        server.wait_log("cluster leadership acquired")
        agent.process.send_signal(signal.SIGCONT)
        process = pathlib.Path(f"/proc/{pid_file.read_text().strip()}")
        eventually(lambda: not process.exists(), "the process is ended", 60)
        run, = server.finished("long")
        self.assertIn("anna", run["cancelled_by"])


if __name__ == "__main__":
    cases.main()
