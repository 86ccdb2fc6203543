"""`dkron job apply --dry-run` with a team's token."""

import json

import cases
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


if __name__ == "__main__":
    cases.main()
