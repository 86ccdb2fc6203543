"""Clusters whose network, processes and disks fail: split networks, both sides of them, stopped processes, full disks.

Every-second jobs run meanwhile; in the end the ledger is compared with the files that the runs themselves left.
"""

import argparse
import datetime
import itertools
import os
import random
import signal

import cases
import disks
from cluster import ClusterTest, start_together
from harness import SEED, eventually, parse_time, sized
from network import SwitchedCluster, enter_new_network, own_namespace
from ticking import Ticking, Writers, check_writes

ROUNDS = sized(2, 5)
JOBS = 3


class TroubleTest(ClusterTest):
    cluster_class = SwitchedCluster

    def ticking_cluster(self, workers=2, arguments=()):
        cluster = self.cluster_with_worker(servers=3, workers=workers, arguments=arguments)
        return cluster, Ticking(self, cluster, JOBS)

    def refused(self, node):
        """A write is refused, and the answer says why."""
        def ask():
            answer = node.call("POST", "/v1/jobs", {"name": "no", "schedule": "@manually"}, timeout=30)
            return answer.status == 503 and "no leader" in answer.text
        eventually(ask, f"{node.name} refuses writes", 60)

    def converged(self, cluster):
        leader = cluster.wait_leader()
        cluster.wait_voters({n.name for n in cluster.servers})
        names = set(cluster.nodes)
        eventually(lambda: {m["Name"] for m in leader.members().values() if m["Status"] == 1} == names,
                   "all are members again", 60)
        return leader


class Splits(TroubleTest):
    def test_a_leader_alone_gives_way_to_the_others(self):
        cluster, ticking = self.ticking_cluster()
        leader = cluster.wait_leader()
        others = cluster.followers()
        agents = [cluster["agent1"], cluster["agent2"]]
        writers = Writers(cluster)
        writers.start()
        ticking.wait_new(2)
        cluster.split([*others, *agents], [leader])
        # It still takes itself for the leader, but cannot know that it has the newest.
        self.assertEqual(leader.call("GET", "/v1/jobs/tick0?consistent=true").status, 503)
        cluster.wait_successor(leader)
        ticking.wait_new(4)
        self.refused(leader)
        leader.wait_log(r"no leader: quorum lost \(1 of 3 voters reachable, 2 required\): ", 60)
        self.assertEqual(leader.get("/v1/jobs/tick0")["name"], "tick0")  # Reads are local.
        cluster.heal()
        ticking.wait_new(2)
        leader = self.converged(cluster)
        check_writes(self, leader, writers.end(), least=5)
        ticking.end_and_check(leader)

    def test_a_leader_alone_with_an_agent(self):
        cluster, ticking = self.ticking_cluster()
        leader = cluster.wait_leader()
        others = cluster.followers()
        cluster.split([*others, cluster["agent2"]], [leader, cluster["agent1"]])
        cluster.wait_successor(leader)
        ticking.wait_new(4)
        cluster.heal()
        leader = self.converged(cluster)
        ticking.wait_new(2)
        ticking.end_and_check(leader)

    def test_a_follower_alone_changes_nothing_and_catches_up(self):
        cluster, ticking = self.ticking_cluster(workers=1)
        leader = cluster.wait_leader()
        follower = cluster.followers()[0]
        cluster.split([n for n in cluster.nodes.values() if n is not follower], [follower])
        ticking.wait_new(4)
        leader.set_job("meanwhile")
        self.refused(follower)
        self.assertEqual(follower.call("GET", "/v1/jobs/meanwhile").status, 404)
        self.assertEqual(follower.call("GET", "/v1/jobs/meanwhile?consistent=true").status, 503)
        cluster.heal()
        eventually(lambda: follower.call("GET", "/v1/jobs/meanwhile").status == 200, "it catches up")
        self.assertIs(self.converged(cluster), leader)  # Its return costs nobody the office.
        ticking.end_and_check(leader)

    def test_a_leader_that_hears_nobody_gives_up(self):
        cluster, ticking = self.ticking_cluster()
        leader = cluster.wait_leader()
        others = [n for n in cluster.nodes.values() if n is not leader]
        for node in others:
            node.namespace.inside("ip", "route", "add", "blackhole", f"{leader.ip}/32")
        cluster.wait_successor(leader)
        ticking.wait_new(3)
        for node in others:
            node.namespace.inside("ip", "route", "del", "blackhole", f"{leader.ip}/32")
        ticking.end_and_check(self.converged(cluster))

    def test_everybody_alone_and_together_again(self):
        cluster, ticking = self.ticking_cluster(workers=1)
        ticking.wait_new(2)
        cluster.split([cluster["server1"]], [cluster["server2"], cluster["agent1"]], [cluster["server3"]])
        for node in cluster.servers:
            self.refused(node)
        cluster.heal()
        leader = self.converged(cluster)
        ticking.wait_new(4)
        ticking.end_and_check(leader)

    def test_what_was_missed_runs_though_all_had_given_each_other_up(self):
        cluster, ticking = self.ticking_cluster(workers=1, arguments=["--retry-interval=30s"])
        ticking.wait_new(2)
        cluster.split(*([node] for node in cluster.nodes.values()))
        for node in cluster.servers:
            eventually(lambda: sum(m["Status"] == 1 for m in node.members().values()) == 1, "it is alone", 60)
        cluster.heal()
        leader = self.converged(cluster)
        now = datetime.datetime.now(datetime.timezone.utc)
        eventually(lambda: all(parse_time(job["next"]) > now for job in leader.get("/v1/jobs")), "they have caught up")
        ticking.end_and_check(leader)

    def test_nodes_that_start_before_their_network_find_each_other_without_being_told(self):
        cluster = self.cluster_with_worker(servers=1, workers=2)
        server, *agents = nodes = list(cluster.nodes.values())
        for node, other in itertools.permutations(nodes, 2):
            memory = node.directory / "data" / "members.snapshot"
            eventually(lambda: other.name in memory.read_text(), "it has noted the other one")
        for node in nodes:
            node.kill()
        cluster.joinable = []
        cluster.split([server], agents)
        start_together(nodes)
        for node in nodes:  # That the agents have found each other does not count.
            node.wait_log("Cannot reach previously known members", 60)
        cluster.heal()
        self.converged(cluster)


class Agents(TroubleTest):
    def long_run(self, cluster):
        """A run on agent1 that ends when something is written into the pipe it gives."""
        pipe = cluster.directory / "go"
        os.mkfifo(pipe)
        leader = cluster.wait_leader()
        leader.set_job("long", tags={"kind": "worker"}, concurrency="forbid",
                       executor_config={"command": f"cat {pipe}; echo the end", "shell": "true"})
        leader.run("long", wait=False)
        eventually(lambda: leader.get("/v1/busy"), "busy")
        return leader, pipe

    def test_the_end_of_a_run_is_told_when_its_node_is_back(self):
        cluster = self.cluster_with_worker(servers=3)
        agent = cluster["agent1"]
        leader, pipe = self.long_run(cluster)
        cluster.split(cluster.servers, [agent])
        eventually(lambda: leader.members()["agent1"]["Status"] == 4, "seen as failed", 60)
        with open(pipe, "w"):
            pass
        self.assertEqual(leader.finished("long"), [])
        cluster.heal()
        executions = leader.wait_finished("long", deadline_s=60)
        self.assertEqual([(e["success"], e["output"]) for e in executions], [(True, "the end\n")])

    def test_a_run_on_a_node_that_is_gone_for_too_long_is_lost_and_frees_its_place(self):
        cluster = self.cluster_with_worker(servers=3, arguments=["--lost-run-timeout=3s"])
        agent = cluster["agent1"]
        leader, pipe = self.long_run(cluster)
        cluster.split(cluster.servers, [agent])
        execution = leader.wait_finished("long", deadline_s=60)[0]
        self.assertFalse(execution["success"])
        self.assertIn("node agent1 is down", execution["output"])
        eventually(lambda: leader.get("/v1/jobs/long")["status"] != "running", "its place is free")
        # The process was alive all the time, and its end is news.
        cluster.heal()
        with open(pipe, "w"):
            pass
        eventually(lambda: [(e["success"], e["output"]) for e in leader.finished("long")] == [(True, "the end\n")],
                   "the late result replaces the loss", 60)


class Processes(TroubleTest):
    def test_all_are_killed_at_once(self):
        cluster, ticking = self.ticking_cluster()
        writers = Writers(cluster)
        writers.start()
        ticking.wait_new(3)
        acknowledged = writers.end()
        for node in cluster.nodes.values():
            node.process.kill()
        for node in cluster.nodes.values():
            node.wait_exit()
        start_together(cluster.nodes.values())
        leader = self.converged(cluster)
        ticking.wait_new(3)
        check_writes(self, leader, acknowledged, least=5)
        # What ran when its agent died ends as lost.
        ticking.end_and_check(leader, may_lose=True)

    def test_a_stopped_leader_wakes_up_as_a_follower(self):
        cluster, ticking = self.ticking_cluster()
        leader = cluster.wait_leader()
        leader.signal(signal.SIGSTOP)
        successor = cluster.wait_successor(leader)
        ticking.wait_new(4)
        leader.signal(signal.SIGCONT)
        self.assertIs(self.converged(cluster), successor)
        ticking.end_and_check(successor)

    def test_a_stopped_follower_and_a_stopped_agent_hold_up_nobody(self):
        cluster, ticking = self.ticking_cluster()
        leader = cluster.wait_leader()
        stopped = [cluster.followers()[0], cluster["agent1"]]
        for node in stopped:
            node.signal(signal.SIGSTOP)
        ticking.wait_new(6, deadline_s=60)
        for node in stopped:
            node.signal(signal.SIGCONT)
        self.assertIs(self.converged(cluster), leader)
        ticking.end_and_check(leader)


class Disks(TroubleTest):
    def cluster_on_small_disks(self):
        cluster = self.cluster(servers=3, agents=1)
        cluster["agent1"].arguments.append("--tag=kind=worker")
        for node in cluster.servers:
            disks.mount_small(node.directory)
            self.addCleanup(disks.unmount, node.directory)
        cluster.start()
        return cluster, Ticking(self, cluster, JOBS)

    def test_a_full_disk_of_a_follower_holds_up_nobody(self):
        cluster, ticking = self.cluster_on_small_disks()
        follower = cluster.followers()[0]
        ticking.wait_new(2)
        ballast = disks.fill(follower.directory)
        self.write_much(cluster)
        ticking.wait_new(4)
        ballast.unlink()
        leader = self.converged(cluster)
        eventually(lambda: follower.call("GET", "/v1/jobs/much39").status == 200, "it catches up", 60)
        ticking.end_and_check(leader)

    def test_a_full_disk_of_the_leader_ends_its_office(self):
        cluster, ticking = self.cluster_on_small_disks()
        leader = cluster.wait_leader()
        ticking.wait_new(2)
        ballast = disks.fill(leader.directory)
        self.write_much(cluster)
        cluster.wait_successor(leader)
        ticking.wait_new(4)
        ballast.unlink()
        leader = self.converged(cluster)
        ticking.end_and_check(leader)

    def write_much(self, cluster):
        """More than the segment of the log that is open has room for."""
        text = "y" * 200_000
        for i in range(40):
            body = {"name": f"much{i}", "schedule": "@manually", "metadata": {"text": text}}
            eventually(lambda: any(n.call("POST", "/v1/jobs", body, timeout=30).status == 201
                                   for n in cluster.servers), f"much{i} is taken", 60)


class Chance(TroubleTest):
    """Troubles in a row, drawn from a seed."""

    def test_whatever_happens_no_instant_is_lost_or_doubled(self):
        print(f"SEED={SEED}, {ROUNDS} rounds")
        chance = random.Random(SEED)
        cluster, ticking = self.ticking_cluster()
        self.writers = writers = Writers(cluster)
        writers.start()
        for _ in range(ROUNDS):
            trouble = chance.choice([self.split, self.kill, self.stop])
            trouble(cluster, chance)
            self.converged(cluster)
            ticking.wait_new(1)
        acknowledged = writers.end()
        leader = self.converged(cluster)
        check_writes(self, leader, acknowledged, least=ROUNDS)
        ticking.end_and_check(leader, may_lose=True)

    def split(self, cluster, chance):
        nodes = list(cluster.nodes.values())
        chance.shuffle(nodes)
        cut = chance.randrange(1, len(nodes))
        print("split:", [n.name for n in nodes[:cut]], [n.name for n in nodes[cut:]])
        cluster.split(nodes[:cut], nodes[cut:])
        self.pause(chance)
        cluster.heal()

    def kill(self, cluster, chance):
        victims = chance.sample(list(cluster.nodes.values()), chance.randrange(1, len(cluster.nodes)))
        print("kill:", [n.name for n in victims])
        for node in victims:
            node.kill()
        self.pause(chance)
        for node in victims:
            node.start()

    def stop(self, cluster, chance):
        victims = chance.sample(list(cluster.nodes.values()), chance.randrange(1, len(cluster.nodes)))
        print("stop:", [n.name for n in victims])
        for node in victims:
            node.signal(signal.SIGSTOP)
        self.pause(chance)
        for node in victims:
            node.signal(signal.SIGCONT)

    def pause(self, chance):
        """The length of the trouble; it ends early when nobody writes any more."""
        self.writers.stopped.wait(chance.uniform(0, 6))


if __name__ == "__main__":
    own_namespace()
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    arguments, rest = parser.parse_known_args()
    ROUNDS = arguments.rounds
    cases.main(rest, prepare=enter_new_network)
