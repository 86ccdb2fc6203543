"""The list of owed work, and the commands that finish, mark and dismiss it. Jobs note their work in a file."""

import datetime
import json
import re
import select
import signal
import subprocess
import time

import cases
from cluster import ClusterTest, start_together
from harness import BINARY, SET_UP_S, eventually, parse_time, run_dkron, soon
from owed_jobs import stamp
from owed_server import DAILY, OwedTest, day
from secured import Secured
from terminal import Terminal


class Owed(OwedTest):
    def test_the_advice_repeats_a_failed_run_with_its_time(self):
        self.work.fail("load")
        self.add("load", schedule=soon(2), must_succeed="each")
        self.wait_owed(1)
        status = self.dkron("status", "--fail-on", "owed", status=1)
        self.assertIn("1 scheduled time is owed", status)
        self.assertIn("exit code 1: broken", status)
        self.assertNotIn("job run", status + self.dkron("status", "-o", "json"))
        self.assertRegex(self.node.call("GET", "/metrics").text, r'dkron_owed_times\{cause="failed"\} 1')
        entry, = json.loads(self.dkron("owed", "load", "-o", "json"))
        self.assertIn("Still owed", self.dkron("owed", "finish", "load", "--wait", status=1))
        self.work.repair()
        self.follow_advice()
        self.wait_green()
        self.assertIn("Nothing to finish", self.dkron("owed", "finish", "load"))
        self.assertEqual(self.work.done(), self.work.expected(["load"], [entry["last"]]))
        self.dkron("status", "--fail-on", "owed")

    def test_the_times_of_an_outage_are_one_group_and_run_with_their_steps(self):
        eventually((self.node.directory / "data/last-leader").read_bytes, "the server can date an outage")
        first = int(time.time()) + 5
        period = {"schedule": "* * * * * *", "starts_at": stamp(first), "expires_at": stamp(first + 3),
                  "missed_runs": {"policy": "skip"}, "must_succeed": "each"}
        self.add_pipeline(**period)
        self.add("plain", **period)
        self.node.kill()
        eventually(lambda: time.time() > first + 10, "the times are missed")
        self.node.start()
        self.wait_owed(8)
        group, = eventually(lambda: [one for one in self.attention()["owed"]["groups"]
                                     if "outage" in one and one["times"] == 8 and one["commands"]], "one group")
        self.assertEqual(group["title"], "8 times of 2 jobs")
        self.assertNotIn("pipeline resume", self.dkron("status", "-o", "json"))
        self.follow_advice()
        self.dkron("owed", "finish", "--all", "--wait")
        self.wait_green()
        times = [stamp(first + offset) for offset in range(4)]
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf", "send", "plain"], times))

    def test_successes_do_not_evict_the_failed_days_of_a_backfill(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf", day(1))
        self.work.fail("pdf", day(128))
        self.backfill("export", 130, "--include-dependents", "--parallel=4")
        page = self.node.get("/v1/owed?limit=1")
        rest = self.node.get(f"/v1/owed?limit=1&after={page['next']}")
        self.assertEqual([(one["last"], one["step"]) for one in page["entries"] + rest["entries"]],
                         [(day(1), "pdf"), (day(128), "pdf")])
        self.work.repair()
        self.assertIn("resumes from pdf", self.dkron("owed", "finish", "send", "--dry-run"))
        self.dkron("owed", "finish", "send", "--wait")
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf", "send"], map(day, range(130))))
        self.wait_green()

    def test_the_advice_names_a_hold_first(self):
        self.add_pipeline(**DAILY)
        self.dkron("job", "hold", "pdf", "--reason", "new layout")
        self.backfill("export", 2, "--include-dependents")
        self.assertIn("step pdf cannot start", self.dkron("owed", "finish", "export", status=1))
        self.follow_advice()
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf", "send"], [day(0), day(1)]))

    def test_a_mark_continues_below_a_step_and_a_dismissal_starts_nothing(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 3, "--include-dependents")
        self.assertIn("several times", self.dkron("owed", "mark", "pdf", "--reason", "printed", status=1))
        self.dkron("owed", "mark", "pdf", day(1)[:10], "--reason", "printed")
        self.wait_owed(2)
        self.assertIn("--yes", self.dkron("owed", "dismiss", "--all", status=1))
        self.dkron("owed", "dismiss", "export", "--until", day(0)[:10], "--reason", "a holiday")
        self.wait_owed(1)
        self.dkron("owed", "dismiss", "--all", "--yes")
        self.wait_green()
        self.assertIn("a holiday", self.dkron("owed", "export", "--closed"))
        self.assertEqual([line for line in self.work.done() if line[0] != "export"], [("send", day(1), day(1))])

    def test_a_mark_meets_a_need(self):
        schedule = soon(3)
        self.work.fail("load")
        self.add("load", schedule=schedule)
        self.add("report", schedule=schedule, needs=[{"job": "load", "within": "1h"}])
        self.wait_owed(1)
        self.dkron("owed", "mark", "load", "--reason", "loaded manually")
        self.node.wait_finished("report")
        self.assertEqual([line[0] for line in self.work.done()], ["report"])
        self.wait_green()

    def test_a_timer_that_waits_for_a_key_beyond_its_window_is_owed(self):
        shared = {"concurrency": "forbid", "concurrency_key": "db"}
        self.node.set_job("long", "sleep 600", **shared)
        self.node.run("long", wait=False)
        self.add("once", schedule=soon(2), missed_runs={"policy": "latest", "window": "5s"}, **shared)
        self.wait_owed(1)
        self.dkron("job", "cancel", "long")
        self.dkron("owed", "finish", "once", "--wait")
        self.assertEqual([line[0] for line in self.work.done()], ["once"])

    def test_a_step_gets_the_time_of_its_pipeline_run_and_a_backfill_needs_a_choice(self):
        self.add("export", schedule=soon(2))
        self.node.set_job("step", "printenv DKRON_SCHEDULED_AT", parent_job="export")
        self.assertEqual(self.node.wait_finished("step")[0]["output"].strip(),
                         self.node.ledger("export")[0]["scheduled_at"])
        self.add("export", **DAILY)
        backfill = ["job", "backfill", "export", "--from", day(0), "--to", day(0)]
        self.assertRegex(self.dkron(*backfill, status=1), "--include-dependents.*--job-only")
        times = {"from": "2020-01-01T00:00:00Z", "to": "2020-01-03T00:00:00Z"}
        self.assertEqual(self.node.call("POST", "/v1/jobs/export/backfill", times).status, 400)
        self.dkron(*backfill, "--job-only", "--wait")
        self.assertEqual(len(self.node.executions("step")), 1)

    def test_a_deadline_has_the_advice_of_its_owed_time(self):
        self.work.fail("load")
        self.add("load", schedule=soon(2), finish_by="1h")
        self.wait_owed(1)
        entry, = eventually(lambda: [one for one in self.attention()["entries"] if one["code"] == "deadline_at_risk"],
                            "the deadline is at risk")
        self.assertEqual(entry["next_step"], "Fix the cause, then run `dkron owed finish load`")

    def test_a_time_in_progress_is_not_dismissed(self):
        self.add("load", **DAILY)
        self.work.fail("load")
        self.backfill("load", 1)
        self.work.repair()
        self.work.hang_once("load")
        self.dkron("owed", "finish", "load")
        eventually(lambda: self.node.get("/v1/busy"), "it runs")
        self.assertIn("cancel its run first", self.dkron("owed", "dismiss", "load", status=1))

    def test_a_mark_needs_the_values_of_a_step_that_has_never_succeeded(self):
        self.add("export", **DAILY)
        self.node.set_job("pdf", "false", parent_job="export")
        self.node.set_job("send", "echo $DKRON_VALUE_file", parent_job="pdf")
        self.backfill("export", 1, "--include-dependents")
        self.assertIn("--value file=VALUE", self.dkron("owed", "mark", "pdf", "--reason", "by hand", status=1))

    def test_a_mark_does_not_count_values_that_a_backfill_of_the_root_has_replaced(self):
        repaired = self.work.directory / "repaired"
        command = f"test -e {repaired} || {{ echo file=partial >> $DKRON_OUTPUT; false; }}"
        export = {"executor_config": {"command": command, "shell": "true"}, "must_succeed": "each"}
        self.node.set_job("export", **export, **DAILY)
        self.node.set_job("send", "echo $DKRON_VALUE_file", parent_job="export")
        self.node.set_job("page", "sleep 600", parent_job="export", on_parent="failure")
        due = int(time.time()) + 3
        schedule = time.strftime("%S %M %H * * *", time.gmtime(due))
        self.node.set_job("export", **export, schedule=schedule, timezone="UTC")
        eventually(lambda: self.node.executions("page"), "the handler keeps the pipeline run open")
        repaired.touch()
        self.dkron("job", "backfill", "export", "--from", stamp(due), "--to", stamp(due), "--job-only", "--wait")
        self.assertIn("--value file=VALUE",
                      self.dkron("pipeline", "mark", "export", "--done", "--reason", "backfilled", status=1))

    def test_nothing_offers_a_manual_run_in_place_of_an_owed_time(self):
        schedule = soon(3)
        self.work.fail("load")
        self.add("load", schedule=schedule, must_succeed="each")
        self.add("report", schedule=schedule, needs=[{"job": "load", "within": "1h"}])
        self.wait_owed(1)
        row, = eventually(lambda: self.node.ledger("report"), "it waits")
        self.assertIn("`dkron owed finish load`", self.dkron("job", "explain", "report", row["scheduled_at"]))
        self.assertIn("a manual run does not finish", self.dkron("job", "run", "load"))

    def test_explaining_a_skip_advises_only_what_is_still_undone(self):
        schedule = soon(3)
        self.work.fail("load")
        self.add("load", schedule=schedule, must_succeed="each")
        self.add_pipeline(schedule=schedule, needs=[{"job": "load", "within": "1h"}], max_wait="1s")
        self.wait_owed(2)
        self.work.repair()
        for commands in (["owed finish load", "owed finish export"], ["owed finish export"]):
            text = self.dkron("job", "explain", "export", self.node.ledger("export")[0]["scheduled_at"])
            self.assertEqual(re.findall("`dkron (.*?)`", text), commands)
            self.dkron(*commands[0].split(), "--wait")
        self.assertEqual([line[0] for line in self.work.done()], ["export", "load", "pdf", "send"])

    def test_a_dismissal_ends_the_attention_for_a_missed_deadline(self):
        self.work.fail("export")
        self.add("export", schedule=soon(2))
        self.add("pdf", parent_job="export", finish_by="1s")
        eventually(lambda: self.node.get("/v1/jobs/pdf").get("deadline_status") == "missed", "the deadline is missed")
        self.dkron("owed", "dismiss", "export")
        self.wait_green()

    def test_a_deletion_of_several_jobs_warns_of_their_owed_work_first(self):
        self.work.fail("load")
        self.add("load", schedule=soon(2))
        self.wait_owed(1)
        self.assertEqual(self.node.call("DELETE", "/v1/dry-run/jobs/load").json["warnings"],
                         ["it still owes 1 scheduled time, which would never be finished"])
        self.assertIn("still owes 1 scheduled time", self.dkron("job", "delete", "--all", "--dry-run"))
        self.assertIn("still owed 1 scheduled time",
                      self.node.call("POST", "/v1/bulk/jobs/delete?all=true").headers["X-Dkron-Warning"])

    def test_deleting_owed_work_is_announced_and_counted(self):
        self.work.fail("load")
        self.add("load", schedule=soon(2), delete_after="1h")
        self.wait_owed(1)
        self.assertIn("still owed 1 scheduled time", self.dkron("job", "delete", "load"))
        eventually(lambda: "\ndkron_owed_times_deleted_total 1\n" in self.node.call("GET", "/metrics").text,
                   "its count")

    def test_a_filter_selects_among_the_owing_jobs(self):
        for name in ("load", "sync"):
            self.work.fail(name)
            self.add(name, schedule=soon(2), owner=name, metadata={"long": name * 100})
        self.add("fine", owner="load")
        self.wait_owed(2)
        for query, jobs in (("owner=load", ["load"]), ("q=yn", ["sync"]), ("metadata[long]=" + "sync" * 100, ["sync"]),
                            ("id=fine", []), ("status=failed&executor=shell", ["load", "sync"])):
            groups = self.node.get("/v1/attention?" + query)["owed"]["groups"]
            self.assertEqual(sorted(group["jobs"][0] for group in groups), jobs, query)

    def test_an_ephemeral_job_stays_until_its_requested_times_are_finished(self):
        self.work.fail("once")
        first = int(time.time()) + 2
        self.add("once", schedule="* * * * * *", starts_at=stamp(first), expires_at=stamp(first + 2),
                 must_succeed="each", ephemeral=True)
        self.wait_owed(3)
        self.work.repair()
        self.assertIn("Finished.", self.dkron("owed", "finish", "once", "--wait"))
        self.assertEqual(self.work.done(), self.work.expected(["once"], map(stamp, range(first, first + 3))))
        eventually(lambda: self.node.call("GET", "/v1/jobs/once").status == 404, "the job is deleted")
        self.assertIn("\ndkron_owed_times_deleted_total 0\n", self.node.call("GET", "/metrics").text)

    def test_the_advice_finishes_a_root_outside_its_period_and_repeats_no_step(self):
        self.add("export", **DAILY)
        self.add("pdf", parent_job="export")
        self.node.set_job("log", parent_job="export", on_parent="always")
        self.work.fail("export")
        self.backfill("export", 1, "--include-dependents")
        self.work.repair()
        self.follow_advice()
        eventually(lambda: "its steps have not run" in self.dkron("status"), "the root has succeeded")
        self.follow_advice()
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf"], [day(0)]))
        self.assertEqual(len(self.node.executions("log")), 1)

    def test_the_advice_for_an_unmet_need_names_the_needed_work(self):
        schedule = soon(3)
        self.work.fail("load")
        self.add("load", schedule=schedule)
        self.add("report", schedule=schedule, needs=[{"job": "load", "within": "1h"}], max_wait="1s")
        self.wait_owed(2)
        self.assertIn("First finish that work, which `dkron owed load` lists", self.dkron("status"))
        self.dkron("owed", "dismiss", "load")
        group, = self.attention()["owed"]["groups"]
        self.dkron(*group["next_step"].split("`")[1].split()[1:])
        self.follow_advice()
        self.wait_green()
        self.assertEqual([line[0] for line in self.work.done()], ["report"])

    def test_times_after_the_failure_limit_stay_listed_when_a_calendar_drops_their_days(self):
        def open_days(first):
            days = [datetime.datetime.now(datetime.timezone.utc).date() + datetime.timedelta(n) for n in (first, 9)]
            response = self.node.call("PUT", "/v1/calendars/days", {"dates": [f"{days[0]}..{days[1]}"]})
            self.assertEqual(response.status, 200)

        open_days(0)
        self.work.fail("load")
        self.add("load", schedule="* * * * * *", timezone="UTC", only_on=["days"], must_succeed="each",
                 stop_on_failure=True)
        eventually(lambda: self.node.get("/v1/jobs/load")["disabled"], "it is disabled")
        later = time.time() + 3
        eventually(lambda: time.time() > later, "further times pass")
        open_days(5)
        self.dkron("job", "enable", "load")
        counted = eventually(lambda: [one for one in self.node.get("/v1/owed")["entries"] if "counted" in one["cause"]],
                             "they are counted")
        self.assertGreaterEqual(parse_time(counted[0]["last"]).timestamp(), later)

    def test_no_resume_is_advised_that_would_be_refused(self):
        self.add("load")
        self.add("undo", parent_job="load", on_parent="failure")
        self.work.fail("load")
        self.work.fail("undo")
        self.node.run("load")
        eventually(lambda: "failed_pipeline_run" in self.node.get("/v1/jobs/load"), "both have failed")
        self.work.repair()
        self.dkron("pipeline", "resume", "load", "--wait")
        self.assertNotIn("pipeline resume", self.dkron("status"))
        self.add("index", parent_job="load", disabled=True)
        self.node.run("load")
        eventually(lambda: "`dkron job enable index`" in self.dkron("status"), "the advice names the obstacle")

    def test_a_poller_has_one_entry_until_it_succeeds(self):
        self.work.fail("poll")
        self.add("poll", schedule="@every 1s", must_succeed="latest")
        self.node.wait_finished("poll", 2)
        entry, = self.node.get("/v1/owed")["entries"]
        self.assertGreaterEqual(entry["count"], 2)
        self.work.repair()
        self.wait_green()

    def test_a_request_waits_in_a_pause_and_needs_consent_after_a_restore(self):
        self.add("load", **DAILY)
        self.work.fail("load")
        self.backfill("load", 2)
        self.work.repair()
        self.dkron("scheduler", "pause")
        self.assertIn("waits for the scheduler", self.dkron("owed", "finish", "load"))
        self.assertIn("No longer finishing 2 times", self.dkron("owed", "cancel", "load"))
        self.dkron("scheduler", "resume")
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        self.dkron("snapshot", "restore", snapshot, "--yes")
        self.assertIn("--include-may-have-run", self.dkron("owed", "finish", "load", status=1))
        self.assertEqual(self.work.done(), [])
        self.follow_advice()
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["load"], [day(0), day(1)]))

    def test_consent_for_a_row_extends_to_no_other_row(self):
        self.add_pipeline(**DAILY)
        for name, number in (("pdf", 0), ("send", 1), ("pdf", 2)):
            self.work.fail(name, day(number))
        self.backfill("export", 3, "--include-dependents")
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        self.dkron("snapshot", "restore", snapshot, "--yes")
        for group in eventually(lambda: self.attention().get("owed", {}).get("groups"), "the list is loaded"):
            self.assertIn(f"would finish {group['times']} time", self.dkron(*group["commands"][0], "--dry-run"))

    def test_a_wait_explains_its_silence_and_fails_if_the_work_is_dismissed(self):
        self.add("load", schedule=soon(2), tags={"kind": "absent:1"}, must_succeed="each", on_no_node="fail")
        self.wait_owed(1)
        command = [BINARY, "owed", "finish", "load", "--wait", "--api-addr", self.node.address]
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as waiter:
            try:
                self.assertTrue(select.select([waiter.stderr], [], [], 30)[0], "it stays silent")
                self.assertIn("`dkron status` says what it waits for", waiter.stderr.readline())
            finally:
                self.dkron("owed", "dismiss", "load")
            self.assertIn("Dismissed meanwhile", waiter.stdout.read())
        self.assertEqual(waiter.returncode, 1)

    def test_a_mark_leaves_the_later_steps_owed_if_they_may_have_run(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        self.dkron("snapshot", "restore", snapshot, "--yes")
        self.assertIn("may have run", self.dkron("owed", "mark", "pdf", "--reason", "printed"))
        entry, = self.node.get("/v1/owed")["entries"]
        self.assertEqual((entry["step"], entry["code"]), ("send", "may_have_run"))
        self.dkron("owed", "finish", "export", "--include-may-have-run", "--yes")
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["export", "send"], [day(0)]))

    def restore_and_resume(self, repair, *command, asking_command=()):
        """The work is finished after the snapshot. `command` warns without asking, because a script may have a
        terminal. Returns the status from before it."""
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        repair()
        self.dkron(*command)
        eventually(lambda: len(self.work.done()) == 3, "the pipeline run has succeeded")
        self.dkron("snapshot", "restore", snapshot, "--yes")
        if asking_command:
            with Terminal(*asking_command, "--api-addr", self.node.address, cwd=self.node.directory) as terminal:
                terminal.answer("may have been finished before the restore or recovery: ", "no")
                terminal.wait()
        self.assertIn("If it is safe to repeat", self.dkron("pipeline", "show", "export"))
        self.assertEqual(self.node.get("/v1/jobs/export/pipeline-runs?consistent=true")[0]["resumes"], 0)
        status = self.dkron("status")
        with Terminal(*command, "--api-addr", self.node.address, cwd=self.node.directory) as terminal:
            terminal.expect("its steps run a second time")
            self.assertEqual(terminal.wait(), 0)
        return status

    def test_a_resume_warns_if_the_run_may_have_been_finished_since_the_snapshot(self):
        self.add_pipeline()
        self.work.fail("pdf")
        self.dkron("job", "run", "export", "--wait", status=1)
        status = self.restore_and_resume(self.work.repair, "pipeline", "resume", "export")
        self.assertNotIn("Next step: Fix the cause", status)
        self.assertIn("Next step: Check whether the work was done", status)

    def test_so_does_the_release_of_a_hold(self):
        self.add_pipeline(**DAILY)
        self.dkron("job", "hold", "pdf", "--reason", "maintenance")
        self.backfill("export", 1, "--include-dependents")
        release = ("job", "release", "pdf")
        self.restore_and_resume(lambda: None, *release, "--resume", asking_command=release)

    def test_a_restored_timer_that_has_passed_is_owed_even_if_the_job_exists(self):
        due = int(time.time()) + SET_UP_S
        edits = {"moved": {"schedule": f"@at {stamp(due + 86400)}"},
                 "disabled": {"schedule": f"@at {stamp(due)}", "disabled": True}}
        for name in edits:
            self.add(name, schedule=f"@at {stamp(due)}")
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        for name, fields in edits.items():
            self.add(name, **fields)
        self.assertLess(time.time(), due, "the timer may have run")
        eventually(lambda: time.time() > due, "its time has passed")
        for name in edits:
            self.dkron("snapshot", "restore", snapshot, "--only", name, "--yes")
            entry, = self.node.get(f"/v1/owed?job={name}")["entries"]
            self.assertEqual((entry["code"], entry["last"], self.work.done()), ("may_have_run", stamp(due), []))

    def test_a_retry_that_waits_in_a_snapshot_may_have_run(self):
        self.work.fail("load")
        self.work.add(self.node, "load", schedule=f"@at {stamp(time.time() + 2)}", retries=1, retry={"delay": "1h"})
        eventually(lambda: self.node.get("/v1/jobs/load")["error_count"], "the first attempt has failed")
        snapshot = str(self.node.directory / "owed.snap")
        self.dkron("snapshot", "save", snapshot)
        self.dkron("snapshot", "restore", snapshot, "--yes")
        self.assertEqual([entry["code"] for entry in self.node.get("/v1/owed")["entries"]], ["may_have_run"])

    def test_a_job_that_uses_its_scheduled_time_must_succeed_each_time(self):
        self.assertIn("Must succeed: each", self.dkron(
            "job", "create", "load", "--schedule=@daily", "printenv", "DKRON_SCHEDULED_AT"))
        job = self.node.get("/v1/jobs/load")
        self.work.fail("sync")
        self.add("sync", schedule="@every 1s")
        entries = eventually(lambda: self.node.get("/v1/owed")["entries"], "a time is owed")
        self.assertEqual(entries[0]["must_succeed"], "each")
        self.assertEqual(self.node.call("POST", "/v1/jobs", {**job, "must_succeed": "all"}).status, 400)

    def test_simulate_counts_owed_times(self):
        self.add("load", schedule="@hourly", concurrency="forbid", must_succeed="each")
        result = run_dkron("simulate", "--api-addr", self.node.address, "--duration=*=90m", "--to=+48h",
                           "--from=2100-01-01T00:30:00Z", "--fail-on=owed", "-o", "json")
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertEqual(json.loads(result.stdout)["owed"], 24, result.stderr)

    def test_bad_requests_are_refused(self):
        for body in ({}, {"all": True, "jobs": ["a"]}, {"jobs": "a"}, {"jobs": ["a"] * 101},
                     {"all": True, "since": "x"}, {"all": True, "code": "x"},
                     {"all": True, "until": ""}, {"all": True, "since": day(1), "until": day(0)},
                     {"all": True, "reason": "a\nb"}, {"all": True, "job": "a"}):
            self.assertEqual(self.node.call("POST", "/v1/owed/dismiss", body).status, 400, body)
        for query, status in (("job=none", 404), ("after=x", 400), ("limit=1001", 400), ("jobs=a", 400)):
            self.assertEqual(self.node.call("GET", "/v1/owed?" + query).status, status, query)


class WithoutLeader(ClusterTest):
    def test_the_list_does_not_claim_to_be_empty(self):
        nodes = self.cluster(servers=2)
        start_together(nodes.servers)
        leader = nodes.wait_leader()
        server, = (node for node in nodes.servers if node is not leader)
        eventually(lambda: "Nothing is owed" in run_dkron("owed", "--api-addr", server.address).stdout, "it is empty")
        leader.kill()
        result = run_dkron("owed", "--api-addr", server.address)
        self.assertEqual((result.returncode, result.stdout), (1, ""))

    def test_status_does_not_vouch_for_a_server_that_has_just_been_cut_off(self):
        nodes = self.cluster(servers=3).start()
        leader, (server, other) = nodes.wait_leader(), nodes.followers()
        monitor = ("status", "--fail-on=owed", "--api-addr", server.address)
        eventually(lambda: run_dkron(*monitor).returncode == 0, "the cluster is healthy")
        for node in (leader, other):
            node.signal(signal.SIGSTOP)
            self.addCleanup(node.signal, signal.SIGCONT)
        self.assertNotEqual(run_dkron(*monitor).returncode, 0)


class Teams(ClusterTest):
    def test_a_team_sees_and_changes_only_its_own_work_through_a_follower(self):
        nodes = self.cluster(servers=2)
        secured = Secured(nodes)
        leader = secured.start()
        server, = (node for node in nodes.servers if node is not leader)
        admin = secured.admin
        admin.ok(leader, "POST", "/v1/acl/policies/team", {"job": {"team-*": {"capabilities": ["read", "run"]}}})
        team = secured.client(leader, policies=["team"])
        for name in ("team-a", "team-b", "other"):
            admin.ok(leader, "POST", "/v1/jobs", {"name": name, "schedule": soon(2), "executor": "shell",
                                                  "executor_config": {"command": "ls /private-output"}})
        eventually(lambda: len(admin.ok(server, "GET", "/v1/owed?consistent=true")["entries"]) == 3, "all have failed")
        for path in ("/v1/owed", "/v1/attention"):
            self.assertNotRegex(json.dumps(team.ok(server, "GET", path)), '"other"|private-output')
        monitor = ("status", "--fail-on", "owed", f"--api-addr=https://{server.ip}:8080")
        self.assertEqual(secured.dkron(team, *monitor).returncode, 1)
        self.assertEqual(team.request(server, "POST", "/v1/owed/finish", {"jobs": ["other"]})[0], 403)
        team.ok(server, "POST", "/v1/jobs/team-b/mark", {"reason": "done manually"})
        self.assertEqual(team.ok(server, "POST", "/v1/owed/dismiss", {"all": True, "reason": "obsolete"})["times"], 1)
        self.assertEqual([one["job"] for one in admin.ok(server, "GET", "/v1/owed")["entries"]], ["other"])
        self.assertEqual(secured.dkron(team, *monitor).returncode, 0)
        self.assertNotIn("has_hidden_root", team.ok(server, "GET", "/v1/owed"))
        admin.ok(leader, "POST", "/v1/jobs", {"name": "team-step", "parent_job": "other", "executor": "shell",
                                              "executor_config": {"command": "false"}})
        admin.ok(leader, "POST", "/v1/jobs/other/mark", {"reason": "done manually"})
        eventually(lambda: team.ok(server, "GET", "/v1/owed").get("has_hidden_root"), "its step's work is hidden")
        self.assertEqual(secured.dkron(team, *monitor).returncode, 1)
        eventually(lambda: "obsolete" in json.dumps(admin.ok(leader, "GET", "/v1/audit")), "the dismissal is audited")


if __name__ == "__main__":
    cases.main()
