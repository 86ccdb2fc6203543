"""`dkron job apply --dry-run` with a team's token, and writes that are asked for a dry run."""

import json
import re

import cases
from cluster import ClusterTest
from harness import ROOT, eventually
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

    def test_it_refuses_to_prune_a_job_with_a_hidden_dependent(self):
        _, admin = self.secured()
        admin.ok("POST", "/v1/jobs", job("team-old", metadata={"dkron_set": "s"}))
        admin.ok("POST", "/v1/jobs", job("other-step", schedule="", parent_job="team-old"))
        team = admin.grant("team", {"job": {"team-*": {"capabilities": ["read", "write"]}}})
        file = admin.server.directory / "jobs.json"
        file.write_text(json.dumps([job("team-a")]))
        refused = team.dkron("job", "apply", "--dry-run", "--set=s", "--prune", str(file))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("a job that you may not read depends on job team-old", refused.stderr)
        self.assertNotIn("other-step", refused.stdout + refused.stderr)

    def test_a_team_compares_applies_and_exports_jobs_with_a_calendar(self):
        _, admin = self.secured()
        admin.ok("PUT", "/v1/calendars/off", {"dates": ["2099-01-01"]})
        admin.ok("PUT", "/v1/pools/db", {"max_running": 1})
        admin.ok("POST", "/v1/jobs", job("billing-a", schedule="@monthly", not_on=["off"], pool="db",
                                         tags={"team": "billing"}))
        page = (ROOT / "docs/operations/teams.md").read_text()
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


REFUSAL = "asks for a dry run, so nothing was done"
QUERIES = ["dry_run=true", "dry_run", "dry_run=", "dry_run=1", "dryRun=All", "dry-run=yes", "DRY_RUN=t", "dry%5Frun=1",
           "dry_runn=1", "dry_run=false&dry_run=true", "dry_run=true;a", "dry_run=%zz", "by=a?dry_run=true"]
FIELDS = ['{"dry_run": true}', '{"dryRun": 1}', '{"Dry-Run": "yes"}', '{"dry_run": true, "dry_run": false}',
          '{"\\u0064ry_\\u0072un": true}', '{"dry_run": true}'.encode("utf-16")]
TEXTS = ["dry_run=true", "dry%5Frun=true", '[{"dry_run": true}]',
         "a=1&dry-run", "{dry_run: true}", "a: 1\ndryRun: yes\n", '{} {"dry_run": true}',
         '--b\r\nContent-Disposition: form-data; name="dry_run"\r\n\r\ntrue\r\n--b--\r\n']
# The routes that have a dry run, with the requests above that ask for it in the right way.
IN_QUERY = ("^/v1/bulk/", ["dry_run=true", "dry_run", "dry_run=", "dry_run=1", "dry%5Frun=1"])
IN_BODY = ("POST .*/(backfill|mark|owed/[a-z]+|pipeline-runs/1/[a-z]+|regions/switch)$", [FIELDS[0], *FIELDS[-2:]])
CHANGES_NOTHING = "^/v1/(dry-run/|validate|snapshot/verify|recovery/plan|notifications/recipients)"


class Writes(ClusterTest):
    def start(self, servers=1):
        cluster = self.cluster(servers=servers).start()
        self.leader = cluster.wait_leader()
        self.s = cluster.followers()[0] if servers > 1 else self.leader
        self.leader.set_job("1")

    def assert_untouched(self):
        jobs = self.leader.get("/v1/jobs?consistent=true")
        self.assertEqual([(one["name"], one["disabled"]) for one in jobs], [("1", False)])
        self.assertEqual((self.leader.get("/v1/jobs/1/executions"), self.leader.get("/v1/busy")), ([], []))

    def assert_refusal(self, method, target, body=None, headers=None, is_expected=True):
        answer = self.s.call(method, target, body, headers or {})
        self.assertEqual(answer.status == 400 and REFUSAL in answer.text, is_expected,
                         (method, target, body, answer.status, answer.text))

    def test_every_write_on_a_follower_refuses_a_dry_run_that_it_does_not_perform(self):
        self.start(servers=2)
        writes = [(method.upper(), re.sub(r"{\w+}", "1", path), operation.get("requestBody", {}).get("content", {}))
                  for path, operations in self.s.get("/v1/openapi.json")["paths"].items()
                  for method, operation in operations.items() if method not in ("get", "parameters")]
        self.assertGreater(len(writes), 80)
        for method, path, types in writes:
            if re.search(CHANGES_NOTHING, path):
                self.assert_refusal(method, path + "?dry_run=true", is_expected=False)
                continue
            for query in QUERIES:
                is_supported = re.search(IN_QUERY[0], path) and query in IN_QUERY[1]
                self.assert_refusal(method, f"{path}?{query}", is_expected=not is_supported)
            takes_json = not types or "application/json" in types
            for body in (FIELDS if takes_json else []) + (TEXTS if takes_json and len(types) < 2 else []):
                is_supported = re.search(IN_BODY[0], f"{method} {path}") and body in IN_BODY[1]
                self.assert_refusal(method, path, body, is_expected=not is_supported)
        self.assertEqual(self.s.call("POST", "/v1/bulk/jobs/delete?all=true&dry_run").json["matched"], 1)
        self.assert_untouched()

    def test_a_request_without_a_body_refuses_any_text_that_mentions_a_dry_run(self):
        self.start()
        for body in ("<dry_run>true</dry_run>", "- dry_run: true", "a=1 dry_run=true", "options.dry_run=true",
                     '["dry_run"]'):
            self.assertEqual(self.s.call("DELETE", "/v1/jobs/1", body).status, 400, body)
        self.assert_untouched()

    def test_a_mistyped_name_asks_for_a_dry_run(self):
        self.start()
        for name in ("dru_run", "sry_run", "dry_rum"):
            self.assert_refusal("DELETE", "/v1/jobs/1", {name: True})
            self.assert_refusal("POST", "/v1/jobs/1/run", {name: True})
            self.assert_refusal("DELETE", f"/v1/jobs/1?{name}=true")
        self.assertEqual(self.s.call("DELETE", "/v1/jobs/1", {"try_run": True}).status, 400)
        self.assert_untouched()

    def test_a_job_or_a_file_of_jobs_is_not_saved(self):
        self.start()
        self.assert_refusal("POST", "/v1/jobs", job("new", dry_run=True))
        for body in (json.dumps([job("first"), job("new", dry_run=True)]) + " " * 2**20,
                     "name: new\nschedule: '@daily'\ndry_run: true\n"):
            self.assert_refusal("POST", "/v1/restore", body)
        upload = f'--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\n{json.dumps(job("new"))}\r\n'
        self.assert_refusal("POST", "/v1/restore", upload + TEXTS[-1],
                            {"Content-Type": "multipart/form-data; boundary=b"})
        self.assert_untouched()

    def test_a_write_that_declines_a_dry_run_or_has_the_name_in_its_data_is_performed(self):
        self.start()
        for query, body in (("dry_run=false", None), ("dry_run=0&dryRun=False", None), ("by=dry_run", None),
                            ("", {"dry_run": False}), ("", {"dry_run": None}), ("dry_run=None", None)):
            self.leader.set_job("gone")
            self.assertEqual(self.s.call("DELETE", f"/v1/jobs/gone?{query}", body).status, 200, (query, body))
            self.assertEqual(self.s.call("GET", "/v1/jobs/gone").status, 404)
        bodies = [{"env": {"DRY_RUN": "1"}}, {"event": {"dry_run": True}}, "text=fix+the+dry-run+option",
                  "dry_run=false", {"day_run": "mon", "try_run": 2}, [{"event": {"dry_run": True}}],
                  [{"text": "ok, dry-run: passed"}], '{}\n{"env": {"DRY_RUN": "1"}}']
        for body in bodies:
            self.assertEqual(self.s.call("POST", "/v1/jobs/1/run?dry_run=false", body).status, 200, body)
        eventually(lambda: len(self.s.finished("1")) == len(bodies), "the runs")
        saved = job("sync", metadata={"dry_run": "true"}, executor_config={"command": "rsync --dry-run a b"})
        self.assertEqual(self.s.call("POST", "/v1/jobs", saved).status, 201)
        restored = self.s.call("POST", "/v1/restore", "name: yaml\nschedule: '@daily'\nmetadata:\n  dry_run: yes\n")
        self.assertEqual((restored.status, self.s.call("GET", "/v1/jobs/yaml").status), (200, 200))
        saved = json.dumps(job("form", executor_config={"command": "cd /x; name=dry-run ./t"}))
        upload = f'--b\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n\r\n{saved}\r\n--b--\r\n'
        self.assertEqual(self.s.call("POST", "/v1/restore", upload,
                                     {"Content-Type": "multipart/form-data; boundary=b"}).status, 200)
        self.assert_refusal("PUT", "/v1/secrets/options", FIELDS[0], is_expected=False)


if __name__ == "__main__":
    cases.main()
