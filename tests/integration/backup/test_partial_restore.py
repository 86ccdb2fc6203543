"""A restore keeps holds and pauses, and can bring back chosen objects without changing anything else."""

import cases
from cluster import ClusterTest
from harness import eventually, run_dkron


class PartialRestore(ClusterTest):
    def start(self, servers=1):
        cluster = self.cluster(servers=servers)
        key, self.file = cluster.directory / "key", cluster.directory / "saved"
        key.write_text(run_dkron("keygen").stdout)
        for node in cluster.servers:
            node.arguments.append(f"--secrets-key-file={key}")
        cluster.start()
        self.node = (cluster.followers() or cluster.servers)[0]
        return self.node

    def dkron(self, *arguments, fails=False):
        result = run_dkron(*map(str, arguments), "--api-addr", self.node.address, deadline_s=90)
        self.assertEqual(result.returncode != 0, fails, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def restore(self, *arguments, fails=False):
        return self.dkron("snapshot", "restore", self.file, "--yes", *arguments, fails=fails)

    def ok(self, method, path, body=None):
        answer = self.node.call(method, path, body)
        self.assertLess(answer.status, 300, answer.text)

    def test_a_whole_restore_keeps_holds_and_pool_pauses_and_says_so(self):
        server = self.start()
        self.ok("PUT", "/v1/pools/db", {"max_running": 1})
        for name in ("held", "released"):
            server.set_job(name)
        self.ok("PUT", "/v1/jobs/released/hold", {"reason": "earlier"})
        self.dkron("snapshot", "save", self.file)
        self.ok("DELETE", "/v1/jobs/released/hold")
        self.ok("PUT", "/v1/jobs/held/hold", {"reason": "incident"})
        self.dkron("pool", "pause", "db")
        preview = self.restore()
        self.assertEqual(server.get("/v1/jobs/held").get("held_reason"), "incident")
        self.assertIn("pause", server.get("/v1/pools/db"))
        self.assertRegex(preview, r"(?s)1 kept paused: db.*holds:\s+1 added: released\s+1 kept: held")

    def test_a_job_that_deleted_itself_returns_with_a_warning(self):
        server = self.start()
        server.set_job("once", ephemeral=True)
        self.dkron("snapshot", "save", self.file)
        server.run("once", wait=False)
        eventually(lambda: not server.get("/v1/jobs"), "the job deletes itself")
        self.assertIn("the ephemeral job once may have", self.restore("--deleted"))

    @cases.takes(8)
    def test_a_pipeline_returns_with_its_history_and_what_it_needs(self):
        server = self.start(servers=3)
        self.ok("PUT", "/v1/pools/db", {"max_running": 2})
        self.ok("PUT", "/v1/calendars/holidays", {"dates": ["2020-01-01"]})
        self.ok("PUT", "/v1/secrets/password", "value-old")
        server.set_job("root", schedule="@yearly", pool="db", not_on=["holidays"], secrets={"env": {"P": "password"}},
                       executor_config={"shell": "true", "command": 'echo "${P##*-}"'})
        server.set_job("child", parent_job="root")
        server.set_job("other")
        server.run("root")
        eventually(lambda: server.get("/v1/jobs/child")["success_count"] == 3, "the child has run on every server")
        self.ok("PUT", "/v1/jobs/child/hold", {"reason": "migration"})
        paths = ("root/executions", "child/executions", "root/pipeline-runs/latest")
        history = [server.get(f"/v1/jobs/{path}") for path in paths]
        self.dkron("snapshot", "save", self.file)
        for path in ("jobs/child", "jobs/root", "pools/db", "calendars/holidays", "secrets/password"):
            self.ok("DELETE", f"/v1/{path}")
        server.set_job("other", retries=4)
        other = server.get("/v1/jobs/other?consistent=true")

        for arguments, error in ((["--only", "child"], "Restore both"), (["--only", "typo"], "has no jobs/typo"),
                                 (["--only", "tokens/a"], "cannot restore"), (["--only"], "NAME"),
                                 (["root"], "add --only"), (["--deleted", "root"], "either"),
                                 (["--deleted", "--as-new-cluster"], "--as-new-cluster")):
            self.assertIn(error, self.restore(*arguments, fails=True))
        self.assertEqual(list(self.file.parent.glob("saved.before-*")), [])
        self.assertRegex(self.restore("--only", "child", "root"),
                         r"(?s)added: holidays.*added: db.*added: child, root.*holds:.*uses secrets/password")
        self.assertEqual([server.get(f"/v1/jobs/{path}") for path in paths], history)
        self.assertEqual(server.get("/v1/jobs/child")["held_reason"], "migration")
        self.assertEqual(server.get("/v1/jobs/other"), other)

        self.ok("PUT", "/v1/secrets/password", "value-new")
        self.assertIn("1 changed: password", self.restore("--only", "secrets/password", "other"))
        self.assertEqual(server.get("/v1/jobs/other")["retries"], 0)
        server.run("root")
        self.assertEqual([run["output"] for run in server.get("/v1/jobs/root/executions?consistent=true")],
                         ["old\n"] * 6)

    def test_a_job_brings_back_the_destinations_that_it_names(self):
        server = self.start()
        for name in ("ops", "gone", "other"):
            self.ok("PUT", f"/v1/destinations/{name}", {"url": f"http://{server.ip}:1/{name}", "jobs": []})
        server.set_job("report", notify=["ops", "gone"])
        self.ok("DELETE", "/v1/destinations/gone")
        self.dkron("snapshot", "save", self.file)
        for path in ("jobs/report", "destinations/ops", "destinations/other"):
            self.ok("DELETE", f"/v1/{path}")
        self.restore("--only", "report")
        self.assertEqual([entry["name"] for entry in server.get("/v1/destinations?consistent=true")], ["ops"])

    @cases.takes(8)
    def test_deleted_restores_all_that_is_missing_and_repeats_no_time(self):
        server = self.start()
        names = [f"job{number}" for number in range(205)]
        for name in (*names, "edited"):
            server.set_job(name)
        server.set_job("tick", schedule="@every 1s")
        self.dkron("snapshot", "save", self.file)
        saved = len(server.ledger("tick"))
        eventually(lambda: len(server.ledger("tick")) > saved, "a run after the snapshot")
        for name in (*names, "tick"):
            self.ok("DELETE", f"/v1/jobs/{name}")
        server.set_job("edited", retries=4)
        self.assertIn("restored 206 objects", self.restore("--deleted"))
        self.assertIn("restored", [row.get("reason") for row in server.ledger("tick")])
        count = server.get("/v1/jobs/tick")["success_count"]
        eventually(lambda: server.get("/v1/jobs/tick")["success_count"] > count, "it runs again")
        self.assertEqual(server.get("/v1/jobs/edited")["retries"], 4)
        self.assertIn("has every job", self.restore("--deleted"))

        path = "/v1/snapshot/restore/7"
        self.assertEqual(server.call("POST", path + "/objects", {"jobs": ["tick"]}).status, 409)
        self.ok("POST", path)
        self.assertEqual(server.call("POST", path + "/objects", {"jobs": ["tick"]}).status, 404)
        for body in ({}, {"jobs": names}, {"job": "a"}, {"object": "jobs/a"}, {"object": "secrets/!usage"}):
            self.assertEqual(server.call("POST", path + "/objects", body).status, 400, body)


if __name__ == "__main__":
    cases.main()
