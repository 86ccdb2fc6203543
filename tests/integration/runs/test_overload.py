"""More runs than the nodes can begin: the leader answers, sheds by the policy, says so, and recovers.

The runs go to an agent that is frozen, or to a server whose parent of all runs is, so the overload does not depend on the
speed of the machine: 800 runs become due each second and none begins, until more wait than may wait. When it goes on most
jobs are disabled, so that any machine keeps up with the others.
"""

import concurrent.futures
import datetime
import os
import pathlib
import signal
import threading
import time

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, freeze, parse_time

JOBS = 800
SAMPLE = [f"load{i:03}" for i in range(0, JOBS, 40)]
WAITING_LIMIT = 1024  # runner::Admission::kUnstartedPerNode.
ANSWER_LIMIT_S = 5.0  # Of any request meanwhile, on a busy machine.


class Overload(ClusterTest):
    def setUp(self):
        self.pool = concurrent.futures.ThreadPoolExecutor(4)
        self.addCleanup(self.pool.shutdown)

    def for_all(self, names, ask):
        answers = list(self.pool.map(ask, names))
        self.assertEqual({a.status for a in answers} - {200, 201}, set())

    def add_load(self, s, name):
        return s.call("POST", "/v1/jobs", {
            "name": name, "schedule": "@every 1s", "executor": "http",
            "executor_config": {"method": "GET", "url": "http://127.0.0.1:1/"},  # Nobody is there: it ends at once.
            "tags": {"kind": "worker"}})

    def metric(self, s, name):
        for line in s.call("GET", "/metrics").text.splitlines():
            if line.startswith(name + " "):
                return float(line.rsplit(" ", 1)[1])
        self.fail(f"no metric {name}")

    def check_answers(self, s):
        began = time.monotonic()
        s.get("/v1/jobs?_start=0&_end=50")
        s.set_job("written", displayname=str(began))
        self.assertEqual(s.get("/v1/jobs/written")["displayname"], str(began))
        self.assertEqual(s.call("GET", "/health").status, 200)
        self.assertLess(time.monotonic() - began, 4 * ANSWER_LIMIT_S)

    def test_sheds_by_the_policy_tells_of_it_and_recovers(self):
        # With the times of a wide network the frozen agent counts as alive for long enough.
        cluster = self.cluster_with_worker(servers=1, arguments=("--profile=wan", "--enable-prometheus"))
        s, agent = cluster["server1"], cluster["agent1"]
        self.overload(s, agent.process.pid, lambda name: self.add_load(s, name))

    def test_a_single_server_sheds_its_own_runs(self):
        s = self.cluster(servers=1, arguments=("--enable-prometheus",)).start()["server1"]
        reaper, = pathlib.Path(f"/proc/{s.process.pid}/task/{s.process.pid}/children").read_text().split()
        self.overload(s, int(reaper), lambda name: s.call("POST", "/v1/jobs", {
            "name": name, "schedule": "@every 1s", "executor": "shell", "executor_config": {"command": "/bin/true"}}))

    def overload(self, s, frozen_pid, add_job):
        frozen = os.pidfd_open(frozen_pid)
        self.addCleanup(os.close, frozen)
        freeze(frozen_pid)
        self.addCleanup(signal.pidfd_send_signal, frozen, signal.SIGCONT)
        names = [f"load{i:03}" for i in range(JOBS)]
        self.for_all(names, add_job)

        s.wait_log("Delaying launches: too many runs are waiting to start or to be recorded", deadline_s=30)
        # Everything is held back now; each job gets instants that it cannot run.
        eventually(lambda: self.metric(s, "dkron_jobs_held_back") == JOBS, "all jobs are held back")
        eventually(lambda: all(s.is_behind(name) for name in SAMPLE), "several instants of each job are due")
        self.check_answers(s)
        waiting = self.metric(s, "dkron_runs_waiting")
        self.assertGreaterEqual(waiting, WAITING_LIMIT - 100)
        self.assertLessEqual(waiting, WAITING_LIMIT)

        def disable(name):
            return s.call("POST", f"/v1/jobs/{name}/toggle?disabled=true")

        signal.pidfd_send_signal(frozen, signal.SIGCONT)
        self.for_all(set(names) - set(SAMPLE), disable)
        shed = 'dkron_instants_without_run_total{reason="overload"}'
        s.wait_log("Launches are no longer delayed", deadline_s=60)
        eventually(lambda: self.metric(s, shed) >= len(SAMPLE), "each job has shed instants")
        self.for_all(SAMPLE, disable)
        self.check_answers(s)
        eventually(lambda: self.metric(s, "dkron_runs_waiting") == 0 and self.metric(s, "dkron_jobs_held_back") == 0,
                   "what waited has run", deadline_s=60)

        self.check_ledgers(s)
        s.set_job("fresh", schedule="@every 1s")
        s.wait_finished("fresh", 2)
        newest = s.ledger("fresh")[0]
        self.assertEqual(newest["outcome"], "launched", "in time, not late")

    def test_a_member_that_begins_nothing_holds_back_its_own_jobs_only(self):
        cluster = self.cluster(servers=1, agents=1, arguments=("--enable-prometheus", "--tag=site=here", "--profile=lan"))
        s, agent = cluster["server1"], cluster["agent1"]
        agent.arguments += ["--tag=kind=worker", "--advertise-rpc-port=1"]  # As behind a firewall that lets gossip pass.
        cluster.start()
        eventually(lambda: agent.name in s.members(), "the agent is a member")
        self.for_all([f"load{i:03}" for i in range(JOBS)], lambda name: self.add_load(s, name))
        eventually(lambda: self.metric(s, "dkron_jobs_held_back") == JOBS, "its jobs are held back", deadline_s=30)

        s.set_job("elsewhere", schedule="@every 1s", tags={"server": "true"})
        s.set_job("anywhere", schedule="@every 1s", tags={"site": "here:1"})
        s.set_job("everywhere", schedule="@every 1s")
        for name in ("elsewhere", "anywhere"):
            self.assertEqual({(e["node_name"], e["success"]) for e in s.wait_finished(name, 5)}, {(s.name, True)})
            self.assertNotIn("overload", {row.get("reason") for row in s.ledger(name)})
        runs = s.wait_finished("everywhere", 4)
        self.assertEqual({(e["node_name"], e["success"]) for e in runs}, {(s.name, True), (agent.name, False)})
        self.assertRegex(next(e["output"] for e in runs if not e["success"]),
                         "not started: node agent1 is unresponsive and already has")
        self.assertLessEqual(self.metric(s, "dkron_runs_waiting"), WAITING_LIMIT + 10)

    def check_ledgers(self, s):
        for name in SAMPLE:
            rows = sorted(s.ledger(name), key=lambda row: row["scheduled_at"])
            for row, following in zip(rows, rows[1:]):
                gap = parse_time(following["scheduled_at"]) - parse_time(row["until"])
                self.assertEqual(gap, datetime.timedelta(seconds=1), f"{row} is followed by {following}")
            reasons = {row["reason"] for row in rows if row["outcome"] == "missed"}
            self.assertLessEqual(reasons, {"overload", "superseded", "edited"})
            self.assertIn("overload", reasons, f"the ledger of {name} does not tell of the overload")
            self.assertIn("launched", {row["outcome"] for row in rows})


class StarvedLeader(ServerTest):
    @cases.takes(20)
    def test_it_is_a_finding_although_no_run_is_held_back(self):
        server = self.server().start()
        server.set_job("tick", schedule="* * * * * *")
        server.wait_finished("tick")

        def starve_and_ask():
            freeze(server.process.pid)
            threading.Event().wait(2.2)
            os.kill(server.process.pid, signal.SIGCONT)
            server.wait_finished("tick", len(server.finished("tick")) + 1)
            return [finding for finding in server.get("/v1/cluster/health")["findings"]
                    if finding["code"] == "scheduler_overloaded"]

        self.assertEqual(starve_and_ask(), [], "one stall is not overload")
        finding, = eventually(starve_and_ask, "the finding", deadline_s=60)
        self.assertEqual(finding["severity"], "degraded")
        self.assertRegex(finding["cause"], r"times skipped: [1-9]")


class StarvedServers(ClusterTest):
    @cases.takes(20)
    def test_it_is_a_finding_although_the_leader_keeps_changing(self):
        cluster = self.cluster(servers=3).start()

        def stalling():
            findings = cluster.wait_leader().get("/v1/cluster/health")["findings"]
            return {(one["node"], one["severity"]) for one in findings if one["code"] == "node_stalling"}

        for _ in range(3):
            self.assertEqual(stalling(), set())
            for server in cluster.servers:
                freeze(server.process.pid)
            threading.Event().wait(2.2)
            for server in cluster.servers:
                os.kill(server.process.pid, signal.SIGCONT)
            for server in cluster.servers:
                server.call("GET", "/health")
        eventually(lambda: stalling() == {(server.name, "degraded") for server in cluster.servers}, "the findings")


if __name__ == "__main__":
    cases.main()
