"""`dkron job apply --dry-run` with a team's token."""

import json
import re

import cases
from harness import ROOT
from test_access import AccessTest, job


class DryRun(AccessTest):
    def test_it_names_every_refusal_and_missing_secret_and_stores_nothing(self):
        _, admin = self.secured()
        admin.ok("POST", "/v1/jobs", job("other-old", metadata={"dkron_set": "s"}))
        team = admin.grant("team", {"job": {"team-*": {"capabilities": ["read", "write"]},
                                            "other-*": {"capabilities": ["read"]}}})
        file = admin.server.directory / "jobs.json"
        file.write_text(json.dumps([{"kind": "calendar", "name": "off", "dates": ["2099-01-01"]}, job("team-a"),
                                    job("other-a"), job("other-b", secrets={"env": {"P": "absent"}})]))
        command = ("job", "apply", "--dry-run", "--set=s", "--prune", str(file))
        refused = team.dkron(*command)
        self.assertEqual(refused.returncode, 1)
        self.assertEqual([line.split()[2].rstrip(":") for line in refused.stderr.splitlines() if "denied" in line],
                         ["off", "other-a", "other-b", "other-old"])
        allowed = admin.dkron(*command)
        self.assertEqual(allowed.returncode, 0, allowed.stderr)
        self.assertRegex(allowed.stderr, "warning: job other-b .*absent")
        self.assertEqual([one["name"] for one in admin.ok("GET", "/v1/jobs")], ["other-old"])
        self.assertEqual(admin.ok("GET", "/v1/calendars"), [])

    def test_a_team_compares_applies_and_exports_jobs_with_a_calendar(self):
        _, admin = self.secured()
        admin.ok("PUT", "/v1/calendars/off", {"dates": ["2099-01-01"]})
        admin.ok("PUT", "/v1/pools/db", {"max_running": 1})
        admin.ok("POST", "/v1/jobs", job("billing-a", schedule="@monthly", not_on=["off"], pool="db",
                                         tags={"team": "billing"}))
        page = (ROOT / "docs/operations/access-control.md").read_text()
        policy = json.loads(re.search(r"(?s)```json billing.json\n(.*?)```", page)[1])
        team, blind = admin.grant("team", policy), admin.grant("blind", {"job": policy["job"]})
        file = admin.server.directory / "jobs.yaml"
        for caller in (blind, team):
            exported = caller.dkron("job", "export", "--pools")
            self.assertEqual(exported.stdout.count("kind: "), 2 if caller is team else 0)
            file.write_text(exported.stdout.replace("@monthly", "@yearly") + f"retries: {int(caller is team)}\n")
            for command in ("apply", "diff"):
                result = caller.dkron("job", command, str(file))
                self.assertEqual(result.returncode, 0, result.stderr)
                self.assertNotIn("not in the files", result.stderr)
        unknown = blind.dkron("job", "diff", str(file))
        self.assertEqual(unknown.returncode, 2)
        self.assertNotIn("+ create", unknown.stdout)
        self.assertIn('"read" capability on /v1/calendars/off', unknown.stderr)
        file.write_text("kind: pool\nname: db\n")
        self.assertIn("would refuse 1 change", team.dkron("job", "apply", "--dry-run", str(file)).stderr)


if __name__ == "__main__":
    cases.main()
