"""Pausing a pool, and removing its limits."""

import cases
from golden_schema import call_described
from harness import Server, eventually, run_dkron
from test_access import EVERYTHING, AccessTest, Caller


class PoolPause(AccessTest):
    def start(self, *arguments):
        self.s = Server(arguments=arguments)
        self.addCleanup(self.s.close)
        self.s.start()
        eventually(lambda: self.s.call("PUT", "/v1/pools/db", {"max_running": 1}).status == 200, "the pool is saved")

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, status, result.stderr)
        return result

    def pool(self):
        return call_described(self.s, "GET", "/v1/pools/db")

    def test_only_an_explicit_removal_of_the_limit_releases_the_waiting_runs(self):
        self.start()
        self.s.set_job("slow", "sleep 600", pool="db")
        self.addCleanup(self.s.call, "POST", "/v1/jobs/slow/cancel")
        for _ in range(3):
            self.s.call("POST", "/v1/jobs/slow/run")
        eventually(lambda: self.pool()["waiting"] == 2, "two runs wait")
        self.assertRegex(self.dkron("pool", "apply", "db", "--max-running=0", status=1).stderr,
                         "cannot be 0.*dkron pool pause db.*--max-running unlimited")
        for path in ("/v1/dry-run/pools/db", "/v1/pools/db", "/v1/pools/new"):
            refused = self.s.call("PUT", path, {"max_running": 0})
            self.assertEqual(refused.status, 400)
            self.assertRegex(refused.text, "pool pause.*unlimited")
        self.assertEqual(self.s.call("PUT", "/v1/pools/db", {"max_wait": "5m"}).status, 409)
        file = self.s.directory / "pool.yaml"
        file.write_text("kind: pool\nname: db\nmax_running: 0\n")
        self.assertIn("cannot be 0", self.dkron("job", "apply", "-f", str(file), status=1).stderr)
        self.assertEqual(self.s.call("PUT", "/v1/pools/db", self.pool()).status, 200)
        self.assertEqual(self.pool()["waiting"], 2)
        file.write_text("kind: pool\nname: db\nmax_running: unlimited\n")
        self.dkron("job", "apply", "-f", str(file))
        eventually(lambda: self.pool()["running"] == 3, "they start")

    def test_a_pause_is_shown_and_survives_an_edit_a_restart_and_a_restore(self):
        self.start("--enable-prometheus")
        s, snapshot = self.s, self.s.directory / "snapshot"
        self.assertEqual(self.dkron("pool", "pause", "db").stdout, "pool db paused: 0 running, 0 waiting\n")
        pause = self.pool()["pause"]
        self.assertEqual(call_described(s, "POST", "/v1/pools/db/pause")["pause"], pause)
        self.assertIn("stays paused", self.dkron("pool", "apply", "db", "--max-running=2").stderr)
        self.assertEqual(s.stop(), 0)
        s.start()
        self.assertRegex(self.dkron("pool", "list").stdout, "db .* paused")
        eventually(lambda: "paused pools start no runs: db" in self.dkron("status").stdout, "status warns")
        eventually(lambda: 'dkron_pool_paused{pool="db"} 1' in s.call("GET", "/metrics").text, "the metric")
        snapshot.write_bytes(s.call("GET", "/v1/snapshot").body)
        self.assertNotIn("pause", call_described(s, "POST", "/v1/pools/db/resume"))
        eventually(lambda: "paused pools" not in self.dkron("status").stdout, "the warning ends")
        self.dkron("snapshot", "restore", str(snapshot), "--yes")
        self.assertEqual(self.pool()["pause"], pause)
        self.assertIn("pool other not found", self.dkron("pool", "resume", "other", status=1).stderr)
        self.assertEqual(s.call("POST", "/v1/pools/db/pause", {"until": "1h"}).status, 400)

    def test_no_attempt_starts_in_a_paused_pool_and_none_is_dropped(self):
        self.start()
        s, gate = self.s, self.s.directory / "gate"
        self.dkron("pool", "apply", "db", "--max-running=unlimited", "--max-wait=1s")
        s.set_job("retried", pool="db", retries=1, executor_config={
            "shell": "true", "command": f"test -e {gate} || {{ until test -e {gate}; do sleep 0.1; done; false; }}"})
        s.set_job("manual", pool="db")
        s.run("retried", wait=False)
        eventually(lambda: s.executions("retried"), "the first attempt runs")
        self.dkron("pool", "pause", "db")
        gate.touch()
        s.call("POST", "/v1/jobs/manual/run")
        eventually(lambda: self.pool()["waiting"] == 2, "the retry and the manual run wait", 20)
        s.set_job("clock", schedule="* * * * * *")
        s.wait_finished("clock", 3)  # Longer than max_wait.
        self.assertEqual([one["reason"] for one in call_described(s, "GET", "/v1/waiting")], ["pool paused"] * 2)
        self.assertIn("waiting for the paused pool db", self.dkron("job", "explain", "manual").stdout)
        self.dkron("pool", "resume", "db")
        self.assertTrue(s.wait_finished("manual")[0]["success"])
        self.assertEqual({run["attempt"]: run["success"] for run in s.wait_finished("retried", 2)}, {1: False, 2: True})

    def test_an_operator_may_pause_through_a_follower_and_a_team_may_not_resume(self):
        cluster, admin = self.secured(servers=2)
        everywhere = {"path": {"/v1/pools/**": {"capabilities": ["create", "update"]}}}
        team = admin.grant("team", {"job": {"team-*": {"capabilities": EVERYTHING, "pools": ["db"]}}, **everywhere})
        operator = Caller(admin.server, admin.ok("POST", "/v1/acl/tokens", {"name": "pools", "policies": ["operator"]}))
        admin.ok("PUT", "/v1/pools/db", {})
        follower = cluster.followers()[0]
        admin.at(follower).ok("GET", "/v1/pools?consistent=true")
        self.assertIn("token pools", operator.at(follower).ok("POST", "/v1/pools/db/pause")["pause"]["by"])
        self.assert_denied(team.at(follower).call("POST", "/v1/pools/db/resume"), "may not change pools")
        default = Caller(admin.server, admin.ok("POST", "/v1/acl/tokens", {"policies": ["default"]}))
        self.assert_denied(default.call("POST", "/v1/pools/db/resume"), "create")
        self.assertIn("pause", team.ok("GET", "/v1/pools/db?consistent=true"))
        eventually(lambda: "/v1/pools/db/pause" in admin.call("GET", "/v1/audit").text, "the audit record")


if __name__ == "__main__":
    cases.main()
