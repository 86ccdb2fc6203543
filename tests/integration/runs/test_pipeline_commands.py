"""What an operator does with a pipeline run that has not succeeded: cancel, mark, replay, resume and catch up."""

import json
import signal

import cases
from events import EventStream
from harness import eventually, run_dkron, soon
from terminal import Terminal
from traced_pipelines import PipelineTest


class ExitStatus(PipelineTest):
    def test_steps_left_out_for_a_disabled_one_do_not_fail_job_run(self):
        self.start()
        self.step("export")
        self.step("off", "export", disabled=True)
        self.step("below", "off")
        self.step("last", "below")
        self.step("load", "export")
        for flags in ("--wait", "--wait --quiet"):
            self.assertIn("failed: step off was skipped (disabled)", self.dkron(f"job run export {flags}").stderr)
        self.assertEqual(self.ran(), ["export", "load"] * 2)
        self.assertEqual((self.latest("export")["status"], self.texts("export")["last"]), ("failed", "blocked by off"))
        self.dkron("pipeline show export --wait", 1)

    def test_a_disabled_step_hides_no_other_failure(self):
        self.start()
        self.step("export")
        self.step("a-off", "export", disabled=True)
        self.step("load", "export", f"test -e {self.gate}")
        self.step("join", parents=["a-off", "load"], schedule="")
        self.assertIn("step load failed", self.dkron("job run export --wait --quiet", 1).stderr)
        self.assertEqual(self.texts("export")["join"], "blocked by a-off")
        self.gate.touch()
        self.dkron("pipeline resume export --wait", 1)
        self.dkron("job run export --wait")
        self.dkron("job hold load --reason=repair")
        self.dkron("job run export --wait", 1)

    def test_a_step_that_its_failures_have_disabled_still_fails_job_run(self):
        self.start()
        self.step("export")
        self.step("broken", "export", "false", disable_after_failures=1)
        self.dkron("job run export --wait", 1)
        self.assertIn("skipped (disabled)", self.dkron("job run export --wait", 1).stderr)

    def test_a_variable_selects_what_job_run_waits_for(self):
        self.start()
        self.step("export")
        self.step("load", "export", self.until_gate + "; false")
        self.assertEqual(self.dkron("job run export --wait", DKRON_WAIT="job").stderr, "")
        self.assertEqual(self.latest("export")["status"], "running")
        self.gate.touch()
        self.dkron("pipeline show export --wait", 1, DKRON_WAIT="job")
        self.dkron("job run export --wait --job-only=false", 1, DKRON_WAIT="job")
        for value in ("pipeline", ""):
            self.dkron("job run export --wait", 1, DKRON_WAIT=value)
        self.assertIn('DKRON_WAIT is "jobs", but must be job or pipeline',
                      self.dkron("job run export --wait", 1, DKRON_WAIT="jobs").stderr)
        self.assertEqual(self.ran().count("export"), 4)
        self.dkron("job run export --wait --job-only", DKRON_WAIT="pipeline")
        for value in ("job", "jobs"):
            for line in ("job run export", "job list"):
                self.assertEqual(self.dkron(line, DKRON_WAIT=value).stderr, "")
            checked = run_dkron("agent", "--check-config", "--server", f"--bind-addr={self.s.ip}",
                                f"--advertise-addr={self.s.ip}", environment={"DKRON_WAIT": value})
            self.assertEqual(checked.returncode, 0, checked.stderr)
            self.assertNotIn("wait", (checked.stdout + checked.stderr).lower())


class Commands(PipelineTest):
    def test_cancel_ends_running_and_waiting_steps_and_cleans_up(self):
        self.start()
        events = EventStream(self.s.address + "/v1/events?types=pipeline")
        self.addCleanup(events.close)
        self.call("PUT", "/v1/pools/gpu", {})
        self.call("POST", "/v1/pools/gpu/pause")
        self.step("rent", max_active_runs=1)
        self.step("load", "rent", self.until_gate)
        self.step("train", "rent", pool="gpu")
        self.step("score", "train")
        self.step("return", "score", on_parent="finally")
        self.dkron("job run rent --wait --job-only")
        eventually(lambda: "load" in self.ran() and "paused pool gpu" in self.texts("rent")["train"], "both steps")
        self.assertIn("max_active_runs", self.dkron("job run rent", 1).stderr)
        self.assertIn("would cancel load, train, score\n", self.dkron("pipeline cancel rent --dry-run").stdout)
        self.dkron("pipeline cancel rent")
        run = json.loads(self.dkron("pipeline show rent --wait --format json", 1).stdout)
        self.assertEqual((run["status"], run["can_cancel"], run["can_resume"]), ("cancelled", False, True))
        self.assertEqual(self.ran(), ["rent", "load", "return"])
        events.wait(lambda _, data: data == {"job_name": "rent", "id": run["id"], "action": "cancelled"}, "the event")
        self.assertIn("has already finished", self.dkron("pipeline cancel rent", 1).stderr)

        self.gate.touch()
        self.call("POST", "/v1/pools/gpu/resume")
        self.dkron("pipeline resume rent --wait")
        self.assertEqual(sorted(self.ran()[3:]), ["load", "return", "score", "train"])

    def test_a_failed_step_is_never_silently_started_without_its_values(self):
        self.start()
        self.step("export", command="echo dir=b17 >> $DKRON_OUTPUT")
        self.step("tidy", "export", f"test -e {self.gate}", "$DKRON_VALUE_dir")
        self.step("report", "tidy", note="$DKRON_VALUE_dir")
        result = self.dkron("job run export --wait", 1)
        self.assertTrue(result.stdout.endswith("job export: success\n"), result.stdout)
        self.assertIn("step report: blocked by tidy", result.stderr)
        run = self.latest("export")["id"]
        self.assertRegex(self.dkron("job run tidy --wait", 1).stderr,
                         f"warning: .*no values.*dkron pipeline resume tidy {run}")
        self.assertIn(f"{run} would resume from tidy", self.dkron("pipeline resume tidy --dry-run").stdout)
        self.assertIn("no values", self.dkron("pipeline resume tidy --dry-run").stderr)
        self.gate.touch()
        self.dkron(f"job replay tidy {run}")
        self.dkron("pipeline show export --wait")
        self.dkron("pipeline resume tidy", 1)
        self.dkron("pipeline resume export", 1)
        self.assertEqual(self.ran(), ["export", "tidy b17", "tidy", "tidy b17", "report b17"])

    def test_a_mark_needs_the_values_that_later_steps_use(self):
        self.start()
        self.step("export", command="echo day=5 >> $DKRON_OUTPUT")
        self.step("pack", "export", "false && echo dir=b17 >> $DKRON_OUTPUT")
        self.step("ship", "pack")
        self.step("tidy", "ship", note="${DKRON_VALUE_dir} $DKRON_VALUE_day $DKRON_VALUE_other")
        self.dkron("job run export --wait", 1)
        self.assertIn("--value dir=", self.dkron("pipeline mark pack --done --reason=manual", 1).stderr)
        self.assertIn("--value dir=", self.dkron("pipeline mark ship --done --reason=manual", 1).stderr)
        for body in ({}, {"reason": "x" * 501}, {"reason": "x", "values": {"a b": ""}},
                     {"reason": "x", "values": {"dir": 1}}, {"reason": "x", "step": ""}):
            self.assertEqual(self.call("POST", "/v1/jobs/pack/pipeline-runs/latest/mark", body).status, 400, body)
        self.dkron("pipeline mark export --done --reason=manual", 1)
        self.dkron("pipeline mark pack --done --reason=manual --value dir=b18 --wait")
        self.assertEqual(self.ran(), ["export", "pack", "ship", "tidy b18 5"])
        self.assertEqual(self.latest("pack")["steps"][1]["mark_reason"], "manual")

    def test_a_run_keeps_its_graph_and_names_the_changes(self):
        self.start()
        self.step("root", command=self.until_gate)
        self.step("moved", "root")
        self.step("gone", "root")
        self.dkron("job run root")
        self.step("moved")
        self.step("new", "root")
        self.dkron("job delete gone")
        self.gate.touch()
        run = json.loads(self.dkron("pipeline show root --wait --format json", 1).stdout)
        self.assertEqual({one["job"]: one["change"] for one in run["changes"]},
                         {"moved": "edited", "gone": "deleted", "new": "added"})
        self.assertEqual((self.ran(), run["can_resume"]), (["root", "moved"], False))

        self.step("below", "moved")
        pages = [self.s.get("/v1/pipelines?limit=1&cursor=" + cursor) for cursor in ("", "root")]
        self.assertEqual([(page["pipelines"][0]["job"], page["next_cursor"]) for page in pages],
                         [("moved", "root"), ("root", None)])

    def test_a_held_step_is_resumed_and_not_caught_up(self):
        self.start()
        self.step("root")
        self.step("send", "root")
        self.dkron("job hold send --reason=outage")
        self.step("root", schedule=soon(1))
        run = eventually(lambda: self.s.get("/v1/jobs/root").get("failed_pipeline_run"), "attention")
        self.assertIn("step send was skipped (held)", self.dkron("pipeline list").stdout)
        self.assertFalse(self.latest("root")["can_resume"])
        self.assertIn(f"dkron pipeline resume root {run}",
                      self.dkron("catch-up --all --yes --include-dependents").stdout)
        self.assertIn("dkron job release send --resume", self.dkron("job release send").stderr)
        with Terminal("job", "release", "send", "--api-addr", self.s.address, cwd=self.s.directory) as terminal:
            terminal.answer("resume 1 pipeline run that the hold blocked: ", "yes")
            self.assertEqual(terminal.wait(), 0)
        self.dkron("pipeline show root --wait")
        self.assertEqual(self.ran(), ["root", "send"])
        self.assertNotIn("resume", self.dkron("catch-up").stdout)

    def test_a_release_resumes_several_runs_within_max_active_runs(self):
        self.start()
        self.step("root", command='test "$DAY" = 1', max_active_runs=1)
        self.step("send", "root", self.until_gate, "$DAY")
        self.dkron("job hold send --reason=outage")
        for day in (1, 2):
            self.dkron(f"job run root --env DAY={day} --wait", 1)
        self.assertIn("on hold", self.dkron("pipeline mark root --done --reason=manual").stderr)
        with Terminal("job", "release", "send", "--resume", "--api-addr", self.s.address,
                      cwd=self.s.directory) as terminal:
            terminal.expect("waits for another to finish")
            self.gate.touch()
            self.assertEqual(terminal.wait(), 0)
        self.dkron("pipeline show root --wait")
        self.assertEqual(self.ran()[2:], ["send 1", "send 2"])

    def test_a_replay_that_cannot_continue_its_run_is_refused(self):
        self.start()
        self.step("root")
        self.step("load", "root", "false")
        self.step("tidy", "load", self.until_gate, on_parent="finally")
        self.dkron("job run root")
        eventually(lambda: "tidy" in self.ran(), "the cleanup")
        self.assertIn("`finally` step", self.dkron(f"job replay load {self.latest('root')['id']}", 1).stderr)

    def test_a_backfill_passes_a_queue_in_order_and_can_start_at_a_step(self):
        self.start()
        self.step("root", command="echo day=${DKRON_SCHEDULED_AT%T*} >> $DKRON_OUTPUT", schedule="@daily",
                  timezone="UTC", disabled=True)
        self.step("load", "root", self.until_gate, "$DKRON_VALUE_day", concurrency="queue")
        self.dkron("job backfill root --from=2026-01-01 --to=2026-01-04 --parallel=4 --include-dependents")
        eventually(lambda: len(self.s.finished("root")) == 4, "all roots")
        self.assertRegex(self.texts("root")["load"], "waiting for .*run")
        self.gate.touch()
        self.dkron("job backfill root --wait")
        self.assertEqual([line for line in self.ran() if line != "root"], [f"load 2026-01-0{n}" for n in range(1, 5)])
        again = "job backfill root --from=2026-01-04 --to=2026-01-05 --from-step="
        self.dkron(again + "other --dry-run", 1)
        self.assertIn("DKRON_VALUE_day, which is not kept for 2026-01-05", self.dkron(again + "load", 1).stderr)
        self.step("load", "root", note="${DKRON_VALUE_day:-none}")
        for flag in ("--dry-run", "--wait"):
            self.assertRegex(self.dkron(f"{again}load {flag}").stderr, "warning: .*no values.*2026-01-05")
        self.assertEqual(self.ran()[8:], ["load 2026-01-04", "load none"])
        self.step("load", "root", note="$DKRON_VALUE_day")
        self.assertIn("not kept for 2026-01-05", self.dkron(again + "load --dry-run", 1).stderr)

    def test_a_time_that_a_backfill_has_taken_is_not_continued(self):
        self.start()
        self.step("root", schedule="@daily", timezone="UTC", disabled=True)
        self.step("load", "root", f"test -e {self.gate}")
        backfill = "job backfill root --from=2026-01-01 --to=2026-01-01 --include-dependents --wait"
        self.dkron(backfill, 1)
        run = self.latest("root")["id"]
        self.gate.touch()
        self.dkron(backfill)
        self.assertIn("has taken over its scheduled time", self.dkron(f"pipeline resume root {run}", 1).stderr)
        self.assertFalse(self.s.get(f"/v1/jobs/root/pipeline-runs/{run}")["can_resume"])
        self.assertNotIn("resume", self.dkron("catch-up --since 2025-12-31").stdout)

    def test_a_lost_step_starts_again_only_on_request(self):
        self.start("--lost-run-timeout=2s", "--tag=kind=server")
        agent = self.nodes.add("agent1", False, arguments=["--tag=kind=worker"]).start()
        eventually(lambda: "agent1" in self.s.members(), "the agent")
        self.step("root", tags={"kind": "server"})
        self.step("load", "root", self.until_gate, tags={"kind": "worker"})
        self.dkron("job run root")
        eventually(lambda: "load" in self.ran(), "its start")
        agent.signal(signal.SIGSTOP)
        self.assertIn("step load was lost; it may have run", self.dkron("pipeline show root --wait", 1).stdout)
        self.assertIn("lost; it may have run", self.dkron("runs load").stdout)
        self.step("load", "root", tags={"kind": "server"})
        self.assertIn("--include-may-have-run", self.dkron("pipeline resume root", 1).stderr)
        self.dkron("pipeline resume root --include-may-have-run --wait")
        self.assertEqual(self.ran(), ["root", "load", "load"])

    def test_a_deleted_step_is_accepted_with_the_suggested_command(self):
        self.start()
        self.step("root")
        self.step("load", "root", self.until_gate, max_run_time="1s")
        self.assertIn("step load was cancelled by its max_run_time", self.dkron("job run root --wait", 1).stderr)
        self.s.call("DELETE", "/v1/jobs/load")
        self.dkron(self.dkron("pipeline show root").stdout.split("To go on without it: dkron ")[1].strip())
        self.assertNotIn("failed_pipeline_run", self.s.get("/v1/jobs/root"))
        self.assertIn("marked as done by", self.dkron("runs").stdout)

    def test_each_time_of_a_pause_passes_through_the_whole_pipeline_in_order(self):
        self.start()
        self.dkron("scheduler pause")
        self.step("root", note="$DKRON_SCHEDULED_AT", schedule="* * * * * *", concurrency="queue",
                  missed_runs={"policy": "all", "window": "1h"})
        self.step("load", "root", self.until_gate, "$DKRON_PIPELINE_SCHEDULED_AT", concurrency="queue")

        def times(job):
            return [line.split()[1] for line in self.ran() if line.startswith(job)][:4]

        eventually(lambda: any(job["pending"] >= 4 for job in self.s.get("/v1/missed")["jobs"]), "a backlog")
        self.dkron("scheduler resume")
        self.s.wait_finished("root", 4)
        self.gate.touch()
        self.s.wait_finished("load", 4)
        self.assertEqual(times("load"), sorted(times("root")))

    def test_a_team_neither_changes_nor_sees_the_steps_of_another(self):
        self.start("--acl-enabled")
        self.step("bi-root", schedule="@daily", disabled=True)
        self.step("payroll", "bi-root", "false")
        self.step("payroll-slow", "bi-root", self.until_gate)
        self.step("bi-pack", "bi-root", "false", outputs={"dir": "/dir"})
        self.step("payroll-tidy", "bi-pack", note="$DKRON_VALUE_dir")
        self.step("bi-report", "payroll")
        self.dkron("job run bi-root")
        eventually(lambda: self.latest("bi-root")["counts"].get("failed") == 2, "the failures")
        self.step("payroll-new", "bi-root")
        self.dkron("job hold payroll --reason=audit")
        self.call("PUT", "/v1/acl/policies/bi", {"job": {"bi-*": {"capabilities": ["read", "run", "cancel"]}}})
        admin, self.token = self.token, self.call("POST", "/v1/acl/tokens", {"policies": ["bi"]}).json["secret"]

        for line, status in (("pipeline list --format json", 0), ("pipeline show bi-root --format json", 0),
                             ("pipeline resume bi-root --dry-run", 0), ("pipeline resume --from bi-report", 1),
                             ("pipeline mark bi-pack --done --reason=x", 1), ("pipeline cancel bi-root", 1),
                             ("job run bi-report", 0)):
            result = self.dkron(line, status)
            self.assertNotIn("payroll", result.stdout + result.stderr, line)
        for step in ("payroll", "no-such-job"):
            for path, body in (("pipeline-runs/latest/resume", {"from": step}),
                               ("pipeline-runs/latest/mark", {"step": step, "reason": "x"}),
                               ("backfill", {"from": "2026-01-01", "to": "2026-01-01", "from_step": step})):
                self.assertEqual(self.call("POST", "/v1/jobs/bi-root/" + path, body).status, 403, body)
        mark = "pipeline mark bi-pack --done --reason=manual --value dir=b17"
        self.assertIn("permission denied", self.dkron(mark, 1).stderr)

        self.token = admin
        self.dkron(mark)
        eventually(lambda: "step bi-pack marked as done: manual" in self.call("GET", "/v1/audit").text, "the record")


if __name__ == "__main__":
    cases.main()
