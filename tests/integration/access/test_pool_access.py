"""The pool routes and commands, a team's quota, and how waiting runs are reported."""

import json

import cases
import golden_grpc
from golden_schema import call_described
from harness import Server, eventually, run_dkron, soon
from test_access import EVERYTHING, AccessTest, job

TEAM = {"job": {"team-*": {"capabilities": EVERYTHING, "pools": ["team"]}}}
REFUSAL = "must set pool to team"


def field(number, value):
    return golden_grpc.varint(number << 3 | 2) + golden_grpc.varint(len(value)) + value


class Quota(AccessTest):
    def test_a_team_stays_in_its_pool_also_through_a_follower(self):
        cluster, admin = self.secured(servers=2)
        team = admin.grant("team", TEAM)
        broad = admin.grant("broad", {**TEAM, "path": {"/**": {"capabilities": ["update", "delete"]}}})
        operator = admin.grant("pools", {"path": {"/v1/pools/*": {"capabilities": ["update"]}}})
        follower = cluster.followers()[0]
        admin.at(follower).ok("GET", "/v1/pools?consistent=true")
        team, broad, operator = (caller.at(follower) for caller in (team, broad, operator))
        for name in ("team", "other"):
            self.assertIn("token pools", operator.ok("PUT", f"/v1/pools/{name}", {"max_running": 1})["changed_by"])
        eventually(lambda: "max_running 1" in admin.call("GET", "/v1/audit").text, "the audit record")
        admin.ok("POST", "/v1/jobs", job("team-a"))
        team.ok("POST", "/v1/jobs", job("team-a", pool="team"))

        for outside in (job("team-a"), job("team-a", pool="other")):
            for method, path in (("POST", "/v1/jobs"), ("PATCH", "/v1/jobs"), ("PUT", "/v1/jobs/team-a"),
                                 ("POST", "/v1/dry-run/jobs")):
                self.assert_denied(team.call(method, path, outside), REFUSAL)
            self.assertIn(REFUSAL, team.call("POST", "/v1/restore", json.dumps([outside])).text)
        first = team.ok("GET", "/v1/jobs/team-a/history?consistent=true")[-1]["revision"]
        self.assertIn(REFUSAL, team.dkron("job", "rollback", "team-a", "--to", str(first)).stderr)
        self.assertIn(REFUSAL, golden_grpc.call(
            admin.ok("GET", "/v1/leader")["Tags"]["rpc_addr"], "/types.v1.Dkron/SetJob",
            field(1, field(1, b"team-a") + field(3, b"@manually")),
            ["-H", "authorization: " + team.headers["Authorization"]])[1])
        self.assertEqual(admin.ok("GET", "/v1/jobs/team-a")["pool"], "team")

        for method in ("PUT", "DELETE"):
            self.assert_denied(broad.call(method, "/v1/pools/team", {}), "may not change pools")
        self.assertEqual([pool["name"] for pool in team.ok("GET", "/v1/pools")], ["team"])
        self.assert_denied(team.call("GET", "/v1/pools/other"), '"read"')

        admin.ok("POST", "/v1/jobs", job("hidden", "sleep 600", pool="team", nodes="all"))
        team.ok("POST", "/v1/jobs", job("team-a", pool="team", nodes="all"))
        self.addCleanup(admin.call, "POST", "/v1/busy/cancel?all=true")
        for name in ("hidden", "hidden", "team-a"):
            admin.ok("POST", f"/v1/jobs/{name}/run")
        waiting = team.call("GET", "/v1/waiting?consistent=true")
        self.assertEqual(([one["job_name"] for one in waiting.json], waiting.headers["X-Total-Count"]),
                         (["team-a"] * len(cluster.servers), "2"))
        self.assertEqual(team.ok("GET", "/v1/waiting?job=hidden"), [])


class Reports(AccessTest):
    def setUp(self):
        self.s = Server()
        self.addCleanup(self.s.close)
        self.s.start()
        self.dkron("pool", "apply", "db", "--max-running=1")

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout + result.stderr

    def get(self, path):
        return call_described(self.s, "GET", path)

    def let_three_runs_wait(self):
        s = self.s
        s.set_job("holder", "sleep 600", pool="db")
        self.addCleanup(s.call, "POST", "/v1/jobs/holder/cancel")
        s.call("POST", "/v1/jobs/holder/run")
        eventually(lambda: self.get("/v1/pools/db")["running"], "the slot is taken")
        s.set_job("timed", schedule=soon(2), pool="db", priority=2)
        s.set_job("manual", pool="db", priority=1)
        s.set_job("parent")
        s.set_job("child", parent_job="parent", pool="db")
        s.call("POST", "/v1/jobs/parent/run")
        self.assertIn("is waiting for a slot", self.dkron("job", "run", "manual"))
        eventually(lambda: self.get("/v1/pools")[0]["waiting"] == 3, "three runs wait")

    def test_commands_and_bad_input(self):
        self.assertEqual(self.dkron("pool", "apply", "db", "--max-starts-per-second=0.5"), "pool db updated\n")
        self.dkron("pool", "apply", "db", "--max-wait=5m")
        self.assertRegex(self.dkron("pool", "list"), r"db +0 +0 +0 +1 +0\.5 +5m0s")
        for name, value in (("max_running", -1), ("max_running", 1.5), ("max_running", 1_000_001), ("max_runing", 1),
                            ("max_starts_per_second", "2"), ("max_starts_per_second", -1), ("max_wait", "0"),
                            ("max_wait", "200h"), ("name", "other")):
            answer = self.s.call("PUT", "/v1/pools/db", {name: value})
            self.assertEqual((answer.status, name in answer.text), (400, True), answer.text)
        self.s.set_job("user", pool="db")
        self.assertEqual(json.loads(self.dkron("pool", "get", "db"))["jobs"], 1)
        self.assertIn("used by 1 job", self.dkron("pool", "delete", "db", status=1))
        self.assertEqual(call_described(self.s, "POST", "/v1/bulk/jobs/delete?pool=db")["succeeded"], 1)
        self.dkron("pool", "delete", "db")
        self.assertIn("not found", self.dkron("pool", "get", "db", status=1))

    def test_a_waiting_run_is_not_called_running(self):
        self.let_three_runs_wait()
        self.assertEqual([one["kind"] for one in self.get("/v1/waiting?pool=db")], ["scheduled", "manual", "dependent"])
        self.assertRegex(self.dkron("pool", "waiting", "db"), r"timed .* pool full")
        row, = self.get("/v1/jobs/timed/ledger")
        self.assertEqual((row["outcome"], row["result"], row["reason"]), ("waiting", "waiting", "pool full"))
        for name in ("timed", "manual", "child"):
            self.assertIn("waiting for a slot in pool db since", self.dkron("job", "explain", name))
            self.assertEqual(self.get(f"/v1/recent-runs?job={name}")[name][0]["result"], "waiting")
            self.assertEqual(self.get(f"/v1/jobs/{name}/executions"), [])
        self.s.set_job("past", schedule="0 0 0 29 2 *", pool="db")
        self.s.call("POST", "/v1/jobs/past/backfill", {"from": "2024-01-01", "to": "2024-12-31"})
        eventually(lambda: self.get("/v1/jobs/past/backfill")["waiting"], "the backfill waits")
        self.assertIn("0 failed, 1 waiting for a slot", self.dkron("job", "status", "past"))
        self.assertEqual(self.get("/v1/jobs/past/ledger")[0]["result"], "waiting")
        self.s.call("POST", "/v1/jobs/holder/cancel")
        eventually(lambda: self.get("/v1/jobs/timed/ledger")[0]["result"] == "success", "the run ends")
        self.assertRegex(self.dkron("job", "explain", "timed"), r"It waited \S+ for a slot in pool db")
        eventually(lambda: "s to start." in self.dkron("job", "explain", "manual"), "the manual run's wait is shown")
        self.assertIn("pool full (waited ", self.dkron("job", "ledger", "timed"))

    def test_a_dropped_run_says_why(self):
        self.let_three_runs_wait()
        self.dkron("pool", "apply", "db", "--max-wait=1s")
        eventually(lambda: not self.get("/v1/waiting"), "the runs are dropped")
        row, = self.get("/v1/jobs/timed/ledger")
        self.assertEqual((row["outcome"], row["reason"]), ("skipped", "pool full"))
        self.assertRegex(self.dkron("job", "explain", "timed"), "did not run because its pool was full.*It waited")
        for name in ("manual", "child"):
            self.assertRegex(self.dkron("job", "explain", name), "did not start: .*pool db")


if __name__ == "__main__":
    cases.main()
