"""Servers that were recovered behind a split network, and the others, which were at work all the time, meet again."""

import argparse
import json
import os
import random
import threading

import cases
from cluster import ClusterTest
from harness import SEED, eventually
from network import SwitchedCluster, enter_new_network, own_namespace
from test_recovery import peers_file, recover_alone

ROUNDS = 1
MUCH = 60  # Changes; see src/agent/meeting.h.


class Meetings(ClusterTest):
    cluster_class = SwitchedCluster

    def test_a_server_that_was_recovered_behind_a_split_does_not_end_the_majority(self):
        cluster = self.cluster_with_worker(servers=3, workers=2)
        lone, agent = cluster.followers()[0], cluster["agent1"]
        others = [n for n in cluster.servers if n is not lone]
        cluster.split([*others, cluster["agent2"]], [lone, agent])
        leader = cluster.wait_leader(others)
        for name in ("acknowledged", *(f"job{i}" for i in range(20))):
            leader.set_job(name)
        lone.kill()
        recover_alone(lone)
        lone.start()
        lone.wait_log("cluster leadership acquired")
        alive = lambda: {m["Name"] for m in lone.members().values() if m["Status"] == 1}
        eventually(lambda: alive() == {lone.name, agent.name}, "it sees the agent alone", 60)
        lone.set_job("there", tags={"kind": "worker"})
        lone.run("there")
        cluster.heal()
        self.assertEqual(lone.wait_exit(60), 1)
        self.assertRegex(lone.log(),
                         r"recovery refused: server\d \(\S+\) has a leader: the pre-recovery cluster is running again")
        self.assertTrue(all(n.is_running() for n in others))
        # Also the agent that has obeyed it.
        eventually(lambda: leader.members()[agent.name]["Status"] == 1, "the agent is back", 60)
        leader.set_job("after", tags={"kind": "worker"})
        leader.run("after")
        ended = leader.wait_finished("after", 2, deadline_s=60)
        self.assertEqual({e["node_name"] for e in ended if e["success"]}, {"agent1", "agent2"}, ended)
        os.rename(lone.directory / "data", lone.directory / "old-data")
        lone.start()
        eventually(lambda: lone.call("GET", "/v1/jobs/acknowledged").status == 200, "it has joined again")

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
        going_on, ended = (recovered, others) if busy == [recovered] else (others, recovered)
        for node in ended:
            self.assertEqual(node.wait_exit(150), 1)
        leader = cluster.wait_leader(going_on)
        self.assertTrue(all(n.is_running() for n in going_on))
        self.assertEqual(leader.call("GET", "/v1/jobs/since0?consistent=true").status, 200 if going_on in busy else 404)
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
