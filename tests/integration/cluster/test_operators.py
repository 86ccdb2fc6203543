"""What operators do to a cluster: moving the leadership, stopping and removing servers, giving nodes other addresses."""

import json
import signal
import threading
import time

import cases
from cluster import ClusterTest, start_together
from harness import eventually


class Operators(ClusterTest):
    def test_every_server_tells_how_the_others_keep_up(self):
        c = self.cluster(servers=3).start()
        leader = c.wait_leader()
        gone = c.followers()[0]
        for server in c.servers:
            peers = server.get("/v1/peers")
            self.assertEqual(peers["answered_by"], leader.name)
            for peer in peers["servers"]:
                self.assertEqual(peer["state"] == "leader", "last_contact_ms" not in peer, peer)
                self.assertLess(peer.get("last_contact_ms", 0), 2000)
        gone.kill()
        for i in range(20):
            leader.set_job(f"job{i}")

        def is_behind():
            peer = next(p for p in c.followers()[-1].get("/v1/peers")["servers"] if p["node"] == gone.name)
            return peer["last_contact_ms"] > 1000 and peer["lag_entries"] >= 20
        eventually(is_behind, "the dead server falls behind")

    def test_leadership_is_handed_over_on_request(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        leader = cluster.wait_leader()
        wanted = cluster.followers()[0]
        result = cluster.followers()[1].dkron("raft", "transfer-leadership", "--to", wanted.name)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIs(cluster.wait_leader(), wanted)
        self.assertIsNot(leader, wanted)

    def test_a_leader_that_stops_hands_over_first(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        leader = cluster.wait_leader()
        began = time.monotonic()
        leader.signal(15)
        others = [n for n in cluster.servers if n is not leader]
        eventually(lambda: {n.leader() for n in others} < {n.name for n in others}, "another leads")
        took = time.monotonic() - began
        self.assertEqual(leader.wait_exit(40), 0)
        leader.wait_log("raft: Transferring leadership")
        leader.start()
        cluster.wait_voters({"server1", "server2", "server3"})
        print(f"another leads {took:.2f} s after SIGTERM")

    def test_a_leader_that_drains_tries_again_when_its_successor_has_just_died(self):
        for victim in (0, 1):  # One of them is the one that it chooses.
            cluster = self.cluster(servers=3, arguments=["--drain-timeout=0"]).start()
            leader, followers = cluster.wait_leader(), cluster.followers()
            leader.set_job("long", "sleep 1000")
            leader.run("long", wait=False)
            eventually(lambda: len(leader.executions("long")) == 3, "it runs on all")
            eventually(lambda: not any(p.get("lag_entries") for p in leader.get("/v1/peers")["servers"]), "calm")
            followers.pop(victim).kill()
            leader.signal(signal.SIGTERM)
            eventually(lambda: followers[0].leader() == followers[0].name, "the third one leads", 30)
            cluster.close()

    def test_servers_that_stop_together_do_not_pass_the_leadership_round(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_leader()
        for node in cluster.servers:
            node.signal(signal.SIGTERM)
        self.assertEqual([node.wait_exit() for node in cluster.servers], [0, 0, 0])
        terms = sum("cluster leadership acquired" in line for node in cluster.servers for line in node.lines)
        self.assertLess(terms, 8)  # Each has handed it over once, and one keeps it.

    def test_a_server_that_leaves_gives_up_its_vote_and_ends(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        for leaver in (cluster.followers()[0], cluster.wait_leader()):
            result = leaver.dkron("leave")
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn("Left the cluster successfully", result.stderr)
            self.assertEqual(leaver.wait_exit(40), 0)
            cluster.wait_voters({n.name for n in cluster.servers if n.is_running()})
        self.assertEqual(sum(n.is_running() for n in cluster.servers), 1)

    def test_no_server_leaves_that_is_needed_unless_it_is_forced_to(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        leader, (dead, needed) = cluster.wait_leader(), cluster.followers()
        dead.kill()  # Its membership lasts some seconds longer.
        result = needed.dkron("leave")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn("the cluster would lose quorum", result.stderr)
        leader.set_job("after")
        forced = needed.dkron("leave", "--force")
        self.assertEqual(forced.returncode, 0, forced.stderr)
        self.assertEqual(needed.wait_exit(40), 0)
        leader.wait_log(rf"no leader: quorum lost \(1 of 2 voters reachable, 2 required\): {dead.name} ")
        dead.start()
        cluster.wait_voters({leader.name, dead.name})
        leader.set_job("later")

    def test_no_server_leaves_while_another_one_goes_down(self):
        cluster = self.cluster(servers=3, arguments=["--drain-timeout=0"]).start()
        leader, (draining, needed) = cluster.wait_leader(), cluster.followers()
        leader.set_job("long", "sleep 1000")
        leader.run("long", wait=False)
        eventually(lambda: len(leader.executions("long")) == 3, "it runs on all")
        draining.signal(signal.SIGTERM)
        eventually(lambda: "draining" in needed.members()[draining.name]["Tags"], "it has told so")
        self.assertIn("the cluster would lose quorum", needed.dkron("leave").stderr)

    def leave_while_another_dies(self):
        cluster = self.cluster(servers=3, arguments=["--drain-timeout=0"]).start()
        leader, (leaving, dead) = cluster.wait_leader(), cluster.followers()
        leader.set_job("long", "sleep 1000")
        leader.run("long", wait=False)
        eventually(lambda: len(leader.executions("long")) == 3, "it runs on all")
        self.assertEqual(leaving.dkron("leave").returncode, 0)
        dead.kill()
        self.assertLess(leader.call("POST", "/v1/jobs/long/cancel").status, 300)
        leaving.wait_log("Waiting until this server is safe to remove")
        leader.set_job("meanwhile")
        return cluster, leader, leaving, dead

    def test_a_server_that_became_needed_while_it_drained_leaves_when_it_is_needed_no_more(self):
        cluster, leader, leaving, dead = self.leave_while_another_dies()
        dead.start()
        self.assertEqual(leaving.wait_exit(40), 0)
        cluster.wait_voters({leader.name, dead.name})

    def test_a_server_that_became_needed_while_it_drained_leaves_when_it_is_forced_to(self):
        _, _, leaving, _ = self.leave_while_another_dies()
        self.assertEqual(leaving.dkron("leave", "--force").returncode, 0)
        self.assertEqual(leaving.wait_exit(40), 0)

    def test_a_server_that_became_needed_while_it_drained_obeys_a_signal_and_keeps_its_vote(self):
        cluster, leader, leaving, _ = self.leave_while_another_dies()
        leaving.signal(signal.SIGTERM)
        self.assertEqual(leaving.wait_exit(20), 0)
        leaving.start()
        cluster.wait_leader([leader, leaving]).set_job("later")

    def test_a_server_that_became_needed_while_it_drained_does_not_stay_alone(self):
        _, leader, leaving, _ = self.leave_while_another_dies()
        leader.kill()
        self.assertEqual(leaving.wait_exit(30), 0)

    def test_a_dead_server_is_made_to_leave_from_afar(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        dead, other = cluster.followers()
        alive = other.dkron("leave", "--node", dead.name)
        self.assertEqual(alive.returncode, 1)
        self.assertIn("is alive", alive.stderr)
        dead.kill()
        for node in (other, cluster.wait_leader([n for n in cluster.servers if n is not dead])):
            eventually(lambda: node.members()[dead.name]["Status"] == 4, "seen as failed")
        result = other.dkron("leave", "--node", dead.name)
        self.assertEqual(result.returncode, 0, result.stderr)
        cluster.wait_voters({n.name for n in cluster.servers if n.is_running()})
        eventually(lambda: other.members().get(dead.name, {"Status": 3})["Status"] == 3, "it has left")

    def test_the_leader_waits_for_gossip_before_it_calls_a_node_alive(self):
        """Another server can show a node as gone a moment before the leader hears of it."""
        cluster = self.cluster(servers=1, agents=1).start()
        leader, agent = cluster.wait_leader(), cluster["agent1"]
        eventually(lambda: agent.name in leader.members(), "the agent is a member")
        stop = threading.Timer(0.3, agent.signal, [signal.SIGTERM])
        stop.start()
        self.addCleanup(stop.join)
        result = leader.dkron("leave", "--node", agent.name)
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_a_server_that_comes_back_elsewhere_after_a_crash_is_found_at_once(self):
        """Gossip holds its earlier life for alive, and the third server is gone."""
        cluster = self.cluster(servers=3).start()
        leader = cluster.wait_leader()
        moved, lost = cluster.followers()
        moved.kill()
        lost.kill()
        moved.ip = moved.api_address = cluster.prefix + "50"
        begin = time.monotonic()
        moved.start()
        cluster.wait_leader([leader, moved])
        self.assertLess(time.monotonic() - begin, 20)  # It was 40.

    def test_servers_that_all_come_back_elsewhere_find_each_other_at_once(self):
        """An agent that stayed up tells each of them where the others were."""
        cluster = self.cluster(servers=3, agents=1).start()
        for node in cluster.servers:
            node.kill()
        for i, node in enumerate(cluster.servers):
            node.ip = node.api_address = cluster.prefix + str(50 + i)
        begin = time.monotonic()
        start_together(cluster.servers)
        cluster.wait_leader()
        self.assertLess(time.monotonic() - begin, 20)  # It was 40.

    def test_who_takes_the_address_of_a_dead_node_takes_none_of_its_orders(self):
        cluster = self.cluster_with_worker(servers=1, arguments=["--profile=lan"])
        server, dead = cluster["server1"], cluster["agent1"]
        server.set_job("job", tags={"kind": "worker:1"})
        dead.kill()
        server.run("job", wait=False)
        heir = cluster.add("heir", False, arguments=["--tag=kind=worker"])
        heir.ip = dead.ip
        heir.start()
        run, = server.wait_finished("job", deadline_s=40)
        self.assertEqual((run["node_name"], run["success"]), ("heir", True))

    def test_a_server_that_was_away_for_long_fetches_a_snapshot_and_knows_all_of_it(self):
        cluster = self.cluster(servers=3).start()
        leader, away = cluster.wait_leader(), cluster.followers()[0]
        self.assertEqual(away.call("POST", "/v1/pause").status, 200)
        self.assertEqual(away.stop(), 0)
        self.assertEqual(leader.call("POST", "/v1/unpause").status, 200)
        for i in range(300):  # More bytes than the log keeps.
            leader.set_job(f"job{i}", metadata={"ballast": "x" * 200_000})
        away.start()
        away.wait_log("raft: Downloaded snapshot")
        away.wait_log("Replaced the state with a snapshot")
        self.assertEqual(away.get("/v1/jobs/job0?consistent=true")["name"], "job0")
        self.assertEqual(away.get("/v1/pause"), {"paused": False})

    def test_a_server_that_came_back_as_an_agent_loses_its_vote_like_a_dead_one(self):
        cluster = self.cluster(servers=3, arguments=["--dead-server-timeout=3s"]).start()
        changed = cluster.followers()[0]
        self.assertEqual(changed.stop(), 0)
        changed.is_server = False
        changed.start()
        cluster.wait_voters({n.name for n in cluster.servers})
        self.assertTrue(changed.is_running())

    def test_no_server_is_removed_that_is_needed(self):
        cluster = self.cluster(servers=3).start()
        leader, (dead, needed) = cluster.wait_leader(), cluster.followers()
        dead.kill()
        eventually(lambda: leader.members()[dead.name]["Status"] == 4, "seen as failed")
        result = leader.dkron("raft", "remove-peer", "--peer-id", needed.name)
        self.assertEqual(result.returncode, 1)
        self.assertIn("is alive and would be added again", result.stderr)
        peers = json.loads(needed.dkron("raft", "list-peers", "--format", "json").stdout)
        self.assertEqual({p["node"] for p in peers["servers"] if p["voter"]}, set(cluster.nodes))

    def test_a_living_server_that_is_removed_by_force_ends(self):
        cluster = self.cluster(servers=3).start()
        removed, other = cluster.followers()
        result = other.dkron("raft", "remove-peer", "--peer-id", removed.name, "--force")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(removed.wait_exit(40), 0)
        cluster.wait_voters(set(cluster.nodes) - {removed.name})

    def test_a_dead_server_is_removed_by_hand(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        dead = cluster.followers()[0]
        dead.kill()
        other = next(n for n in cluster.followers())
        for server in (other, cluster.wait_leader()):
            eventually(lambda: server.members()[dead.name]["Status"] == 4, "seen as failed")
        result = other.dkron("raft", "remove-peer", "--peer-id", dead.name)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn("Peer removed", result.stderr)
        cluster.wait_voters({n.name for n in cluster.servers if n.is_running()})
        unknown = other.dkron("raft", "remove-peer", "--peer-id", "nobody")
        self.assertEqual(unknown.returncode, 1)
        self.assertIn('id "nobody" was not found in the Raft configuration', unknown.stderr)


if __name__ == "__main__":
    cases.main()
