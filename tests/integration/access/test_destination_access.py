"""What a team may do with destinations and silences, and what its destination learns."""

import json

import cases
from harness import eventually
from hooks import Hook
from test_access import EVERYTHING, AccessTest, job

OWN_PATHS = {"/v1/destinations/billing-*": {"capabilities": ["read", "update", "delete"]}}


class Teams(AccessTest):
    def setUp(self):
        _, self.admin = self.secured()
        rules = {"billing-*": {"capabilities": EVERYTHING, "processors": ["webhook"]}}
        self.team = self.admin.grant("billing", {"job": rules, "path": OWN_PATHS})
        self.hook, self.ops = Hook(self), Hook(self)
        self.own = {"url": self.hook.url, "jobs": ["billing-*"]}
        self.admin.ok("PUT", "/v1/destinations/ops", {"url": self.ops.url})

    def test_a_team_manages_only_its_own(self):
        team, path = self.team, "/v1/destinations/billing-chat"
        self.assert_denied(team.call("PUT", "/v1/destinations/ops", self.own), "/v1/destinations/ops")
        self.assert_denied(team.call("PUT", path, {"url": self.hook.url}), "select fewer jobs")
        self.assert_denied(team.call("PUT", path, {**self.own, "events": ["cluster"]}), "cluster's problems")
        team.ok("PUT", path, self.own)
        self.assertEqual([one["name"] for one in team.ok("GET", "/v1/destinations")], ["billing-chat"])
        self.assert_denied(team.call("POST", "/v1/destinations/ops/test"), "/v1/destinations/ops")
        self.assert_denied(team.call("POST", "/v1/jobs", job("billing-a", notify=["ops"])), "may not notify")
        team.ok("POST", "/v1/jobs", job("billing-a", notify=["billing-chat"]))
        tested = team.ok("POST", "/v1/jobs/billing-a/notifications/test")
        self.assertEqual([one["destination"] for one in tested], ["destination billing-chat"])
        self.assertEqual(self.ops.requests, [])

        only_log = {"billing-*": {"capabilities": EVERYTHING}}
        limited = self.admin.grant("limited", {"job": only_log, "path": OWN_PATHS})
        self.assert_denied(limited.call("PUT", path, self.own), "webhook")

        silence = {"duration": "1h", "reason": "test"}
        self.assert_denied(team.call("POST", "/v1/silences", {**silence, "jobs": ["*"]}), "toggle")
        self.assert_denied(team.call("POST", "/v1/silences", {**silence, "cluster": True}), "/v1/silences/cluster")
        other = self.admin.ok("POST", "/v1/silences", {**silence, "jobs": ["web-*"]})
        own = team.ok("POST", "/v1/silences", {**silence, "jobs": ["billing-a"]})
        self.assertEqual(team.ok("GET", "/v1/silences"), [own])
        self.assertEqual(team.call("DELETE", f"/v1/silences/{other['id']}").status, 404)
        eventually(lambda: "billing-chat" in self.admin.call("GET", "/v1/audit").text, "the audit record")
        self.assertNotIn("secret-path", self.admin.call("GET", "/v1/audit").text)

    def test_a_destination_stays_with_whoever_has_added_it(self):
        self.team.ok("PUT", "/v1/destinations/billing-chat", self.own)
        self.admin.ok("PUT", "/v1/destinations/billing-chat", {**self.own, "remind_after": "4h"})
        self.admin.ok("PUT", "/v1/destinations/billing-pager", self.own)
        self.team.ok("PUT", "/v1/destinations/billing-pager", {**self.own, "remind_after": "4h"})
        self.assertEqual([one["destination"] for one in self.admin.ok("POST", "/v1/notifications/test")],
                         ["destination billing-pager", "destination ops"])

    def test_an_operator_who_redirects_a_teams_destination_learns_that_it_stays_the_teams(self):
        self.team.ok("PUT", "/v1/destinations/billing-chat", self.own)
        moved = self.admin.call("PUT", "/v1/destinations/billing-chat", {**self.own, "url": self.ops.url})
        self.assertIn("do not stop the heartbeat", moved.headers["X-Dkron-Warning"] or "")
        self.assertIsNone(self.team.call("PUT", "/v1/destinations/billing-chat", self.own).headers["X-Dkron-Warning"])

    @cases.takes(15)
    def test_the_queue_does_not_name_a_destination_that_it_may_not_read(self):
        self.ops.status = 503
        self.admin.ok("POST", "/v1/jobs", job("billing-a", "false"))
        self.admin.ok("POST", "/v1/jobs/billing-a/run")
        shown, = eventually(lambda: [one for one in self.admin.ok("GET", "/v1/notifications")["deliveries"]
                                     if one["destination"]], "the delivery has a destination")
        hidden, = self.team.ok("GET", "/v1/notifications")["deliveries"]
        self.assertEqual(shown["destination"], "destination ops")
        self.assertEqual((hidden["destination"], hidden["target"]), ("another destination", ""))

    @cases.takes(15)
    def test_its_incident_does_not_name_the_job_above_its_own(self):
        self.team.ok("PUT", "/v1/destinations/billing-chat", self.own)
        self.admin.ok("POST", "/v1/jobs", job("payroll", "sh -c 'echo salaries; exit 1'"))
        self.admin.ok("POST", "/v1/jobs", job("billing-a", schedule="", parent_job="payroll"))
        self.admin.ok("POST", "/v1/jobs/payroll/run")
        for hook in (self.hook, self.ops):
            eventually(hook.accepted, "the incident")
        self.assertIn("salaries", json.dumps(self.ops.accepted()))
        seen = json.dumps([self.hook.accepted(), self.team.ok("GET", "/v1/incidents")])
        self.assertIn("billing-a is blocked", seen)
        self.assertNotRegex(seen, "payroll|salaries")


if __name__ == "__main__":
    cases.main()
