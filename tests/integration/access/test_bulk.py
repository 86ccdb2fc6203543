"""Enabling, disabling, running and deleting jobs by filter."""


import cases
from harness import eventually, run_dkron, sized
from terminal import Terminal
from test_access import AccessTest, job

JOBS = sized(1100, 100_000)
BULK = "/v1/bulk/jobs/"


def names(caller, query=""):
    return [one["name"] for one in caller.ok("GET", "/v1/jobs?" + query)]


class Bulk(AccessTest):
    def test_a_token_changes_only_its_jobs_through_a_follower_and_learns_what_failed(self):
        cluster, admin = self.secured(servers=2)
        for one in (job("team-a"), job("team-b", tags={"role": "dkron:1"}), job("team-c", tags={"no": "node"}),
                    job("other", parent_job="team-a", on_parent="failure")):
            admin.ok("POST", "/v1/jobs", one)
        rules = {"team-*": {"capabilities": ["read", "toggle", "run", "write"]}, "other": {"capabilities": ["read"]}}
        team = admin.grant("team", {"job": rules}).at(next(s for s in cluster.servers if s is not admin.server))
        eventually(lambda: team.call("GET", "/v1/jobs").status == 200, "the follower knows the token")
        for query in ("", "all=no", "ownr=a", "q=t&owner=", "q=t&owner=5%", "q=t&tags[]=a", "status=fail", "q=t&q=u",
                      "q=t&_end=1", "q=t&expect=x", "q=t&cursor=x"):
            self.assertEqual(team.call("POST", BULK + "delete?" + query).status, 400, query)
        self.assertEqual(team.call("POST", BULK + "delete?all=true", {"dry_run": True}).status, 400)
        self.assertEqual(team.call("POST", BULK + "delete?all=true&expect=2").status, 409)
        self.assertEqual(team.ok("POST", BULK + "delete?all=true&dry_run=true")["sample"], names(admin, "q=team"))

        self.assertEqual(team.ok("POST", BULK + "disable?all=true&expect=3")["succeeded"], 3)
        self.assertEqual(names(team, "disabled=false"), ["other"])
        self.assertEqual(team.ok("POST", BULK + "disable?all=true")["unchanged"], 3)
        for _ in range(2):
            ran = team.server.call("POST", BULK + "run?all=true", None, {**team.headers, "Idempotency-Key": "k"}).json
            self.assertEqual((ran["succeeded"], [error["job"] for error in ran["errors"]]), (2, ["team-c"]))
        self.assertEqual(len(eventually(lambda: admin.ok("GET", "/v1/jobs/team-b/executions"), "a run")), 1)

        deleted = team.dkron("job", "delete", "--all", "--yes")
        self.assertEqual(deleted.returncode, 1)
        self.assertIn("2 jobs deleted, 0 unchanged, 1 failed", deleted.stdout)
        self.assertRegex(deleted.stderr, "job team-a: .*dependent jobs")
        self.assertEqual(names(admin), ["other", "team-a"])
        eventually(lambda: BULK + "delete" in admin.call("GET", "/v1/audit?target=team-b").text, "the audit record")

    def test_the_command_asks_first_and_continues_over_several_requests(self):
        cluster = self.cluster(servers=1)
        cluster.start()
        server = cluster.wait_leader()

        def dkron(*words):
            result = run_dkron(*words, "--api-addr", server.address, stdin="", deadline_s=60 + JOBS / 100)
            return result.stdout + result.stderr

        jobs = [job("a"), job("y", parent_job="a"), job("z", parent_job="y"), *(job(f"j{n}") for n in range(JOBS - 3))]
        server.call("POST", "/v1/restore", [{**one, "owner": "ops"} for one in jobs] + [job("kept")], timeout=600)
        self.assertIn(f"{JOBS} jobs match", dkron("job", "delete", "--where=owner=ops", "--dry-run"))
        self.assertIn("add --yes", dkron("job", "delete", "--all"))
        self.assertIn("cannot be used with a job name", dkron("job", "delete", "kept", "--dry-run"))
        with Terminal("job", "disable", "--where=owner=ops", "--api-addr", server.address, cwd="/") as terminal:
            terminal.expect(f"Type yes to disable {JOBS} jobs")
            server.set_job("new", owner="ops")
            terminal.send("yes")
            terminal.expect("nothing was changed")
        for action in ("disable", "enable", "delete"):
            self.assertIn(f"{JOBS + 1} jobs {action}d, 0 unchanged, 0 failed",
                          dkron("job", action, "--where=owner=ops", "--yes"))
        self.assertEqual([one["name"] for one in server.get("/v1/jobs")], ["kept"])


if __name__ == "__main__":
    cases.main()
