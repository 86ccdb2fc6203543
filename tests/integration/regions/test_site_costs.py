"""What a distant standby and continuous backup cost, and how far a standby lags. Figures are printed, not asserted."""

import collections
import json
import os
import pathlib
import statistics
import subprocess
import time

import cases
from cluster import ClusterTest
from distant_sites import DistantSites
from harness import eventually, parse_time
from managed import wait_until
from network import enter_new_network, own_namespace
from sites import region_status

ROUNDS = int(os.environ.get("ROUNDS", "1"))
WRITES = 10000
RUNS_PER_SECOND = 200
SETUPS = ("none", "standby", "standby unreachable", "backup", "backup unreachable")
# Nothing listens on this port in a node's namespace.
UNREACHABLE_STORE = {"AWS_ENDPOINT_URL_S3": "http://127.0.0.1:9", "AWS_REGION": "us-east-1",
                     "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test"}


def cpu_seconds(node):
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def percentile(values, percent):
    return sorted(values)[len(values) * percent // 100]


class LoadTest(ClusterTest):
    cluster_class = DistantSites

    def create_jobs(self, leader, prefix, count, schedule):
        """Uses curl with 16 connections, because a Python client would be the bottleneck. Returns the seconds taken."""
        job = {"schedule": schedule, "executor": "shell", "executor_config": {"command": "true"},
               "tags": {"kind": "worker:1"}}
        requests = "next\n".join(
            f'url = {leader.address}/v1/jobs\nnoproxy = *\noutput = /dev/null\nwrite-out = "%{{http_code}} "\n'
            f'json = {json.dumps(json.dumps({"name": f"{prefix}{number}", **job}))}\n' for number in range(count))
        began = time.monotonic()
        result = subprocess.run(["curl", "--parallel", "--parallel-immediate", "--parallel-max", "16", "--config", "-"],
                                input=requests, capture_output=True, text=True, timeout=300)
        self.assertEqual(collections.Counter(result.stdout.split()), {"201": count})
        return time.monotonic() - began

    def start_runs(self, leader):
        """Returns a time from which all jobs are running."""
        self.create_jobs(leader, "tick", RUNS_PER_SECOND, "* * * * * *")
        leader.wait_finished(f"tick{RUNS_PER_SECOND - 1}")
        return time.time()

    def start_lags(self, leader, since, until):
        runs = (run for number in range(RUNS_PER_SECOND) for run in leader.finished(f"tick{number}"))
        times = ((parse_time(run["scheduled_at"]).timestamp(), parse_time(run["started_at"]).timestamp())
                 for run in runs)
        return [started - due for due, started in times if since <= due < until]


class Rates(LoadTest):
    def measure(self, setup):
        sites = self.cluster(west=3 if setup.startswith("standby") else 0)
        if setup.startswith("backup"):
            location = sites.directory / "backup" if setup == "backup" else "s3://backups/dkron"
            for server in sites.servers:
                server.arguments += ["--snapshot-continuous", f"--snapshot-dir={location}"]
                server.environment = UNREACHABLE_STORE
        leader = sites.start().wait_leader()
        if setup == "standby unreachable":
            sites.cut()
        if setup == "backup":
            eventually(lambda: leader.get("/v1/cluster/health").get("backup", {}).get("ranges"), "the backup has begun")
        cpu = cpu_seconds(leader)
        rate = WRITES / self.create_jobs(leader, "idle", WRITES, "@manually")
        cpu = cpu_seconds(leader) - cpu
        since = self.start_runs(leader)
        wait_until(since + 6)
        lags = self.start_lags(leader, since, since + 5)
        self.doCleanups()
        return rate, cpu / WRITES * 1e6, percentile(lags, 50) * 1e3, percentile(lags, 99) * 1e3

    def test_each_setup_in_turns(self):
        samples = {setup: [] for setup in SETUPS}
        for number in range(ROUNDS):
            for setup in SETUPS[::-1] if number % 2 else SETUPS:
                samples[setup].append(self.measure(setup))
                print(f"turn {number + 1}, {setup}:", *(f"{value:.0f}" for value in samples[setup][-1]))
        medians = {setup: [statistics.median(column) for column in zip(*rows)] for setup, rows in samples.items()}
        print("median | writes a second | leader CPU per write (us) | start lag p50 (ms) | start lag p99 (ms)")
        for setup, row in medians.items():
            print(setup, *(f"{value:.0f} ({value / base:.0%})" for value, base in zip(row, medians["none"])), sep=" | ")


class Lag(LoadTest):
    def test_the_lag_under_load(self):
        """A round lasts ten seconds. The observed lag is the time until an acknowledged write is on all standbys."""
        sites = self.cluster().start()
        leader, reported, observed = sites.wait_leader(), [], []
        end = self.start_runs(leader) + 10 * ROUNDS
        while time.time() < end:
            path = "/v1/jobs/" + leader.set_job(f"probe{len(observed)}")["name"]
            written_at = time.time()
            eventually(lambda: all(server.call("GET", path).status == 200 for server in sites.servers_of("west")),
                       "the standbys have the job")
            observed.append(time.time() - written_at)
            reported.append(region_status(leader, "west")["lag_seconds"])
            wait_until(written_at + 0.3)
        print(f"round trip {sites.round_trip_ms():.0f} ms, "
              f"{len(self.start_lags(leader, end - 10, end - 2)) / 8:.0f} runs a second")
        for name, values in (("reported", reported), ("observed", observed)):
            print(f"{name} lag: median {percentile(values, 50):.2f} s, maximum {max(values):.2f} s (target: 1 s)")

        began = time.time()
        leader = sites.switch_to("west")
        end = time.time()
        wait_until(end + 3)
        print(f"a switch under this load settled in {end - began:.1f} s, "
              f"with runs at most {max(self.start_lags(leader, began, end + 1)):.2f} s late")


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=enter_new_network)
