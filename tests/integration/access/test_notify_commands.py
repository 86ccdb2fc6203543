"""`dkron notify list`, `retry` and `discard`, and what each token may do with them."""

import json

import cases
from administered_server import AdministeredServer
from golden_schema import call_described
from harness import ServerTest, eventually, run_dkron
from hooks import RESPONSE_BODY, Hook, wait_queue
from managed import succeed
from test_access import AccessTest, job

ROUTE = "/v1/notifications"


class Commands(ServerTest):
    def test_list_retry_and_discard(self):
        hook = Hook(self, 404)
        server = self.server(arguments=[*hook.flags, "--enable-prometheus"]).start()

        def notify(*arguments):
            return run_dkron("notify", *arguments, "--api-addr", server.address)

        server.set_job("busy", "false", metadata={"notify_webhook": Hook(self, 503).url})
        server.run("busy")
        for name in "abc":
            server.set_job(name, "false")
            server.run(name)
        ids = {row["job_name"]: row["id"] for row in wait_queue(server, pending=1, failed=3)}
        eventually(lambda: "next_try" in call_described(server, "GET", ROUTE)["deliveries"][0], "the next try")
        listed = succeed(notify("list", "--state=failed", "--limit=2"))
        self.assertRegex(listed, rf"a +failure +webhook +http://[\d.:]+ +failed +1 +- +.*404: {RESPONSE_BODY}")
        self.assertIn("1 pending, 3 failed; showing the oldest 2", listed)
        self.assertEqual(json.loads(succeed(notify("list", "--job=b", "--format=json")))["failed"], 1)
        eventually(lambda: {"dkron_notifications_pending 1", "dkron_notifications_failed 3"}
                   <= set(server.call("GET", "/metrics").text.splitlines()), "the gauges")

        for wrong in ({}, {"all": False}, {"ids": []}, {"job": ""}, {"job": "", "all": True}, {"ids": ["x"]},
                      {"ids": "1"}, {"all": True, "dry_run": True}, {"ids": list(range(1001))}):
            self.assertEqual(server.call("POST", ROUTE + "/discard", wrong).status, 400, wrong)
        for wrong in (["discard"], ["discard", "1", "--all"], ["discard", ids["a"], "999"], ["list", "--state=x"],
                      ["discard", "--job=a", "--job=b"], ["discard", "--job=typo"]):
            self.assertEqual(notify(*wrong).returncode, 1, wrong)

        hook.status = 200
        self.assertEqual(succeed(notify("retry", ids["a"])), "Retrying 1 notification\n")
        succeed(notify("retry", "--job=b"))
        wait_queue(server, pending=1, failed=1)
        self.assertEqual(succeed(notify("discard", "--all")), "Discarded 2 notifications\n")
        self.assertEqual(succeed(notify("list")), "0 pending, 0 failed\n")
        self.assertCountEqual([message["job"] for message in hook.accepted()], "ab")


class Permissions(AccessTest):
    def test_a_team_reaches_only_its_own_also_through_a_follower(self):
        cluster, admin = self.secured(servers=2)
        team = admin.grant("team", {"job": {"own": {"capabilities": ["read", "write"]},
                                            "readable": {"capabilities": ["read"]}}})
        follower = cluster.followers()[0]
        hook = Hook(self, 404)
        for name in ("own", "readable", "hidden"):
            admin.ok("POST", "/v1/jobs", job(name, "false", tags={"role": "dkron:1"},
                                             metadata={"notify_webhook": hook.url}))
            admin.ok("POST", f"/v1/jobs/{name}/run")
        admin, team = admin.at(follower), team.at(follower)
        eventually(lambda: admin.ok("GET", ROUTE + "?consistent=true")["failed"] == 3, "three refusals")
        ids = {row["job_name"]: row["id"] for row in admin.ok("GET", ROUTE)["deliveries"]}

        seen = team.call("GET", ROUTE)
        self.assertEqual((seen.json["failed"], seen.headers["X-Total-Count"]), (2, "2"))
        self.assertIn("status 404", seen.text)
        self.assertNotRegex(seen.text, f"hidden|secret-path|{RESPONSE_BODY}")
        for path in (ROUTE + "/retry", ROUTE + "/discard"):
            self.assert_denied(team.call("POST", path, {"ids": [ids["own"], ids["readable"]]}), '"write"')
            self.assert_denied(team.call("POST", path, {"job": "hidden"}), '"write"')
            self.assertEqual(team.call("POST", path, {"ids": [ids["hidden"]]}).status, 404)
            self.assertEqual(team.ok("POST", path, {"all": True}), {"count": 1})
        self.assertCountEqual([row["job_name"] for row in admin.ok("GET", ROUTE)["deliveries"]], ["readable", "hidden"])
        eventually(lambda: "notifications/discard" in admin.call("GET", "/v1/audit?target=own").text, "the record")

    def test_a_team_cannot_discard_what_the_operators_have_yet_to_get(self):
        server = AdministeredServer(*Hook(self, 404).flags)
        self.addCleanup(server.close)
        server.start().set_job("own", "false")
        server.run("own")
        wait_queue(server, failed=1)
        server.call("POST", "/v1/acl/policies/team", {"job": {"own": {"capabilities": ["read", "write"]}}})
        secret = server.call("POST", "/v1/acl/tokens", {"policies": ["team"]}).json["secret"]
        team = {"Authorization": "Bearer " + secret}
        self.assert_denied(server.call("POST", ROUTE + "/discard", {"job": "own"}, team), "may not discard")
        self.assertEqual(server.call("POST", ROUTE + "/discard", {"all": True}, team).json, {"count": 0})
        self.assertEqual(server.call("POST", ROUTE + "/retry", {"all": True}, team).json, {"count": 1})


if __name__ == "__main__":
    cases.main()
