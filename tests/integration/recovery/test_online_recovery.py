"""Recovery of running survivors, and what becomes of servers that return with their old data."""

import json
import shutil
import time

import cases
from cluster import ClusterTest, start_together
from fencing import is_fenced, job_names, recover, wait_fenced, wait_no_leader
from golden_schema import call_described
from harness import eventually, run_dkron, soon
from test_recovery import recover_alone


def status(node):
    return run_dkron("status", "--api-addr", node.address)


class OnlineRecovery(ClusterTest):
    def succeed(self, node, *arguments):
        result = recover(node, *arguments)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def refuse(self, node, *arguments):
        result = recover(node, *arguments)
        self.assertEqual(result.returncode, 1, result.stdout)
        return result.stderr

    def stale_survivor(self):
        """server3 is running alone. It lacks the changes of the two lost servers, which have done much more."""
        cluster = self.cluster(servers=3).start()
        survivor, old = cluster["server3"], cluster.servers[:2]
        leader = cluster.wait_leader()
        for name in ("kept", "deleted", "edited"):
            leader.set_job(name)
        leader.set_job("once", schedule=soon(3))
        eventually(lambda: "once" in job_names(survivor, consistent=False), "the survivor has the jobs")
        survivor.kill()
        leader = cluster.wait_leader(old)
        for number in range(40):
            leader.set_job(f"late{number}")
        leader.set_job("edited", retries=2)
        leader.wait_finished("once")
        for node in old:
            node.kill()
        survivor.start()
        return cluster, survivor, old

    @cases.takes(20)
    def test_a_recovery_from_a_stale_survivor_is_final(self):
        cluster, survivor, old = self.stale_survivor()
        plan = self.succeed(survivor, "--dry-run")
        self.assertRegex(plan, r"Staleness: +up to \d+s")
        self.assertRegex(plan, r"(?s)\n  once\b.*it may have run, so it is owed instead")
        call_described(survivor, "POST", "/v1/recovery/plan")
        call_described(survivor, "GET", "/v1/recovery/report")
        self.assertIn("add --yes", self.refuse(survivor))
        self.assertEqual(survivor.leader(), "")
        self.assertIn("The leader is server3", self.succeed(survivor, "--yes"))
        new = [cluster.add(f"new{i}", True) for i in range(2)]
        start_together(new)
        winners = [survivor, *new]
        cluster.wait_voters({n.name for n in winners})
        survivor.set_job("after")
        self.assertEqual(survivor.call("DELETE", "/v1/jobs/deleted").status, 200)

        start_together(old)
        wait_fenced(old)
        for node in old:
            self.assertNotIn("Starting scheduler", node.log())
        self.assertEqual(job_names(cluster.wait_leader(winners)), {"kept", "edited", "once", "after"})
        self.check_fenced_side(old[0])
        for node in winners:
            eventually(lambda node=node: status(node).stdout.count("[server_fenced]") == 2, "both are reported")
        self.assertEqual(status(survivor).returncode, 1)
        self.check_diff_and_merge(old[0], new[0])

        # The warning outlasts the fenced server, until the operator acts.
        old[1].kill()
        self.assertIn("has rejoined", self.succeed(old[0], "rejoin"))
        self.assertIn("after", job_names(old[0]))
        self.assertEqual(len(list((old[0].directory / "data").glob("recovery.backup-*"))), 1)
        fenced = lambda: [s["name"] for s in survivor.get("/v1/recovery")["fenced_servers"]]  # noqa: E731
        eventually(lambda: fenced() == ["server2"], "only the other one is reported")
        self.succeed(survivor, "forget", "server2")
        eventually(lambda: status(survivor).returncode == 0, "the cluster is healthy")

    def check_fenced_side(self, node):
        self.assertIn("late39", job_names(node, consistent=False))
        refused = node.call("POST", "/v1/jobs", {"name": "no", "schedule": "@manually", "executor": "shell"})
        self.assertEqual(refused.status, 503)
        self.assertIn("fenced", refused.text)
        self.assertEqual(node.call("GET", "/health/ready").status, 503)
        self.assertEqual(node.get("/v1")["agent"]["name"], node.name)
        shown = status(node)
        self.assertEqual(shown.returncode, 2)
        self.assertIn("this server is fenced", shown.stdout)

    def check_diff_and_merge(self, fenced, winner):
        for route in ("recovery", "recovery/diff", "recoveries"):
            call_described(winner, "GET", f"/v1/{route}")
        for side in (fenced, winner):
            diff = json.loads(self.succeed(side, "diff", "--format=json"))
            found = {job["name"]: (job["difference"], job["fields"]) for job in diff["jobs"]}
            self.assertEqual(found["edited"], ("changed", ["retries"]))
            self.assertEqual(found["deleted"][0], "only_on_fenced")
            self.assertEqual(found["after"][0], "only_on_cluster")
            self.assertNotIn("kept", found)
        self.assertRegex(self.succeed(fenced, "diff"), r"late0 +only on server1")
        self.assertIn("Nothing was merged", self.refuse(fenced, "merge", "late1", "typo"))
        self.succeed(fenced, "merge", "late0")
        self.succeed(winner, "merge", "edited")
        self.assertEqual(job_names(winner), {"kept", "edited", "once", "after", "late0"})
        self.assertEqual(winner.get("/v1/jobs/edited")["retries"], 2)
        self.assertIn("is not fenced", self.refuse(winner, "rejoin"))

    @cases.takes(15)
    def test_a_new_recovery_on_the_fenced_side_undoes_a_mistake(self):
        cluster, survivor, old = self.stale_survivor()
        self.succeed(survivor, "--yes", "--paused")
        self.assertTrue(survivor.get("/v1/scheduler")["paused"])
        start_together(old)
        wait_fenced(old)
        self.assertEqual(survivor.executions("once"), [])

        # The fence holds across a restart while the recovered cluster is unreachable.
        survivor.kill()
        for node in old:
            self.assertEqual(node.stop(), 0)
        start_together(old)
        self.assertTrue(all(map(is_fenced, old)))
        self.assertIn("last copy", self.refuse(old[0], "rejoin"))
        survivor.start()
        cluster.wait_leader([survivor])

        self.assertEqual(old[1].call("POST", "/v1/recovery/apply").status, 409)
        self.assertIn("undoes that recovery", self.succeed(old[1], "--yes"))
        wait_fenced([survivor])
        cluster.wait_leader(old)
        self.assertIn("late39", job_names(old[0]))
        eventually(lambda: old[0].get("/v1/recovery")["fenced_servers"], "the cluster knows of it")
        self.succeed(old[0], "rejoin", survivor.name)
        cluster.wait_voters({n.name for n in cluster.servers})

    @cases.takes(15)
    def test_the_best_survivor_leads_and_the_other_follows_without_a_restart(self):
        cluster = self.cluster(servers=5)
        for node in cluster.servers:
            node.arguments.append(f"--tag=host={node.name}")
        cluster.start()
        behind, ahead = cluster.followers()[:2]
        lost = [n for n in cluster.servers if n not in (behind, ahead)]
        self.assertIn("has a leader", self.refuse(behind, "--yes"))
        for route in ("plan", "apply"):
            self.assertEqual(behind.call("POST", f"/v1/recovery/{route}").status, 409)
        behind.kill()
        release = cluster.directory / "release"
        ahead.set_job("long", tags={"host": ahead.name}, executor_config={
            "command": f"until [ -e {release} ]; do sleep 0.1; done; echo done", "shell": "true"})
        ahead.run("long", wait=False)
        eventually(lambda: ahead.executions("long"), "the run has started")
        for node in lost:
            node.kill()
        behind.start()
        wait_no_leader([behind, ahead])

        plan = call_described(behind, "POST", "/v1/recovery/plan")
        self.assertEqual(plan["chosen"]["node"], ahead.name)
        for body, code in (({"id": "0123"}, 409), ({"pause": True}, 400), ({"paused": "yes"}, 400)):
            self.assertEqual(behind.call("POST", "/v1/recovery/apply", body).status, code, body)
        began = time.monotonic()
        call_described(behind, "POST", "/v1/recovery/apply", {"id": plan["id"]})
        eventually(lambda: ahead.leader() == ahead.name, "the chosen server leads")
        print(f"a leader {time.monotonic() - began:.2f} s after the confirmation")
        cluster.wait_voters({behind.name, ahead.name})
        self.assertEqual(job_names(behind), {"long"})
        self.assertEqual(ahead.get("/v1/recovery")["fenced_servers"], [])
        release.touch()
        (run,) = ahead.wait_finished("long")
        self.assertEqual((run["success"], run["output"]), (True, "done\n"))

    def test_a_survivor_on_a_random_port_reports_a_fenced_server(self):
        cluster = self.cluster(servers=3).start()
        survivor, old, lost = cluster.servers
        self.assertEqual(survivor.stop(), 0)
        survivor.arguments.append(f"--http-addr={survivor.ip}:0")  # The port must survive the recovery.
        survivor.launch()
        survivor.address = "http://" + survivor.wait_log(r'Running HTTP server" address="([^"]+)"')[1]
        for node in (old, lost):
            node.kill()
        wait_no_leader([survivor])
        self.succeed(survivor, "--yes")
        wait_fenced([old.start()])
        eventually(lambda: status(survivor).returncode == 1, "the cluster is degraded")
        self.succeed(old, "rejoin")
        eventually(lambda: status(survivor).returncode == 0, "the cluster is healthy")

    def test_a_rehearsal_on_a_copy_cannot_fence_production(self):
        for servers in (1, 3):
            cluster = self.cluster(servers=servers).start()
            original = cluster["server1"]
            original.set_job("a")
            self.assertEqual(original.stop(), 0)
            copy = cluster.add("copy", True)
            shutil.copytree(original.directory / "data", copy.directory / "data")
            original.start()
            cluster.wait_leader(cluster.servers[:servers])
            copy.name = original.name
            recover_alone(copy, copy.rpc)
            copy.launch()
            self.assertEqual(copy.wait_exit(), 1)
            self.assertRegex(copy.log(), "recovery refused: .* has a leader")
            original.set_job("b")


if __name__ == "__main__":
    cases.main()
