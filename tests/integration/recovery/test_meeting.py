"""Servers that were recovered behind a split network, and the others, which were at work all the time, meet again."""

import argparse
import json
import random
import threading

import cases
from cluster import ClusterTest
from fencing import recover, wait_fenced, wait_no_leader
from harness import SEED, eventually
from network import SwitchedCluster, enter_new_network, own_namespace
from test_recovery import peers_file

ROUNDS = 1
MUCH = 60  # Changes; however many there are, the later recovery epoch wins.


class Meetings(ClusterTest):
    cluster_class = SwitchedCluster

    def test_a_server_that_was_recovered_behind_a_split_fences_the_majority(self):
        cluster = self.cluster_with_worker(servers=3, workers=2)
        lone, agent = cluster.followers()[0], cluster["agent1"]
        others = [n for n in cluster.servers if n is not lone]
        cluster.split([*others, cluster["agent2"]], [lone, agent])
        leader = cluster.wait_leader(others)
        for name in ("acknowledged", *(f"job{i}" for i in range(20))):
            leader.set_job(name)
        wait_no_leader([lone])
        recovered = recover(lone, "--yes")
        self.assertEqual(recovered.returncode, 0, recovered.stderr)
        alive = lambda: {m["Name"] for m in lone.members().values() if m["Status"] == 1}
        eventually(lambda: alive() == {lone.name, agent.name}, "it sees the agent alone", 60)
        lone.set_job("there", tags={"kind": "worker"})
        lone.run("there")
        cluster.heal()
        wait_fenced(others, 60)
        # Also the agent that has obeyed the old leader.
        eventually(lambda: "agent2" in alive(), "the other agent is back", 60)
        lone.set_job("after", tags={"kind": "worker"})
        lone.run("after")
        ended = lone.wait_finished("after", 2, deadline_s=60)
        self.assertEqual({e["node_name"] for e in ended if e["success"]}, {"agent1", "agent2"}, ended)
        merged = recover(lone, "merge", "acknowledged")
        self.assertEqual(merged.returncode, 0, merged.stderr)
        lone.get("/v1/jobs/acknowledged")

    def test_a_server_that_is_cut_off_only_from_the_leader_says_so(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_voters({server.name for server in cluster.servers})
        leader, (lone, follower) = cluster.wait_leader(), cluster.followers()
        for sender, receiver in ((leader, lone), (lone, leader)):
            sender.namespace.inside("ip", "route", "add", "blackhole", receiver.ip)
        expected = f"cut off from the leader {leader.name}, which {follower.name} still follows"
        eventually(lambda: expected in lone.call("GET", "/health/ready").text, "it names the leader", 60)

    def test_one_history_goes_on(self):
        print(f"SEED={SEED}, {ROUNDS} rounds")
        chance = random.Random(SEED)
        for _ in range(ROUNDS):
            self.meet(chance)

    def meet(self, chance):
        cluster = self.cluster(servers=5).start()
        cluster.wait_voters({n.name for n in cluster.servers})
        recovered = chance.sample(cluster.servers, chance.choice([1, 2]))
        others = [n for n in cluster.servers if n not in recovered]
        busy = chance.choice([[], [others], [recovered], [others, recovered]])
        print("recovered:", [n.name for n in recovered], "busy:", [[n.name for n in side] for side in busy])
        cluster.split(others, recovered)
        cluster.wait_leader(others)
        self.recover(cluster, recovered)
        for side in busy:
            leader = cluster.wait_leader(side)
            for i in range(MUCH):
                leader.set_job(f"since{i}")
        # Not all of them find each other at once.
        for _ in range(chance.choice([0, 0, 1, 2])):
            cut = chance.sample(cluster.servers, chance.randrange(1, 5))
            print("meanwhile together:", [n.name for n in cut])
            cluster.split(cut, [n for n in cluster.servers if n not in cut])
            threading.Event().wait(chance.uniform(0, 4))  # The length of the trouble, drawn too.
        cluster.heal()
        wait_fenced(others, 60)
        leader = cluster.wait_leader(recovered)
        self.assertEqual(leader.call("GET", "/v1/jobs/since0?consistent=true").status, 200 if recovered in busy else 404)
        self.doCleanups()

    def recover(self, cluster, servers):
        text = json.dumps([{"id": n.name, "address": n.rpc} for n in servers])
        for node in servers:
            node.kill()
            peers_file(node).write_text(text)
            node.start()
        cluster.wait_leader(servers)
        cluster.wait_voters({n.name for n in servers})


if __name__ == "__main__":
    own_namespace()
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    arguments, rest = parser.parse_known_args()
    ROUNDS = arguments.rounds
    cases.main(rest, prepare=enter_new_network)
