"""Many switches and site losses between distant sites. ROUNDS sets how many. Times are printed, not asserted."""

import contextlib
import os
import random
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

import cases
from cluster import ClusterTest, start_together
from distant_sites import DistantSites
from fencing import job_names, wait_fenced, wait_no_leader
from harness import SEED, eventually, parse_time
from managed import wait_until
from network import enter_new_network, own_namespace
from sites import OTHER, EverySecond, LongRun, cli, region_of

ROUNDS = int(os.environ.get("ROUNDS", "4"))


def summary(seconds):
    return f"median {statistics.median(seconds):.2f} s, maximum {max(seconds):.2f} s"


class FaultTest(ClusterTest):
    cluster_class = DistantSites

    def setUp(self):
        self.random = random.Random(SEED)
        self.sites = self.cluster().start()
        self.ticks = [EverySecond(self.sites, f"tick{number}") for number in range(3)]
        self.assertEqual(self.ticks[0].next_regions(), {"east"})
        print(f"seed {SEED}, round trip {self.sites.round_trip_ms():.0f} ms")

    def runs(self):
        return [run for tick in self.ticks for run in tick.runs()]


class Switches(FaultTest):
    def wait_for_step(self, server, target, step):
        """Waits until `step` servers have their new role, and returns how many have it."""
        def progress():
            done = sum(entry["voter"] == (region["name"] == target)
                       for region in server.get("/v1/regions")["regions"] for entry in region["servers"])
            return done >= step and [done]
        return eventually(progress, f"step {step} of the switch")[0]

    @contextlib.contextmanager
    def fault(self, leader):
        kind = self.random.choice(["cut", "cut", "leader", "server", "region"])
        if kind == "cut":
            self.sites.cut()
            yield "cut the link"
            self.sites.heal()
            return
        server = self.random.choice(self.sites.servers)
        region = self.sites.servers_of(region_of(server.name))
        victims = {"leader": [leader], "server": [server], "region": region}[kind]
        for victim in victims:
            victim.kill()
        yield "killed " + ", ".join(victim.name for victim in victims)
        start_together(victims)

    def test_each_scheduled_time_runs_once(self):
        active, leader, delays = "east", self.sites.wait_leader(), []
        throughout = LongRun(self.sites)
        for number in range(ROUNDS):
            began, active = time.time(), OTHER[active]
            has_fault = number % 4 in (1, 2)  # Half of the switches in each direction.
            self.sites.begin_switch(active)
            if has_fault:
                step = self.wait_for_step(leader, active, self.random.randrange(len(self.sites.servers)))
                with self.fault(leader) as description:
                    print(f"  {description} at step {step}")
                    wait_until(time.time() + self.random.uniform(0.2, self.random.choice([2, 2, 10])))
            leader = self.sites.wait_active(active)
            took = time.time() - began
            self.assertEqual(self.ticks[0].next_regions(), {active})
            for tick in self.ticks:
                tick.assert_each_time_ran_once(self)
            delay = max(run.started_at - run.scheduled_at for run in self.runs() if run.scheduled_at > began)
            if not has_fault:
                delays.append(delay)
            print(f"switch {number + 1} to {active}: settled in {took:.1f} s, runs at most {delay:.2f} s late")
        throughout.assert_finishes(self, leader)
        print(f"{ROUNDS} switches, {len(self.runs())} scheduled times, each run once")
        print(f"latest run of a switch without a fault: {summary(delays)} (target: 3 s)")


class Losses(FaultTest):
    def write_for(self, leader, seconds):
        """Returns the time at which each new job was acknowledged."""
        written, end = {}, time.time() + seconds
        while time.time() < end:
            name = leader.set_job(f"job-{time.time_ns()}")["name"]
            written[name] = time.time()
            wait_until(time.time() + 0.02)
        return written

    def take_over(self, region):
        """Returns the time up to which the plan promises all changes, and the seconds until a server leads."""
        standbys = self.sites.servers_of(region)
        if self.random.randrange(4) == 0:
            for server in standbys:
                server.kill()
            start_together(standbys)
        wait_no_leader(standbys)
        server = self.random.choice(standbys)
        answer = server.call("POST", "/v1/recovery/plan")
        self.assertEqual(answer.status, 200, answer.text)
        plan, confirmed_at = answer.json, time.time()
        answer = server.call("POST", "/v1/recovery/apply", {"id": plan["id"]})
        self.assertLess(answer.status, 300, answer.text)
        eventually(self.sites[plan["chosen"]["node"]].leader, "the chosen server leads")
        return parse_time(plan["outlook"]["takeover"]["synced_at"]).timestamp(), time.time() - confirmed_at

    def rejoin(self, region):
        self.sites.heal()
        start_together(node for node in self.sites.site(region) if not node.is_running())
        wait_fenced(self.sites.servers_of(region))
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda server: cli(server, "recover", "rejoin"), self.sites.servers_of(region)))

    def test_a_takeover_loses_no_more_than_it_reports(self):
        active, leader, kept, waits, margins = "east", self.sites.wait_leader(), set(), [], []
        for number in range(ROUNDS):
            began, lost, active = time.time(), active, OTHER[active]
            written = self.write_for(leader, self.random.uniform(1, 2))
            self.sites.cut()
            cut_at = time.time()
            written |= self.write_for(leader, self.random.uniform(0, 1.5))
            is_only_cut_off = number % 5 == 2
            if not is_only_cut_off:
                for node in self.sites.site(lost):
                    node.kill()

            synced_at, wait = self.take_over(active)
            leader = self.sites.wait_leader(self.sites.servers_of(active))
            promised = kept | {name for name, acknowledged_at in written.items() if acknowledged_at <= synced_at}
            kept = job_names(leader)
            self.assertEqual(promised - kept, set())
            self.assertTrue(leader.get("/v1/scheduler")["paused"])
            if is_only_cut_off:  # That region runs the jobs until it is fenced.
                self.sites.heal()
                wait_fenced(self.sites.servers_of(lost))
            cli(leader, "scheduler", "resume")
            resumed_at = time.time()
            self.assertEqual(self.ticks[0].next_regions(), {active})
            first_run = time.time() - resumed_at
            runs = set(self.runs())
            new = {run for run in runs if run.started_at > cut_at and region_of(run.node) == active}
            self.assertGreater(min(run.fence for run in new), max(run.fence for run in runs - new))

            self.rejoin(lost)
            leader = self.sites.wait_active(active)
            for tick in self.ticks:
                self.assertEqual(tick.repeated_times(), [])
            waits.append(wait)
            margins.append(cut_at - synced_at)
            print(f"loss {number + 1} of {lost}: a leader after {wait:.2f} s, {len(set(written) - kept)} of "
                  f"{len(written)} writes lost, a run {first_run:.1f} s after the resume, "
                  f"round {time.time() - began:.0f} s")
        print(f"{ROUNDS} losses; a leader after the confirmation: {summary(waits)} (target: 5 s)")
        print(f"reported lag at the moment of the cut: {summary(margins)}")


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=enter_new_network)
