"""Every kind of write, forwarded by a follower of one build to a leader of the other. Both must store the same."""

import signal

from cluster import Cluster, ClusterTest, start_together
from harness import eventually, run_dkron
from mixed_cluster import CURRENT, DATES, RELEASED, SwitchableNode, manual_job
from secured_server import KEY, LOGIN, OTHER_KEY, REPORT_RULES, THREE_DAYS, SecuredServer, bearer
from stored_state import differences


class SecuredNode(SecuredServer, SwitchableNode):
    pass


class SecuredCluster(Cluster):
    node_class = SecuredNode


class MixedWrites(ClusterTest):
    cluster_class = SecuredCluster

    def test_from_a_released_follower_to_a_current_leader(self):
        self.check_writes(leader=CURRENT, follower=RELEASED)

    def test_from_a_current_follower_to_a_released_leader(self):
        self.check_writes(leader=RELEASED, follower=CURRENT)

    def check_writes(self, leader, follower):
        cluster = self.cluster(servers=2)
        self.leader, self.follower = self.servers = cluster.servers
        self.leader.program, self.follower.program = leader, follower
        start_together(self.servers)
        if cluster.wait_leader() is not self.leader:
            self.write("POST", f"/v1/leader/transfer?to={self.leader.name}")
            eventually(lambda: cluster.wait_leader() is self.leader, "leadership is transferred")
        self.follower.wait_version()
        checks = [self.check_access, self.check_jobs, self.check_runs, self.check_cancels, self.check_calendars,
                  self.check_pauses, self.check_secrets, self.check_backfills, self.check_imports,
                  self.check_snapshot_restore, self.check_fenced_servers, self.check_audit, self.check_pools,
                  self.check_holds, self.check_pipeline_runs, self.check_deadlines_and_needs, self.check_owed_work,
                  self.check_alerts]
        for check in checks:
            with self.subTest(check.__name__):
                check()
                self.assertIs(cluster.wait_leader(), self.leader)

    def write(self, method, path, body=None, status=200, headers=None):
        response = self.follower.call(method, path, body, headers)
        self.assertEqual(response.status, status, f"{method} {path}: {response.text}")
        return response

    def read_both(self, path):
        """The responses of the released and the current server, once both have applied every write."""
        self.follower.get("/v1/jobs?consistent=true")
        return [server.call("GET", path) for server in sorted(self.servers, key=lambda s: s.program == CURRENT)]

    def stored(self, path):
        released, current = self.read_both(path)
        self.assertEqual((released.status, current.status), (200, 200), path)
        self.assertEqual(list(differences(released.json, current.json, path)), [])
        return current.json

    def delete(self, path):
        self.write("DELETE", path)
        self.assertEqual([response.status for response in self.read_both(path)], [404, 404], path)
        self.write("DELETE", path, status=404)

    def set_job(self, name, command="true", **fields):
        self.follower.set_job(name, command, **{"tags": {"node": self.follower.name}, **fields})

    def check_access(self):
        # All later writes carry this token, which the leader checks again.
        self.follower.credentials = bearer(self.write("POST", "/v1/acl/bootstrap").json["secret"])
        self.write("POST", "/v1/acl/policies", {"Name": "reports", "Rules": REPORT_RULES})
        self.assertIn("report*", self.stored("/v1/acl/policies/reports")["Rules"])
        token = self.write("POST", "/v1/acl/tokens", {"name": "reader", "policies": ["reports"]}).json
        path = f"/v1/acl/tokens/{token['accessor']}"
        self.assertEqual(self.stored(path)["policies"], ["reports"])
        self.write("POST", "/v1/jobs", manual_job("report"), 403, bearer(token["secret"]))
        self.delete(path)
        self.delete("/v1/acl/policies/reports")

    def check_jobs(self):
        path, job = "/v1/jobs/edited", manual_job("edited")
        etag = self.write("POST", "/v1/jobs", job, 201, {"If-None-Match": "*"}).headers["ETag"]
        self.write("POST", "/v1/jobs", job, 412, {"If-None-Match": "*"})
        self.assertEqual(self.write("PUT", path, {**job, "retries": 2}, 201, {"If-Match": etag}).json["retries"], 2)
        self.write("PUT", path, job, 412, {"If-Match": etag})
        self.write("DELETE", path, None, 412, {"If-Match": etag})
        for _ in range(2):
            self.assertTrue(self.write("POST", path + "/toggle", headers={"Idempotency-Key": "a"}).json["disabled"])
        self.write("POST", path + "/toggle?disabled=true")
        self.assertEqual([self.stored(path)[field] for field in ("retries", "disabled")], [2, True])
        self.assertIn("bootstrap", str(self.stored(path + "/history")))
        self.write("POST", "/v1/jobs", {**manual_job("orphan"), "parent_job": "absent"}, 404)
        self.set_job("child", parent_job="edited")
        self.write("DELETE", path, status=409)
        self.delete("/v1/jobs/child")
        self.delete(path)

    def check_runs(self):
        path = "/v1/jobs/echo"
        self.set_job("echo", "printenv WORD")
        groups = {self.write("POST", path + "/run?wait=true", {"env": {"WORD": "hello"}},
                             headers={"Idempotency-Key": "b"}).headers["X-Dkron-Group"] for _ in range(2)}
        (execution,) = self.stored(path + "/executions")
        self.assertEqual(groups, {execution["group_id"]})
        self.write("POST", f"{path}/executions/{execution['id']}/replay?wait=true")
        self.assertEqual([e["output"] for e in self.stored(path + "/executions")], ["hello\n"] * 2)
        self.write("DELETE", path + "/executions")
        self.assertEqual(self.stored(path + "/executions"), [])
        self.write("POST", "/v1/jobs?runoncreate", manual_job("on-create"), 201)
        self.follower.wait_finished("on-create", len(self.servers))

    def check_cancels(self):
        for number, route in enumerate(("/v1/jobs/{job_name}/cancel", "/v1/jobs/{job_name}/executions/{id}/cancel",
                                        "/v1/busy/cancel?node={node_name}")):
            name = f"endless-{number}"
            self.set_job(name, "tail -f /dev/null", concurrency="forbid")
            self.follower.run(name, wait=False)
            (execution,) = eventually(lambda: self.follower.executions(name), f"{name} starts")
            self.write("POST", f"/v1/jobs/{name}/run?respect_concurrency=true", status=409)
            self.assertEqual(self.write("POST", route.format(**execution), status=202).json["cancelled"], 1)
            self.leader.wait_finished(name)
            self.assertEqual([e["status"] for e in self.stored(f"/v1/jobs/{name}/executions")], ["cancelled"])

    def check_calendars(self):
        self.write("PUT", "/v1/calendars/closed", {"dates": DATES})
        self.assertEqual(self.stored("/v1/calendars/closed")["dates"], DATES)
        self.delete("/v1/calendars/closed")

    def check_pauses(self):
        for route, path, paused in (("pause", "pause", True), ("unpause", "pause", False),
                                    ("scheduler/pause", "scheduler", True), ("scheduler/resume", "scheduler", False)):
            self.write("POST", f"/v1/{route}")
            self.assertEqual(self.stored(f"/v1/{path}")["paused"], paused, route)
        self.set_job("drained")
        for route, status in (("drain", 409), ("undrain", 200)):
            self.assertTrue(self.write("POST", f"/v1/nodes/{self.follower.name}/{route}").json["changed"])
            self.write("POST", "/v1/jobs/drained/run?wait=true", status=status)

    def check_secrets(self):
        first_key = self.write("PUT", "/v1/secrets/db/password", "correct horse").json["key_id"]
        for server in self.servers:
            server.write_keys(OTHER_KEY, KEY)
            seen = len(server.lines)
            server.signal(signal.SIGHUP)
            eventually(lambda: any("Loaded the keys" in line for line in server.lines[seen:]), "the keys are loaded")
        self.assertEqual(self.write("POST", "/v1/secrets-key/rotate").json["rotated"], 1)
        self.assertNotEqual(self.stored("/v1/secrets")[0]["key_id"], first_key)
        self.set_job("secret", "printenv PASSWORD", secrets={"env": {"PASSWORD": "db/password"}})
        self.follower.run("secret")
        self.assertEqual([e["output"] for e in self.stored("/v1/jobs/secret/executions")], ["***\n"])
        self.write("DELETE", "/v1/secrets/db/password")
        self.assertEqual(self.stored("/v1/secrets"), [])

    def check_backfills(self):
        path, daily = "/v1/jobs/daily/backfill", {"schedule": "@daily", "timezone": "UTC", "disabled": True}
        self.set_job("daily", tags={"node": "absent"}, **daily)
        self.write("POST", path, THREE_DAYS, 202)
        self.write("POST", path, THREE_DAYS, 409)
        self.write("DELETE", path)
        self.assertEqual(self.stored(path)["status"], "cancelled")
        self.set_job("daily", **daily)
        self.write("POST", path, THREE_DAYS, 202)
        self.leader.wait_backfill("daily")
        self.assertEqual(self.stored(path)["succeeded"], 3)

    def check_imports(self):
        self.write("POST", "/v1/restore", [{**manual_job("leaf"), "parent_job": "root"}, manual_job("root")])
        self.assertEqual(self.stored("/v1/jobs/root")["dependent_jobs"], ["leaf"])
        self.write("POST", "/v1/jobs/root/import", {"success_count": 7})
        self.assertEqual(self.stored("/v1/jobs/root")["success_count"], 7)

    def check_snapshot_restore(self):
        archive = self.follower.directory / "saved.snapshot"
        self.set_job("saved")
        archive.write_bytes(self.follower.call("GET", "/v1/snapshot").body)
        self.delete("/v1/jobs/saved")
        self.write("POST", "/v1/snapshot/restore/1")
        self.write("DELETE", "/v1/snapshot/restore/1")
        result = run_dkron("snapshot", "restore", archive, "--yes", "--api-addr", self.follower.address,
                           environment=LOGIN)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(self.stored("/v1/jobs/saved")["name"], "saved")

    def check_fenced_servers(self):
        # No server is fenced, so the state machine refuses the command.
        self.assertIn("not listed as fenced", self.write("DELETE", "/v1/recovery/fenced/absent", status=404).text)

    def check_audit(self):
        path = "/v1/audit?target=audited"
        self.set_job("audited")
        eventually(lambda: self.leader.get(path), "the audit record reaches the leader")
        self.assertEqual([(r["server"], r["result"]) for r in self.stored(path)], [(self.follower.name, "ok")])

    def check_pools(self):
        path = "/v1/pools/database"
        self.write("PUT", path, {"max_running": 2})
        for verb, is_paused in (("pause", True), ("resume", False)):
            self.write("POST", f"{path}/{verb}", {})
            pool = self.stored(path)
            self.assertEqual((pool["max_running"], "pause" in pool), (2, is_paused))
        self.delete(path)

    def check_holds(self):
        path = "/v1/jobs/held"
        self.set_job("held")
        self.write("PUT", path + "/hold", {"reason": "migration"})
        self.assertIn("migration", str(self.stored(path)))
        self.write("POST", path + "/run", status=409)
        self.write("DELETE", path + "/hold")
        self.write("POST", path + "/run?wait=true")

    def check_pipeline_runs(self):
        path = "/v1/jobs/first-step/pipeline-runs/latest"
        self.set_job("first-step", "false")
        self.set_job("last-step", "tail -f /dev/null", parent_job="first-step")
        self.follower.run("first-step")
        self.write("POST", path + "/resume", {}, 202)
        self.leader.wait_finished("first-step", 2)
        self.write("POST", path + "/mark", {"reason": "done manually"}, 202)
        eventually(lambda: self.leader.executions("last-step"), "the last step starts")
        self.write("POST", path + "/cancel", {}, 202)
        eventually(lambda: self.leader.get(path)["finished_at"], "the pipeline run ends")
        self.assertEqual([step["outcome"] for step in self.stored(path)["steps"]], ["success", "cancelled"])

    def check_deadlines_and_needs(self):
        fields = {"finish_by": "06:00", "needs": [{"job": "needed", "within": "12h0m0s"}], "description": "Sales."}
        self.set_job("needed")
        self.set_job("needing", schedule="@daily", disabled=True, **fields)
        self.assertEqual(list(differences(fields, self.stored("/v1/jobs/needing"))), [])
        self.assertEqual(self.stored("/v1/jobs/needed")["needed_by"], ["needing"])
        self.write("DELETE", "/v1/jobs/needed", status=409)

    def check_owed_work(self):
        path = "/v1/owed?job=owing"
        self.set_job("owing", "test -e repaired", schedule="@daily", timezone="UTC", starts_at="2100-01-01T00:00:00Z")
        self.write("POST", "/v1/jobs/owing/backfill", THREE_DAYS, 202)
        eventually(lambda: len(self.leader.get(path)["entries"]) == 3, "three times are owed")
        self.write("POST", "/v1/jobs/owing/mark", {"time": THREE_DAYS["from"], "reason": "done manually"})
        self.write("POST", "/v1/owed/dismiss", {"jobs": ["owing"], "since": THREE_DAYS["to"]})
        self.assertCountEqual([one["action"] for one in self.stored(path)["closed"]], ["marked", "dismissed"])
        (self.follower.directory / "repaired").touch()
        self.assertEqual(self.write("POST", "/v1/owed/finish", {"jobs": ["owing"]}).json["times"], 1)
        eventually(lambda: not self.leader.get(path)["entries"], "the last time is finished")
        self.assertEqual(self.stored(path)["entries"], [])

    def check_alerts(self):
        path = "/v1/destinations/ops"
        self.write("PUT", path, {"url": "http://alerts.test/ops", "disabled": True})
        self.assertTrue(self.stored(path)["encrypted"])
        self.delete(path)
        silence = self.write("POST", "/v1/silences", {"jobs": ["*"], "duration": "1h", "reason": "upgrade"}).json
        self.assertEqual(self.stored("/v1/silences"), [silence])
        self.write("DELETE", f"/v1/silences/{silence['id']}")
        self.assertEqual(self.stored("/v1/silences"), [])
