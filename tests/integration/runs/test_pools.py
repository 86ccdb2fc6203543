"""Pools and node limits, judged by what the runs themselves record."""

import itertools
import time

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, parse_time, run_dkron, sized, soon


def set_pool(server, name, **limits):
    eventually(lambda: server.call("PUT", f"/v1/pools/{name}", limits).status < 300, "the pool is saved")


class Limits(ClusterTest):
    def test_limits_and_waiting_runs_survive_a_failover(self):
        cluster = self.cluster_with_worker(3, workers=2, arguments=["--max-running-jobs=2"])
        old = cluster.wait_leader()
        marks, gate = cluster.directory / "marks", cluster.directory / "gate"
        command = f"echo 1 >> {marks}; until test -e {gate}; do sleep 0.1; done; echo -1 >> {marks}"
        set_pool(old, "small", max_running=3)
        names = [f"job{number}" for number in range(8)]
        for name in names:
            old.set_job(name, schedule=soon(3), pool="small", tags={"kind": "worker:1"},
                        placement="sticky", executor_config={"shell": "true", "command": command})

        def waits(server, count):
            outcomes = [row["outcome"] for name in names for row in server.ledger(name)]
            return outcomes.count("waiting") == count and len(marks.read_text().split()) == len(names) - count

        marks.touch()
        eventually(lambda: waits(old, 5), "the pool is full")
        old.kill()
        leader = cluster.wait_successor(old)
        self.assertTrue(waits(leader, 5))
        listed = run_dkron("job", "list", "--pool=small", "--api-addr", leader.address)
        self.assertEqual(listed.stdout.count(" waiting "), 5)
        self.assertIn("unknown pool", leader.call("GET", "/v1/jobs?pool=smal").headers["X-Dkron-Warning"])
        set_pool(leader, "small", max_running=8)
        eventually(lambda: waits(leader, 4), "both nodes are full")
        gate.touch()
        for name in names:
            self.assertEqual([run["success"] for run in leader.wait_finished(name)], [True])
        running = list(itertools.accumulate(map(int, marks.read_text().split())))
        self.assertEqual((max(running), len(running)), (4, 16))


class Fairness(ServerTest):
    def test_a_pool_overtakes_the_burst_of_another(self):
        """The delay is printed, not asserted."""
        count = sized(1500, 50_000)
        s = self.server().start()
        set_pool(s, "burst")
        set_pool(s, "other")

        def save_batch(first, schedule):
            jobs = [{"name": f"b{number:06}", "schedule": schedule, "pool": "burst", "executor": "shell",
                     "executor_config": {"command": "true"}} for number in range(first, first + 500)]
            self.assertEqual(s.call("POST", "/v1/restore", jobs).status, 200)

        # All jobs must be saved before they are due, however slow the machine is.
        begin = time.monotonic()
        save_batch(0, "@manually")
        due = soon(6 + int(2 * (time.monotonic() - begin) * count / 500))
        for first in range(0, count, 500):
            save_batch(first, due)
        s.set_job("last", schedule=due, pool="other")
        s.set_job("tick", schedule="* * * * * *", pool="other", keep_executions=1000)
        (last,) = s.wait_finished("last", deadline_s=60)
        (final,) = s.wait_finished(f"b{count - 1:06}", deadline_s=600)
        self.assertLess(parse_time(last["started_at"]), parse_time(final["started_at"]))
        delay = max(parse_time(run["started_at"]) - parse_time(run["scheduled_at"])
                    for run in [last, *s.finished("tick")])
        print(f"{count} runs in {time.time() - parse_time(last['scheduled_at']).timestamp():.1f} s; "
              f"the other pool was at most {delay.total_seconds():.2f} s late")


if __name__ == "__main__":
    cases.main()
