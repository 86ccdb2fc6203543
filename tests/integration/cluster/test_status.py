"""`dkron status`, `dkron members`, the cluster gauges, and reads on a server that has no state yet."""

import json
import os
import signal

import cases
from cluster import ClusterTest
from harness import eventually, freeze, run_dkron


def status(server, *arguments):
    return run_dkron("status", "--api-addr", server.address, *arguments)


def health(server):
    return server.get("/v1/cluster/health")


class Status(ClusterTest):
    def assert_gauges(self, server, has_leader, tolerance):
        text = server.call("GET", "/metrics").body.decode()
        self.assertRegex(text, rf"(?m)^dkron_cluster_has_leader(\{{.*\}})? {has_leader}$")
        self.assertRegex(text, rf"(?m)^dkron_cluster_failure_tolerance(\{{.*\}})? {tolerance}$")

    def test_the_exit_status_follows_the_loss_of_servers(self):
        cluster = self.cluster(servers=3, arguments=["--enable-prometheus", "--job-dir=jobs"]).start()
        leader, first = cluster.wait_leader(), cluster.followers()[0]
        eventually(lambda: health(first)["status"] == "healthy", "the cluster is healthy")
        result = status(first, "--format=json")
        report = json.loads(result.stdout)
        self.assertEqual((result.returncode, report["leader"], report["failure_tolerance"], report["issues"]),
                         (0, leader.name, 1, []))
        self.assertLessEqual({finding["code"] for finding in report["findings"]}, {"disk_low"})
        self.assert_gauges(leader, 1, 1)
        self.assertRegex(run_dkron("members", "--api-addr", leader.address).stdout,
                         rf"(?m)^{first.name} +\S+ +alive +server ")

        first.kill()
        eventually(lambda: "is down" in str(health(leader)["issues"]), "the voter is reported as down")
        result = status(leader)
        self.assertEqual(result.returncode, 1)
        self.assertIn(f"Issue: voter {first.name} is down", result.stdout)
        self.assert_gauges(leader, 1, 0)
        result = status(first)
        self.assertEqual((result.returncode, result.stdout), (2, ""))
        self.assertIn("Error: ", result.stderr)

    def test_a_follower_responds_although_the_leader_has_just_frozen(self):
        cluster = self.cluster(servers=3).start()
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        freeze(leader.process.pid)
        self.addCleanup(os.kill, leader.process.pid, signal.SIGCONT)
        health = follower.call("GET", "/v1/cluster/health", timeout=10).json
        self.assertEqual(health["answered_by"], follower.name)

    def test_a_server_without_state_refuses_reads(self):
        server = self.cluster(servers=1, expect=3, arguments=["--enable-prometheus"])["server1"].start()
        for path in ("/v1/jobs", "/v1/jobs/x", "/v1/jobs/x/executions", "/v1/calendars", "/v1/stats", "/v1/backup"):
            response = server.call("GET", path)
            self.assertEqual(response.status, 503, path)
            self.assertIn(b"no leader", response.body)
        result = status(server)
        self.assertEqual(result.returncode, 2)
        self.assertIn("Issue: no leader", result.stdout)
        self.assert_gauges(server, 0, 0)

    def test_the_last_automatic_snapshot_is_reported(self):
        server = self.cluster(servers=1, arguments=["--snapshot-interval=1h"]).start()["server1"]
        eventually(lambda: "last_snapshot_at" in health(server), "a snapshot is saved")
        self.assertIn("Warning: the only snapshots are inside the data directory", status(server).stdout)
        self.assertEqual(status(server).returncode, 0)

    def test_a_failing_snapshot_command_degrades_the_cluster(self):
        cluster = self.cluster(servers=1, arguments=["--snapshot-interval=1m", "--snapshot-command=false"]).start()
        server = cluster["server1"]
        health = eventually(lambda: (found := server.get("/v1/cluster/health"))["status"] == "degraded" and found,
                            "the failure is reported")
        self.assertIn("automatic snapshots are failing", health["issues"][0])
        eventually(lambda: "last_snapshot_at" in server.get("/v1/cluster/health"), "the snapshot is reported")


if __name__ == "__main__":
    cases.main()
