"""Holds, and the jobs that need attention."""

import json

import cases
from golden_schema import call_described
from harness import ServerTest, eventually, run_dkron
from test_access import EVERYTHING, AccessTest, job


class Holds(ServerTest):
    def setUp(self):
        self.s = self.server().start()
        eventually(lambda: self.s.get("/v1/cluster/version")["cluster_version"] >= 9, "cluster version 9")

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout + result.stderr

    def wait_reason(self, name, reason):
        eventually(lambda: reason in [row["reason"] for row in self.s.ledger(name)], f"{name} is {reason}")

    def test_a_hold_stops_all_new_runs_and_survives_apply_and_restore(self):
        s, path = self.s, "/v1/jobs/tick"
        s.set_job("tick")
        for body in ({}, {"reason": "a\nb"}, {"reason": "a" * 501}, {"reason": "a", "until": "2020-01-01T00:00:00Z"}):
            self.assertEqual(s.call("PUT", path + "/hold", body).status, 400, body)
        call_described(s, "PUT", path + "/hold", {"reason": "migration"})
        file, snapshot = s.directory / "tick.json", s.directory / "snapshot"
        file.write_text(json.dumps(job("tick", schedule="@every 1s")))
        self.dkron("job", "apply", "-f", str(file))
        self.wait_reason("tick", "held")
        for command in (["ls", "--status=held"], ["status", "tick"], ["explain", "tick"]):
            self.assertRegex(self.dkron("job", *command), "by .*: migration")
        self.assertNotIn("held", self.dkron("job", "export"))
        self.assertIn("on hold (migration)", self.dkron("job", "run", "tick", status=1))
        self.assertIn("released from its hold", self.dkron("job", "backfill", "tick", "--from=-61s", "--to=-59s"))
        self.assertEqual(s.executions("tick"), [])
        snapshot.write_bytes(s.call("GET", "/v1/snapshot").body)
        self.dkron("job", "release", "tick")
        self.dkron("job", "backfill", "tick", "--wait")
        self.dkron("snapshot", "restore", str(snapshot), "--yes")
        self.assertEqual(s.get(path)["held_reason"], "migration")

        self.dkron("job", "hold", "tick", "--reason=short", "--until=+5s")
        s.kill()
        s.start()
        eventually(lambda: "held_since" not in s.get(path), "the hold has ended")
        s.wait_finished("tick")

    def test_waiting_queued_and_dependent_runs_are_skipped(self):
        s = self.s
        s.set_job("kept")
        self.dkron("job", "hold", "kept", "--reason=keep")
        s.set_job("kept", schedule="@every 1s", expires_at="2020-01-01T00:00:00Z", delete_after="1s")
        s.call("PUT", "/v1/pools/one", {"max_running": 1})
        s.set_job("queued", "sleep 1000", schedule="@every 1s", concurrency="queue", pool="one")
        self.wait_reason("queued", "queued")
        s.set_job("parent")
        s.set_job("waiting", parent_job="parent", pool="one")
        s.set_job("child", parent_job="parent")
        self.dkron("job", "hold", "child", "--reason=test")
        s.run("parent")
        eventually(lambda: s.get("/v1/waiting"), "a run waits")
        self.dkron("job", "hold", "queued", "waiting", "--reason=test")
        self.wait_reason("waiting", "held")
        self.wait_reason("child", "held")
        self.dkron("job", "cancel", "queued")
        eventually(lambda: all(row["reason"] != "queued" for row in s.ledger("queued")), "the queued run is decided")
        self.assertEqual([len(s.executions(name)) for name in ("queued", "waiting", "child", "kept")], [1, 0, 0, 0])
        self.dkron("job", "release", "kept")
        eventually(lambda: s.call("GET", "/v1/jobs/kept").status == 404, "the released job is deleted")

    def test_attention(self):
        s = self.s
        s.set_job("fine")
        s.set_job("failing", "false")
        s.set_job("blocked", parent_job="failing")
        s.set_job("stopped", "false", stop_on_failure=True)
        s.set_job("overdue", expect_success_within="1s")
        s.set_job("missed", schedule="@every 1s", tags={"no": "node"}, on_no_node="fail")
        for name in ("fine", "failing", "stopped"):
            s.run(name)
        for reason, names in (("missed", "missed"), ("failing", "failing missed"), ("auto_disabled", "stopped"),
                              ("overdue", "overdue"), ("held", ""), ("blocked", "blocked"),
                              ("any", "blocked failing missed overdue stopped")):
            eventually(lambda: [one["name"] for one in s.get(f"/v1/jobs?attention={reason}")] == names.split(), reason)
        self.assertEqual(s.call("GET", "/v1/jobs?attention=some").status, 400)
        self.assertEqual([line.rpartition("  ")[2] for line in self.dkron("job", "ls").splitlines()],
                         ["ATTENTION", "blocked by failing", "failing", "-", "failing, missed", "overdue",
                          "auto-disabled"])
        self.assertIn("dkron pipeline show blocked", self.dkron("job", "explain", "blocked"))


class Teams(AccessTest):
    def test_a_team_holds_and_sees_only_its_jobs(self):
        cluster, admin = self.secured(servers=2)
        team = admin.grant("team", {"job": {"team-*": {"capabilities": EVERYTHING, "tags": {"team": ["a"]}}}})
        admin.ok("POST", "/v1/jobs", job("other", executor_config={"command": "false"}))
        admin.ok("POST", "/v1/jobs", job("team-a", parent_job="other"))
        admin.ok("POST", "/v1/jobs", job("nowhere", schedule="@every 1s", tags={"no": "node"}, on_no_node="fail"))
        admin.ok("POST", "/v1/jobs/other/run?wait=true")
        follower = cluster.followers()[0]
        eventually(lambda: admin.at(follower).ok("GET", "/v1/missed?consistent=true")["jobs"], "a missed time")
        team = team.at(follower)
        self.assertEqual(team.ok("GET", "/v1/missed")["jobs"], [])
        self.assertEqual(team.ok("GET", "/v1/acl/self")["write_rules"], [{"jobs": "team-*", "tags": {"team": ["a"]}}])
        self.assertEqual(team.call("PUT", "/v1/jobs/other/hold", {"reason": "mine"}).status, 403)
        self.assertIn("token team", team.ok("PUT", "/v1/jobs/team-a/hold", {"reason": "ticket 7"})["held_by"])
        eventually(lambda: "ticket 7" in admin.call("GET", "/v1/audit?target=team-a").text, "the audit record")
        self.assertNotIn("blocked_by", team.call("GET", "/v1/jobs/team-a/history").text)
        self.assertEqual(admin.at(follower).ok("GET", "/v1/jobs?attention=blocked")[0]["blocked_by"], "other")
        self.assertEqual([one["blocked_by"] for one in team.ok("GET", "/v1/jobs?attention=any")], ["(hidden)"])


if __name__ == "__main__":
    cases.main()
