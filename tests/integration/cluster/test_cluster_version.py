"""The cluster version with real servers. `./dev test upgrade` runs earlier releases themselves."""

import os
import signal
import threading
import time

import cases
from cluster import ClusterTest
from dkron4_agent import Dkron4Agent
from harness import eventually, run_dkron
from versions import FLOOR, HOLD, highest_cluster_version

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
            self.assertEqual(version_at(server), FLOOR)
            for safety_copy in source.directory.glob("saved.snap.before-*"):
                safety_copy.unlink()
        nodes = cluster["server1"].get("/v1/cluster/version")["nodes"]
        self.assertEqual({node["name"]: node["max_cluster_version"] for node in nodes},
                         {"server1": HIGHEST, "server2": FLOOR, "server3": HIGHEST})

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
        self.assertIn(f"supports only cluster version {FLOOR}, but the cluster is at version {HIGHEST}", reason)
        old.wait_log(f"supports only cluster version {FLOOR}")
        self.assertEqual(set(leader.peers()), {"server1"})
        findings = leader.get("/v1/cluster/health")["findings"]
        self.assertEqual([one["node"] for one in findings if one["code"] == "node_outdated"], ["old"])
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

    def test_a_limit_below_the_floor_is_an_error_that_says_what_to_do(self):
        for role in ([], ["--server"]):
            refused = run_dkron("agent", *role, "--check-config", "--bind-addr=127.0.0.1:0",
                                f"--max-cluster-version={FLOOR - 1}")
            self.assertEqual(refused.returncode, 1)
            self.assertRegex(refused.stderr, f"max-cluster-version must be at least {FLOOR}.*Remove the setting")

    def test_a_new_cluster_is_at_the_floor_when_it_has_a_leader(self):
        cluster = self.cluster(servers=3, arguments=[HOLD]).start()
        leader = cluster.wait_leader()
        self.assertEqual(version_at(leader), FLOOR, "it is committed before the leader accepts anything")

    def test_an_agent_below_the_floor_gets_no_runs_and_is_a_finding(self):
        server = self.cluster(servers=1).start().wait_leader()
        Dkron4Agent(self, server, "run_journal=1", f"dkron_cv={FLOOR - 1}")  # These make it one of our agents.
        server.set_job("everywhere")
        server.run("everywhere")
        self.assertEqual([run["node_name"] for run in server.finished("everywhere")], [server.name])
        health = server.get("/v1/cluster/health")
        self.assertEqual(health["status"], "degraded")
        (finding,) = [one for one in health["findings"] if one["code"] == "node_outdated"]
        self.assertEqual(finding["node"], "go")
        self.assertIn("gets no new runs", finding["cause"])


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
