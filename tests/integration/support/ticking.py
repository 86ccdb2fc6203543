"""Jobs that tick every second and leave a file a run, and the checks of the ledger against these files.

A run makes a file named for its job, instant and attempt, which must not exist: a second run of the same instant
is seen. Policy `all`: every due instant must be launched, however late.
"""

import datetime
import os
import threading
import time

from harness import eventually, http, mark_once, parse_time

ON_TIME_S = 5
RETENTION = 2000  # Executions that are kept of a job: of more launches than its ledger has.


class Writers(threading.Thread):
    """Writes jobs at whatever server answers, and remembers what was acknowledged."""

    def __init__(self, cluster, prefix="written", servers=None):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.prefix = prefix
        self.servers = servers
        self.acknowledged = []
        self.stopped = threading.Event()

    def run(self):
        number = 0
        while not self.stopped.is_set():
            number += 1
            name = f"{self.prefix}-{number}"
            body = {"name": name, "schedule": "@manually", "executor": "shell",
                    "executor_config": {"command": "true"}}
            for node in self.servers or self.cluster.servers:
                if not node.is_running():
                    continue
                try:
                    if http("POST", node.address + "/v1/jobs", body, timeout=15).status == 201:
                        self.acknowledged.append(name)
                        break
                except OSError:
                    pass  # It was killed or cut off meanwhile: nothing was acknowledged.
            self.stopped.wait(0.05)

    def end(self):
        self.stopped.set()
        self.join(60)
        return self.acknowledged


def check_instants(test, name, rows, step_s):
    """Between the first and the last one of a ledger's rows each due instant has one outcome."""
    times = sorted((parse_time(r["scheduled_at"]), parse_time(r["until"])) for r in rows)
    steps = [(a, b, (b - a).total_seconds()) for (_, a), (b, _) in zip(times, times[1:])]
    test.assertEqual([s for s in steps if s[2] < 0.5 * step_s], [], f"{name}: instants with two outcomes")
    test.assertEqual([s for s in steps if s[2] > 1.5 * step_s], [], f"{name}: instants without an outcome")


class Ticking:
    """`count` jobs on agents with the tag kind=worker, one run an instant."""

    def __init__(self, test, cluster, count):
        self.test = test
        self.ended_at = None
        self.names = [f"tick{i}" for i in range(count)]
        self.files = cluster.directory / "files"
        self.files.mkdir()
        script = mark_once(f"{self.files}/$DKRON_JOB_NAME-$DKRON_SCHEDULED_AT-$DKRON_ATTEMPT",
                           f"{self.files}/DOUBLE-$DKRON_JOB_NAME-$DKRON_SCHEDULED_AT")
        leader = cluster.wait_leader()
        for name in self.names:
            leader.set_job(name, schedule="@every 1s", tags={"kind": "worker:1"}, keep_executions=RETENTION,
                           executor_config={"command": script, "shell": "true"},
                           missed_runs={"policy": "all", "window": "10m"})

    def written(self, name):
        """The instants whose run has left its file."""
        prefix = name + "-"
        return {f.rsplit("-", 1)[0][len(prefix):] for f in os.listdir(self.files) if f.startswith(prefix)}

    def wait_new(self, count, name="tick0", deadline_s=30):
        """Until so many more runs have left their files."""
        before = len(self.written(name))
        eventually(lambda: len(self.written(name)) >= before + count, f"{count} more runs of {name}", deadline_s)

    def end_and_check(self, leader, may_lose=False, is_recovered=False):
        """Ends the jobs and compares.

        `may_lose`: agents were gone as well, so an instant may have had nowhere to run, and a run may have ended
        as lost, with or without its file. `is_recovered`: of some instants only servers knew that are lost for good;
        the agents have told of them.
        """
        test = self.test
        self.ended_at = time.time()
        for name in self.names:
            leader.call("POST", f"/v1/jobs/{name}/toggle")
        eventually(lambda: not self._open_launches(leader), "all that was launched ends", 90)
        eventually(lambda: not leader.get("/v1/busy"), "all runs end", 90)
        doubles = [f for f in os.listdir(self.files) if f.startswith("DOUBLE")]
        test.assertEqual(doubles, [])
        for name in self.names:
            self._check_ledger(leader, name, may_lose, is_recovered)

    def _open_launches(self, leader):
        """Launched instants without an end: nodes that were just started may have to be reached first."""
        is_open = []
        for name in self.names:
            ended = {e["scheduled_at"] for e in leader.finished(name)}
            is_open += [(name, row["scheduled_at"]) for row in leader.ledger(name)
                        if row["outcome"] in ("launched", "late") and row["scheduled_at"] not in ended]
        return is_open

    def _check_ledger(self, leader, name, may_lose, is_recovered):
        test = self.test
        rows = leader.ledger(name)
        launched = [r for r in rows if r["outcome"] in ("launched", "late")]
        allowed = ["disabled"] + ["no target"] * may_lose + ["restored"] * is_recovered
        others = [r for r in rows if r["outcome"] not in ("launched", "late") and r["reason"] not in allowed]
        # Disabling a job records the time that is due at that moment as edited. It is the job's last one.
        if others and others[0] is rows[0] and rows[0]["reason"] == "edited":
            test.assertGreater(parse_time(others.pop(0)["scheduled_at"]).timestamp(), self.ended_at - ON_TIME_S, name)
        test.assertEqual(others, [], name)
        check_instants(test, name, [r for r in rows if r["reason"] != "disabled"], 1)
        written = self.written(name)
        told = [parse_time(r["scheduled_at"]) + datetime.timedelta(seconds=i) for r in rows
                if r["reason"] == "restored" for i in range(r["count"])]
        test.assertLessEqual(set(told), {parse_time(t) for t in written}, f"{name}: taken for run, and never run")
        late = sum(r["outcome"] == "late" for r in launched)
        runs = leader.executions(name)
        lost = {e["scheduled_at"] for e in runs if e.get("lost")}
        print(f"{name}: {len(launched)} launched, {late} of them late, {len(lost)} lost, {len(told)} told by agents")
        if not may_lose:
            test.assertEqual(lost, set(), f"{name}: lost runs")
        test.assertLessEqual(len(written), len(launched) + len(told), f"{name}: runs that the ledger does not know")
        silent = [(r, [e for e in runs if e["scheduled_at"] == r["scheduled_at"]]) for r in launched
                  if r["scheduled_at"] not in written | lost]
        test.assertEqual(silent, [], f"{name}: launches that left no file and are not lost")


def check_writes(test, leader, acknowledged, least):
    test.assertGreater(len(acknowledged), least)
    for name in acknowledged:
        test.assertEqual(leader.call("GET", f"/v1/jobs/{name}?consistent=true").status, 200, name)
