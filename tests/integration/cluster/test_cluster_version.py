"""The cluster version with real servers. `--max-cluster-version=1` makes a server advertise what release 0.1.0 does;
`./dev test upgrade` runs that release itself."""

import os
import signal
import threading
import time

import cases
from cluster import ClusterTest
from harness import eventually, run_dkron
from versions import highest_cluster_version

HOLD = "--max-cluster-version=1"

HIGHEST = highest_cluster_version()


def version_at(server):
    return server.get("/v1/cluster/version")["cluster_version"]


class ClusterVersion(ClusterTest):
    def test_a_request_is_refused_until_the_last_server_supports_its_version(self):
        source = self.cluster(servers=1).start()["server1"]
        eventually(lambda: version_at(source) == HIGHEST, "a new cluster is at the highest version")
        source.set_job("saved")
        archive = str(source.directory / "saved.snap")
        self.assertEqual(run_dkron("snapshot", "save", archive, "--api-addr", source.address).returncode, 0)

        cluster = self.cluster(servers=3)
        held = cluster["server2"]
        held.arguments.append(HOLD)
        cluster.start()
        for server in cluster.servers:
            refused = run_dkron("snapshot", "restore", archive, "--yes", "--api-addr", server.address)
            self.assertNotEqual(refused.returncode, 0)
            self.assertRegex(refused.stderr, rf"requires cluster version {HIGHEST}.*Upgrade these servers.*: server2\.")
            self.assertEqual(version_at(server), 1)
            for safety_copy in source.directory.glob("saved.snap.before-*"):
                safety_copy.unlink()
        nodes = cluster["server1"].get("/v1/cluster/version")["nodes"]
        self.assertEqual({node["name"]: node["max_cluster_version"] for node in nodes},
                         {"server1": HIGHEST, "server2": 1, "server3": HIGHEST})

        held.stop()
        held.arguments.remove(HOLD)
        held.start()
        eventually(lambda: all(version_at(server) == HIGHEST for server in cluster.servers), "the version rises")
        restored = run_dkron("snapshot", "restore", archive, "--yes", "--api-addr", held.address)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        self.assertEqual([job["name"] for job in held.get("/v1/jobs?consistent=true")], ["saved"])

    def test_an_old_server_is_refused_and_an_old_agent_is_not(self):
        cluster = self.cluster(servers=1).start()
        leader = cluster["server1"]
        eventually(lambda: version_at(leader) == HIGHEST, "the version rises")
        old = cluster.add("old", True, arguments=[HOLD]).start()
        cluster.add("worker", False, arguments=[HOLD, "--tag=kind=worker"]).start()

        reason = eventually(lambda: leader.members().get("old", {}).get("refused"), "the server is refused")
        self.assertIn(f"supports only cluster version 1, but the cluster is at version {HIGHEST}", reason)
        old.wait_log("supports only cluster version 1")
        self.assertEqual(set(leader.peers()), {"server1"})
        eventually(lambda: "worker" in leader.members(), "the agent joins")
        leader.set_job("old-enough", tags={"kind": "worker"})
        leader.run("old-enough")
        self.assertEqual([(run["node_name"], run["success"]) for run in leader.executions("old-enough")],
                         [("worker", True)])

    def test_a_limit_below_the_cluster_version_is_ignored_with_a_warning(self):
        server = self.cluster(servers=1).start()["server1"]
        eventually(lambda: version_at(server) == HIGHEST, "the version rises")
        server.stop()
        server.arguments.append(HOLD)
        server.start().wait_log("Ignoring max-cluster-version")
        self.assertEqual(server.members()["server1"]["Tags"]["dkron_cv"], str(HIGHEST))


class Forwarding(ClusterTest):
    def test_a_request_waits_for_a_long_run_across_a_failover(self):
        cluster = self.cluster_with_worker(servers=3)
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        fifo = cluster.directory / "go"
        os.mkfifo(fifo)
        leader.set_job("long", f"cat {fifo}", tags={"kind": "worker"})
        responses = []
        client = threading.Thread(target=lambda: responses.append(follower.call("POST", "/v1/jobs/long/run?wait=true")))
        client.start()
        eventually(lambda: follower.get("/v1/busy"), "the run has started")
        started = time.monotonic()
        eventually(lambda: time.monotonic() - started > 10, "the request is too old to be sent again")

        leader.signal(signal.SIGSTOP)
        cluster.wait_successor(leader)
        self.assertEqual(responses, [])
        fifo.write_text("done")
        client.join(40)
        self.assertEqual([response.status for response in responses], [200])
        self.assertEqual([run["output"] for run in follower.executions("long")], ["done"])


if __name__ == "__main__":
    cases.main()
