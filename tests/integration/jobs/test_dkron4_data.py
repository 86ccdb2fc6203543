"""The jobs of a cluster of Dkron 4 whose servers start no more, from the data directory of one of them."""

import fcntl
import pathlib
import shutil
import tempfile

import cases
import dkron4_data as old
from harness import ServerTest, eventually, parse_time, run_dkron

SERVERS = {"server1": "10.0.0.1:6868", "server2": "10.0.0.2:6868"}


class OldData(ServerTest):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-old-"))
        self.addCleanup(shutil.rmtree, self.directory)

    def bring(self, *more):
        """To a new server: what the command printed, and the jobs."""
        server = self.target = self.server().start()
        eventually(lambda: server.get("/v1/cluster/version")["cluster_version"] >= 6, "cluster version 6")
        result = run_dkron("import", str(self.directory), "--api-addr", server.address, *more)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("use a different encrypt key", result.stderr)
        return result.stdout, {job["name"]: job for job in server.get("/v1/jobs")}

    def refused(self, why):
        result = run_dkron("import", str(self.directory), "--api-addr", "127.0.0.1:1")
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertRegex(result.stderr, why)

    def test_the_log_of_a_young_cluster(self):
        entries = [(old.CONFIGURATION, old.configuration(SERVERS)), (old.NOOP, b"")]
        entries += [(old.COMMAND, old.set_job(f"job{i}", config={"command": "echo " + "x" * i * 20})) for i in range(400)]
        entries += [(old.COMMAND, old.set_job("z-child", schedule="", parent="job7")),
                    (old.COMMAND, old.set_job("orphan", schedule="", parent="nobody")),
                    (old.COMMAND, old.delete_job("job7")), (old.COMMAND, old.delete_job("job8")),
                    (old.COMMAND, bytes([old.SET_EXECUTION]) + old.field(1, "job9")),
                    (old.COMMAND, old.set_job("job9", schedule="@every 2h"))]
        old.write_data_directory(self.directory, entries)
        printed, jobs = self.bring("--disabled")
        self.assertIn(f"{self.directory} contains 400 jobs; last log index: {len(entries)}; "
                      "servers: server1 (10.0.0.1:6868), server2 (10.0.0.2:6868)", printed)
        self.assertEqual(set(jobs), {f"job{i}" for i in range(400)} - {"job8"} | {"z-child"})
        self.assertEqual((jobs["job9"]["schedule"], jobs["z-child"]["parent_job"]), ("@every 2h", "job7"))
        self.assertEqual(jobs["job399"]["executor_config"], {"command": "echo " + "x" * 7980})
        self.assertTrue(all(job["disabled"] for job in jobs.values()))

    def test_after_a_recovery_by_the_original(self):
        """One more snapshot with the servers of peers.json, and an empty log."""
        time = {"has_value": True, "time": {"seconds": 1900000000}}
        job = {"name": "backup", "schedule": "@every 1h", "executor": "shell", "executor_config": {"command": "true"},
               "processors": {"log": {"config": {"forward": "true"}}}, "starts_at": time, "last_success": time,
               "expires_at": {}, "next": {"seconds": 1800000000}, "success_count": 3, "status": "success"}
        old.write_data_directory(self.directory, [])
        old.write_snapshot(self.directory, 90, SERVERS, {"jobs:old": {**job, "name": "old"}})
        old.write_snapshot(self.directory, 100, {"server2": "10.0.0.2:6868"}, {
            "jobs:backup": job, "jobs:bad": {"name": 5}, "executions:backup:1-server2": {"job_name": "backup"}})
        printed, jobs = self.bring()
        self.assertIn("contains 1 job; last log index: 100; servers: server2 (10.0.0.2:6868)", printed)
        self.assertIn("warning: skipped unreadable job bad: ", printed)
        self.assertEqual(list(jobs), ["backup"])
        self.assertEqual((jobs["backup"]["processors"], jobs["backup"]["starts_at"], jobs["backup"]["success_count"]),
                         ({"log": {"forward": "true"}}, "2030-03-17T17:46:40Z", 3))

    def test_history_comes_from_the_snapshot_and_the_log(self):
        job = {"name": "a", "schedule": "@every 720h", "success_count": 3, "next": {"seconds": 1700000000}}
        run = {"job_name": "a", "node_name": "n", "group": 5, "attempt": 1, "success": True, "output": "aGn/",
               "started_at": {"seconds": 1690000000}, "finished_at": {"seconds": 1690000001}}
        old.write_snapshot(self.directory, 10, SERVERS, {"jobs:a": job, "executions:a:1-n": run})
        failure = old.field(1, "a") + old.field(5, 6) + old.field(8, old.field(1, 1690000009))
        done = (old.COMMAND, bytes([old.EXECUTION_DONE]) + old.field(1, failure))
        old.write_data_directory(self.directory, [done, done], first_index=11)
        job = self.bring()[1]["a"]
        self.assertEqual((job["success_count"], job["error_count"], job["status"]), (3, 1, "failed"))
        self.assertEqual((parse_time(job["next"]).timestamp() - 1700000000) % (720 * 3600), 0)
        self.assertEqual([(run["success"], run.get("output")) for run in self.target.executions("a")],
                         [(False, None), (True, "hi\ufffd")])

    def test_a_damaged_snapshot_is_passed_over_when_the_log_closes_the_gap(self):
        job = {"name": "first", "schedule": "@every 1h"}
        old.write_snapshot(self.directory, 10, SERVERS, {"jobs:first": job})
        damaged = old.write_snapshot(self.directory, 12, SERVERS, {"jobs:first": job})
        (damaged / "state.bin").write_bytes(b"x" + (damaged / "state.bin").read_bytes()[1:])
        (self.directory / "raft" / "snapshots" / "2-13-5.tmp").mkdir()
        entries = [(old.COMMAND, old.set_job(f"job{i}")) for i in range(5)]
        old.write_data_directory(self.directory, entries, first_index=9)
        printed, jobs = self.bring()
        self.assertIn("warning: skipped a damaged snapshot: ", printed)
        self.assertEqual(set(jobs), {"first", "job2", "job3", "job4"})
        old.write_data_directory(self.directory, entries, first_index=13)
        self.refused("is missing entries 11 to 12 of its Raft log")

    def test_what_cannot_be_read_is_refused(self):
        self.refused("is not a Dkron 4 data directory: raft/raft.db is missing")
        old.write_data_directory(self.directory, [(old.COMMAND, old.set_job("a"))])
        file = self.directory / "raft" / "raft.db"
        with open(file, "rb") as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            self.refused("raft.db is in use: stop the Dkron 4 server first")
        whole = file.read_bytes()
        file.write_bytes(whole[:3 * old.PAGE])
        self.refused(r"raft.db is damaged: page \d is beyond the end of the file")
        file.write_bytes(bytes(old.PAGE) + whole[old.PAGE:])
        self.refused("127.0.0.1:1")  # The second meta does as well; there is no server to bring the job to.
        file.write_bytes(bytes(2 * old.PAGE) + whole[2 * old.PAGE:])
        self.refused("is not a BoltDB file, or is damaged")

    def test_a_server_keeps_it_and_names_the_command(self):
        old.write_data_directory(self.directory, [(old.COMMAND, old.set_job("a"))])
        server = self.server()
        shutil.copytree(self.directory, server.directory / "data")
        files = lambda: {path: path.is_dir() or path.read_bytes() for path in (server.directory / "data").rglob("*")}
        before = files()
        server.launch()
        self.assertEqual(server.wait_exit(), 1)
        self.assertIn("`dkron import ", server.log())
        self.assertEqual(files(), before)


if __name__ == "__main__":
    cases.main()
