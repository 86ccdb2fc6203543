"""A full disk: clear errors, nothing acknowledged lost, and recovery when space returns.

Needs to mount a small tmpfs: as root, else in a user namespace of its own. Where neither is allowed (an
ordinary container), ctest shows the test as skipped.
"""

import contextlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

import cases
import disks
from cluster import ClusterTest
from harness import IS_SOAK, ServerTest, eventually, run_dkron


class FullDisk(ServerTest):
    def setUp(self):
        self.mount = pathlib.Path(tempfile.mkdtemp(prefix="dkron-disk-"))
        disks.mount_small(self.mount)
        self.addCleanup(self.unmount)

    def unmount(self):
        disks.unmount(self.mount)
        self.mount.rmdir()

    def test_a_run_that_goes_on_without_its_agent_does_not_fill_it(self):
        s = self.server(directory=self.mount / "node")
        s.directory.mkdir()
        s.start()
        s.set_job("chatty", "yes")
        s.run("chatty", wait=False)
        spool = s.directory / "data/runs/spool"
        eventually(lambda: any(file.stat().st_size > 0 for file in spool.iterdir()), "it writes")
        s.kill()
        eventually(lambda: any(file.stat().st_size > 500 << 20 for file in spool.iterdir()), "it goes on")
        self.assertGreater(shutil.disk_usage(self.mount).free, 10 << 20)
        s.start()
        self.assertEqual(s.call("POST", "/v1/jobs/chatty/cancel").status, 202)
        self.assertFalse(s.wait_finished("chatty")[0]["success"])

    def test_outputs_stay_in_the_record_when_the_disk_of_their_files_is_full(self):
        s = self.server().start()
        disks.fill(self.mount)
        s.set_job("files", "echo out", processors={"files": {"log_dir": str(self.mount)}})
        s.run("files")
        run, = s.finished("files")
        self.assertEqual((run["success"], run["output"]), (True, "out\n"))
        s.wait_log(r'A processor failed" error=".*No space left.* processor=files')

    def test_writes_are_refused_while_it_is_full_and_taken_again_behind_it(self):
        s = self.server(directory=self.mount / "node")
        s.directory.mkdir()
        s.start()
        s.set_job("before")
        s.set_job("ticking", schedule="* * * * * *")
        s.wait_finished("ticking", 1)
        disks.fill(self.mount)
        acknowledged = []
        refused = None
        for i in range(3000):
            answer = s.call("POST", "/v1/jobs", {"name": f"job{i}", "schedule": "@manually",
                                                 "metadata": {"text": "y" * 20_000}}, timeout=30)
            if answer.status == 201:
                acknowledged.append(f"job{i}")
            else:
                refused = answer
                break
        self.assertIsNotNone(refused, "the disk is full, yet everything was accepted")
        self.assertEqual(refused.status, 503, refused.text)
        # The write on whose way the disk became full has an unknown outcome; the next one is told the cause.
        if "outcome is unknown" in refused.text:
            refused = s.call("POST", "/v1/jobs", {"name": "full", "schedule": "@manually"}, timeout=30)
        self.assertEqual(refused.status, 503, refused.text)
        self.assertIn("disk is full", refused.text)
        begin = time.monotonic()
        self.assertEqual(s.call("DELETE", "/v1/jobs/before").status, 503)
        if IS_SOAK:
            self.assertLess(time.monotonic() - begin, 2, "a refusal waits")
        ready = s.call("GET", "/health/ready")
        self.assertEqual((ready.status, "disk is full" in ready.text), (503, True), ready.text)
        self.assertEqual(s.get("/v1/jobs/before")["name"], "before")
        self.assertIsNone(s.process.poll(), "the server ended")

        (self.mount / "ballast").unlink()
        eventually(lambda: s.call("POST", "/v1/jobs", {"name": "after", "schedule": "@manually"}).status == 201,
                   "writes are taken again")
        runs = len(s.finished("ticking"))
        s.wait_finished("ticking", runs + 2)
        names = set(acknowledged) | {"before", "after", "ticking"}
        self.assertLessEqual(names, {j["name"] for j in s.get("/v1/jobs")})
        s.kill()
        s.start()
        self.assertLessEqual(names, {j["name"] for j in s.get("/v1/jobs")})

    def test_a_crash_on_a_full_disk_loses_nothing(self):
        s = self.server(directory=self.mount / "node")
        s.directory.mkdir()
        s.start()
        for i in range(20):
            s.set_job(f"kept{i}")
        disks.fill(self.mount)
        s.kill()
        (self.mount / "ballast").unlink()
        s.start()
        self.assertEqual(len(s.get("/v1/jobs")), 20)

    def test_a_server_that_cannot_start_on_a_full_disk_says_what_to_do(self):
        s = self.server(directory=self.mount / "node")
        s.directory.mkdir()
        s.start()
        s.set_job("kept")
        s.run("kept")
        s.kill()
        ballast = disks.fill(self.mount)
        s.launch()
        s.wait_log("its disk is full. Nothing is lost; free some space")
        s.process.wait()
        ballast.unlink()
        s.start()
        s.run("kept")
        self.assertEqual(len(s.finished("kept")), 2)

    def test_a_recovery_without_room_says_how_much_it_takes(self):
        s = self.server(directory=self.mount / "node")
        s.directory.mkdir()
        s.start()
        s.set_job("a")
        s.kill()
        data = str(s.directory / "data")
        plan = str(s.directory / "plan.json")
        self.assertEqual(run_dkron("recover", "plan", data, "--out", plan, "--force").returncode, 0)
        ballast = disks.fill(self.mount)
        refused = run_dkron("recover", "apply", "--plan", plan, "--data-dir", data)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, r"needs up to \d+ MB\. Free disk space and try again\. Nothing was changed")
        ballast.unlink()
        self.assertEqual(run_dkron("recover", "apply", "--plan", plan, "--data-dir", data).returncode, 0)
        s.start()
        self.assertEqual([j["name"] for j in s.get("/v1/jobs")], ["a"])


class FullNode(ClusterTest):
    def put_on_small_disk(self, node):
        data = node.directory / "data"
        data.mkdir()
        disks.mount_small(data)
        self.addCleanup(disks.unmount, data)
        return data

    def test_a_leader_whose_disk_is_full_knows_who_leads_now_and_passes_writes_on(self):
        cluster = self.cluster(servers=3)
        full, *others = cluster.servers
        data = self.put_on_small_disk(full)
        cluster.start()
        if cluster.wait_leader() is not full:
            moved = others[0].dkron("raft", "transfer-leadership", "--to", full.name)
            self.assertEqual(moved.returncode, 0, moved.stderr)
            eventually(lambda: cluster.wait_leader() is full, "it leads")
        disks.fill(data)
        text = "y" * 100_000

        def save(server, name):
            return server.call("POST", "/v1/jobs", {"name": name, "schedule": "@manually", "metadata": {"text": text}},
                               timeout=30).status

        # What is left of its log holds some more.
        eventually(lambda: save(others[0], "large") == 201 and others[0].leader() not in ("", full.name),
                   "another one leads")
        leader = cluster.wait_leader(others)
        eventually(lambda: save(full, "passed-on") == 201, "it passes writes on")
        self.assertEqual(leader.get("/v1/jobs/passed-on")["name"], "passed-on")
        answer = full.ready()
        self.assertEqual((answer["status"], answer["leader"], answer["issues"]), ("not ready", "", ["the disk is full"]))
        self.assertIn("this server's disk is full; free some space, or use another server",
                      full.dkron("raft", "list-peers").stderr)

    def test_a_follower_on_a_nearly_full_disk_is_not_ready_and_rebuilds_its_store(self):
        cluster = self.cluster(servers=3)
        full, *others = cluster.servers
        data = self.put_on_small_disk(full)
        cluster.start()
        if cluster.wait_leader() is full:
            self.assertEqual(full.dkron("raft", "transfer-leadership").returncode, 0)
            cluster.wait_successor(full)
        leader = cluster.wait_leader()
        ballast = disks.fill(data, free_bytes=6 << 20)
        full.wait_log("level=warning.*not ready because of its disk.*nearly full")
        self.assertRegex(eventually(lambda: full.ready().get("issues"), "it is not ready")[0], "nearly full")
        for i in range(120):  # More than its allocated segments hold.
            leader.set_job(f"job{i}", metadata={"text": "y" * 250_000})
        eventually(lambda: full.call("GET", "/v1/jobs/job119").status == 200, "it applies what it cannot store")
        self.assertEqual(full.stop(), 0)
        full.start().wait_log("Rebuilding the store")
        ballast.unlink()
        eventually(lambda: full.leader() and full.call("GET", "/v1/jobs/job119").status == 200, "it has caught up")
        self.assertEqual(full.call("GET", "/v1/jobs?_end=1").headers["X-Total-Count"], "120")
        self.assertTrue((data / "store/db.aside").exists())

    def test_a_store_that_ran_out_of_space_continues_as_soon_as_its_files_fit(self):
        cluster = self.cluster(servers=3)
        full, *others = cluster.servers
        data = self.put_on_small_disk(full)
        cluster.start()
        if cluster.wait_leader() is full:
            self.assertEqual(full.dkron("raft", "transfer-leadership").returncode, 0)
            cluster.wait_successor(full)
        leader = cluster.wait_leader()
        ballast = disks.fill(data)
        for i in range(60):  # More than its write buffers hold.
            leader.set_job(f"job{i}", metadata={"text": "y" * 250_000})
        full.wait_log("store: The disk is full")
        os.truncate(ballast, ballast.stat().st_size - (6 << 20))  # Less than one write buffer.
        eventually(lambda: full.call("GET", "/v1/jobs/job59").status == 200, "it applies the rest", 20)

    def test_a_leader_that_cannot_commit_is_not_ready(self):
        cluster = self.cluster(servers=2)
        full, leader = cluster.servers
        data = self.put_on_small_disk(full)
        cluster.start()
        if cluster.wait_leader() is full:
            self.assertEqual(full.dkron("raft", "transfer-leadership").returncode, 0)
            cluster.wait_successor(full)
        ballast = disks.fill(data, free_bytes=6 << 20)
        job = {"name": "large", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"},
               "metadata": {"text": "y" * 250_000}}

        def codes():
            return {finding["code"] for finding in leader.get("/v1/cluster/health")["findings"]}

        def is_named():
            # Log compaction frees space. What is left suffices for the store, but not for a log segment.
            with ballast.open("ab", buffering=0) as file:
                size = file.tell()
                with contextlib.suppress(OSError):  # The server may take the space after it was measured.
                    os.posix_fallocate(file.fileno(), size, shutil.disk_usage(data).free - (6 << 20))
            return leader.call("POST", "/v1/jobs", job, timeout=30).status != 201 and "cannot_commit" in codes()

        eventually(is_named, "writes fail, and status says why", 60)
        self.assertEqual(leader.call("GET", "/health/ready").status, 503)
        ballast.unlink()
        eventually(lambda: leader.leader() and "cannot_commit" not in codes(), "status stops naming it", 15)
        leader.set_job("after")

    def test_an_agent_starts_on_a_full_disk_and_reports_the_run_that_it_had(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster.nodes.values()
        data = self.put_on_small_disk(agent)
        agent.arguments.append("--tag=kind=worker")
        cluster.start()
        eventually(lambda: agent.name in server.members(), "the agent is a member")
        started, release = cluster.directory / "started", cluster.directory / "release"
        server.set_job("long", f"sh -c 'touch {started}; until test -e {release}; do sleep 0.05; done'",
                       tags={"kind": "worker"})
        server.run("long", wait=False)
        eventually(started.exists, "it runs")
        agent.kill()
        ballast = disks.fill(data)
        agent.start()
        ballast.unlink()
        release.touch()
        self.assertTrue(server.wait_finished("long", 1)[0]["success"])

    def test_jobs_run_on_a_node_whose_disk_is_full_and_only_their_output_is_lost(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster.nodes.values()
        data = self.put_on_small_disk(agent)
        agent.arguments.append("--tag=kind=worker")
        cluster.start()
        eventually(lambda: agent.name in server.members(), "the agent is a member")
        disks.fill(data)
        server.set_job("prints", tags={"kind": "worker"}, executor_config={
            "command": f"set -e; echo begin; touch {cluster.directory}/done", "shell": "true"})
        server.run("prints", wait=False)
        run, = server.wait_finished("prints", 1)
        self.assertTrue(run["success"], run)
        self.assertTrue((cluster.directory / "done").exists())
        self.assertIn("part of this output is missing", run["output"])


CANNOT_MOUNT = 77  # For ctest's SKIP_RETURN_CODE.


def can_mount():
    with tempfile.TemporaryDirectory() as directory:
        mount = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", directory], capture_output=True)
        if mount.returncode == 0:
            subprocess.run(["umount", "-l", directory], check=True)
        return mount.returncode == 0


if __name__ == "__main__":
    if not can_mount():
        if os.environ.get("DKRON_TEST_NAMESPACE"):
            print("a tmpfs can be mounted neither here nor in a user namespace")
            sys.exit(CANNOT_MOUNT)
        os.environ["DKRON_TEST_NAMESPACE"] = "1"
        os.execvp("unshare", ["unshare", "-Urm", sys.executable, "-B", *sys.argv])
    cases.main()
