"""After random faults, an operator reads only `dkron status -o json`, and runs only the commands that it advises.

Once nothing needs attention and nothing runs, every step of every time must have succeeded exactly once, with its own
time and value. A seed fixes the choices, but not their timing.
"""

import json
import random
import re
import time
import unittest

from cluster import ClusterTest, start_together
from harness import SEED, eventually, run_dkron
from owed_jobs import Work, stamp

FAULT_SECONDS = 40
BACKFILLED_DAYS = 120
NODE = {"tags": {"kind": "worker:1"}}
REGULAR = ["export", "pdf", "send", "plain"]
BACKFILLED = ["history", "index"]


class Operator(ClusterTest):
    def dkron(self, *arguments):
        return run_dkron(*arguments, "--api-addr", self.nodes.wait_leader().address, stdin="")

    def succeed(self, *arguments):
        result = self.dkron(*arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}\n{result.stdout}{result.stderr}")

    def let_pass(self, seconds):
        end = time.time() + seconds
        eventually(lambda: time.time() > end, "time passes")

    def follow_advice(self):
        """Returns whether nothing needs attention."""
        attention = json.loads(self.dkron("status", "-o", "json").stdout)["attention"]
        rows = attention.get("owed", {}).get("groups", []) + [
            entry for entry in attention["entries"] if "job" in entry and "owed" not in entry]
        advised = [commands for row in rows if (commands := re.findall(r"[Rr]un `dkron ([^`]+)`", row["next_step"]))]
        for command in advised[0] if advised else []:
            print("dkron", command, flush=True)
            self.succeed(*command.split())
        return not rows

    def restart(self, servers, seconds):
        for server in servers:
            server.kill()
        self.let_pass(seconds)
        start_together(servers)
        leader = self.nodes.wait_leader()
        eventually(lambda: leader.members().get("agent1", {}).get("Status") == 1, "the worker is known")

    def cause_fault(self, choices):
        fault = choices.choice(["fail", "fail", "repair", "hold", "hang", "pause", "failover", "outage", "advice"])
        job = choices.choice(REGULAR + ["index", "poll"])
        print(fault, job, flush=True)
        if fault == "fail":
            self.work.fail(job)
        elif fault == "repair":
            self.work.repair()
        elif fault == "hold":
            self.dkron("job", "hold", job, "--reason", "maintenance")
        elif fault == "hang":
            self.work.hang_once("plain")
        elif fault == "pause":
            self.succeed("scheduler", "pause")
            self.let_pass(3)
            self.succeed("scheduler", "resume", "--missed=skip")
        elif fault == "failover":
            self.restart([self.nodes.wait_leader()], 1)
        elif fault == "outage":
            self.restart(self.nodes.servers, 7)
        else:
            self.follow_advice()
        self.let_pass(2)

    def is_settled(self):
        leader = self.nodes.wait_leader()
        is_busy = (leader.get("/v1/jobs/history/backfill")["status"] == "running"
                   or any(run["job"] != "poll" for run in leader.get("/v1/runs?outcome=running,waiting")["runs"]))
        return self.follow_advice() and not is_busy

    def test_the_advice_finishes_everything_exactly_once(self):
        choices = random.Random(SEED)
        self.nodes = self.cluster_with_worker(3)
        self.work = Work(self.nodes.directory)
        leader = self.nodes.wait_leader()
        first = int(time.time()) + 5
        period = {"schedule": "* * * * * *", "starts_at": stamp(first), "expires_at": stamp(first + FAULT_SECONDS),
                  "missed_runs": {"policy": choices.choice(["skip", "latest", "all"])}, "must_succeed": "each"}
        for name, fields in {"export": {**period, "max_active_runs": choices.choice([0, 1, 2])},
                             "pdf": {"parent_job": "export"}, "send": {"parent_job": "pdf"},
                             "plain": {**period, "concurrency": "forbid"}, "poll": {"schedule": "@every 1s"},
                             "history": {"schedule": "@daily", "timezone": "UTC", "starts_at": "2100-01-01T00:00:00Z"},
                             "index": {"parent_job": "history"}}.items():
            self.work.add(leader, name, **fields, **NODE)
        days = [stamp(86_400 * (18_000 + number)) for number in range(BACKFILLED_DAYS)]
        for at in choices.sample(days, 5):
            self.work.fail(choices.choice(BACKFILLED), at)
        self.succeed("job", "backfill", "history", "--from", days[0], "--to", days[-1], "--include-dependents")
        # A run that hangs at the very end would cost no later time, and so would need no attention.
        while time.time() < first + FAULT_SECONDS - 15:
            self.cause_fault(choices)
        eventually(lambda: time.time() > first + FAULT_SECONDS - 8, "the faults have had their effect")
        self.work.repair()
        eventually(lambda: time.time() > first + FAULT_SECONDS + 1, "the last time has passed")
        eventually(self.is_settled, "nothing needs attention", 240)
        times = map(stamp, range(first, first + FAULT_SECONDS + 1))
        self.assertEqual([line for line in self.work.done() if line[0] != "poll"],
                         sorted(self.work.expected(REGULAR, times) + self.work.expected(BACKFILLED, days)))


if __name__ == "__main__":
    unittest.main()
