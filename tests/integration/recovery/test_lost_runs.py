"""Runs that only lost servers knew: the nodes that have them tell the new group."""

import time

import cases
from cluster import ClusterTest
from harness import SET_UP_S, eventually
from test_recovery import recover_alone


class RunsOfLostServers(ClusterTest):
    """What only the dead servers had ordered, the nodes know."""

    def test_a_run_under_way_goes_on_and_nothing_runs_a_second_time(self):
        cluster = self.cluster_with_worker(servers=3)
        leader = cluster.wait_leader()
        survivor = cluster.followers()[0]
        traces = {name: cluster.directory / name for name in ("short", "long")}
        due = time.time() + SET_UP_S
        at = time.strftime("@at %Y-%m-%dT%H:%M:%SZ", time.gmtime(due))
        wait = f"while ! [ -e {cluster.directory}/end ]; do sleep 0.1; done"
        for name, then in (("short", "true"), ("long", wait)):
            leader.set_job(name, schedule=at, concurrency="forbid", tags={"kind": "worker:1"}, executor_config={
                "shell": "true", "command": f"echo run >> {traces[name]}; {then}"})
            eventually(lambda: name in {j["name"] for j in survivor.get("/v1/jobs")}, "the survivor has the job")
        survivor.kill()
        self.assertLess(time.time(), due, "the machine was too slow: the survivor may know of the runs")
        leader.wait_finished("short")
        eventually(traces["long"].exists, "the long run has begun")
        for node in cluster.servers:
            if node is not survivor:
                node.kill()
        recover_alone(survivor)
        survivor.start()
        survivor.wait_log("Recovered executions from nodes")
        eventually(lambda: [r["job_name"] for r in survivor.get("/v1/busy")] == ["long"], "the run is seen again")
        (cluster.directory / "end").touch()
        for name, trace in traces.items():
            run, = survivor.wait_finished(name)
            self.assertTrue(run["success"])
            self.assertEqual(run["scheduled_at"], at.removeprefix("@at "))
            outcome, = eventually(lambda: survivor.ledger(name), f"the outcome of {name}")
            self.assertEqual((outcome["scheduled_at"], outcome["reason"]), (at.removeprefix("@at "), "restored"))
            self.assertIn(outcome["outcome"], ("launched", "late"))
            self.assertEqual(trace.read_text(), "run\n")


if __name__ == "__main__":
    cases.main()
