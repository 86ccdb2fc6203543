"""Pipeline runs and the list of all runs, through the API and the command line."""

import json

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron, soon


def wait_for_version(server):
    eventually(lambda: server.call("PUT", "/v1/pools/etl", {}).status < 300, "cluster version 9")


def pipeline(server, job, status):
    def latest():
        runs = server.get(f"/v1/jobs/{job}/pipeline-runs")
        return runs and runs[0]["status"] == status and runs[0]
    return eventually(latest, f"a pipeline run with the status {status}")


def dkron(server, *arguments):
    result = run_dkron(*arguments, "--api-addr", server.address)
    assert result.returncode == 0, result.stderr
    return result.stdout


class Resume(ClusterTest):
    def test_a_failed_join_is_shown_and_resumed_after_a_failover(self):
        cluster = self.cluster_with_worker(3)
        old = cluster.wait_leader()
        wait_for_version(old)
        marks, gate = cluster.directory / "marks", cluster.directory / "gate"

        def step(name, command="true", **fields):
            script = f'echo {name} "$DKRON_PIPELINE_SCHEDULED_AT" >> {marks}; {command}'
            old.set_job(name, tags={"kind": "worker:1"}, executor_config={"shell": "true", "command": script}, **fields)

        step("fetch", schedule="@manually")
        step("left", 'echo rows=7 >> "$DKRON_OUTPUT"', parent_job="fetch", owner="ann")
        step("right", f"test -e {gate}", parent_job="fetch", pool="etl")
        step("merge", 'test "$DKRON_VALUE_rows" = 7', parents=["left", "right"])
        step("report", parent_job="merge", metadata={"team": "bi"})
        step("fetch", schedule=soon(3))
        run = pipeline(old, "report", "failed")
        self.assertEqual([one["text"] for one in run["steps"]],
                         ["success", "success", "failed", "blocked by right", "blocked by right"])
        self.assertEqual(old.get("/v1/jobs/report")["blocked_by"], "right")
        self.assertIn("blocked by right", dkron(old, "job", "explain", "report", run["scheduled_at"]))
        self.assertRegex(dkron(old, "pipeline", "show", "fetch", run["steps"][2]["run_id"]),
                         r"`- merge \(also after left\) +blocked by right")
        execution = old.wait_finished("right")[0]["id"]
        self.assertIn(run["id"], dkron(old, "pipeline", "show", "fetch", execution))
        for flags, jobs in ((["--outcome=failed,blocked"], ["merge", "report", "right"]), (["--owner=ann"], ["left"]),
                            (["--pool=etl", "--since=-1h"], ["right"]), (["--where=metadata[team]=bi"], ["report"]),
                            (["--node=agent1", "left", "merge"], ["left"]), (["--until=-1h"], []),
                            (["--run", run["id"]], ["fetch"]), (["--run", execution], ["right"])):
            listed = json.loads(dkron(old, "runs", "--format=json", *flags))
            self.assertEqual(sorted(one["job"] for one in listed), jobs, flags)
        for query in ("outcome=bad", "ownr=ann", "limit=0", "since=today", "cursor=x", "run=x"):
            self.assertEqual(old.call("GET", "/v1/runs?" + query).status, 400, query)

        old.kill()
        leader = cluster.wait_successor(old)
        gate.touch()
        self.assertIn("would resume from right", dkron(leader, "pipeline", "resume", "fetch", "--dry-run"))
        dkron(leader, "pipeline", "resume", "merge", run["id"])
        self.assertEqual(pipeline(leader, "fetch", "success")["id"], run["id"])
        self.assertEqual(sorted(marks.read_text().splitlines()),
                         [f"{name} {run['scheduled_at']}" for name in "fetch left merge report right right".split()])
        self.assertNotIn("blocked_by", leader.get("/v1/jobs/report"))
        self.assertEqual(leader.call("POST", "/v1/jobs/fetch/pipeline-runs/latest/resume").status, 409)


class OneServer(ServerTest):
    def test_a_backfill_runs_each_time_through_all_jobs(self):
        s = self.server().start()
        wait_for_version(s)
        s.set_job("load", schedule="@daily", timezone="UTC", disabled=True, executor_config={"command": "true"})
        s.set_job("check", parent_job="load", concurrency="forbid",
                  executor_config={"shell": "true", "command": 'test "$DKRON_SCHEDULED_AT" != 2026-01-02T00:00:00Z'})
        dkron(s, "job", "backfill", "load", "--from=2026-01-01", "--to=2026-01-03", "--parallel=3",
              "--include-dependents")
        done = eventually(lambda: (b := s.get("/v1/jobs/load/backfill"))["status"] == "completed" and b, "its end")
        self.assertEqual((done["succeeded"], done["failed"], s.get("/v1/jobs/check")["status"]), (2, 1, ""))
        self.assertEqual([run["status"] for run in s.get("/v1/jobs/check/pipeline-runs")],
                         ["success", "failed", "success"])
        self.assertIn(": failed (exit code 1).", dkron(s, "job", "explain", "check", "2026-01-02T00:00:00Z"))


class Restore(ClusterTest):
    def test_a_step_that_may_still_run_is_resumed_only_on_request(self):
        cluster = self.cluster(servers=1).start()
        s, gate, snapshot = cluster.wait_leader(), cluster.directory / "gate", str(cluster.directory / "snapshot")
        wait_for_version(s)
        s.set_job("slow", schedule="@manually",
                  executor_config={"shell": "true", "command": f"until test -e {gate}; do sleep 0.1; done"})
        s.set_job("next", parent_job="slow", executor_config={"command": "true"})
        s.run("slow", wait=False)
        self.assertEqual(pipeline(s, "next", "running")["steps"][1]["text"], "waiting for slow")
        dkron(s, "snapshot", "save", snapshot)
        dkron(s, "snapshot", "restore", "--yes", snapshot)
        cluster.wait_leader()
        self.assertEqual(pipeline(s, "next", "failed")["steps"][1]["text"],
                         "blocked by slow in a restored snapshot; it may have run")
        self.assertEqual(s.call("POST", "/v1/jobs/slow/pipeline-runs/latest/resume").status, 409)
        gate.touch()
        eventually(lambda: pipeline(s, "next", "failed")["steps"][0]["outcome"] == "success", "the real result")
        self.assertIn("resumed from next", dkron(s, "pipeline", "resume", "slow"))
        pipeline(s, "next", "success")


class Teams(ClusterTest):
    def test_a_token_sees_and_resumes_only_its_own_jobs(self):
        s = self.cluster(servers=1, arguments=["--acl-enabled"])["server1"]
        s.start()
        admin = eventually(lambda: (a := s.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json, "a token")

        def call(token, method, path, body=None):
            return s.call(method, path, body, {"Authorization": "Bearer " + token["secret"]})

        call(admin, "PUT", "/v1/acl/policies/bi", {"job": {"bi-*": {"capabilities": ["read", "run"]}}})
        team = call(admin, "POST", "/v1/acl/tokens", {"policies": ["bi"]}).json
        for job in ({"name": "payroll", "schedule": "@manually"}, {"name": "bi-report", "parent_job": "payroll"}):
            call(admin, "POST", "/v1/jobs", {**job, "executor": "shell", "executor_config": {"command": "false"}})
        call(admin, "POST", "/v1/jobs/payroll/run?wait=true")
        path = "/v1/jobs/bi-report/pipeline-runs/latest"
        answers = [call(team, "GET", "/v1/runs"), call(team, "GET", path), call(team, "POST", path + "/resume")]
        self.assertEqual([(a.status, "payroll" in a.text) for a in answers], [(200, False), (200, False), (403, False)])
        self.assertEqual([run["outcome"] for run in answers[0].json["runs"]], ["blocked"])


if __name__ == "__main__":
    cases.main()
