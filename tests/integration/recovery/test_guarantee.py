"""An attempt starts at most once, also across recoveries, restores and frozen nodes."""

import os
import random
import signal
import time

import cases
from cluster import ClusterTest, run_dkron
from harness import eventually, sized


def lines(path):
    return path.read_text().splitlines() if path.exists() else []


def add_job(server, name, command, **fields):
    server.set_job(name, tags={"kind": "worker:1"}, executor_config={"shell": "true", "command": command}, **fields)


class Guarantee(ClusterTest):
    def command(self, server, *arguments):
        result = run_dkron(*arguments, environment={"DKRON_API_ADDR": server.address})
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def test_a_stale_survivor_repeats_no_child_queued_run_or_retry(self):
        for number in range(sized(1, 40)):
            self.recover_under_load(is_paused=number % 2 == 0)
            self.doCleanups()

    def recover_under_load(self, is_paused):
        cluster = self.cluster_with_worker(servers=3, workers=2)
        leader, survivor = cluster.wait_leader(), cluster.followers()[0]
        parent, child, queued, fences = (cluster.directory / name for name in ("parent", "child", "queued", "fences"))
        add_job(leader, "parent", f"echo $DKRON_SCHEDULED_AT $DKRON_ATTEMPT >> {parent}; [ $DKRON_ATTEMPT = 2 ]",
                retries=1, retry_node="other")
        add_job(leader, "child", f"echo run >> {child}", parent_job="parent")
        add_job(leader, "queued", f"echo $DKRON_SCHEDULED_AT >> {queued}; echo $DKRON_FENCE >> {fences}; sleep 1.5",
                schedule="@every 1s", concurrency="queue")
        leader.call("POST", "/v1/jobs", {**leader.get("/v1/jobs/parent"), "schedule": "@every 1s"})
        survivor.wait_finished("child")
        survivor.kill()
        wanted = len(lines(child)) + random.Random(os.environ.get("SEED", "1")).randint(3, 5)
        eventually(lambda: len(lines(child)) >= wanted, "more runs")
        for server in cluster.servers:
            if server is not survivor:
                server.kill()
        survivor.launch()
        survivor.wait_up()
        eventually(lambda: survivor.call("GET", "/v1/cluster/health").json["status"] == "no_leader",
                   "status names the outage", 15)
        before = [lines(path) for path in (parent, child, queued)]
        self.command(survivor, "recover", "--yes", f"--api-addr={survivor.address}", *["--paused"] * is_paused)
        survivor.wait_finished("child", len(before[1]))
        if is_paused:
            survivor.set_job("wait", "sleep 2")  # Longer than the pause before a retry.
            survivor.run("wait")
            self.assertEqual([lines(path) for path in (parent, child, queued)], before)
            self.command(survivor, "scheduler", "resume", "--missed=skip")
        eventually(lambda: len(lines(queued)) > len(before[2]), "new runs")
        self.command(survivor, "job", "disable", "parent")
        eventually(lambda: 2 * len(lines(child)) == len(lines(parent)) == len(survivor.finished("parent")),
                   "one child run for each run of the parent")
        for path in (parent, queued):
            self.assertCountEqual(lines(path), set(lines(path)))
        self.assertGreater(int(lines(fences)[-1]), int(lines(fences)[0]) + 2 ** 32)
        self.assertNotEqual(survivor.get("/v1/cluster/health")["status"], "no_leader")

    def test_the_fence_grows_when_an_old_snapshot_becomes_a_new_cluster(self):
        cluster = self.cluster(servers=1)
        cluster.start()
        server = cluster.wait_leader()
        snapshot, fences = cluster.directory / "snapshot", cluster.directory / "fences"
        server.set_job("fenced", executor_config={"shell": "true", "command": f"echo $DKRON_FENCE >> {fences}"})
        self.command(server, "snapshot", "save", str(snapshot))
        for life in range(2):
            for _ in range(10):
                server.run("fenced")
            server.kill()
            data = server.directory / "data"
            data.rename(server.directory / f"lost{life}")
            self.command(server, "snapshot", "restore", str(snapshot), "--as-new-cluster", f"--data-dir={data}",
                         "--paused=false", f"--node-name={server.name}")
            server.start()
            cluster.wait_leader().run("fenced")
        numbers = [int(line) for line in lines(fences)]
        self.assertEqual(numbers, sorted(set(numbers)))
        self.assertLess(numbers[-1], 2 ** 53)

    def test_a_lost_parent_succeeds_after_it_is_listed_again(self):
        cluster = self.cluster_with_worker(servers=1, arguments=["--lost-run-timeout=2s"])
        leader, agent, go = cluster.wait_leader(), cluster["agent1"], cluster.directory / "go"
        add_job(leader, "parent", f"while ! [ -e {go} ]; do sleep 0.1; done")
        add_job(leader, "child", "true", parent_job="parent")
        leader.run("parent", wait=False)
        eventually(lambda: leader.get("/v1/busy"), "it runs")
        agent.signal(signal.SIGSTOP)
        self.assertTrue(leader.wait_finished("parent")[0]["lost"])
        agent.signal(signal.SIGCONT)
        eventually(lambda: leader.get("/v1/busy"), "it is listed again")
        go.touch()
        self.assertTrue(leader.wait_finished("parent")[0]["success"])
        self.assertEqual(leader.ledger("child")[0]["reason"], "parent lost")

    def test_a_frozen_agent_returns(self):
        cluster = self.cluster_with_worker(servers=1, arguments=["--lost-run-timeout=2s"])
        leader, agent = cluster.wait_leader(), cluster["agent1"]
        go, started = cluster.directory / "go", cluster.directory / "started"
        add_job(leader, "long", "sleep 600", concurrency="forbid")
        add_job(leader, "parent", f"while ! [ -e {go} ]; do sleep 0.1; done")
        add_job(leader, "child", "true", parent_job="parent")
        add_job(leader, "expired", f"touch {started}")
        for name in ("long", "parent"):
            leader.run(name, wait=False)
        eventually(lambda: len(leader.get("/v1/busy")) == 2, "both run")
        agent.signal(signal.SIGSTOP)
        leader.run("expired", wait=False)
        go.touch()
        for name in ("long", "parent", "expired"):
            self.assertTrue(leader.wait_finished(name)[0]["lost"])
        agent.signal(signal.SIGCONT)

        eventually(lambda: [run["job_name"] for run in leader.get("/v1/busy")] == ["long"], "the run is listed", 15)
        self.assertEqual((len(leader.executions("long")), leader.finished("long")), (1, []))
        self.command(leader, "job", "cancel", "long")
        run, = leader.wait_finished("long")
        self.assertFalse(run["success"] or run.get("lost"))
        row, _ = eventually(lambda: len(rows := leader.ledger("child")) == 2 and rows, "the child's outcome")
        self.assertEqual((row["outcome"], row["reason"]), ("skipped", "parent lost"))
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.assertIn("recorded as lost", leader.get(f"/v1/jobs/child/explain?at={now}")["text"])
        self.assertFalse(started.exists())


if __name__ == "__main__":
    cases.main()
