"""Fail-overs under load: what the ledger says is compared with what the jobs themselves wrote."""

import argparse
import random

import cases
from cluster import ClusterTest
from harness import SEED
from ticking import Ticking, Writers, check_writes

ROUNDS = 20
JOBS = 5


class FailOver(ClusterTest):
    def test_no_instant_is_lost_or_doubled_when_leaders_die(self):
        print(f"SEED={SEED}, {ROUNDS} rounds")
        chance = random.Random(SEED)
        cluster = self.cluster_with_worker(servers=3)
        ticking = Ticking(self, cluster, JOBS)
        writers = Writers(cluster)
        writers.start()
        for _ in range(ROUNDS):
            leader = cluster.wait_leader()
            writers.stopped.wait(chance.uniform(0.5, 2.0))  # Any moment is as good as another.
            leader.kill()
            others = [n for n in cluster.servers if n is not leader]
            cluster.wait_leader(among=others)
            leader.start()
        acknowledged = writers.end()
        leader = cluster.wait_leader()
        check_writes(self, leader, acknowledged, least=ROUNDS)
        ticking.end_and_check(leader)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    arguments, rest = parser.parse_known_args()
    ROUNDS = arguments.rounds
    cases.main(rest)
