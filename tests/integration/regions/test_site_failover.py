"""Automatic failover between three distant sites. ROUNDS sets the number of faults."""

import itertools
import os
import random
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import cases
from cluster import ClusterTest, start_together
from distant_sites import ThreeSites
from fencing import job_names
from harness import SEED, eventually
from managed import wait_until
from network import enter_new_network, own_namespace
from sites import EverySecond, region_of

ROUNDS = int(os.environ.get("ROUNDS", "3"))
LONGEST_PAUSE_S = 5
WRITES_PER_ROUND = 200  # At most, through each server.


class FailoverTest(ClusterTest):
    cluster_class = ThreeSites

    def setUp(self):
        print(f"SEED={SEED}")
        self.random = random.Random(SEED)
        self.sites = self.cluster().start()
        self.wait_whole()
        self.ticks = [EverySecond(self.sites, f"tick{number}") for number in range(3)]
        self.acknowledged = {}  # When each job was created.
        self.numbers = itertools.count()

    def wait_whole(self):
        def is_whole(server):
            return ([site["can_be_lost"] for site in server.get("/v1/cluster/health")["sites"]] == [True] * 3 and
                    [m["statusText"] for m in server.members().values()] == ["alive"] * len(self.sites.nodes))
        eventually(lambda: all(map(is_whole, self.sites.servers)), "any site can be lost again", 120)
        return self.sites.wait_leader()

    def write_until(self, is_over, server):
        for _ in range(WRITES_PER_ROUND):
            if is_over.wait(0.3):
                return
            job = {"name": f"write{next(self.numbers)}", "schedule": "@manually", "executor": "shell",
                   "executor_config": {"command": "true"}}
            try:
                if server.call("POST", "/v1/jobs", job, timeout=2).status == 201:
                    self.acknowledged[job["name"]] = time.time()
            except OSError:
                pass  # The write was not acknowledged.

    def longest_pause(self, since, until):
        pauses = []
        for tick in self.ticks:
            starts = sorted(run.started_at for run in tick.runs() if since < run.started_at < until)
            pauses += [after - before for before, after in itertools.pairwise([since, *starts, until])]
        return max(pauses)

    def run_round(self, inject):
        """Returns what happened, and the longest time for which a job did not start."""
        is_over = threading.Event()
        with ThreadPoolExecutor(len(self.sites.servers)) as pool:
            writers = [pool.submit(self.write_until, is_over, server) for server in self.sites.servers]
            try:
                for tick in self.ticks:
                    tick.next_regions()
                wait_until(time.time() + self.random.random())
                leader = self.sites.wait_leader()
                began = time.time()
                fault = inject()
                wait_until(time.time() + self.random.uniform(8, 20))
                last_write = max(self.acknowledged.copy().values())
                self.assertGreater(last_write, time.time() - LONGEST_PAUSE_S, f"no writes while {fault}")
                self.sites.heal()
                start_together(node for node in self.sites.nodes.values() if not node.is_running())
                self.wait_whole()
            finally:
                is_over.set()
        for writer in writers:
            writer.result()
        return f"{fault}, with the leader {leader.name}", self.longest_pause(began, time.time())

    def missing_writes(self):
        eventually(lambda: self.sites["east-1"].call("GET", "/v1/jobs/tick0?consistent=true").status == 200,
                   "a server has caught up")
        return set(self.acknowledged) - job_names(self.sites["east-1"], consistent=False)

    def run_rounds(self, inject):
        pauses = []
        for number in range(1, ROUNDS + 1):
            fault, pause = self.run_round(inject)
            print(f"{number}: {fault}: runs paused for {pause:.1f} s", flush=True)
            self.assertLess(pause, LONGEST_PAUSE_S)
            self.assertEqual(self.missing_writes(), set())
            for tick in self.ticks:
                self.assertEqual(tick.repeated_times(), [])
            pauses.append(pause)
        eventually(lambda: region_of(self.sites.wait_leader().name) == "east", "the preferred site leads", 340)
        print(f"{ROUNDS} faults, {len(self.acknowledged)} writes; pause: median {statistics.median(pauses):.1f} s, "
              f"maximum {max(pauses):.1f} s")


class Losses(FailoverTest):
    def lose_site(self):
        lost = self.random.choice(ThreeSites.NAMES)
        self.sites.isolate(lost)
        if self.random.random() < 0.5:
            return f"{lost} is cut off"
        for node in self.sites.site(lost):
            node.kill()
        return f"{lost} is down"

    def test_the_cluster_survives_the_loss_of_any_site(self):
        self.run_rounds(self.lose_site)


class OneWayCuts(FailoverTest):
    def cut_one_way(self):
        one, *others = self.random.sample(ThreeSites.NAMES, self.random.choice((2, 3)))
        senders, receivers = self.random.sample([[one], others], 2)
        for sender, receiver in itertools.product(senders, receivers):
            self.sites.drop(sender, receiver)
        return f"nothing from {' or '.join(senders)} reaches {' or '.join(receivers)}"

    def test_the_cluster_survives_links_that_work_in_one_direction(self):
        self.run_rounds(self.cut_one_way)


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=enter_new_network)
