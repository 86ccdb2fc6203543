"""Whether and in which order runs start, where holds, pauses, pools and deadlines meet."""

import concurrent.futures
import json
import time

import cases
from harness import ServerTest, eventually, parse_time, run_dkron, soon


class Starting(ServerTest):
    def setUp(self):
        self.s = self.server().start()
        self.marks, self.gate = self.s.directory / "marks", self.s.directory / "gate"
        self.marks.touch()
        eventually(lambda: self.s.call("PUT", "/v1/pools/db", {"max_running": 1}).status < 300, "the pool is saved")
        eventually(lambda: (v := self.s.get("/v1/cluster/version"))["cluster_version"] == v["max_cluster_version"],
                   "the highest cluster version")

    def dkron(self, *arguments):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def save(self, name, **fields):
        """Each run notes its start, and then lasts until the gate exists."""
        command = f"echo {name} >> {self.marks}; until test -e {self.gate}; do sleep 0.05; done"
        self.s.set_job(name, executor_config={"shell": "true", "command": command}, **fields)

    def outcomes(self, name):
        return [(row["outcome"], row.get("reason")) for row in self.s.ledger(name)]

    def wait_started(self, count):
        return eventually(lambda: len(names := self.marks.read_text().split()) >= count and names, f"{count} starts")

    def wait_waiting(self, count):
        eventually(lambda: len(self.s.get("/v1/waiting")) == count, f"{count} waiting runs")

    def start(self, name):
        self.s.run(name, wait=False)

    def test_an_urgent_child_goes_first_and_a_backfill_last(self):
        self.save("first", pool="db", priority=900)
        self.save("urgent", pool="db", priority=900, schedule="", parent_job="first")
        self.save("past", pool="db", priority=1000, schedule="@yearly")
        self.save("bulk", pool="db", schedule=soon(3))
        self.start("first")
        self.wait_started(1)
        self.dkron("job", "backfill", "past", "--from=2020-06-01", "--to=2021-06-01")
        self.wait_waiting(2)
        self.assertEqual([run["job_name"] for run in self.s.get("/v1/waiting")], ["bulk", "past"])
        self.gate.touch()
        self.assertEqual(self.wait_started(4), ["first", "urgent", "bulk", "past"])

    def test_a_waiting_backfill_run_does_not_start_during_a_hold(self):
        self.save("other", pool="db")
        self.save("past", pool="db", schedule="@yearly")
        self.start("other")
        self.wait_started(1)
        self.dkron("job", "backfill", "past", "--from=2020-06-01", "--to=2021-06-01")
        self.wait_waiting(1)
        self.dkron("job", "hold", "past", "--reason=migration")
        self.gate.touch()
        self.s.wait_finished("other")
        self.s.run("other")
        self.assertEqual([run["reason"] for run in self.s.get("/v1/waiting")], ["held"])
        self.dkron("job", "release", "past")
        self.assertEqual(self.wait_started(3), ["other", "other", "past"])

    def test_previews_say_that_a_held_job_will_not_run(self):
        self.dkron("scheduler", "pause")
        self.save("tick", schedule="* * * * * *")
        self.dkron("job", "hold", "tick", "--reason=migration")
        eventually(lambda: "tick:" in self.dkron("scheduler", "status"), "a time is due")
        self.assertIn("tick: will not run", self.dkron("scheduler", "status"))
        due = self.s.get("/v1/jobs/tick")["next"]
        self.assertIn("will not run, because it is on hold", self.dkron("job", "explain", "tick", due))
        (report,) = json.loads(self.dkron("simulate", "--to=+1h", "--format=json"))["jobs"]
        self.assertEqual(report["no_run"]["text"], "it is on hold")

    def test_jobs_that_share_a_key_start_oldest_first_after_a_pause(self):
        self.gate.touch()
        self.dkron("scheduler", "pause")
        for name, delay_s in (("c", 6), ("b", 4), ("a", 2)):
            self.save(name, schedule=soon(delay_s), concurrency="queue", concurrency_key="lock")
        eventually(lambda: self.s.ledger("c"), "all are due")
        self.dkron("scheduler", "resume")
        self.assertEqual(self.wait_started(3), ["a", "b", "c"])

    def test_a_run_is_missed_when_its_deadline_passes_in_a_pool(self):
        self.save("other", pool="db")
        self.start("other")
        self.wait_started(1)
        due = soon(2)
        self.save("skips", pool="db", schedule=due, missed_runs={"policy": "skip"})
        self.save("punctual", pool="db", schedule=due, missed_runs={"policy": "latest", "window": "6s"})
        eventually(lambda: self.outcomes("punctual") == [("missed", "outside window")], "the time is missed")
        self.assertIn("punctual", self.dkron("catch-up"))
        self.gate.touch()
        self.assertEqual(self.wait_started(2), ["other", "skips"])

    def test_an_outage_counts_against_skip_while_a_run_waits(self):
        self.save("other", pool="db", concurrency="queue", concurrency_key="lock")
        self.start("other")
        self.wait_started(1)
        fields = {"schedule": soon(2), "missed_runs": {"policy": "skip"}}
        self.save("pooled", pool="db", **fields)
        self.save("queued", concurrency="queue", concurrency_key="lock", **fields)
        eventually(lambda: self.s.ledger("pooled") and self.s.ledger("queued"), "both wait")
        self.s.kill()
        self.gate.touch()
        end = time.monotonic() + 6
        eventually(lambda: time.monotonic() > end, "an outage of six seconds")
        self.s.start()
        for name in ("pooled", "queued"):
            eventually(lambda name=name: self.outcomes(name) == [("missed", "policy skip")], f"{name} is missed")
        self.assertEqual(self.wait_started(1), ["other"])

    def test_explain_names_the_pause_in_which_a_waiting_run_was_missed(self):
        self.save("other", pool="db")
        self.start("other")
        self.wait_started(1)
        self.save("pooled", pool="db", schedule=soon(2), missed_runs={"policy": "skip"})
        self.wait_waiting(1)
        self.dkron("scheduler", "pause")
        eventually(lambda: self.outcomes("pooled") == [("missed", "policy skip")], "the time is missed")
        self.assertIn("The scheduler was paused", self.dkron("job", "explain", "pooled"))

    def test_a_time_that_a_shorter_jitter_moves_into_the_past_is_not_lost(self):
        schedule = time.strftime("%S %M %H * * *", time.gmtime(time.time() - 120))
        for name, missed_runs in (("plain", None), ("strict", {"policy": "skip"})):
            job = {"name": name, "schedule": schedule, "timezone": "UTC", "missed_runs": missed_runs,
                   "executor": "shell", "executor_config": {"command": "true"}}
            waiting = parse_time(self.s.call("POST", "/v1/jobs", {**job, "jitter": "12h"}).json["next"])
            self.assertLess(waiting.timestamp(), time.time() + 12 * 3600)
            notice = self.s.call("POST", "/v1/jobs", job).headers.get("X-Dkron-Notice", "")
            self.assertEqual("dkron catch-up strict" in notice, name == "strict", notice)
        eventually(lambda: self.s.get("/v1/jobs/plain")["success_count"] == 1, "the moved time has run")
        eventually(lambda: self.outcomes("strict") == [("missed", "outside window")], "the other is missed")
        self.dkron("catch-up", "strict", "--yes")
        eventually(lambda: self.s.get("/v1/jobs/strict/executions"), "the advice runs it")

    def test_saving_names_all_times_that_a_shorter_jitter_makes_it_miss(self):
        job = {"name": "plain", "schedule": f"0 {(time.gmtime().tm_min + 30) % 60} * * * *", "timezone": "UTC",
               "executor": "shell", "executor_config": {"command": "true"}}
        self.s.call("POST", "/v1/jobs", {**job, "jitter": "12h"})
        notice = self.s.call("POST", "/v1/jobs", job).headers.get("X-Dkron-Notice", "")
        self.s.wait_finished("plain")
        [missed] = [row for row in self.s.ledger("plain") if row["outcome"] == "missed"]
        self.assertIn(f"from {missed['scheduled_at']} to {missed['until']} ", notice)
        self.dkron(*notice.split("with: dkron ")[1].split(), "--yes")
        self.s.wait_finished("plain", missed["count"] + 1)

    def test_saving_says_when_a_shorter_jitter_skips_times(self):
        self.check_notice_of_skipped_time(lambda delay_s: 60)

    def test_saving_says_when_a_shorter_jitter_moves_a_time_onto_the_last_one(self):
        self.check_notice_of_skipped_time(lambda delay_s: delay_s)

    def check_notice_of_skipped_time(self, find_gap_s):
        def at(second):
            return time.strftime("%S %M %H * * *", time.gmtime(second))

        now = int(time.time())
        job = {"name": "plain", "timezone": "UTC", "executor": "shell", "executor_config": {"command": "true"}}
        delayed = self.s.call("POST", "/v1/jobs", {**job, "schedule": at(now - 1), "jitter": "12h"}).json["next"]
        delay_s = int(parse_time(delayed).timestamp()) - (now - 1)
        first = int(time.time()) + 5 - delay_s
        second = first + find_gap_s(delay_s)
        job["schedules"] = [at(first), at(second)]
        self.s.call("POST", "/v1/jobs", {**job, "jitter": "12h"})
        self.s.wait_finished("plain")
        notice = self.s.call("POST", "/v1/jobs", job).headers.get("X-Dkron-Notice", "")
        self.assertIn("run them with: dkron job backfill", notice)
        self.dkron(*notice.split("with: dkron ")[1].split())
        runs = self.s.wait_finished("plain", 2)
        self.assertEqual(sorted(parse_time(run["scheduled_at"]).timestamp() for run in runs), [second, first + delay_s])
        self.assertIsNone(self.s.call("POST", "/v1/jobs", job).headers.get("X-Dkron-Notice"))

    def test_saving_says_when_a_longer_jitter_leaves_a_gap(self):
        job = {"name": "plain", "schedule": "* * * * * *", "executor": "shell", "executor_config": {"command": "true"}}
        self.s.call("POST", "/v1/jobs", job)
        eventually(lambda: self.s.ledger("plain"), "the first run")
        answer = self.s.call("POST", "/v1/jobs", {**job, "schedule": "*/2 * * * * *", "jitter": "12h"})
        self.assertIn("delays its next run until " + answer.json["next"], answer.headers.get("X-Dkron-Notice", ""))

    def test_saving_says_when_a_window_limits_a_wait(self):
        def notice(**fields):
            job = {"name": "a", "schedule": "@daily", "executor": "shell", "executor_config": {"command": "true"},
                   "on_no_node": "fail", "nodes": 1}
            return self.s.call("POST", "/v1/jobs", {**job, **fields}).headers.get("X-Dkron-Notice")

        window = {"policy": "latest", "window": "1h"}
        self.assertRegex(notice(pool="db", missed_runs=window), "window of 1h.* for a slot in its pool")
        self.assertIn("behind another run", notice(concurrency="queue", missed_runs=window))
        self.assertIn("grace period", notice(pool="db", schedule="@after 2090-01-01T00:00:00Z <PT1H"))
        for missed_runs in (None, {"policy": "skip", "window": "1h"}, {"policy": "all"}):
            self.assertIsNone(notice(pool="db", missed_runs=missed_runs))
        self.assertIsNone(notice(missed_runs=window))
        self.s.stop()
        self.s.arguments.append("--max-running-jobs=4")
        self.s.start()
        self.assertIn("max-running-jobs", notice(missed_runs=window))

    def test_adding_jitter_at_the_scheduled_time_runs_that_time_once(self):
        second = int(time.time()) + 5
        schedule = time.strftime("%S %M %H * * *", time.gmtime(second))
        names = [f"job{number}" for number in range(60)]
        for name in names:
            self.s.set_job(name, schedule=schedule, timezone="UTC")
        eventually(lambda: time.time() > second - 0.15, "the moment before the scheduled time")
        # Every other edit also rewrites the schedule, which needs no race to bring the time back.
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda n: self.s.set_job(names[n], schedule=schedule[:-1] + "*?"[n % 2], timezone="UTC",
                                                   jitter="4s"), range(len(names))))
        for name in names:
            eventually(lambda name=name: parse_time(self.s.get(f"/v1/jobs/{name}")["next"]).timestamp() > second + 60,
                       "the next time is tomorrow's")
            rows = self.s.ledger(name)
            self.assertLessEqual(sum(row["group"] is not None for row in rows), 1, rows)
            self.assertTrue(rows)

    @cases.measured
    def test_waiting_runs_do_not_copy_their_job(self):
        self.save("other", pool="db")
        self.start("other")
        self.wait_started(1)
        self.save("large", pool="db", tags={"role": "dkron:1"}, prefer_tags={f"k{n}": "v" for n in range(15000)})
        for _ in range(5):
            self.start("large")
        before = self.s.resident_mb()
        for _ in range(25):
            self.start("large")
        self.wait_waiting(30)
        self.assertLess(self.s.resident_mb() - before, 20)  # Each copy would take 1.6 MB.


if __name__ == "__main__":
    cases.main()
