"""Where jobs start, and what a node does when its data directory disappears."""

import os
import pathlib
import pwd
import re
import shutil
import unittest

import cases
import disks
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron

needs_root = unittest.skipUnless(os.geteuid() == 0, "needs root")


def findings(server):
    return {finding["code"]: finding for finding in server.call("GET", "/v1/cluster/health").json["findings"]}


def output_of(server, name, command, **settings):
    server.set_job(name, executor_config={"command": command, "shell": "true", **settings})
    server.run(name)
    return server.wait_finished(name)[0]["output"].split()


def job_names(server):
    return {job["name"] for job in server.get("/v1/jobs")}


def saved_snapshot(server):
    return pathlib.Path(server.wait_log(r'Saved the state.* file="?([^" ]+)')[1])


class JobDirectory(ServerTest):
    def test_a_careless_job_deletes_only_the_files_of_jobs(self):
        server = self.server(arguments=["--job-dir=jobs"]).start()
        jobs = str(server.directory / "jobs")
        self.assertEqual(output_of(server, "where", "pwd; echo ~; mkdir sub"), [jobs, jobs])
        self.assertEqual(output_of(server, "own", "pwd; echo ~", cwd="sub", env="HOME=/srv"), [jobs + "/sub", "/srv"])
        output_of(server, "careless", f"cd /missing; rm -rf *; rmdir {jobs}")
        self.assertEqual(output_of(server, "next", "pwd; ls"), [jobs])
        self.assertNotIn("job_dir_unsafe", findings(server))
        self.assertEqual(server.stop(), 0)
        self.assertEqual(job_names(server.start()), {"where", "own", "careless", "next"})

    def test_a_directory_that_overlaps_the_data_or_is_a_file_is_refused(self):
        for directory, cause in ((".", "overlaps data-dir"), ("data/jobs", "overlaps data-dir"),
                                 ("link", "overlaps data-dir"), ("/dev/null", "create the directory")):
            with self.subTest(directory):
                server = self.server(arguments=[f"--job-dir={directory}"])
                (server.directory / "link").symlink_to(server.directory)
                self.assertEqual(server.launch().wait_exit(), 1)
                self.assertRegex(server.log(), "cannot use job-dir: .*" + cause)

    def test_only_a_new_node_takes_the_initial_directory(self):
        old, new = self.server(), self.server(arguments=["--initial-job-dir=jobs"])
        for server, directory in ((old, old.directory), (new, new.directory / "jobs")):
            server.start().stop()
            self.assertEqual("Shell jobs start in initial-job-dir" in server.log(), server is new)
            server.arguments = new.arguments
            self.assertEqual(output_of(server.start(), "where", "pwd"), [str(directory)])
        self.assertIn("Set job-dir", eventually(lambda: findings(old).get("job_dir_unsafe"), "advice")["next_step"])

    def test_a_new_data_directory_gets_a_job_directory_by_default(self):
        old, new, declined, taken = (self.server(environment={"DKRON_INITIAL_JOB_DIR": None}) for _ in range(4))
        declined.arguments = ["--job-dir="]
        (old.directory / "data/runs").mkdir(parents=True)
        for server, directory in ((old, ""), (new, "data-jobs"), (declined, "")):
            server.start().stop()
            self.assertEqual(output_of(server.start(), "where", "pwd"), [str(server.directory / directory)])
        self.assertNotIn("job_dir_unsafe", findings(new))
        (taken.directory / "data-jobs").touch()
        where, home = output_of(taken.start(), "where", "pwd; echo ~")
        self.assertRegex(where, "/tmp/dkron-jobs-")
        os.rmdir(where)
        self.assertEqual(home, where)

    @needs_root
    def test_another_user_starts_at_home_if_the_default_is_unreadable(self):
        home = os.path.realpath(pwd.getpwnam("daemon").pw_dir)
        for arguments in ([], ["--job-dir=jobs"]):
            with self.subTest(arguments):
                server = self.server(arguments=arguments).start()
                default = server.directory / ("jobs" if arguments else "")
                self.assertEqual(output_of(server, "home", "pwd -P; find /dev/null", su="daemon"), [home, "/dev/null"])
                self.assertEqual(output_of(server, "homeless", "pwd", su="nobody"), ["/"])
                self.assertIn("accessible", output_of(server, "named", "pwd", su="daemon", cwd=str(default)))
                for directory in (server.directory, default):
                    directory.chmod(0o755)
                self.assertEqual(output_of(server, "readable", "pwd", su="daemon"), [str(default)])


class LostServerData(ServerTest):
    def test_every_acknowledged_job_is_saved_and_the_next_start_says_so(self):
        server = self.server().start()
        server.set_job("on-disk")
        server.stop()
        server.start().set_job("careless", f"find {server.directory / 'data'} -mindepth 1 -delete")
        acknowledged = {"on-disk", "careless"}
        with self.assertRaises(OSError):
            server.run("careless", wait=False)
            for number in range(5000):
                acknowledged.add(server.set_job(f"job{number}")["name"])
        self.assertEqual(server.wait_exit(), 1)
        server.wait_log("level=error.*The data directory is lost.*was removed")
        snapshot = saved_snapshot(server)

        server.start().stop()
        server.start().wait_log("level=error.*started with an empty data directory")
        found = eventually(lambda: "started_empty" in (now := findings(server)) and now, "the finding")
        self.assertEqual(found["started_empty"]["severity"], "degraded")
        self.assertIn(str(snapshot), found["state_rescued"]["cause"])
        restored = run_dkron("snapshot", "restore", snapshot, "--yes", "--api-addr", server.address)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        self.assertLessEqual(acknowledged, job_names(server))
        snapshot.unlink()
        eventually(lambda: not {"started_empty", "state_rescued"} & set(findings(server)), "both findings end")
        server.stop()
        self.assertNotIn("lost its data", server.start().log())

    @needs_root
    def test_the_service_keeps_the_snapshot_although_its_temporary_files_are_private(self):
        server = self.server(arguments=["--rescue-dir="])
        state = server.directory / "state"
        (state / "dkron-rescue").mkdir(parents=True)
        mounts = f'mount --bind {state} /var/lib && mount -t tmpfs tmpfs /var/tmp && exec "$@"'
        command = server.command
        server.command = lambda: ["unshare", "--mount", "sh", "-c", mounts, "sh", *command()]
        server.start().set_job("kept")
        shutil.rmtree(server.directory / "data", ignore_errors=True)  # The server is changing its files.
        self.assertEqual(server.wait_exit(), 1)
        self.assertTrue((state / saved_snapshot(server).relative_to("/var/lib")).exists())
        server.start().wait_log("level=error.*started with an empty data directory")

    def test_the_snapshot_is_saved_although_the_note_beside_it_cannot_be_written(self):
        server = self.server(arguments=["--rescue-dir=kept"]).start()
        server.set_job("kept")
        note, = eventually(lambda: list(server.directory.glob("kept/*.cluster")), "the note is written")
        note.unlink()
        (note / "obstacle").mkdir(parents=True)
        shutil.rmtree(server.directory / "data", ignore_errors=True)  # The server is changing its files.
        self.assertEqual(server.wait_exit(), 1)
        self.assertEqual(saved_snapshot(server).parent, note.parent)
        server.start().wait_log("level=error.*started with an empty data directory")

    def test_the_directory_that_replaced_it_is_not_touched(self):
        server = self.server().start()
        server.set_job("old")
        data, copy = server.directory / "data", server.directory / "copy"
        server.copy_data(copy)
        before = {path.relative_to(copy): path.stat().st_size for path in copy.glob("[rs][at]*/**/*")}
        server.set_job("new")
        data.rename(server.directory / "aside")
        copy.rename(data)
        self.assertEqual(server.stop(), 1)
        self.assertEqual({path.relative_to(data): path.stat().st_size for path in data.glob("[rs][at]*/**/*")}, before)
        self.assertIn('"new"', run_dkron("snapshot", "jobs", saved_snapshot(server)).stdout)
        self.assertEqual(job_names(server.start()), {"old"})

    @needs_root
    def test_an_unmounted_directory_takes_the_snapshot_if_nothing_else_does(self):
        server = self.server(arguments=["--rescue-dir=/dev/null/none"])
        data = server.directory / "data"
        data.mkdir()
        disks.mount_small(data)
        try:
            server.start().set_job("kept")
        finally:
            disks.unmount(data)
        self.assertEqual(server.wait_exit(), 1)
        self.assertIn('"kept"', run_dkron("snapshot", "jobs", saved_snapshot(server)).stdout)
        server.start().wait_log("started with an empty data directory")

    def test_a_directory_that_was_emptied_on_purpose_can_be_acknowledged(self):
        server = self.server().start()
        server.set_job("gone")
        server.stop()
        shutil.rmtree(server.directory / "data")
        server.start()
        finding = eventually(lambda: findings(server).get("started_empty"), "the finding")
        os.unlink(re.search(r"delete (\S+)", finding["next_step"])[1])
        eventually(lambda: "started_empty" not in findings(server), "the finding ends")


class LostDataInACluster(ClusterTest):
    def test_a_leader_gives_way_and_gets_its_data_back(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        leader = cluster.wait_leader()
        leader.set_job("kept")
        (leader.directory / "data").rename(leader.directory / "aside")
        self.assertEqual(leader.wait_exit(), 1)
        successor = cluster.wait_successor(leader)
        leader.start().wait_log("received data in place of what it lost")
        eventually(lambda: {"started_empty", "state_rescued"} & set(findings(successor)) == {"state_rescued"},
                   "only the warning is left")
        eventually(lambda: job_names(leader) == {"kept"}, "the job is back")

    def test_an_agent_delivers_its_results_before_it_exits(self):
        cluster = self.cluster_with_worker(servers=1)
        server, agent = cluster.nodes.values()
        command = "rm -rf data; until [ -e finish ]; do sleep 0.1; done; exit 7"
        server.set_job("careless", tags={"kind": "worker"}, executor_config={"command": command, "shell": "true"})
        server.run("careless", wait=False)
        agent.wait_log("The data directory is lost.*running_jobs=careless")
        (agent.directory / "finish").touch()
        self.assertEqual(agent.wait_exit(), 1)
        self.assertEqual([run["exit_code"] for run in server.wait_finished("careless")], [7])


if __name__ == "__main__":
    cases.main()
