"""/v1/openapi.json passes Redocly's linter, is complete, and describes the responses that Dkron 4 does not have."""

import json
import os
import subprocess
import unittest

from addresses import take_address
from administered_server import ManagedServer
from cluster import Cluster
from golden_schema import call_described
from harness import BINARY, DEADLINE_S, ROOT, Server, eventually

# These respond only with a redirect or an error, which the linter warns about.
WITHOUT_SUCCESS = ["/", "/v1/auth/oidc/callback", "/v1/auth/oidc/start", "/v1/secrets/{secret}"]


def lint(text):
    """(severity, rule, JSON pointer, message) for each problem."""
    environment = {**os.environ, "REDOCLY_TELEMETRY": "off", "REDOCLY_SUPPRESS_UPDATE_NOTICE": "true"}
    return json.loads(subprocess.check_output(["node", ROOT / "ui/lint-openapi.mjs"],
                                              input=text, text=True, env=environment, timeout=DEADLINE_S))


def find_undescribed(node, where):
    """The bodies without a schema, and the objects and arrays that do not say what they hold."""
    if isinstance(node, dict):
        if where.endswith(" content"):
            yield from (f"{where} {kind}" for kind, body in node.items() if not body.get("schema"))
        is_container = node.get("type") in ("object", "array", ["object", "null"], ["array", "null"])
        if is_container and not node.keys() & {"properties", "additionalProperties", "maxProperties", "items"}:
            yield where
        for key, child in node.items():
            yield from find_undescribed(child, f"{where} {key}")
    elif isinstance(node, list):
        for child in node:
            yield from find_undescribed(child, where)


class OpenApi(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.server = Server()
        cls.addClassCleanup(cls.server.close)
        cls.document = cls.server.start().call("GET", "/v1/openapi.json")

    def test_the_linter_finds_no_error_and_only_the_known_warnings(self):
        expected = [["warn", "operation-2xx-response", f"#/paths/{path.replace('/', '~1')}/get/responses"]
                    for path in WITHOUT_SUCCESS]
        problems = lint(self.document.text)
        self.assertCountEqual([problem[:3] for problem in problems], expected, problems)

    def test_every_body_has_a_schema(self):
        self.assertEqual(list(find_undescribed(self.document.json, "")), [])

    def test_responses_match_their_schemas(self):
        s = self.server
        eventually(lambda: s.get("/v1/cluster/version")["cluster_version"] >= 9, "cluster version 9")
        s.set_job("first", schedule="@daily")
        s.set_job("second")
        s.set_job("child", parents=["first", "second"], parents_needed="any")
        inputs = {"env": {"COLOR": "red"}, "args": ["one"], "payload": "text"}
        call_described(s, "POST", "/v1/jobs/first/run?wait=true", inputs)
        execution = call_described(s, "GET", "/v1/jobs/first/executions")[0]
        self.assertEqual(execution["inputs"], inputs)
        self.assertEqual(len(call_described(s, "GET", "/v1/jobs/first/graph")["jobs"]), 2)
        call_described(s, "PUT", "/v1/calendars/holidays", {"dates": ["2030-01-01"]})
        week = {"from": "2024-03-01T00:00:00Z", "to": "2024-03-07T00:00:00Z"}
        for is_dry_run in (True, False):
            call_described(s, "POST", "/v1/jobs/first/backfill",
                           {**week, "include_dependents": False, "dry_run": is_dry_run})
        for path in ("/debug/vars", "/v1/openapi.json", "/v1/executors", "/v1/plugins", "/v1/cluster/health",
                     "/v1/cluster/version", "/v1/peers", "/v1/agent/config", "/v1/auth/methods", "/v1/acl/self",
                     "/v1/scheduler", "/v1/calendars", "/v1/recovery/report", "/v1/schedule/preview?schedule=@daily",
                     "/v1/jobs/first/history", "/v1/jobs/first/ledger", "/v1/jobs/first/backfill",
                     "/v1/jobs/first/next", f"/v1/jobs/first/runs/{execution['group_id']}",
                     "/v1/jobs/first/explain?at=2030-01-01T00:00:00Z", "/v1/nodes/load", "/v1/pipelines",
                     "/v1/runs", "/v1/missed", "/v1/jobs/first/pipeline-runs", "/v1/jobs/first/pipeline-runs/latest",
                     "/v1/deadlines", "/v1/jobs/first/deadlines",
                     f"/v1/jobs/first/executions/{execution['id']}"):
            with self.subTest(path):
                call_described(s, "GET", path)
        s.set_job("second", "false")
        s.run("second")
        call_described(s, "POST", "/v1/jobs/second/pipeline-runs/latest/mark", {"reason": "done", "dry_run": True})
        for is_dry_run in (True, False):
            call_described(s, "POST", "/v1/jobs/second/pipeline-runs/latest/resume", {"dry_run": is_dry_run})
        call_described(s, "POST", "/v1/snapshot/verify", s.call("GET", "/v1/snapshot").body)
        call_described(s, "DELETE", "/v1/calendars/holidays")

    def test_responses_about_alerts_match_their_schemas(self):
        s = self.server
        eventually(lambda: s.get("/v1/cluster/version")["cluster_version"] >= 11, "cluster version 11")
        for path in ("/v1/dry-run/destinations/ops", "/v1/destinations/ops"):
            call_described(s, "PUT", path, {"url": f"http://{s.ip}:1/hook", "jobs": []})
        s.set_job("named", notify=["ops"])
        job = call_described(s, "GET", "/v1/jobs/named")
        self.assertEqual(job["notify"], ["ops"])
        call_described(s, "POST", "/v1/notifications/recipients", job)
        silence = call_described(s, "POST", "/v1/silences", {"jobs": ["named"], "duration": "1h", "reason": "test"})
        for path in ("/v1/destinations", "/v1/destinations/ops", "/v1/incidents", "/v1/silences"):
            call_described(s, "GET", path)
        for path in (f"/v1/silences/{silence['id']}", "/v1/jobs/named", "/v1/destinations/ops"):
            call_described(s, "DELETE", path)

    def test_responses_about_disaster_recovery_match_their_schemas(self):
        cluster = Cluster(servers=1, arguments=["--snapshot-continuous"])
        self.addCleanup(cluster.close)
        active = cluster.start()["server1"]
        standby = cluster.add("west1", True, arguments=["--region=west", "--federation-mode=passive"]).start()
        eventually(lambda: any(region.get("failover_ready")
                               for region in call_described(active, "GET", "/v1/regions")["regions"]), "west is ready")
        eventually(lambda: call_described(standby, "GET", "/v1/cluster/health").get("backup", {}).get("ranges"),
                   "a restorable range")
        call_described(active, "POST", "/v1/regions/switch", {"region": "west", "dry_run": True})
        active.kill()
        eventually(lambda: standby.call("POST", "/v1/recovery/plan").status == 200, "a plan")
        self.assertEqual(call_described(standby, "POST", "/v1/recovery/plan")["outlook"]["takeover"]["to"], "west")

    def test_responses_about_credentials_match_their_schemas(self):
        s = ManagedServer()
        self.addCleanup(s.close)
        token = call_described(s.start(), "POST", "/v1/join-tokens", {"role": "agent", "tags": {"team": "a"}})
        home, address = s.directory / "worker", take_address()
        subprocess.run([BINARY, "join", token["token"], "--no-start", "--node-name=worker", f"--config-dir={home}",
                        f"--data-dir={home}/data", f"--bind-addr={address}:8946", f"--advertise-addr={address}:8946"],
                       env={"HOME": home}, stdout=subprocess.DEVNULL, check=True, timeout=DEADLINE_S)
        self.assertEqual(call_described(s, "GET", "/v1/join-tokens")[0]["state"], "used")
        call_described(s, "DELETE", f"/v1/join-tokens/{token['id']}")
        self.assertEqual(len(call_described(s, "GET", "/v1/nodes")), 2)
        call_described(s, "DELETE", "/v1/nodes/worker")
        kit = call_described(s, "GET", "/v1/credentials")["recovery_kit"]
        call_described(s, "POST", "/v1/credentials/recovery-kit", {"id": kit["id"]})
        call_described(s, "POST", "/v1/credentials/rotate/ca?prepare=true")


if __name__ == "__main__":
    unittest.main()
