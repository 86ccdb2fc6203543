"""The recovery procedures on clusters with managed credentials."""

import json
import time

import cases
from cluster import start_together
from fencing import job_names, restart_empty, wait_fenced, wait_no_leader
from harness import eventually, run_dkron
from managed import KINDS, WORKER, ManagedTest, succeed, wait_until


class Recovery(ManagedTest):
    @cases.takes(35)
    def test_a_stale_survivor_recovers_rotates_and_takes_back_the_fenced_servers(self):
        cluster = self.managed(servers=3, agents=1)
        *old, survivor = cluster.servers
        token = survivor.join_token("--agent")
        eventually(lambda: len(survivor.get("/v1/join-tokens")) == 3, "the survivor has the token")
        survivor.kill()
        # The survivor misses a node, and keys that the agents have.
        leader = cluster.wait_leader()
        cluster.start_rotations(leader)
        cluster.add("late", False).join(leader.join_token("--agent", WORKER)).start()
        cluster.wait_working(cluster.agents)
        for node in old:
            node.kill()
        survivor.start().cli("recover", "--yes")
        cluster.wait_working(cluster.agents)
        self.assert_refused(cluster.add("void", False), token, "before a recovery")
        del cluster.nodes["void"]
        cluster.rotate_all()

        start_together(old)
        wait_fenced(old)
        for node in old:
            node.cli("recover", "rejoin")
        cluster.wait_voters({node.name for node in cluster.servers})
        survivor.kill()
        cluster.wait_working(cluster.agents)

    @cases.takes(20)
    def test_a_revocation_without_a_leader_outlasts_the_recovery(self):
        cluster = self.managed(servers=2, agents=2)
        lost, survivor, kept, removed = cluster.nodes.values()
        lost.kill()
        wait_no_leader([survivor])
        self.assertEqual(survivor.call("DELETE", f"/v1/nodes/{removed.name}").status, 202)
        removed.wait_log("removed from the cluster")
        survivor.cli("recover", "--yes")
        cluster.wait_working([kept])
        eventually(lambda: removed.name not in survivor.registered(), "the node is no longer listed")

    @cases.takes(20)
    def test_lost_servers_that_were_removed_stop_when_they_return_together(self):
        cluster = self.managed(servers=3)
        *old, survivor = cluster.servers
        for node in old:
            node.kill()
        wait_no_leader([survivor])
        survivor.cli("recover", "--yes")
        for node in old:
            survivor.cli("node", "remove", node.name)
        cluster.rotate_all()
        for node in old:
            node.launch()
        for node in old:
            node.wait_log("removed from the cluster")
            node.wait_exit()

    @cases.takes(25)
    def test_a_fenced_server_renews_follows_rotations_and_can_be_merged(self):
        cluster = self.managed(servers=2, lifetime_s=12)
        old, survivor = cluster.servers
        old.set_job("kept")
        old.kill()
        wait_no_leader([survivor])
        survivor.cli("recover", "--yes")
        self.assertEqual(survivor.call("DELETE", "/v1/jobs/kept").status, 200)
        wait_fenced([old.start()])
        expiry = old.expiry()
        for kind in KINDS:
            survivor.cli("rotate", kind)
        wait_until(expiry)
        survivor.cli("recover", "merge", "kept")
        self.assertIn("kept", job_names(survivor))
        old.cli("recover", "rejoin")
        cluster.wait_voters({old.name, survivor.name})

    def test_peers_json_recovers_a_stopped_server(self):
        cluster = self.managed(servers=2, agents=1)
        for node in cluster.servers:
            node.kill()
        survivor = cluster["server2"]
        peers = [{"id": survivor.name, "address": survivor.rpc}]
        (survivor.directory / "data/raft/peers.json").write_text(json.dumps(peers))
        survivor.start()
        cluster.wait_working(cluster.agents)

    def test_the_first_server_and_an_agent_return_with_empty_data_directories(self):
        cluster = self.managed(servers=3, agents=1)
        for name in ("server1", "agent1"):
            restart_empty(cluster[name])
        cluster.wait_voters({node.name for node in cluster.servers})
        cluster.wait_working(cluster.agents)
        self.assertEqual(job_names(cluster["server1"]), {"probe"})


class Restore(ManagedTest):
    def restore(self, cluster, kit, name):
        """Replaces the only server with a new machine, and returns it."""
        old, snapshot = cluster["server1"], cluster.directory / "snapshot"
        old.cli("snapshot", "save", str(snapshot))
        old.cli("rotate", "gossip-key")
        for node in cluster.nodes.values():
            node.close()
        new = cluster.add("new", True)
        del cluster.nodes["server1"], cluster.nodes["new"]
        new.name, cluster.nodes[name] = name, new
        succeed(new.set_up("init", f"--restore={snapshot}", f"--recovery-kit={kit}", "--paused=false"))
        for agent in cluster.agents:
            agent.arguments.append(f"--retry-join={new.ip}:8946")
        return new.start()

    @cases.takes(25)
    def test_expired_agents_reconnect_to_a_restored_cluster(self):
        cluster = self.managed(agents=1, lifetime_s=12)
        new = self.restore(cluster, cluster["server1"].config_dir / "recovery-kit", "restored")
        wait_until(cluster["agent1"].expiry())
        start_together(cluster.agents)
        cluster.wait_working(cluster.agents)
        cluster.add("server2", True).join(new.join_token("--server")).start()
        cluster.wait_voters({"restored", "server2"})
        eventually(lambda: new.registered() == set(cluster.nodes), "the old server is no longer listed")

    def test_a_restore_into_the_running_cluster_undoes_no_join_removal_or_rotation(self):
        cluster = self.managed(agents=1)
        server, snapshot = cluster["server1"], str(cluster.directory / "snapshot")
        server.cli("snapshot", "save", snapshot)
        server.cli("node", "remove", "agent1")
        late = cluster.add("late", False).join(server.join_token("--agent", WORKER)).start()
        cluster.rotate_all()
        server.cli("snapshot", "restore", "--yes", snapshot)
        self.assertEqual(server.registered(), {"server1", "late"})
        cluster.wait_working([late])

    def test_init_says_that_the_restored_destinations_get_alerts(self):
        cluster = self.managed()
        old, snapshot = cluster["server1"], cluster.directory / "snapshot"
        old.cli("notify", "add", "ops", "http://127.0.0.1:9/", "--no-test")
        old.cli("snapshot", "save", str(snapshot))
        output = succeed(cluster.add("new", True).set_up(
            "init", f"--restore={snapshot}", f"--recovery-kit={old.config_dir / 'recovery-kit'}"))
        self.assertIn("close those at their receivers", output)
        self.assertNotIn("notifies nobody", output)

    def test_a_kit_from_before_a_rotation_is_recognized(self):
        cluster = self.managed()
        old, snapshot = cluster["server1"], cluster.directory / "snapshot"
        kit = old.config_dir / "recovery-kit"
        old.cli("rotate", "ca")
        old.cli("rotate", "gossip-key")
        wait_until(time.time() + 2.5)  # A server registers at most every two seconds.
        old.cli("snapshot", "save", str(snapshot))
        succeed(run_dkron("snapshot", "verify", str(snapshot), f"--secrets-key-file={kit}"))
        restored = cluster.add("new", True).set_up("init", f"--restore={snapshot}", f"--recovery-kit={kit}")
        self.assertIn("The kit lacks the CA", succeed(restored))
        old.cli("rotate", "secrets-key")
        old.cli("snapshot", "save", f"{snapshot}2")
        self.assertEqual(run_dkron("snapshot", "verify", f"{snapshot}2", f"--secrets-key-file={kit}").returncode, 1)

    def test_a_kit_that_was_saved_again_restores_under_the_old_name(self):
        cluster = self.managed(agents=1)
        old, kit = cluster["server1"], cluster.directory / "kit"
        old.cli("recovery-kit", "confirm", str(old.config_dir / "recovery-kit"))
        eventually(lambda: "recovery_kit_unsaved" not in old.findings(), "the reminder ends")
        cluster.rotate_all()
        eventually(lambda: "recovery_kit_unsaved" in old.findings(), "status asks for a new kit")
        succeed(run_dkron("recovery-kit", "save", str(kit), f"--credentials-dir={old.credentials}",
                          environment=old.environment))
        (old_key,) = (node["key"] for node in old.get("/v1/nodes") if node["name"] == old.name)
        self.restore(cluster, kit, old.name)
        start_together(cluster.agents)
        cluster.wait_working(cluster.agents)
        revoked = cluster["agent1"].credentials / "revoked"
        eventually(lambda: old_key in revoked.read_text(), "the old server is revoked")
        cluster.rotate_all()


if __name__ == "__main__":
    cases.main()
