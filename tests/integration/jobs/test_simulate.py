"""`dkron simulate`: its ledger against a real server's, a live cluster as its input, and its use as a check."""

import datetime
import json
import os
import pathlib
import pty
import select
import subprocess
import tempfile

import cases
from harness import BINARY, DEADLINE_S, ServerTest, eventually, parse_time, run_dkron

WEEK = ("--from", "2035-03-19", "--to", "+7d", "--server-timezone", "UTC")
LEDGER_FIELDS = ("scheduled_at", "until", "count", "outcome", "reason", "blocked_by_job")


def job(name, schedule, command="true", **fields):
    return {"name": name, "schedule": schedule, "executor": "shell", "executor_config": {"command": command}, **fields}


def rfc3339(time):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


def blocker(name, row):
    return row.get("blocked_by_job", name), row["blocked_by"]


def comparable(ledgers, last):
    """The rows up to the time `last`, oldest first. Run IDs become the scheduled time of their run."""
    runs = {(name, row["group"]): row["scheduled_at"] for name, rows in ledgers.items() for row in rows if row["group"]}
    result = {}
    for name, rows in ledgers.items():
        rows = sorted(rows, key=lambda row: parse_time(row["scheduled_at"]))
        if name == "child":  # Its rows have the time at which a parent's run happened to end.
            result[name] = [(row["count"], row["outcome"], row["reason"]) for row in rows]
        else:
            result[name] = [{**{field: row.get(field) for field in LEDGER_FIELDS},
                             "group": row["group"] and runs[name, row["group"]],
                             "blocked_by": row["blocked_by"] and runs[blocker(name, row)]}
                            for row in rows if parse_time(row["scheduled_at"]) <= last]
    return result


class Simulate(ServerTest):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)

    def write(self, jobs):
        path = self.directory / "jobs.json"
        path.write_text(json.dumps(jobs))
        return str(path)

    def report(self, *arguments):
        result = run_dkron("simulate", "--format", "json", *arguments)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        return json.loads(result.stdout)

    def simulate(self, *arguments):
        return {found["name"]: found for found in self.report(*arguments)["jobs"]}

    def test_the_ledger_equals_that_of_a_real_server(self):
        server = self.server().start()
        # Real runs last until the test opens their gate, so the order of events does not depend on the machine's speed.
        gate, child_gate = self.directory / "gate", self.directory / "child-gate"
        wait, child_wait = (f"sh -c 'until [ -e {path} ]; do sleep 0.2; done'" for path in (gate, child_gate))
        first = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(seconds=5)
        second, last = first + datetime.timedelta(seconds=1), first + datetime.timedelta(seconds=3)
        window = {"starts_at": rfc3339(first), "expires_at": rfc3339(last),
                  "missed_runs": {"policy": "all", "window": "1h"}}
        jobs = [job(policy, "* * * * * *", wait, concurrency=policy, **window)
                for policy in ("allow", "forbid", "queue", "replace")]
        jobs.append(job("child", "", child_wait, parent_job="allow", concurrency="forbid"))
        key = {"concurrency": "forbid", "concurrency_key": "database"}
        jobs.append(job("holder", f"@at {rfc3339(first)}", wait, **key))
        jobs.append(job("rival", "* * * * * *", **key, **{**window, "starts_at": rfc3339(second)}))
        for definition in jobs:
            self.assertEqual(server.call("POST", "/v1/jobs", definition).status, 201)
        names = [definition["name"] for definition in jobs]

        for name in ("allow", "forbid", "queue", "replace", "rival"):
            eventually(lambda: any(row["reason"] == "expired" for row in server.ledger(name)), f"{name} has expired")
        gate.touch()
        eventually(lambda: sum(row["count"] for row in server.ledger("child")) == 3, "the child is skipped three times")
        child_gate.touch()

        simulated = self.simulate("-f", self.write(jobs), "--from", rfc3339(first), "--to", "+5m",
                                  "--duration", "*=1m", "--ledger", "*")
        runs = {name: simulated[name]["runs"] for name in names}
        self.assertEqual(runs, {"allow": 4, "forbid": 1, "queue": 2, "replace": 4, "child": 1, "holder": 1, "rival": 1})
        eventually(lambda: {name: len(server.finished(name)) for name in names} == runs, "all runs have finished")
        self.assertEqual(comparable({name: simulated[name]["ledger"] for name in names}, last),
                         comparable({name: server.ledger(name) for name in names}, last))

    def test_a_cluster_provides_jobs_calendars_and_durations(self):
        server = self.server(environment={"TZ": "UTC"}).start()
        server.call("PUT", "/v1/calendars/holidays", {"dates": ["2035-03-20..2035-03-21"]})
        server.set_job("report", "sleep 0.3", schedule="0 0 6 * 3 *", not_on=["holidays"])
        poll = server.set_job("poll", schedule="@every 24h")
        server.run("report")
        (execution,) = server.wait_finished("report")
        measured = parse_time(execution["finished_at"]) - parse_time(execution["started_at"])

        found = self.simulate("--api-addr", server.address, *WEEK)
        self.assertEqual((found["report"]["runs"], found["report"]["duration_source"]), (5, "observed"))
        duration = found["report"]["duration"]
        seconds = float(duration[:-2]) / 1000 if duration.endswith("ms") else float(duration[:-1])
        self.assertAlmostEqual(seconds, measured.total_seconds(), delta=0.002)
        self.assertEqual(found["poll"]["duration_source"], "default")
        self.assertEqual(found["poll"]["first_run"][10:], poll["next"][10:])
        self.assertEqual(len(server.executions("report")), 1)

        # The cluster's own time zone counts, whatever is assumed for its servers.
        elsewhere = self.simulate("--api-addr", server.address, *WEEK, "--server-timezone", "Asia/Tokyo")
        self.assertEqual(parse_time(elsewhere["report"]["first_run"]), parse_time(found["report"]["first_run"]))

    def test_fail_on_makes_it_a_check_that_executes_nothing(self):
        path = self.write([job("sync", "@hourly", f"touch {self.directory}/ran", concurrency="forbid")])
        check = ("simulate", "-f", path, *WEEK, "--fail-on", "overlap,missed", "--fail-on", "peak=1")
        places = {"HOME": str(self.directory), "TMPDIR": str(self.directory)}
        result = run_dkron(*check, "-o", "yaml", environment=places)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertRegex(result.stdout, r"(?m)^runs: 168$")
        result = run_dkron(*check, "--duration", "sync=90m", "--outage", "2035-03-20T00:30:00Z/121m",
                           environment=places)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout, r"(?m)^sync +1h30m0s \(given\) +84 +1 +82 +0 +2 ")
        self.assertEqual(result.stderr, "Check failed: overlap: runs are skipped by overlap: sync\n"
                                        "Check failed: missed: scheduled times are missed: sync\n")
        self.assertEqual(os.listdir(self.directory), ["jobs.json"])

    def test_bad_input_is_refused(self):
        path = self.write([job("sync", "@hourly")])
        for arguments, message in (
                (("--duration", "snyc=1m"), 'there is no job "snyc"'),
                (("--duration", "sync=0s"), "a run takes between"),
                (("--duration", "20m"), "write JOB=DURATION"),
                (("--ledger", "snyc"), 'there is no job "snyc"'),
                (("--outage", "2035-03-20"), "write TIME/DURATION"),
                (("--outage", "2036-03-20/1h"), "must start and end within the range"),
                (("--fail-on", ""), 'unknown condition ""'),
                (("--api-addr", "http://127.0.0.1:1"), "--file cannot be used with --api-addr")):
            with self.subTest(arguments):
                result = run_dkron("simulate", "-f", path, *WEEK, *arguments)
                self.assertEqual((result.returncode, result.stdout), (2, ""))
                self.assertIn(message, result.stderr)
        result = run_dkron("simulate", "-f", "-", *WEEK, stdin="name: broken\nschedule: 0 0 25 * * *\n")
        self.assertRegex(result.stderr, r":1: job broken: can't parse job schedule")
        path = self.write([job("bad-env", "@daily", executor_config={"command": "true", "env": "{"})])
        self.assertRegex(run_dkron("simulate", "-f", path, *WEEK).stderr, r"job bad-env: .*env")

    def test_a_terminal_shows_progress(self):
        path = self.write([job("busy", "* * * * * *")])
        controller, terminal = pty.openpty()
        self.addCleanup(os.close, controller)
        self.addCleanup(os.close, terminal)
        process = subprocess.Popen([BINARY, "simulate", "-f", path, "--to", "+3000d"], env={"TERM": "xterm"},
                                   stdout=subprocess.DEVNULL, stderr=terminal)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        shown = b""
        while b"%" not in shown:
            self.assertTrue(select.select([controller], [], [], DEADLINE_S)[0], shown)
            shown += os.read(controller, 1000)
        self.assertRegex(shown, rb"^\rSimulating \[[= ]{30}\] \d+%")

    def simulate_day(self, jobs, *arguments):
        report = self.report("-f", self.write(jobs), "--from", "2035-03-19", "--to", "+1d",
                             "--server-timezone", "UTC", "--duration", "*=10m", "--ledger", "*", *arguments)
        return report, {one["name"]: one for one in report["jobs"]}

    def test_a_pool_delays_and_drops_runs_by_priority(self):
        jobs = [job(name, "@hourly", pool="db", priority=rank) for rank, name in enumerate(("low", "mid", "top"))]
        report, _ = self.simulate_day(jobs, "--pool", "db,max-running=1,max-wait=15m")
        self.assertEqual([(j["runs"], j["waited"], j["longest_wait"], j["dropped"], j["ledger"][0]["outcome"],
                           j["ledger"][0]["reason"]) for j in report["jobs"]],
                         [(0, 24, "15m0s", 24, "skipped", "pool full"), (24, 24, "10m0s", 0, "late", "pool full"),
                          (24, 0, "0s", 0, "launched", "")])
        self.assertEqual(self.simulate_day(jobs, "--pool", "db,max-starts-per-second=0.1")[0]["longest_wait"], "20s")
        for flags, text in (((), "add --pool db"), (("--pool", "db,max-running=x"), "use max-running=N"),
                            (("--pool", "db,max-starts-per-second=nan"), "max_starts_per_second"),
                            (("--node", "zone=a"), "start with a name")):
            result = run_dkron("simulate", "-f", self.write(jobs), *WEEK, *flags)
            self.assertEqual(result.returncode, 2)
            self.assertIn(text, result.stderr)

    def test_placement_and_node_limits(self):
        def runs(count, **fields):
            jobs = [job(f"job{i}", "@hourly", tags={"role": "dkron:1"}, **fields) for i in range(count)]
            report, _ = self.simulate_day(jobs, "--node=a,max-running-jobs=2,disk=ssd", "--node=b,max-running-jobs=2")
            return [node["runs"] for node in report["nodes"]], report["waited"]
        self.assertEqual(runs(3, prefer_tags={"disk": "ssd"}), ([48, 24], 0))
        self.assertEqual(runs(2, placement="least_busy"), ([24, 24], 0))
        self.assertCountEqual(runs(1, placement="sticky")[0], [0, 24])
        self.assertEqual(runs(8), ([96, 96], 96))

    def test_pools_and_nodes_come_from_a_cluster(self):
        server = self.server(arguments=["--max-running-jobs=2"]).start()
        server.call("PUT", "/v1/pools/db", {"max_running": 1})
        for name in "abc":
            server.set_job(name, schedule="@at 2035-03-20T00:00:00Z", pool="db")
        for flags, peak in (((), 1), (["--pool=db,max-running=9"], 2), (["--pool=db,max-running=9", "--node=n"], 3)):
            self.assertEqual(self.report("--api-addr", server.address, *WEEK, *flags)["peak_concurrency"], peak)

    def test_schedules_and_delete_after(self):
        _, jobs = self.simulate_day([
            job("both", "", schedules=["0 0 */2 * * *", "0 0 */3 * * *"], delete_after="1s"),
            job("once", "@at 2035-03-19T01:00:00Z", delete_after="1h"),
            job("child", "", parent_job="once", delete_after="2h"),
            job("missed", "@at 2035-03-19T10:30:00Z", delete_after="1h", missed_runs={"policy": "skip"}),
        ], "--outage", "2035-03-19T10:20:00Z/1h")
        self.assertEqual([(one["runs"], one["stopped_at"]) for one in jobs.values()],
                         [(16, None), (1, "2035-03-19T03:20:00Z"), (1, "2035-03-19T03:20:00Z"),
                          (0, None)])  # Its time is owed, so it stays.

    def test_delete_after_follows_a_deadline_that_was_met(self):
        _, jobs = self.simulate_day([job("plain", "@at 2035-03-19T01:00:00Z", delete_after="1h"),
                                     job("watched", "@at 2035-03-19T01:00:00Z", delete_after="1h", finish_by="2h")])
        self.assertEqual([one["stopped_at"] for one in jobs.values()], ["2035-03-19T02:10:00Z"] * 2)


if __name__ == "__main__":
    cases.main()
