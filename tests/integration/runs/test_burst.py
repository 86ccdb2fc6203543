"""A backlog of one-off jobs across a failover, and what the status and the ledger say of it."""

import concurrent.futures

import cases
from cluster import ClusterTest
from harness import eventually, soon
from receivers import open_web


def delays(server):
    findings = server.get("/v1/cluster/health")["findings"]
    return [finding["cause"] for finding in findings if finding["code"] == "scheduler_behind"]


class Burst(ClusterTest):
    def prepare_burst(self, server, count, url):
        """Leaves the scheduler paused, so that the jobs are due together however long saving them takes."""
        def save(name):
            due = soon(5)
            return due, server.call("POST", "/v1/jobs", {
                "name": name, "schedule": due, "executor": "http", "tags": {"kind": "worker"},
                "executor_config": {"method": "GET", "url": f"{url}/{name}"}}).status

        self.assertEqual(server.call("POST", "/v1/scheduler/pause").status, 200)
        names = [f"timer{i:04}" for i in range(count)]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            saved = list(pool.map(save, names))
        self.assertEqual({status for _, status in saved}, {201})
        last = max(due for due, _ in saved)
        eventually(lambda: soon(-5) > last, "all jobs are late", deadline_s=30)
        return names

    def test_a_paced_backlog_is_reported_and_outlasts_its_leader(self):
        cluster = self.cluster_with_worker(servers=3, arguments=("--catch-up-rate=10",))
        leader = cluster.wait_leader()
        web = open_web(self)
        names = self.prepare_burst(leader, 160, f"http://127.0.0.1:{web.port}")
        self.assertEqual(leader.call("POST", "/v1/scheduler/resume").status, 200)

        self.assertIn("catch-up-rate", eventually(lambda: delays(leader), "the finding")[0])
        row, = leader.ledger(names[-1])
        self.assertEqual((row["outcome"], row["reason"]), ("waiting", "overload"))

        leader.kill()
        successor = cluster.wait_successor(leader)
        for name in names:
            self.assertEqual([run["success"] for run in successor.wait_finished(name)], [True])
        self.assertEqual(len(web.take_all()), len(names))
        row, = successor.ledger(names[-1])
        self.assertEqual(row["outcome"], "late")
        self.assertGreater(row["late_seconds"], 15)
        eventually(lambda: not delays(successor), "the end of the finding")


if __name__ == "__main__":
    cases.main()
