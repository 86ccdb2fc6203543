"""Replays, backfills and deletions around work that is owed."""

import re
import time

import cases
from harness import eventually, parse_time, soon
from owed_jobs import stamp
from owed_server import DAILY, OwedTest, day


class Repairs(OwedTest):
    def replay_first(self, name, *flags, status=0):
        first = min(self.node.executions(name), key=lambda one: parse_time(one["started_at"]))
        return self.dkron("job", "replay", name, first["id"], *flags, status=status)

    def test_a_replay_above_the_failed_step_finishes_the_time(self):
        self.add_pipeline(**DAILY)
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.work.repair()
        self.replay_first("pdf")
        self.wait_green()
        self.assertIn("Nothing to finish", self.dkron("owed", "finish", "export"))
        self.assertEqual([line[0] for line in self.work.done()], ["export", "pdf", "pdf", "send"])

    def test_a_mark_after_a_replay_that_failed_again_leaves_no_advice(self):
        self.add_pipeline(**DAILY)
        self.add("file", parent_job="send")
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.assertIn("continues pipeline run", self.replay_first("pdf"))
        self.node.wait_finished("send", 2)
        self.dkron("owed", "mark", "send", "--reason", "by hand")
        self.wait_green()
        self.assertNotIn("pipeline resume", self.dkron("status"))
        self.assertEqual([line[0] for line in self.work.done()], ["export", "file", "pdf", "pdf"])

    def test_the_plan_names_a_disabled_step_that_it_gives_up(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.assertNotIn("gives up", self.dkron("owed", "finish", "export", "--dry-run"))
        self.dkron("job", "disable", "send")
        self.assertIn("gives up the disabled step send", self.dkron("owed", "finish", "export", "--dry-run"))

    def test_a_failed_backfill_of_the_root_is_finished_with_the_steps_of_its_time(self):
        self.add_pipeline(**DAILY)
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.work.fail("export")
        self.backfill("export", 1, "--job-only")
        self.work.repair()
        self.assertIn("a backfill of export is undone too", self.dkron("status"))
        self.assertIn("then repeats export", self.dkron("owed", "finish", "export", "--wait"))
        self.assertEqual([line[0] for line in self.work.done()], ["export", "export", "pdf", "send"])
        self.wait_green()

    def test_the_plan_warns_that_a_repeated_root_does_not_change_its_values(self):
        self.node.set_job("export", executor_config={"command": "echo file=1 >> $DKRON_OUTPUT", "shell": "true"},
                          **DAILY)
        self.add("pdf", parent_job="export")
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.assertNotIn("uses the values", self.dkron("owed", "finish", "export", "--dry-run"))
        self.backfill("export", 1, "--job-only")
        self.assertIn("uses the values of the first run", self.dkron("owed", "finish", "export", "--dry-run"))
        self.assertIn("values of the first run",
                      self.dkron("job", "backfill", "export", "--from", day(0), "--to", day(0), "--from-step=pdf"))

    def test_a_backfill_that_lacks_a_needed_step_is_explained_with_advice_that_works(self):
        self.add_pipeline(schedule="0 0 2 1 1 *", timezone="UTC")
        self.add("report", needs=[{"job": "pdf", "within": "12h"}], max_wait="1s", **DAILY)
        self.backfill("report", 1)
        entry, = eventually(lambda: self.node.get("/v1/owed")["entries"], "it is owed")
        self.assertIn("A backfill skipped it", self.dkron("job", "explain", "report", entry["last"]))
        self.assertIn("backfill that includes the dependents", self.dkron("status"))
        self.assertNotIn("owed mark pdf", self.dkron("status"))

    def test_a_replay_warns_if_it_does_not_count_for_an_unfinished_run(self):
        self.add_pipeline(**DAILY)
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.work.repair()
        self.work.hang_once("send")
        self.dkron("owed", "finish", "export")
        eventually(lambda: self.node.get("/v1/busy"), "it runs")
        self.assertIn("does not count for pipeline run", self.replay_first("pdf"))

    def test_the_replay_of_one_branch_does_not_hide_a_join_from_a_resume(self):
        self.add_pipeline(**DAILY)
        self.add("csv", parent_job="export")
        self.add("zip", parents=["pdf", "csv"])
        self.add("file", parent_job="zip")
        self.work.fail("file")
        self.backfill("export", 1, "--include-dependents")
        self.work.repair()
        self.assertNotIn("run again too", self.replay_first("csv", "--wait"))
        self.dkron("pipeline", "resume", "file", "--wait")
        self.wait_green()

    def test_nothing_needs_attention_after_a_failed_backfill_of_a_failed_time_is_finished(self):
        self.work.fail("pdf")
        first = int(time.time()) + 3
        self.add_pipeline(schedule="* * * * * *", starts_at=stamp(first), expires_at=stamp(first), must_succeed="each")
        self.wait_owed(1)
        self.assertIn("still owed", self.dkron("job", "explain", "export", stamp(first)))
        self.dkron("job", "backfill", "export", "--from", stamp(first), "--to", stamp(first), "--include-dependents",
                   "--wait", status=1)
        self.work.repair()
        self.dkron("owed", "finish", "export", "--wait")
        self.wait_green()
        self.assertNotIn("still owed", self.dkron("job", "explain", "export", stamp(first)))

    def test_the_advice_after_a_failed_replay_keeps_its_time_and_values(self):
        self.add_pipeline(**DAILY)
        self.backfill("export", 1, "--include-dependents")
        self.work.fail("send")
        self.replay_first("send", "--wait", status=1)
        self.work.repair()
        self.dkron(*re.search(r"`dkron (.*?)`", self.attention()["entries"][0]["next_step"]).group(1).split())
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf", "send", "send"], [day(0)]))

    def test_a_backfill_from_a_step_gets_the_values_of_a_backfill_of_the_root(self):
        self.add_pipeline(**DAILY)
        self.work.fail("export")
        self.backfill("export", 1, "--include-dependents")
        self.work.repair()
        self.backfill("export", 1, "--job-only")
        self.backfill("export", 1, "--from-step", "pdf")
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(["export", "pdf", "send"], [day(0)]))

    def test_a_backfill_from_a_step_warns_if_a_join_runs_before_its_other_parent(self):
        self.add("export", schedule=soon(3), must_succeed="each")
        self.dkron("job", "hold", "export", "--reason", "test")
        self.add("pdf", parent_job="export")
        self.add("csv", parent_job="export")
        self.add("zip", parents=["pdf", "csv"])
        self.wait_owed(1)
        self.dkron("job", "release", "export")
        at = self.node.get("/v1/owed")["entries"][0]["last"]
        backfill = ["job", "backfill", "export", "--from", at, "--to", at]
        self.dkron(*backfill, "--job-only", "--wait")
        self.assertIn("run before their parents", self.dkron(*backfill, "--from-step", "pdf", "--dry-run"))

    def test_a_failed_replay_of_an_owed_time_gets_no_advice_of_its_own(self):
        self.add_pipeline(**DAILY)
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.work.fail("pdf")
        self.assertIn("only some steps are owed", self.dkron("job", "backfill", "export", "--from", day(0), "--to",
                                                             day(0), "--include-dependents", "--wait", status=1))
        self.assertIn("does not count", self.replay_first("send", "--wait", status=1))
        self.assertNotIn("job replay", self.dkron("status"))
        replay = max(self.node.executions("send"), key=lambda one: parse_time(one["started_at"]))
        self.work.repair()
        self.follow_advice()
        self.wait_green()
        self.assertIn("has since succeeded", self.dkron("job", "replay", "send", replay["id"], status=1))

    def test_a_replay_warns_of_values_that_are_out_of_date(self):
        self.add("export", **DAILY)
        self.node.set_job("pdf", parent_job="export",
                          executor_config={"command": 'echo "file=$$" > "$DKRON_OUTPUT"', "shell": "true"})
        self.add("send", parent_job="pdf")
        self.work.fail("send")
        self.backfill("export", 1, "--include-dependents")
        self.assertNotIn("has produced other values", self.replay_first("send", "--wait", status=1))
        self.replay_first("pdf")
        self.node.wait_finished("send", 3)
        self.assertIn("has produced other values", self.replay_first("send"))

    def test_deleting_an_owed_step_warns(self):
        self.add_pipeline(**DAILY)
        self.add("csv", parent_job="export")
        self.work.fail("pdf")
        self.backfill("export", 2, "--include-dependents")
        self.assertNotIn("owed", self.dkron("job", "delete", "csv"))
        self.assertIn("will never run for 2 owed pipeline runs", self.dkron("job", "delete", "send"))
        self.work.repair()
        self.dkron("owed", "finish", "export", "--wait")
        for _ in range(2):
            self.dkron(*re.search(r"`dkron (pipeline mark .*?)`", self.dkron("status")).group(1).split())
        self.wait_green()

    def replace_middle_step(self):
        """The pipeline export, pdf, sign, send loses its step sign, and returns the warning."""
        self.add("send", parent_job="pdf")
        return self.dkron("job", "delete", "sign")

    def add_long_pipeline(self):
        self.add_pipeline(**DAILY)
        self.add("sign", parent_job="pdf")
        self.add("send", parent_job="sign")

    def go_on_below_deleted_step(self, done=("export", "pdf", "send")):
        self.wait_owed(1)
        status = self.dkron("status")
        self.assertNotIn("pipeline resume", status)
        self.dkron(*re.search(r"`dkron (pipeline mark sign .*?)`", status).group(1).split())
        self.wait_green()
        self.assertEqual(self.work.done(), self.work.expected(done, [day(0)]))

    def test_a_time_stays_owed_for_the_steps_below_a_deleted_one(self):
        self.add_long_pipeline()
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.replace_middle_step()
        self.work.repair()
        self.assertIn("Still owed", self.dkron("owed", "finish", "export", "--wait", status=1))
        self.go_on_below_deleted_step()

    def test_it_also_stays_owed_if_the_step_above_the_deleted_one_is_marked(self):
        self.add_long_pipeline()
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.replace_middle_step()
        self.dkron("owed", "mark", "pdf", day(0), "--reason=by hand")
        self.assertIn("had not succeeded when its turn came", self.dkron("owed"))
        self.go_on_below_deleted_step(["export", "send"])

    def start_pipeline_with_waiting_step(self, days):
        self.add_long_pipeline()
        self.dkron("pool", "apply", "p", "--max-running=1")
        self.dkron("pool", "pause", "p")
        self.add("pdf", parent_job="export", pool="p")
        self.dkron("job", "backfill", "export", "--from", day(0), "--to", day(days - 1), "--include-dependents")
        self.node.wait_finished("export")

    def test_deleting_a_step_before_its_turn_warns_and_leaves_the_rest_owed(self):
        self.start_pipeline_with_waiting_step(1)
        self.assertIn("will not finish in 1 pipeline run that is in progress", self.replace_middle_step())
        self.dkron("pool", "resume", "p")
        self.go_on_below_deleted_step()

    def test_deleting_a_root_warns_of_its_pipeline_runs_and_its_backfill(self):
        self.start_pipeline_with_waiting_step(3)
        warnings = self.node.call("DELETE", "/v1/dry-run/jobs/export").json["warnings"]
        self.assertEqual(warnings, ["1 pipeline run of job export is in progress, and would start no further steps",
                                    "the backfill of job export would never run its remaining 2 times"])

    def test_a_mark_of_the_wrong_step_names_the_undone_one(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.assertIn("The undone step is pdf", self.dkron("owed", "mark", "export", day(0), "--reason=x", status=1))

    def test_a_pipeline_without_a_node_is_advised_to_get_one(self):
        self.add_pipeline(schedule=soon(2), tags={"kind": "absent"}, on_no_node="fail")
        self.wait_owed(1)
        self.assertIn("Start a node", self.attention()["owed"]["groups"][0]["next_step"])

    def test_a_long_list_of_failures_says_how_to_finish_all(self):
        for number in range(12):
            self.work.fail(f"load{number}")
            self.add(f"load{number}", schedule=soon(2))
        self.wait_owed(12)
        command = re.search(r"More is owed.*`dkron (owed finish .*?)`", self.dkron("status")).group(1)
        self.assertIn("12 times", self.dkron(*command.split()))

    def test_many_times_that_may_have_run_get_advice_for_all_of_them(self):
        for number in range(12):
            self.add(f"load{number}", schedule=soon(4), must_succeed="each")
        snapshot = str(self.node.directory / "early.snap")
        self.dkron("snapshot", "save", snapshot)
        self.node.wait_finished("load11")
        self.dkron("snapshot", "restore", snapshot, "--yes")
        self.wait_owed(12)
        self.assertIn("at once, with --all-steps", self.attention()["owed"]["groups"][0]["next_step"])

    def test_a_step_that_has_moved_to_another_pipeline_still_selects_its_times(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 2, "--include-dependents")
        self.add("other", **DAILY)
        self.add("pdf", parent_job="other")
        self.work.repair()
        self.assertIn("step pdf failed", self.dkron("owed", "pdf"))
        self.dkron("owed", "mark", "pdf", day(0), "--reason=x")
        self.dkron("owed", "finish", "pdf", "--wait")
        self.wait_owed(0)

    def test_a_moved_step_selects_its_times_in_both_pipelines(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.work.fail("other")
        self.backfill("export", 2, "--include-dependents")
        self.add("other", **DAILY)
        self.add("pdf", parent_job="other")
        self.assertIn("step pdf failed", self.dkron("owed", "send"))
        self.backfill("other", 1, "--include-dependents")
        self.work.repair()
        self.dkron("owed", "finish", "pdf", "--wait")
        self.wait_owed(0)

    def test_a_job_that_takes_the_name_of_a_deleted_step_does_not_select_its_times(self):
        self.add_pipeline(**DAILY)
        self.work.fail("pdf")
        self.backfill("export", 1, "--include-dependents")
        self.add("send", parent_job="export")
        self.dkron("job", "delete", "pdf")
        self.add("pdf", **DAILY)
        self.assertIn("Nothing is owed", self.dkron("owed", "pdf"))

    def test_the_advice_for_an_expired_step_names_its_period(self):
        self.add_pipeline(schedule="@manually")
        self.add("pdf", parent_job="export", expires_at="2020-01-01T00:00:00Z")
        self.node.run("export")
        eventually(lambda: "starts_at or expires_at" in self.dkron("status"), "the advice names the period")

    def test_restored_steps_do_not_show_a_failure_that_has_been_repaired_since(self):
        self.add_pipeline(schedule=soon(2), must_succeed="each")
        self.work.fail("pdf")
        self.wait_owed(1)
        snapshot = str(self.node.directory / "failed.snap")
        self.dkron("snapshot", "save", snapshot)
        self.work.repair()
        self.dkron("owed", "finish", "export", "--wait")
        self.dkron("job", "delete", "send", "pdf")
        self.dkron("snapshot", "restore", snapshot, "--only", "pdf", "send", "--yes")
        self.assertEqual(self.node.get("/v1/attention?consistent=true")["headline"], "No jobs need attention")

    def test_a_catch_up_does_not_advise_a_resume_that_is_out_of_date(self):
        self.add_pipeline(schedule=soon(2))
        self.work.fail("pdf")
        self.wait_owed(1)
        self.assertIn("`dkron owed finish JOB` resumes only those that are still owed", self.dkron("catch-up"))

    def test_a_finished_time_is_explained_without_advice(self):
        self.add("load", schedule=soon(3), must_succeed="each")
        self.dkron("job", "hold", "load", "--reason", "test")
        self.wait_owed(1)
        time_due = self.node.get("/v1/owed")["entries"][0]["last"]
        self.assertIn("Release the job", self.dkron("job", "explain", "load", time_due))
        self.dkron("job", "release", "load")
        self.dkron("owed", "finish", "load", "--wait")
        self.assertNotIn("Release the job", self.dkron("job", "explain", "load", time_due))

    def test_a_mark_takes_a_range_of_times_and_whole_pipelines(self):
        self.add("load", **DAILY)
        self.add_pipeline(**DAILY)
        self.work.fail("load")
        self.work.fail("pdf")
        self.backfill("load", 3)
        self.backfill("export", 4, "--include-dependents")
        self.assertIn("Marked 2 times", self.dkron("owed", "mark", "load", "--since", day(1), "--reason=x"))
        self.dkron("owed", "mark", "load", "--cause=failed", "--reason=x")
        self.assertEqual(self.dkron("owed", "mark", "pdf", "--until", day(1), "--reason=x").count("marked as done"), 2)
        self.wait_owed(2)
        self.assertIn("Marked 1 time", self.dkron("owed", "mark", "export", day(2), "--all-steps", "--reason=x"))
        self.assertEqual(self.node.call("POST", "/v1/owed/mark", {"all": True}).status, 400)
        self.dkron("owed", "mark", "export", "--all-steps", "--reason=x")
        self.wait_green()
        self.assertEqual([at for name, at, _ in self.work.done() if name == "send"], [day(0), day(1)])

    def test_a_failed_run_with_inputs_stays_owed_with_them(self):
        self.node.set_job("ship", executor_config={"shell": "true", "cwd": str(self.work.directory),
                                                   "command": "test ! -e ship$ORDER.fail && echo $ORDER >> done"})
        for order in ("", "17", "19", "20"):
            self.work.fail("ship", order)
        self.dkron("job", "run", "ship", "--wait", status=1)
        for order in ("17", "18"):
            self.node.call("POST", "/v1/jobs/ship/run?wait=true", {"env": {"ORDER": order}})
        (group,) = self.attention()["owed"]["groups"]
        self.assertEqual((group["times"], group["commands"]), (1, [["owed", "finish", "ship"]]))
        (self.work.directory / "ship17.fail").unlink()
        self.follow_advice()
        self.wait_green()
        self.assertEqual(self.work.done(), [("17",), ("18",)])
        for order, verb in (("19", "dismiss"), ("20", "mark")):
            self.node.call("POST", "/v1/jobs/ship/run?wait=true", {"env": {"ORDER": order}})
            self.assertEqual(self.attention()["owed"]["other_jobs"], 0)
            self.dkron("owed", verb, "ship", "--reason=x")
            self.wait_green()
        self.node.call("POST", "/v1/jobs/ship/run?wait=true", headers={"Idempotency-Key": "order-21"})
        self.wait_owed(1)

    def test_a_marked_time_of_a_backfill_is_not_replayed(self):
        self.add("load", **DAILY)
        self.work.fail("load")
        self.backfill("load", 1)
        self.dkron("owed", "mark", "load", "--reason", "by hand")
        self.assertIn("marked as done", self.replay_first("load", status=1))


if __name__ == "__main__":
    cases.main()
