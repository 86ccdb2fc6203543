"""Recoveries and restores cover every kind of stored object, and a plan does not mislead."""

import json

import cases
from cluster import ClusterTest, start_together
from fencing import recover, wait_fenced, wait_no_leader
from golden_schema import call_described
from harness import eventually, run_dkron, soon

VALUE = "value-that-is-never-shown"
RULES = {"Name": "late", "Rules": json.dumps({"path": {"/v1/jobs": {"capabilities": ["list"]}}})}


def bearer(token):
    return {"Authorization": "Bearer " + token["secret"]}


class StoredObjects(ClusterTest):
    admin = {"secret": ""}

    def dkron(self, *arguments, at=None, status=0, stdin=None):
        result = run_dkron(*map(str, arguments), *(["--api-addr", at.address] if at else []), stdin=stdin,
                           environment={"DKRON_TOKEN": self.admin["secret"]}, deadline_s=90)
        text = result.stdout + result.stderr
        self.assertEqual(result.returncode, status, text)
        self.assertNotIn(VALUE, text)
        return text

    def ok(self, node, method, path, body=None):
        answer = node.call(method, path, body, bearer(self.admin))
        self.assertLess(answer.status, 300, answer.text)
        return answer.json if answer.body else None

    def secured(self, servers):
        cluster = self.cluster(servers=servers, arguments=["--acl-enabled", "--executors-allow=all"])
        self.key = cluster.directory / "key"
        self.key.write_text(self.dkron("keygen"))
        for node in cluster.servers:
            node.arguments.append(f"--secrets-key-file={self.key}")
        start_together(cluster.servers)
        leader = cluster.wait_leader()
        self.admin = leader.call("POST", "/v1/acl/bootstrap").json
        eventually(lambda: sum(s["voter"] for s in self.ok(leader, "GET", "/v1/cluster/health")["servers"]) == servers,
                   "all servers vote")
        self.ok(leader, "PUT", "/v1/secrets/db", VALUE)
        return cluster, leader

    @cases.takes(15)
    def test_a_fenced_server_revokes_tokens_and_its_objects_can_be_merged(self):
        cluster, leader = self.secured(3)
        survivor = cluster.followers()[0]
        old = [node for node in cluster.servers if node is not survivor]
        revoked, dropped = (self.ok(leader, "POST", "/v1/acl/tokens", {"policies": ["operator"]}) for _ in range(2))
        job = {"schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}
        self.ok(leader, "POST", "/v1/jobs", {**job, "name": "common"})
        self.ok(survivor, "GET", "/v1/jobs?consistent=true")
        survivor.kill()
        self.ok(leader, "POST", "/v1/jobs", {**job, "name": "fresh"})
        for name in ("common", "fresh"):
            self.ok(leader, "PUT", f"/v1/jobs/{name}/hold", {"reason": "incident"})
        self.dkron("node", "drain", leader.name, at=leader)
        self.ok(leader, "DELETE", f"/v1/acl/tokens/{revoked['accessor']}")
        self.ok(leader, "PUT", "/v1/secrets/db", VALUE + "-newer")
        for name in ("holidays", "unwanted"):
            self.ok(leader, "PUT", f"/v1/calendars/{name}", {"dates": ["2030-01-01"]})
        self.ok(leader, "PUT", "/v1/pools/db", {"max_running": 3})
        self.ok(leader, "POST", "/v1/acl/policies/late", RULES)
        late = self.ok(leader, "POST", "/v1/acl/tokens", {"policies": ["late", "readonly"]})
        for node in old:
            node.kill()
        plan = self.dkron("recover", "--yes", at=survivor.start())

        def status_for(token):
            return survivor.call("GET", "/v1/jobs", None, bearer(token)).status
        self.assertEqual(status_for(revoked), 200)
        self.ok(survivor, "DELETE", f"/v1/acl/tokens/{dropped['accessor']}")
        wait_fenced([leader.start()])
        eventually(lambda: status_for(revoked) == 401, "the revocation takes effect")
        self.assertRegex(plan, r"(?s)secrets: 1, tokens: .*valid again")
        self.assertNotIn("decrypt", plan)

        names = [f"tokens/{late['accessor']}", "secrets/db", "policies/late", "calendars/holidays", "pools/db",
                 "holds/common", "fresh", f"drains/{leader.name}"]
        diff = self.dkron("recover", "diff", at=survivor)
        self.assertIn("has revoked this token",
                      self.dkron("recover", "merge", f"tokens/{dropped['accessor']}", at=survivor, status=1))
        self.assertIn("merges only jobs", self.dkron("recover", "merge", *names, at=leader, status=1))
        self.dkron("recover", "merge", *names, "--server", leader.name, at=survivor)
        self.assertEqual(status_for(late), 200)
        self.assertEqual([(job["held_reason"], job["disabled"]) for job in self.ok(survivor, "GET", "/v1/jobs")],
                         [("incident", False)] * 2)
        self.assertEqual(self.ok(survivor, "GET", "/v1/pools/db")["max_running"], 3)
        self.ok(survivor, "POST", "/v1/jobs", {
            "name": "use", "schedule": soon(1), "executor": "shell", "secrets": {"env": {"DB": "db"}},
            "executor_config": {"command": 'echo "${DB##*-}"', "shell": "true"}})
        eventually(lambda: any(run.get("output") == "newer\n"
                               for run in self.ok(survivor, "GET", "/v1/jobs/use/executions")), "the newer secret")
        rejoin = self.dkron("recover", "rejoin", leader.name, at=survivor)
        self.assertRegex(rejoin, r"(?s)discards.*calendars/unwanted")
        for name in names:
            self.assertIn(name, diff)
            self.assertNotIn(name, rejoin)

    def test_a_snapshot_is_checked_against_the_keys_and_restored_in_parts_or_paused(self):
        cluster, server = self.secured(1)
        file = cluster.directory / "saved"
        self.ok(server, "PUT", "/v1/calendars/holidays", {"dates": ["2030-01-01"]})
        self.dkron("snapshot", "save", file, at=server)
        listed = json.loads(self.dkron("snapshot", "inspect", file, "--objects", "--format=json"))["objects"]
        self.assertEqual([entry["kind"] for entry in listed], ["calendars", "tokens", "secrets"])
        self.ok(server, "DELETE", "/v1/calendars/holidays")
        self.dkron("snapshot", "calendar", file, "typo", status=1)
        self.dkron("calendar", "set", "holidays", "-", at=server,
                   stdin=self.dkron("snapshot", "calendar", file, "holidays"))
        self.assertEqual(self.ok(server, "GET", "/v1/calendars/holidays")["dates"], ["2030-01-01"])
        self.assertIn("decrypts all", self.dkron("snapshot", "verify", file, "--secrets-key-file", self.key))
        self.assertNotIn("decrypt", self.dkron("snapshot", "restore", file, at=server, status=1, stdin=""))

        server.stop()
        self.key.write_text(self.dkron("keygen"))
        cluster.wait_leader([server.start()])
        self.ok(server, "PUT", "/v1/secrets/newer", VALUE)
        warning = r"cannot decrypt 1 secret \(key \w+\) of the snapshot: db"
        self.assertRegex(self.dkron("snapshot", "verify", file, "--secrets-key-file", self.key, status=1), warning)
        self.assertRegex(self.dkron("snapshot", "restore", file, at=server, status=1, stdin=""),
                         rf"(?s)1 removed: newer.*backfills are canceled.*{warning}")
        verified = self.ok(server, "POST", "/v1/snapshot/verify", file.read_bytes())
        self.assertIn("cannot decrypt", verified["warnings"][0])

        server.stop()
        data = server.directory / "data"
        data.rename(server.directory / "old")
        self.assertRegex(self.dkron("snapshot", "restore", file, "--as-new-cluster", "--paused", "--data-dir", data,
                                    "--node-name", server.name), r"(?s)cannot decrypt.*dkron agent .* --acl-enabled")
        cluster.wait_leader([server.start()])
        self.assertTrue(self.ok(server, "GET", "/v1/scheduler")["paused"])

    @cases.takes(12)
    def test_a_plan_is_refused_for_a_live_server_and_when_it_is_outdated(self):
        cluster = self.cluster(servers=3)
        survivor, blocked, lost = cluster.servers
        survivor.arguments.append("--tag=kind=survivor")  # The plan promises no run that a lost server could have had.
        cluster.start()
        survivor.set_job("tick", schedule="@every 1s", tags={"kind": "survivor"})
        survivor.wait_finished("tick")
        for node in (blocked, lost):
            node.kill()
        # It also leaves its old port, which the survivor dials until it learns of the new one.
        blocked.arguments += ["--rpc-port=6998", "--advertise-rpc-port=6999"]
        blocked.start()
        eventually(lambda: survivor.members()[blocked.name]["Tags"]["rpc_addr"].endswith(":6999"), "it is back")
        wait_no_leader([survivor])
        refused = recover(survivor, "--dry-run").stderr
        self.assertRegex(refused, r"alive in gossip, but unreachable by RPC: server2 \(.+\)")
        self.assertNotIn(lost.name, refused)
        blocked.kill()

        plan = call_described(survivor, "POST", "/v1/recovery/plan")
        self.assertRegex(plan["text"], r"(?s)\(for 1h.*tick: will run once")
        outdated = survivor.call("POST", "/v1/recovery/apply", {"id": plan["id"].split("-")[0] + "-1700000000"})
        self.assertEqual((outdated.status, "outdated" in outdated.text), (409, True))

        survivor.kill()
        file, data = cluster.directory / "plan", survivor.directory / "data"
        self.dkron("recover", "plan", data, "--out", file)
        apply = ("recover", "apply", "--plan", file, "--data-dir", data, "--dry-run")
        self.dkron(*apply)
        file.write_text(json.dumps({**json.loads(file.read_text()), "valid_until": "2020-01-01T00:00:00Z"}))
        self.assertIn("outdated", self.dkron(*apply, status=1))
        self.dkron(*apply, "--paused")


if __name__ == "__main__":
    cases.main()
