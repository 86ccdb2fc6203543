"""Runs that wait for their turn: how they are shown and canceled, and what they cost."""

import json
import pathlib
import signal

import cases
from harness import eventually, soon
from terminal import Terminal
from traced_pipelines import PipelineTest


class QueuedRuns(PipelineTest):
    def setUp(self):
        super().setUp()
        self.start("--lost-run-timeout=2s")

    def runs(self, job, outcome):
        return self.s.get(f"/v1/runs?limit=1000&job={job}&outcome={outcome}")["runs"]

    def active_runs(self):
        return self.s.get("/v1/pipelines")["pipelines"][0]["active_runs"]

    def assert_shown(self, line, pattern):
        with Terminal(*line.split(), "--api-addr", self.s.address, cwd=self.s.directory) as terminal:
            terminal.expect(pattern)

    def queue_at_step(self, count, command):
        """Resumed runs wait at the step `load`, which the first of them is running."""
        self.step("root")
        self.step("load", "root", command, concurrency="queue")
        self.dkron("job hold load --reason=outage")
        ids = [self.call("POST", "/v1/jobs/root/run", {"env": {"N": str(n)}}).headers["X-Dkron-Pipeline-Run"]
               for n in range(count)]
        eventually(lambda: self.active_runs() == 0, "their ends", 120)
        self.dkron("job release load")
        for run in ids:
            self.assertEqual(self.call("POST", f"/v1/jobs/root/pipeline-runs/{run}/resume").status, 202)
        eventually(lambda: "load" in self.ran() and len(self.runs("load", "waiting")) == count - 1, "the backlog")
        return ids

    def test_the_backlog_of_a_step_is_listed_and_canceled(self):
        ids = self.queue_at_step(140, self.until_gate)
        self.assertEqual([run["pipeline"]["id"] for run in self.runs("load", "waiting")], ids[:0:-1])
        self.assert_shown("job status load", "Queued: +139 runs, waiting for an earlier run")
        self.dkron(f"pipeline cancel root {ids[70]}")
        self.dkron(f"pipeline show root {ids[70]} --wait", 1)
        self.assertEqual(self.dkron("job cancel --all").stdout, "canceling 139 runs of 1 job\n")
        eventually(lambda: self.active_runs() == 0, "their ends")
        self.assertEqual((self.ran().count("load"), len(self.runs("load", "cancelled"))), (1, 140))
        self.gate.touch()
        self.dkron("pipeline resume root --wait")

    @cases.soak_only
    def test_the_cost_of_a_run_does_not_depend_on_the_backlog(self):
        sample = 30

        def cpu_ticks():
            fields = pathlib.Path(f"/proc/{self.s.process.pid}/stat").read_text().rpartition(")")[2].split()
            return int(fields[11]) + int(fields[12])

        def cost(backlog):
            gate = pathlib.Path(f"{self.gate}{backlog}-0")
            self.trace.write_text("")
            self.queue_at_step(backlog, f"case $N in 0|{sample}) "
                                        f"until test -e {self.gate}{backlog}-$N; do sleep 0.05; done; esac")
            before = cpu_ticks()
            gate.touch()
            eventually(lambda: self.ran().count("load") > sample, "the sample", 120)
            ticks = cpu_ticks() - before
            self.dkron("job cancel load")
            eventually(lambda: self.active_runs() == 0, "their ends")
            return ticks

        usual = cost(sample + 1)
        self.assertLess(cost(500), 2 * usual + 10)

    def test_a_time_that_is_queued_for_a_key_is_shown_and_canceled(self):
        self.step("first", command=self.until_gate, concurrency="queue", concurrency_key="db")
        self.dkron("job run first")
        self.step("second", schedule=soon(1), concurrency="queue", concurrency_key="db", must_succeed="each")
        eventually(lambda: self.s.get("/v1/jobs/second/ledger"), "the queued time")
        self.assert_shown("job ledger second", "waiting .*queued")
        self.assert_shown("job status second", "State: +waiting")
        self.assert_shown("job list", "second .*waiting")
        self.assertRegex(self.dkron("job ledger second").stdout, "skipped .*queued")
        self.assertRegex(self.dkron("job status second").stdout, "State: +idle")
        self.assertEqual(self.dkron("job cancel --all").stdout, "canceling 2 runs of 2 jobs\n")
        self.s.wait_finished("first")
        self.assertEqual([run["reason"] for run in self.runs("second", "cancelled")], ["cancelled"])
        self.assertEqual([entry["code"] for entry in self.s.get("/v1/owed?job=second")["entries"]], ["canceled"])
        self.assertEqual(self.ran(), ["first"])

    def test_the_backlog_of_a_catch_up_is_canceled(self):
        self.dkron("scheduler pause")
        self.step("poll", command=self.until_gate, note="$DKRON_SCHEDULED_AT", schedule="* * * * * *",
                  concurrency="queue", missed_runs={"policy": "all", "window": "1h"})
        eventually(lambda: any(job["runs"] >= 3 for job in self.s.get("/v1/scheduler")["due_jobs"]), "a backlog")
        self.dkron("scheduler resume")
        eventually(self.ran, "the first run")
        self.dkron("job cancel poll")
        self.gate.touch()
        eventually(lambda: len(self.ran()) > 1, "the next run")
        [canceled] = [row for row in self.s.get("/v1/jobs/poll/ledger") if row["reason"] == "cancelled"]
        self.assertGreaterEqual(canceled["count"], 2)
        self.assertGreater(self.ran()[1].split()[1], canceled["until"])

    def test_a_cancellation_names_a_backfill_that_has_no_run_just_now(self):
        self.step("root", schedule="@yearly", timezone="UTC")
        self.dkron("scheduler pause")
        self.dkron("job backfill root --from=2020-01-01 --to=2021-01-01 --job-only")
        self.assertIn("dkron job backfill root --cancel", self.dkron("job cancel --all").stderr)

    def test_a_cancellation_names_what_starts_further_runs(self):
        self.step("root", schedule="@yearly", timezone="UTC")
        self.step("load", "root", self.until_gate)
        self.dkron("job backfill root --from=2020-01-01 --to=2021-01-01 --include-dependents")
        eventually(lambda: self.ran().count("load") == 1, "the first time")
        self.assertIn("dkron job backfill root --cancel", self.dkron("job cancel --all").stderr)
        eventually(lambda: self.ran().count("load") == 2, "the second time")
        self.assertEqual(self.dkron("job cancel load").stderr, "")
        self.dkron("job backfill root --wait", 1)
        self.dkron("owed finish root --yes")
        eventually(lambda: self.ran().count("load") == 3, "the repair")
        self.assertIn("dkron owed cancel root", self.dkron("job cancel load").stderr)
        self.gate.touch()

    def test_the_preview_of_a_resume_comes_true_for_jobs_that_share_a_key(self):
        self.dkron("scheduler pause")
        lock = self.s.directory / "lock"
        for name in "abc":
            self.step(name, command=f"mkdir {lock} && {self.until_gate} && rmdir {lock}", schedule=soon(1),
                      concurrency="forbid", concurrency_key="db")
        eventually(lambda: len(self.s.get("/v1/scheduler")["due_jobs"]) == 3, "their times")
        self.assertEqual(self.dkron("scheduler resume").stdout.count("will run once"), 3)
        eventually(lambda: [run["reason"] for run in self.runs("", "waiting")] == ["queued"] * 2, "the queue")
        self.gate.touch()
        eventually(lambda: len(self.runs("", "success")) == 3, "three runs")

    def test_a_run_that_pauses_before_a_retry_is_running(self):
        self.step("flaky", command="false", retries=1, retry={"delay": "4m"})
        self.dkron("job run flaky")
        self.s.wait_finished("flaky")
        self.assertEqual(len(self.runs("flaky", "running")), 1)
        self.assert_shown("job status flaky", "State: +running")
        self.assert_shown("job list", "flaky .*running")
        self.assertEqual(json.loads(self.dkron("job status flaky -o json").stdout)["state"], "idle")

    def test_a_lost_step_whose_node_returns_is_running(self):
        agent = self.nodes.add("agent1", False, arguments=["--tag=kind=worker"]).start()
        eventually(lambda: "agent1" in self.s.members(), "the agent")
        self.step("root")
        self.step("load", "root", self.until_gate, tags={"kind": "worker"})
        self.dkron("job run root")
        eventually(lambda: "load" in self.ran(), "its start")
        agent.signal(signal.SIGSTOP)
        self.dkron("pipeline show root --wait", 1)
        agent.signal(signal.SIGCONT)
        eventually(lambda: self.runs("load", "running"), "its return")
        self.assert_shown("pipeline show root", "load +running")
        self.assert_shown("pipeline show root", "of root: running")
        self.assert_shown("pipeline list root", " running +1 running")
        self.assert_shown("pipeline list", " running ")
        self.assertEqual((self.latest("root")["status"], self.latest("root")["still_running"]), ("running", True))
        self.assertNotIn("manual", self.dkron("runs --outcome running").stdout)
        step = self.latest("root")["steps"][1]
        self.assertEqual((step["outcome"], step["still_running"]), ("running", True))
        self.gate.touch()
        eventually(lambda: self.latest("root")["status"] == "success", "its result")


if __name__ == "__main__":
    cases.main()
