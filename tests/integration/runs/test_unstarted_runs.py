"""What becomes of scheduled times whose runs were lost or never started, and the outcome of such runs."""

import json
import signal
import time

import cases
from cluster import ClusterTest
from golden_schema import call_described
from harness import eventually, parse_time, run_dkron, soon

WORKER = {"kind": "worker:1"}
LONG_WINDOW = {"policy": "latest", "window": "1h"}


class UnstartedRuns(ClusterTest):
    def setUp(self):
        cluster = self.cluster_with_worker(servers=1, arguments=["--lost-run-timeout=1s"])
        self.leader = cluster.wait_leader()
        [self.agent] = [node for node in cluster.nodes.values() if not node.is_server]
        self.marks = cluster.directory / "marks"
        self.marks.touch()
        eventually(lambda: self.leader.get("/v1/cluster/version")["cluster_version"] >= 10, "the cluster version")

    def set_timer(self, name, schedule, **fields):
        command = f"sh -c 'echo {name} >> {self.marks}'"
        self.leader.set_job(name, command, schedule=schedule, tags=WORKER, **fields)

    def started(self):
        return sorted(self.marks.read_text().split())

    def missed(self):
        jobs = call_described(self.leader, "GET", "/v1/missed")["jobs"]
        return {job["job"]: (job["count"], job["may_have_run"], job["reasons"]) for job in jobs}

    def catch_up(self, *arguments):
        result = run_dkron("catch-up", *arguments, "--yes", "-ojson", "--api-addr", self.leader.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        return sum(job["to_run"] for job in json.loads(result.stdout)["jobs"])

    def lose_timers(self, **timers):
        """The agent freezes before gossip can tell, so it gets the launches, and never reads them."""
        cue, schedule = soon(1), soon(2)
        self.leader.set_job("cue", schedule=cue, tags={"server": "true:1"})
        for name, fields in timers.items():
            self.set_timer(name, schedule, **fields)
        eventually(lambda: self.leader.ledger("cue"), "the last second before the timers")
        self.agent.signal(signal.SIGSTOP)
        eventually(lambda: self.missed() == {name: (0, 1, ["lost"]) for name in timers}, "the timers may have run")

    def test_a_node_that_returns_proves_that_its_timers_never_started(self):
        self.lose_timers(again={"missed_runs": LONG_WINDOW}, skips={"missed_runs": {"policy": "skip", "window": "1h"}})
        [row] = call_described(self.leader, "GET", "/v1/jobs/again/ledger")
        self.assertEqual((row["outcome"], row["result"], row["may_have_run"]), ("launched", "failed", True))
        self.assertEqual(self.catch_up("--all"), 0)
        self.agent.kill()
        too_late = parse_time(row["scheduled_at"]).timestamp() + 5
        eventually(lambda: time.time() > too_late, "the policy skip no longer allows a start")
        self.agent.start()
        eventually(lambda: self.leader.ledger("again")[0].get("result") == "success", "the timer is started again")
        self.assertEqual(self.leader.ledger("again")[0]["reason"], "lost")
        listed = call_described(self.leader, "GET", "/v1/runs?job=again")["runs"]
        self.assertEqual([(run["kind"], run["outcome"]) for run in listed],
                         [("scheduled", "success"), ("superseded", "failed")])
        self.leader.call("DELETE", "/v1/jobs/again")
        self.assertEqual([run["outcome"] for run in self.leader.get("/v1/runs?job=again")["runs"]], ["success"])
        eventually(lambda: self.missed() == {"skips": (1, 0, ["policy skip"])}, "the other timer is missed")
        self.assertEqual(self.started(), ["again"])
        self.assertEqual([run["outcome"] for run in self.leader.get("/v1/runs")["runs"] if run["job"] == "skips"],
                         ["failed"])
        self.assertEqual(self.catch_up("--all"), 1)
        eventually(lambda: self.leader.ledger("skips")[0].get("result") == "success", "the catch-up")
        self.assertEqual((self.started(), self.missed()), (["again", "skips"], {}))

    def test_a_time_that_was_caught_up_is_not_started_again(self):
        self.lose_timers(timer={"missed_runs": LONG_WINDOW}, once={"ephemeral": True})
        other = self.agent.cluster.add("other", False, arguments=["--tag=kind=worker"]).start()
        eventually(lambda: other.name in self.leader.members(), "another worker")
        eventually(lambda: self.leader.members()[self.agent.name]["Status"] != 1, "the agent has failed")
        self.assertEqual(self.catch_up("--all", "--include-may-have-run"), 2)
        eventually(lambda: self.leader.call("GET", "/v1/jobs/once").status == 404, "the ephemeral timer has run")
        self.agent.signal(signal.SIGCONT)
        eventually(lambda: any(row.get("never_started") for row in self.leader.ledger("timer")), "the proof")
        eventually(lambda: self.leader.ledger("timer")[0].get("result") == "success", "the catch-up")
        self.assertEqual([row["outcome"] for row in self.leader.ledger("timer")], ["backfilled", "launched"])
        explained = self.leader.get("/v1/jobs/timer/explain?at=" + self.leader.ledger("timer")[0]["scheduled_at"])
        self.assertRegex(explained["text"], r"^A backfill launched it as run \d+\. Result: success\. Originally: ")
        self.assertEqual((self.started(), self.missed()), (["once", "timer"], {}))

    def test_a_catch_up_run_that_gets_no_slot_leaves_its_time_missed(self):
        leader = self.leader
        self.assertLess(leader.call("PUT", "/v1/pools/one", {"max_running": 1, "max_wait": "1s"}).status, 300)
        leader.set_job("holder", "sleep 1000", pool="one")
        leader.run("holder", wait=False)
        self.set_timer("timer", soon(2), pool="one")
        eventually(lambda: self.missed() == {"timer": (1, 0, ["pool full"])}, "the timer is dropped")
        self.assertEqual(self.catch_up("timer"), 1)
        eventually(lambda: leader.get("/v1/jobs/timer/backfill")["failed"] == 1, "the catch-up run is dropped")
        self.assertEqual(self.missed(), {"timer": (1, 0, ["pool full"])})
        leader.call("POST", "/v1/jobs/holder/cancel")
        eventually(lambda: leader.finished("holder"), "the slot is free")
        self.assertEqual(self.catch_up("timer"), 1)
        eventually(lambda: leader.get("/v1/jobs/timer/backfill")["succeeded"] == 1, "the second catch-up")
        self.assertEqual((self.started(), self.missed()), (["timer"], {}))


if __name__ == "__main__":
    cases.main()
