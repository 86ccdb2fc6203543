"""What an operator does in and after an outage or a pause: finding runs, and catching up."""

import json

import cases
from clocks import clock_ahead
from cluster import ClusterTest
from golden_schema import call_described
from harness import ServerTest, eventually, run_dkron
from sites import findings


class CatchUp(ServerTest):
    def setUp(self):
        self.s = self.server().start()
        eventually(lambda: self.s.get("/v1/cluster/version")["cluster_version"] >= 9, "cluster version 9")

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout + result.stderr

    def missed(self, name, field="count"):
        return sum(job[field] for job in call_described(self.s, "GET", f"/v1/missed?id={name}")["jobs"])

    def catch_up(self, name, *flags):
        [job] = json.loads(self.dkron("catch-up", name, "--yes", "-ojson", *flags))["jobs"]
        self.assertEqual(job["backfill"]["total"], job["to_run"])
        self.dkron("job", "backfill", name, "--wait")
        return job

    def test_after_a_pause_the_chosen_jobs_run_what_the_preview_showed(self):
        s = self.s
        self.dkron("scheduler", "pause")
        s.set_job("a", schedule="@every 1s")
        s.set_job("child", parent_job="a")
        s.set_job("b", schedule="* * * * * *")
        eventually(lambda: self.missed("b", "pending") >= 3, "times are pending")
        self.assertIn("resume --missed=skip", self.dkron("catch-up", "--all", "--yes"))
        self.dkron("scheduler", "resume", "--missed=skip")
        eventually(lambda: self.missed("a") and self.missed("b"), "the times are missed")
        self.assertIn("add job names", self.dkron("catch-up", "--since", "yesterday"))
        self.assertRegex(self.dkron("catch-up", "--all", "--yes", status=1), "nothing was started.*--job-only")
        self.assertIn("add --yes", self.dkron("catch-up", "--all", "--job-only", status=1))
        self.assertIn("unknown filter", self.dkron("catch-up", "--where", "onwer=a", "--yes", status=1))
        self.assertEqual([job["job"] for job in s.get("/v1/missed?cursor=b")["jobs"]], ["b"])
        self.assertEqual(self.catch_up("b", "--latest")["to_run"], 1)
        self.assertGreaterEqual(self.catch_up("b")["to_run"], 2)
        job = self.catch_up("a", "--include-dependents")
        self.assertTrue(job["backfill"]["include_dependents"])
        self.assertIn("Nothing to catch up", self.dkron("catch-up", "a", "--until", job["last"]))

    def test_a_chosen_job_with_too_many_times_is_an_error(self):
        s = self.s
        s.set_job("a", schedule="* * * * * *", missed_runs={"policy": "skip"})
        self.assertEqual(s.stop(), 0)
        s.environment = clock_ahead(s.directory)
        s.start()
        eventually(lambda: self.missed("a") > 10_000, "the times of nine hours are missed")
        self.assertIn("left out: the range has more than 10000", self.dkron("catch-up", "a", "--dry-run"))
        self.assertIn("error: job a was not caught up", self.dkron("catch-up", "a", "--yes", status=1))

    def lose_a_record(self):
        s, snapshot = self.s, self.s.directory / "snapshot"
        s.set_job("a", schedule="@every 1s")
        self.dkron("job", "hold", "a", "--reason=no node knows these times")
        snapshot.write_bytes(s.call("GET", "/v1/snapshot").body)
        before = self.missed("a")
        eventually(lambda: self.missed("a") > before, "a time after the snapshot")
        self.assertIn("left out: the job is on hold", self.dkron("catch-up", "a", "--yes"))
        self.dkron("snapshot", "restore", str(snapshot), "--yes")
        self.dkron("job", "release", "a")
        eventually(lambda: self.missed("a", "may_have_run"), "the time is unknown")
        eventually(lambda: "times_undecided" in findings(s), "it is a finding")

    def test_times_that_may_have_run_can_be_dismissed(self):
        s, path = self.s, "/v1/jobs/a/dismiss"
        self.lose_a_record()
        past = {"from": "2020-01-01T00:00:00Z", "to": "2020-01-02T00:00:00Z"}
        self.assertEqual(call_described(s, "POST", path, past)["dismissed"], 0)
        for wrong in ({}, {**past, "to": "2019-01-01T00:00:00Z"}, {**past, "dry_run": True}):
            self.assertEqual(s.call("POST", path, wrong).status, 400)
        self.assertEqual(s.call("POST", "/v1/jobs/b/dismiss", past).status, 404)
        self.assertIn("add --yes", self.dkron("catch-up", "a", "--dismiss", status=1))
        self.dkron("catch-up", "a", "--dismiss", "--dry-run")
        unknown = self.missed("a", "may_have_run")
        self.assertIn(f"dismissed {unknown} time", self.dkron("catch-up", "--all", "--dismiss", "--yes"))
        self.assertEqual(self.missed("a", "may_have_run"), 0)
        self.assertIn("dismissed", self.dkron("job", "ledger", "a", "--limit=100"))
        self.assertEqual(s.call("GET", "/v1/jobs/a/backfill").status, 404)
        eventually(lambda: "times_undecided" not in findings(s), "the finding ends")

    def test_times_that_may_have_run_need_a_flag(self):
        self.lose_a_record()
        [job] = json.loads(self.dkron("catch-up", "-ojson"))["jobs"]
        self.assertEqual(job["to_run"], job["count"])
        self.catch_up("a", "--include-may-have-run")
        self.assertEqual(self.missed("a", "may_have_run"), 0)

    def test_ids_and_times(self):
        s = self.s
        s.set_job("a", "echo first", schedule="0 0 2 * * *", timezone="Asia/Tokyo", disabled=True)
        s.set_job("child", "sh -c 'echo second; exec sleep 1000'", parent_job="a")
        s.run("a")
        run = s.executions("a")[0]["group_id"]
        self.assertEqual(self.dkron("job", "logs", "a", run), "first\n")
        eventually(lambda: s.executions("child") and "second" in self.dkron("job", "logs", "child", run), "the output")
        self.assertIn("canceling 1 run", self.dkron("job", "cancel", "child", run))
        self.dkron("job", "disable", "child")
        self.dkron("job", "replay", "a", run)
        self.assertIn("not found", self.dkron("job", "logs", "a", "12", status=1))
        for time in ("-2h", "yesterday", "yesterday 02:10"):
            self.assertIn("T17:00:00Z: ", self.dkron("job", "explain", "a", time))
        self.assertEqual(call_described(s, "GET", "/v1/jobs/a/explain?at=2024-03-01T16:00:00Z")["nearest"],
                         "2024-03-01T17:00:00Z")
        self.assertIn("1 time", self.dkron("job", "backfill", "a", "--from=yesterday", "--to=yesterday", "--job-only",
                                           "--dry-run"))


class Outage(ClusterTest):
    def test_runs_on_other_nodes_are_listed_without_a_leader(self):
        cluster = self.cluster_with_worker(servers=2)
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        follower.set_job("long", "sleep 1000", tags={"kind": "worker"})
        follower.run("long", wait=False)
        eventually(lambda: follower.executions("long"), "the start is recorded")
        leader.kill()
        busy = follower.call("GET", "/v1/busy")
        self.assertEqual([run["node_name"] for run in busy.json], ["agent1"])
        self.assertIn("as last recorded", busy.headers["X-Dkron-Partial"])


if __name__ == "__main__":
    cases.main()
