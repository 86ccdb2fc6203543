"""Hosts that lack something or go back in time, and unusual tags and node names."""

import resource
import shutil
import urllib.parse

import cases
from cluster import ClusterTest
from harness import Server, ServerTest, eventually, mark_once, run_dkron
from sanitizers import NO_LEAK_CHECK


class FaultyServer(Server):
    """Runs under strace, which makes a system call fail for this process alone."""

    fault = ()

    def command(self):
        return ["strace", "-D", "-f", "-o", "/dev/null", "-E", NO_LEAK_CHECK, *self.fault, *super().command()]


class Kernel(ServerTest):
    def faulty(self, call, fault, only_raft_directory=False):
        server = FaultyServer()
        self.addCleanup(server.close)
        server.fault = [f"--trace={call}", f"--inject={call}:{fault}"]
        if only_raft_directory:
            (server.directory / "data/raft").mkdir(parents=True)
            server.fault.append(f"--trace-path={server.directory / 'data/raft'}")
        return server

    def assert_exits(self, server, cause):
        self.assertEqual(server.wait_exit(), 1, server.log())
        self.assertRegex(server.log(), cause)

    def test_a_start_is_refused_with_what_is_missing(self):
        for call, error, cause in (("pidfd_open", "ENOSYS", "pidfd_open: function not implemented.*Linux 5.4"),
                                   ("io_setup", "EAGAIN", "raise the sysctl fs.aio-max-nr"),
                                   ("io_setup", "EPERM", "io_setup: Operation not permitted.*seccomp"),
                                   ("linkat", "EPERM", "cannot store Raft snapshots.*hard links"),
                                   ("openat", "EOPNOTSUPP", "cannot store Raft snapshots.*open with O_TMPFILE")):
            with self.subTest(call=call, error=error):
                self.assert_exits(self.faulty(call, f"error={error}", call == "openat").launch(), cause)

    def test_a_server_that_gets_no_io_context_for_its_next_segment_exits_with_the_cause(self):
        server = self.faulty("io_setup", "error=EAGAIN:when=3+").start()
        with self.assertRaises(OSError):
            for _ in range(100):
                server.set_job("large", metadata={"text": "x" * 250_000})
        self.assert_exits(server, "Could not write the Raft log.*fs.aio-max-nr")

    def test_a_failed_write_of_the_log_ends_the_server_with_the_cause_and_loses_nothing(self):
        server = self.server().start()
        server.set_job("kept", metadata={"text": "x" * 100_000})
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (65536, 65536))
        with self.assertRaises(OSError):
            server.set_job("refused")
        self.assert_exits(server, "Could not write the Raft log.*[Ff]ile too large")
        self.assertEqual([job["name"] for job in server.start().get("/v1/jobs")], ["kept"])


class Agents(ClusterTest):
    def test_a_started_run_is_lost_on_an_agent_whose_data_directory_was_reverted(self):
        for restarts_leader in (False, True):
            with self.subTest(restarts_leader=restarts_leader):
                cluster = self.cluster_with_worker(servers=1)
                server, agent = cluster.nodes.values()
                data, copy = agent.directory / "data", agent.directory / "copy"
                once, twice = cluster.directory / "once", cluster.directory / "twice"
                agent.copy_data(copy)
                server.set_job("long", tags={"kind": "worker"},
                               executor_config={"command": mark_once(once, twice) + "; sleep 600", "shell": "true"})
                server.run("long", wait=False)
                started, = eventually(lambda: once.exists() and server.executions("long"), "the start is recorded")
                agent.kill()
                shutil.rmtree(data)
                copy.rename(data)
                if restarts_leader:
                    server.kill()
                    server.start()
                agent.start()
                cluster.wait_leader()
                run, = server.wait_finished("long")
                self.assertEqual((run["id"], run["lost"], twice.exists()), (started["id"], True, False))
                self.assertIn("restored from an older copy", run["output"])

    def test_an_agent_that_cannot_create_its_default_data_directory_uses_a_temporary_one(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster.nodes.values()
        (agent.directory / "dkron.data").touch()  # Stops root too, which permissions do not.
        agent.environment["TMPDIR"] = str(cluster.directory)
        command = [word for word in agent.command() if not word.startswith("--data-dir")]
        agent.command = lambda: [*command, "--tag=kind=worker"]
        cluster.start()
        agent.wait_log(rf"level=warning.*using a temporary one.*{cluster.directory}/dkron-agent-")
        eventually(lambda: agent.name in server.members(), "the agent is a member")
        server.set_job("job", tags={"kind": "worker"})
        server.run("job")
        self.assertTrue(server.wait_finished("job")[0]["success"])
        agent.kill()
        command.append("--data-dir=dkron.data")
        self.assertEqual(agent.launch().wait_exit(), 1)

    def test_jobs_can_target_tags_that_have_the_names_of_dkrons_own(self):
        tags = {"cluster_id": "prod", "draining": "true", "run_journal": "off"}
        cluster = self.cluster(servers=1, agents=1, arguments=["--tag=cluster_id=prod"])
        server, agent = cluster.nodes.values()
        agent.arguments += ["--tag=draining=true", "--tag=run_journal=off"]
        cluster.start()
        shown = eventually(lambda: "dkron:cluster_id" in (t := server.members().get(agent.name, {}).get("Tags", {}))
                           and t, "the agent has joined")
        self.assertLessEqual(tags.items(), shown.items())
        own = server.members()[server.name]["Tags"]
        self.assertEqual(own["dkron:cluster_id"], shown["dkron:cluster_id"])
        self.assertEqual(own["run_journal"], own["dkron:run_journal"])
        server.set_job("job", tags=tags)
        server.run("job")
        self.assertEqual([(e["node_name"], e["success"]) for e in server.wait_finished("job")], [(agent.name, True)])


class NodeNames(ClusterTest):
    NAME = "eu/web 1?a#b%2F+é&/output"

    def test_routes_commands_and_files_take_any_node_name(self):
        cluster = self.cluster(servers=1)
        server = cluster["server1"]
        agent = cluster.add(self.NAME, False, arguments=["--tag=kind=worker"])
        cluster.start()
        eventually(lambda: self.NAME in server.members(), "the agent is a member")

        def command(*arguments):
            result = run_dkron(*arguments, "--api-addr", server.address)
            self.assertEqual(result.returncode, 0, f"{arguments}: {result.stderr}")
            return result.stdout

        logs = cluster.directory / "logs"
        server.set_job("job", "echo hello", tags={"kind": "worker"},
                       processors={"files": {"log_dir": str(logs), "forward": "true"}})
        server.run("job")
        run, = server.wait_finished("job")
        path = "/v1/jobs/job/executions/" + urllib.parse.quote(run["id"], safe="")
        self.assertEqual(server.get(path)["id"], run["id"])
        self.assertEqual(command("job", "logs", "job", run["id"]), "hello\n")
        self.assertEqual(eventually(lambda: [f.read_text() for f in logs.glob("*.log")], "the file"), ["hello\n"])
        command("job", "replay", "job", run["id"])

        server.set_job("long", "sleep 600", tags={"kind": "worker"})
        server.run("long", wait=False)
        running, = eventually(lambda: server.executions("long"), "it runs")
        command("job", "cancel", "long", running["id"])
        server.wait_finished("long")

        command("node", "drain", self.NAME)
        command("node", "undrain", self.NAME)
        self.assertEqual(agent.stop(), 0)
        command("leave", "--node", self.NAME)


if __name__ == "__main__":
    cases.main()
