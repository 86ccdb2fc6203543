"""`dkron scheduler pause|resume` and `dkron node drain|undrain`, across a failover and a restart."""

import os

import cases
from cluster import ClusterTest
from harness import eventually, run_dkron


class PauseAndDrain(ClusterTest):
    def dkron(self, server, *arguments):
        result = run_dkron(*arguments, "--api-addr", server.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def test_a_pause_survives_a_failover_and_the_resume_skips_what_was_due(self):
        cluster = self.cluster(servers=3, arguments=["--enable-prometheus"]).start()
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        self.assertIn("Paused the scheduler", self.dkron(follower, "scheduler", "pause"))
        follower.set_job("tick", schedule="@every 1s", tags={"role": "dkron:1"})
        self.assertIn("Warning: the scheduler has been paused", self.dkron(follower, "status"))

        leader.kill()
        leader = cluster.wait_successor(leader)
        eventually(lambda: [row["count"] for row in leader.ledger("tick")] >= [3], "three times are due")
        row, = leader.ledger("tick")
        self.assertEqual((row["outcome"], row["reason"], leader.executions("tick")), ("pending", "paused", []))
        self.assertRegex(leader.call("GET", "/metrics").text, r"(?m)^dkron_scheduler_paused(\{.*\})? 1$")
        self.assertIn("tick: will run once", self.dkron(leader, "scheduler", "resume", "--dry-run"))

        self.assertIn("tick: will not run", self.dkron(leader, "scheduler", "resume", "--missed=skip"))
        eventually(lambda: "launched" in [row["outcome"] for row in leader.ledger("tick")], "the job runs again")
        explanation = leader.get(f"/v1/jobs/tick/explain?at={row['scheduled_at']}")
        self.assertEqual((explanation["outcome"], explanation["reason"]), ("missed", "paused"))
        self.assertIn("--missed=skip", explanation["text"])
        self.assertIn("is running", self.dkron(leader, "scheduler", "status"))

    def test_a_drained_node_finishes_its_run_and_stays_drained_across_restarts(self):
        cluster = self.cluster_with_worker(servers=1)
        server = cluster["server1"]
        worker = next(node for node in cluster.nodes.values() if not node.is_server)
        fifo = cluster.directory / "go"
        os.mkfifo(fifo)
        server.set_job("long", f"cat {fifo}", tags={"kind": "worker"})
        server.set_job("anywhere")
        server.run("long", wait=False)
        self.assertIn("1 run is still active", self.dkron(server, "node", "drain", worker.name))
        fifo.write_text("done")
        self.assertTrue(server.wait_finished("long")[0]["success"])

        for node in (worker, server):
            node.stop()
            node.start()
        cluster.wait_leader()
        eventually(lambda: server.members().get(worker.name, {}).get("statusText") == "alive", "the worker is back")
        self.assertRegex(self.dkron(server, "members"), rf"(?m)^{worker.name} .* yes ")
        server.run("anywhere")
        self.assertEqual([run["node_name"] for run in server.executions("anywhere")], [server.name])
        server.set_job("pinned", schedule="@every 1s", tags={"kind": "worker"}, on_no_node="fail")
        self.assertEqual(eventually(lambda: server.ledger("pinned"), "the job is due")[0]["reason"], "drained")
        self.assertRegex(run_dkron("status", "--api-addr", server.address).stdout,
                         r"pinned, .*was drained.*\n +Next step: Use `dkron node undrain`.*`dkron owed finish pinned`")

        self.dkron(server, "node", "undrain", worker.name)
        eventually(lambda: server.ledger("pinned")[0]["outcome"] == "launched", "the job runs again")
        unknown = run_dkron("node", "drain", "nobody", "--api-addr", server.address)
        self.assertIn("node nobody not found", unknown.stderr)


if __name__ == "__main__":
    cases.main()
