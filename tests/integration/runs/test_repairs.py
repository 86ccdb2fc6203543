"""Replays, resumes, releases and backfills do all the work that is left, and none of it twice."""

import concurrent.futures
import signal

import cases
from harness import eventually, soon
from terminal import Terminal
from traced_pipelines import PipelineTest


class Replays(PipelineTest):
    def fail_step(self):
        self.start()
        self.step("export")
        self.step("pdf", "export", f"test -e {self.gate}")
        self.step("send", "pdf")
        self.dkron("job run export --wait", 1)
        self.gate.touch()
        return self.s.finished("pdf")[0]["id"]

    def test_a_replay_after_a_resume_needs_a_confirmation(self):
        failed = self.fail_step()
        self.dkron("pipeline resume export --wait")
        for named in (failed, self.latest("export")["id"]):
            self.assertRegex(self.dkron(f"job replay pdf {named}", 1).stderr, "(?s)has since succeeded.*--yes")
            for headers in ({}, {"Idempotency-Key": "one"}):
                refused = self.s.call("POST", f"/v1/jobs/pdf/executions/{named}/replay", None, headers)
                self.assertEqual((refused.status, refused.headers["X-Dkron-Error-Detail"]), (409, "already_succeeded"))
        with Terminal("job", "replay", "pdf", failed, "--api-addr", self.s.address, cwd=self.s.directory) as terminal:
            terminal.expect("(?s)the jobs below pdf run again too.*replay it anyway: ")
            self.assertEqual(self.ran(), ["export", "pdf", "pdf", "send"])
            terminal.send("yes")
            self.assertEqual(terminal.wait(), 0)
        self.s.wait_finished("send", 2)

    def test_one_of_several_replays_starts_and_its_request_can_be_repeated(self):
        path = f"/v1/jobs/pdf/executions/{self.fail_step()}/replay"

        def replay(key):
            return self.s.call("POST", path, None, {"Idempotency-Key": str(key)}).status

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            statuses = list(threads.map(replay, range(4)))
        self.assertEqual(sorted(statuses), [200, 409, 409, 409])
        self.dkron("pipeline show export --wait")
        self.assertEqual([replay(key) for key in range(4)], statuses)
        self.assertEqual(self.ran(), ["export", "pdf", "pdf", "send"])

    def test_a_job_without_a_pipeline_gets_a_warning_instead(self):
        self.start()
        self.step("mail", command=f"test -e {self.gate}")
        self.dkron("job run mail --wait", 1)
        failed = self.s.finished("mail")[0]["id"]
        replay = f"job replay mail {failed} --wait"
        self.dkron(replay, 1)
        self.gate.touch()
        self.dkron(replay)
        self.assertIn("has since succeeded", self.dkron(replay).stderr)
        answer = self.s.call("POST", f"/v1/jobs/mail/executions/{failed}/replay?wait=true", None,
                             {"Idempotency-Key": "one"})
        self.assertEqual((answer.status, len(self.ran())), (200, 5))
        self.assertIn("has since succeeded", answer.headers["X-Dkron-Warning"])
        success = self.s.finished("mail")[0]["id"]
        self.assertEqual(self.dkron(f"job replay mail {success}").stderr.count("does its work again"), 1)


class Branches(PipelineTest):
    def test_a_branch_starts_only_the_cleanup_that_it_reaches(self):
        self.start()
        self.step("root")
        self.step("left", "root")
        self.step("right", "root")
        self.step("join", parents=["left", "right"], schedule="")
        self.step("send", "join")
        self.step("unlock", "send", on_parent="finally")
        self.step("tidy", "left", on_parent="finally")
        self.dkron("job run left --wait")
        self.assertEqual(sorted(self.ran()), ["left", "tidy"])
        self.dkron("job run root --wait")
        self.assertIn("unlock", self.ran())


class Backfills(PipelineTest):
    def setUp(self):
        super().setUp()
        self.start()
        self.step("root", schedule="@yearly", timezone="UTC")

    def test_the_backfill_of_a_step_names_a_command_that_works(self):
        self.step("load", "root")
        for time in ("2020-01-01", "2021-01-01T00:00:00Z"):
            advice = self.dkron(f"job backfill load --from={time} --to={time}", 1).stderr.split("`")[1]
            self.dkron(advice.removeprefix("dkron ") + f" --from={time} --to={time} --wait")
        self.assertEqual(self.ran(), ["load", "load"])

    def test_times_that_wait_for_each_other_outlast_max_wait(self):
        self.assertLess(self.call("PUT", "/v1/pools/db", {"max_running": 1, "max_wait": "1s"}).status, 300)
        self.step("load", "root", self.until_gate, pool="db")
        self.step("other", pool="db")
        self.dkron("job backfill root --from=2020-01-01 --to=2023-01-01 --parallel=4 --include-dependents")
        eventually(lambda: "load" in self.ran() and len(self.s.get("/v1/waiting")) == 3, "a full pool")
        self.dkron("job run other --wait", 1)
        self.gate.touch()
        self.assertIn("4 succeeded", self.dkron("job backfill root --wait").stdout)

    def test_a_resume_after_a_success_says_how_to_finish_earlier_times(self):
        self.step("load", "root", f"test -e {self.gate} -o ${{DKRON_SCHEDULED_AT%%-*}} = 2021",
                  "${DKRON_SCHEDULED_AT%%-*}")
        self.dkron("job backfill root --from=2020-01-01 --to=2021-01-01 --include-dependents --wait", 1)
        self.gate.touch()
        self.assertIn("dkron owed finish", self.dkron("pipeline resume load", 1).stderr)
        self.assertEqual(self.ran()[4:], [])

    def test_a_backfill_from_a_step_leaves_a_missed_root_to_a_resume(self):
        self.step("load", "root")
        self.step("audit", "root")
        self.dkron("job hold root --reason=repair")
        self.step("root", schedule=soon(1))
        time = eventually(lambda: self.s.get("/v1/jobs/root/ledger"), "the skip")[0]["scheduled_at"]
        self.dkron("job release root")
        self.dkron(f"job backfill root --from={time} --to={time} --from-step=load --wait")
        self.assertEqual(self.texts("root"), {"root": "skipped (held)", "load": "success", "audit": "blocked by root"})
        self.dkron("catch-up --all --yes --include-dependents")
        self.dkron("pipeline resume root --wait")
        self.assertEqual(self.ran(), ["load", "root", "audit"])
        self.assertEqual(self.s.get("/v1/owed")["entries"], [])


class Releases(PipelineTest):
    def hold_runs(self, count, **limits):
        self.start()
        self.step("root")
        self.step("send", "root", self.until_gate, "$DAY", concurrency="queue")
        self.dkron("job hold send --reason=outage")
        for day in range(count):
            self.call("POST", "/v1/jobs/root/run", {"env": {"DAY": str(day)}})
        eventually(lambda: self.s.get("/v1/pipelines")["pipelines"][0]["active_runs"] == 0, "their ends")
        self.step("root", **limits)

    def assert_all_sent(self, count):
        eventually(lambda: not self.s.get("/v1/owed")["entries"], "an empty list", 120)
        self.assertEqual(self.ran()[count:], [f"send {day}" for day in range(count)])

    def test_a_release_completes_more_runs_than_are_usually_kept(self):
        self.hold_runs(150)
        self.gate.touch()
        self.assertEqual(self.dkron("job release send --resume").stdout.count("resumed from send"), 150)
        self.assert_all_sent(150)

    def test_the_leader_completes_an_interrupted_release(self):
        self.hold_runs(3, max_active_runs=1)
        with Terminal("job", "release", "send", "--resume", "--api-addr", self.s.address,
                      cwd=self.s.directory) as terminal:
            terminal.expect("waits for another to finish")
            terminal.process.send_signal(signal.SIGTERM)
            terminal.wait()
        self.gate.touch()
        self.assert_all_sent(3)


if __name__ == "__main__":
    cases.main()
