"""The series that name a job: which server has them, and how many there are."""

import re
import time

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, parse_time, soon
from metrics_text import parse_prometheus

SUCCESS, DURATION, CODE = ("dkron_job_last_success_timestamp_seconds", "dkron_job_last_duration_seconds",
                           "dkron_job_last_exit_code")
ADDED, SUCCEEDED = "dkron_scheduler_job_add", "dkron_job_executions_succeeded_total"


def by_job(server):
    """For each metric, its values by the name of the job."""
    found = {}
    for name, family in parse_prometheus(server.call("GET", "/metrics").text).items():
        for sample, value in family["samples"].items():
            if job := re.search(r'{job(?:_name)?="([^"]*)"}', sample):
                found.setdefault(name, {})[job[1]] = float(value)
    return found


class LastRuns(ClusterTest):
    def test_every_server_has_the_results_of_an_agent_also_after_a_restart(self):
        cluster = self.cluster_with_worker(servers=3, arguments=("--enable-prometheus",))
        leader, began = cluster.wait_leader(), time.time()
        for name, command in (("works", "sleep 0.2"), ("fails", "exit 3"), ("idle", "true")):
            leader.set_job(name, tags={"kind": "worker"}, executor_config={"command": command, "shell": "true"})
        leader.run("works")
        leader.run("fails")
        last_success = parse_time(leader.get("/v1/jobs/works")["last_success"]).timestamp()

        def check(server):
            eventually(lambda: by_job(server).get(CODE) == {"works": 0, "fails": 3}, "the exit codes")
            found = by_job(server)
            self.assertEqual(found[SUCCESS], {"works": int(last_success), "fails": 0})
            self.assertTrue(0.2 <= found[DURATION]["works"] < time.time() - began)

        for server in cluster.servers:
            check(server)
        follower = cluster.followers()[0]
        follower.kill()
        check(follower.start())
        leader.call("DELETE", "/v1/jobs/fails")
        eventually(lambda: list(by_job(follower)[SUCCESS]) == ["works"], "the series of a deleted job end")


class Corners(ServerTest):
    def test_an_attempt_that_never_started_has_no_duration_and_deleted_executions_no_series(self):
        server = self.server(arguments=["--enable-prometheus"]).start()
        server.set_job("nowhere", schedule=soon(1), tags={"kind": "absent"}, on_no_node="fail")
        found = eventually(lambda: SUCCESS in (found := by_job(server)) and found, "the failure")
        self.assertEqual((found[SUCCESS], found.get(DURATION)), ({"nowhere": 0}, None))
        self.assertLess(server.call("DELETE", "/v1/jobs/nowhere/executions").status, 300)
        self.assertNotIn(SUCCESS, by_job(server))


class Limits(ServerTest):
    def add_timers(self, server, prefix, count, schedule):
        for number in range(count):
            server.set_job(f"{prefix}{number}", schedule=schedule, executor="http",
                           executor_config={"method": "GET", "url": server.address + "/health"})

    def count_named(self, found):
        return sum(job not in ("(other)", "nightly") for jobs in found.values() for job in jobs)

    def test_one_off_jobs_beyond_the_limit_are_summed_and_results_come_first(self):
        server = self.server(arguments=["--enable-prometheus", "--metrics-one-off-series=10"]).start()
        self.add_timers(server, "later", 15, soon(86_400))
        server.set_job("nightly", schedule="0 0 2 1 1 *")
        found = by_job(server)
        self.assertEqual((self.count_named(found), found[ADDED]["(other)"], found[ADDED]["nightly"]), (10, 5, 1))

        server.run("later14")
        found = by_job(server)
        self.assertEqual((found[SUCCEEDED], list(found[SUCCESS])), ({"later14": 1}, ["later14"]))
        self.assertLessEqual(self.count_named(found), 10)

        for number in range(14):
            server.run(f"later{number}")
        found = by_job(server)
        self.assertEqual(self.count_named(found), 10)
        self.assertEqual((sum(found[SUCCEEDED].values()), sum(found[ADDED].values())), (15, 16))

        server.call("DELETE", "/v1/jobs/later0")
        server.run("later13")
        self.assertEqual(by_job(server)[SUCCEEDED]["later13"], 1)

    def test_displaced_jobs_get_their_gauges_back_when_the_others_are_deleted(self):
        server = self.server(arguments=["--enable-prometheus", "--metrics-one-off-series=10"]).start()
        self.add_timers(server, "later", 5, soon(86_400))
        for number in range(5):
            server.run(f"later{number}")
        self.assertNotIn("later0", by_job(server).get(SUCCESS, {}))
        for number in range(1, 5):
            server.call("DELETE", f"/v1/jobs/later{number}")
        self.assertEqual(list(by_job(server)[SUCCESS]), ["later0"])

    def test_the_series_of_recurring_jobs_can_be_turned_off(self):
        server = self.server(arguments=["--enable-prometheus", "--metrics-recurring-jobs=false"]).start()
        self.add_timers(server, "nightly", 2, "0 0 2 1 1 *")
        server.run("nightly0")
        self.assertEqual(by_job(server), {ADDED: {"(other)": 2}, SUCCEEDED: {"(other)": 1}})


if __name__ == "__main__":
    cases.main()
