"""Passwords, tokens, job rules and the audit log over REST, with real servers on loopback."""

import base64
import json
import signal

import cases
from cluster import ClusterTest, start_together
from events import EventStream
from harness import eventually, http, run_dkron

EVERYTHING = ["read", "logs", "run", "cancel", "toggle", "write"]


def job(name, command="true", **fields):
    return {"name": name, "schedule": "@manually", "executor": "shell", "executor_config": {"command": command},
            **fields}


class Caller:
    """Sends requests with one token."""

    def __init__(self, server, token):
        self.server = server
        self.token = token
        self.headers = {"Authorization": "Bearer " + token["secret"]}

    def at(self, server):
        return Caller(server, self.token)

    def call(self, method, path, body=None):
        return self.server.call(method, path, body, self.headers)

    def ok(self, method, path, body=None):
        answer = self.call(method, path, body)
        if answer.status >= 300:
            raise AssertionError(f"{method} {path}: {answer.status} {answer.text}")
        return answer.json

    def grant(self, name, rules, **fields):
        """A new token with a policy of its own."""
        self.ok("POST", f"/v1/acl/policies/{name}", {"Name": name, "Rules": json.dumps(rules)})
        return Caller(self.server, self.ok("POST", "/v1/acl/tokens", {"name": name, "policies": [name], **fields}))

    def dkron(self, *arguments):
        return run_dkron(*arguments, "--api-addr", self.server.address,
                         environment={"DKRON_TOKEN": self.token["secret"]})


class AccessTest(ClusterTest):
    def secured(self, servers=1, arguments=()):
        """A cluster with ACLs, and its administrator at the leader."""
        cluster = self.cluster(servers=servers, arguments=["--acl-enabled", *arguments])
        start_together(cluster.servers)
        leader = cluster.wait_leader()
        answer = leader.call("POST", "/v1/acl/bootstrap")
        self.assertEqual(answer.status, 200, answer.text)
        admin = Caller(leader, answer.json)
        eventually(lambda: sum(s["voter"] for s in admin.ok("GET", "/v1/cluster/health")["servers"]) == servers,
                   "all servers vote")
        return cluster, admin

    def assert_denied(self, answer, reason):
        self.assertEqual(answer.status, 403, answer.text)
        self.assertIn(reason, answer.text)


class Passwords(AccessTest):
    def test_the_api_and_the_ui_ask_for_the_password_and_limit_guesses(self):
        cluster = self.cluster(servers=1, arguments=["--username=root", "--password=p:w"])
        server = cluster["server1"].start()
        cluster.wait_leader()

        def get(path, pair):
            return server.call("GET", path, headers={"Authorization": "Basic " + base64.b64encode(pair).decode()})

        for path in ("/v1/jobs", "/ui/", "/debug/vars"):
            refused = server.call("GET", path)
            self.assertEqual(refused.status, 401)
            self.assertRegex(refused.headers["WWW-Authenticate"], "^Basic ")
            self.assertEqual(get(path, b"root:p:w").status, 200)
        self.assertNotIn("p:w", get("/debug/vars", b"root:p:w").text)
        self.assertEqual(server.call("GET", "/health").status, 200)
        statuses = [get("/v1/jobs", b"root:%d" % i).status for i in range(40)]
        self.assertEqual((statuses[0], statuses[-1]), (401, 429))


class Tokens(AccessTest):
    def test_bootstrap_works_once_and_again_after_a_reset(self):
        cluster, admin = self.secured()
        server = admin.server
        self.assert_denied(server.call("POST", "/v1/acl/bootstrap"), "acl-bootstrap-reset")
        server.stop()
        server.start()
        cluster.wait_leader()
        self.assert_denied(server.call("POST", "/v1/acl/bootstrap"), "already been bootstrapped")
        reset = server.directory / "data/acl-bootstrap-reset"
        reset.mkdir()  # A job's `files` processor can create directories.
        self.assert_denied(server.call("POST", "/v1/acl/bootstrap"), "already been bootstrapped")
        reset.rmdir()
        reset.touch()
        second = Caller(server, server.call("POST", "/v1/acl/bootstrap").json)
        self.assert_denied(server.call("POST", "/v1/acl/bootstrap"), "already been bootstrapped")
        self.assertEqual(second.ok("POST", "/v1/acl/tokens", {"policies": ["default"]})["type"], "client")
        listed = second.call("GET", "/v1/acl/tokens")
        self.assertEqual(len(listed.json), 3)
        self.assertNotIn("secret", listed.text)

    def test_a_policy_file_of_dkron_pro_matches_paths(self):
        _, admin = self.secured()
        admin.ok("POST", "/v1/jobs", job("a"))
        pro = admin.grant("pro", {"path": {"/v1/jobs": {"capabilities": ["list", "update"]},
                                           "/v1/jobs/*": {"capabilities": ["read"]},
                                           "/v1/jobs/a/run": {"capabilities": ["create"]}}})
        self.assertEqual([one["name"] for one in pro.ok("GET", "/v1/jobs")], ["a"])
        self.assertEqual(pro.ok("POST", "/v1/jobs", job("a"))["owner"], pro.token["accessor"])
        self.assert_denied(pro.call("POST", "/v1/jobs", job("new")), '"create"')
        pro.ok("POST", "/v1/jobs/a/run")
        for path in ("/v1/jobs/a/executions", "/v1/jobs/a%2Fexecutions"):
            self.assert_denied(pro.call("GET", path), "on /v1/jobs/a/executions")
        self.assertEqual(http("GET", admin.server.address + "/v1/jobs/a",
                              headers={"X-Dkron-Token": pro.token["secret"]}).status, 200)

    def test_a_new_token_works_at_once_on_every_server_and_a_revoked_one_cannot_write(self):
        cluster, admin = self.secured(servers=3)
        follower = cluster.followers()[0]
        for number in range(5):
            team = admin.grant(f"t{number}", {"job": {"*": {"capabilities": EVERYTHING}}}).at(follower)
            team.ok("POST", "/v1/jobs", job("a"))
            admin.ok("DELETE", "/v1/acl/tokens/" + team.token["accessor"])
            self.assertIn(team.call("DELETE", "/v1/jobs/a").status, (401, 403))

    def test_only_an_administrator_recovers_a_cluster_without_a_leader(self):
        cluster, admin = self.secured(servers=3)
        survivor = cluster.followers()[0]
        admin = admin.at(survivor)
        operator = Caller(survivor, admin.ok("POST", "/v1/acl/tokens", {"policies": ["operator"]}))
        admin.ok("POST", "/v1/jobs", job("kept"))
        for server in cluster.servers:
            if server is not survivor:
                server.kill()
        survivor.stop()
        survivor.start()
        self.assertEqual(survivor.call("POST", "/v1/recovery/plan").status, 401)
        self.assertEqual(survivor.call("POST", "/v1/acl/bootstrap").status, 403)
        self.assert_denied(operator.call("POST", "/v1/recovery/plan"), "not an administrator")
        self.assertIn("permission denied", operator.dkron("recover", "--yes").stderr)
        recovered = admin.dkron("recover", "--yes")
        self.assertEqual(recovered.returncode, 0, recovered.stdout + recovered.stderr)
        operator.ok("POST", "/v1/jobs/kept/toggle")
        records = admin.ok("GET", "/v1/audit?kind=recovery")
        self.assertLessEqual({("POST /v1/recovery/apply", "ok"), ("POST /v1/recovery/plan", "denied"),
                              ("recovery", "ok")}, {(r["action"], r["result"]) for r in records})

    def test_a_snapshot_brings_tokens_to_a_new_cluster(self):
        _, old = self.secured()
        team = old.grant("team", {"job": {"a": {"capabilities": ["read"]}}})
        old.ok("POST", "/v1/jobs", job("a"))
        archive = str(old.server.directory / "state.snap")
        self.assertEqual(old.dkron("snapshot", "save", archive).returncode, 0)
        _, new = self.secured()
        restored = new.dkron("snapshot", "restore", "--yes", archive)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        for caller in (new, team.at(new.server)):
            caller.ok("GET", "/v1/jobs/a")


class JobRules(AccessTest):
    def setUp(self):
        _, self.admin = self.secured()
        self.admin.ok("POST", "/v1/jobs", job("billing-a", "echo visible"))
        self.admin.ok("POST", "/v1/jobs", job("hr-a", "echo hr-output", concurrency="forbid", concurrency_key="hr-db"))
        self.team = self.admin.grant("billing", {"job": {"billing-*": {"capabilities": EVERYTHING}}})

    def test_a_team_sees_nothing_of_other_jobs(self):
        admin, team = self.admin, self.team
        admin.ok("POST", "/v1/jobs", job("hr-child", parent_job="billing-a"))
        admin.ok("POST", "/v1/jobs", job("hr-long", "tail -f /dev/null"))
        events = EventStream(admin.server.address + "/v1/events?output=true", headers=team.headers)
        self.addCleanup(events.close)
        admin.ok("POST", "/v1/jobs/hr-long/run")
        admin.ok("POST", "/v1/jobs/hr-a/run?wait=true")
        self.assertNotIn("hr-", team.call("POST", "/v1/jobs/billing-a/run?wait=true").text)
        for path in ("jobs", "jobs?q=a&_sort=owner", "jobs?_order=DESC", "backup", "jobs/billing-a", "busy",
                     "jobs/billing-a/graph", "jobs/billing-a/history"):
            answer = team.call("GET", "/v1/" + path)
            self.assertEqual(answer.status, 200, path)
            self.assertNotIn("hr-", answer.text, path)
            self.assertIn(answer.headers["X-Total-Count"], (None, "0", "1"), path)
        self.assert_denied(team.call("GET", "/v1/stats"), "all jobs")
        self.assertEqual(team.call("GET", "/v1/jobs/hr-a").text.replace("hr-a", "hr-z"),
                         team.call("GET", "/v1/jobs/hr-z").text)
        self.assertEqual(team.ok("POST", "/v1/busy/cancel?all=true")["cancelled"], 0)

        events.wait(lambda kind, data: kind == "run_finished", "the team's run finishes")
        admin.ok("DELETE", "/v1/acl/tokens/" + team.token["accessor"])
        events.wait_over()
        self.assertNotIn("hr-", str(events.events))

    def test_a_team_is_offered_the_routes_that_it_may_use_for_some_name(self):
        team = self.admin.grant("keys", {"path": {"/v1/secrets/billing/*": {"capabilities": ["delete"]}}})
        self.assertEqual([route for route in team.ok("GET", "/v1/acl/self")["routes"] if "secrets" in route],
                         ["DELETE /v1/secrets/:secret"])

    def test_a_team_cannot_reach_other_jobs_through_a_body(self):
        self.admin.ok("POST", "/v1/jobs", job("hr-b", concurrency="forbid", concurrency_key="billing-taken"))
        for body, reason in ((job("hr-a"), '"hr-a"'),
                             (job("billing-b", parent_job="hr-a"), "parent"),
                             (job("billing-b", parents=["billing-a", "hr-missing"]), "parent"),
                             (job("billing-b", concurrency="replace", concurrency_key="hr-db"), "concurrency key"),
                             (job("billing-b", concurrency="forbid", concurrency_key="hr-free"), "concurrency key"),
                             (job("billing-b", concurrency="forbid", concurrency_key="billing-taken"), "key")):
            self.assert_denied(self.team.call("POST", "/v1/jobs", body), reason)
            self.assert_denied(self.team.call("PATCH", "/v1/jobs", body), reason)
            self.assert_denied(self.team.call("POST", "/v1/restore", [job("billing-first"), body]), reason)
        self.assertEqual(self.team.call("PUT", "/v1/jobs/billing-b", job("hr-a")).status, 400)
        self.assertEqual(len(self.team.ok("GET", "/v1/jobs")), 1)
        own = job("billing-b", parent_job="billing-a", concurrency="forbid", concurrency_key="billing-db")
        self.team.ok("POST", "/v1/restore", [own])
        self.assertIn("token billing", self.team.ok("GET", "/v1/jobs/billing-b/history")[0]["changed_by"])

    def test_a_token_that_may_only_run_a_job_is_a_safe_trigger(self):
        self.admin.ok("POST", "/v1/jobs", job("deploy", "false", inputs={"VERSION": {"default": "1"}}))
        ci = self.admin.grant("ci", {"job": {"{billing-a,deploy}": {"capabilities": ["run"]}}})
        self.assertNotIn("visible", ci.call("POST", "/v1/jobs/billing-a/run?wait=true").text)
        for inputs in ({"env": {"LD_PRELOAD": "x"}}, {"args": ["x"]}, {"payload": "x"}):
            self.assert_denied(ci.call("POST", "/v1/jobs/billing-a/run", inputs), "declares none")
            self.assertEqual(ci.call("POST", "/v1/jobs/deploy/run", inputs).status, 400)
        self.assertEqual(ci.dkron("job", "run", "billing-a", "--wait").returncode, 0)
        self.assertEqual(ci.dkron("job", "run", "billing-a").returncode, 0)
        failed = ci.dkron("job", "run", "deploy", "--env", "VERSION=2", "--wait")
        self.assertEqual((failed.returncode, failed.stdout.splitlines()[-1]), (1, "job deploy: failed"))
        self.assertEqual([r for r in self.admin.ok("GET", "/v1/audit?result=denied") if "GET" in r["action"]], [])
        writer = self.admin.grant("writer", {"job": {"*": {"capabilities": ["write"]}}})
        self.assert_denied(writer.call("POST", "/v1/jobs?runoncreate", job("b")), '"run"')


class Audit(AccessTest):
    def test_records_outlive_their_server_and_a_flood_of_denials(self):
        cluster, admin = self.secured(servers=3, arguments=["--audit-file=audit.jsonl"])
        leader, follower = admin.server, cluster.followers()[0]
        admin.ok("POST", "/v1/jobs?by=alice", job("a"))
        for _ in range(700):
            leader.call("DELETE", "/v1/jobs/a")
        admin.ok("POST", "/v1/jobs/a/run")
        there = admin.at(follower)
        eventually(lambda: there.ok("GET", "/v1/audit?kind=run"), "the record is replicated")
        lines = [json.loads(line) for line in (leader.directory / "audit.jsonl").read_text().splitlines()]
        leader.signal(signal.SIGKILL)
        (write,) = there.ok("GET", "/v1/audit?kind=write&result=ok&target=a")
        self.assertEqual((write["caller"], write["accessor"], write["action"], write["status"], write["server"]),
                         ("token bootstrap", admin.token["accessor"], "POST /v1/jobs", 201, leader.name))
        self.assertIn(write, lines)
        self.assertRegex(there.ok("GET", "/v1/jobs/a/history")[0]["changed_by"], r"^token bootstrap from .*alice")
        shown = there.dkron("audit", "--result=denied", "--target=a", "--limit=1").stdout
        self.assertRegex(shown, r"anonymous +127\.\S+ +DELETE /v1/jobs/a +a +denied")
        self.assertEqual(there.call("GET", "/v1/audit?job=a").status, 400)


if __name__ == "__main__":
    cases.main()
