"""After a recovery from a stale survivor, nothing starts by itself that the lost servers may have started."""

import json
import time

import cases
from cluster import ClusterTest, start_together
from fencing import job_names, recover, wait_no_leader
from harness import SET_UP_S, eventually
from owed_jobs import Work, stamp
from sites import cli
from terminal import Terminal

WORKER = {"tags": {"kind": "worker:1"}}
KEEPER = {"tags": {"kind": "keeper:1"}}
PATIENT = {"missed_runs": {"window": "1h"}, "must_succeed": "each"}
KINDS = ["due", "needy", "queued", "retried", "slotted", "step"]


class StaleSurvivor(ClusterTest):
    """The worker is lost with two servers, and the keeper is not. The survivor could then run the worker's jobs."""

    def setUp(self):
        self.nodes = self.cluster(servers=3, agents=2)
        self.survivor, self.worker, keeper = (self.nodes[name] for name in ("server3", "agent1", "agent2"))
        self.worker.arguments.append("--tag=kind=worker")
        keeper.arguments.append("--tag=kind=keeper")
        self.nodes.start()
        eventually(lambda: len(self.nodes.wait_leader().members()) == 5, "the agents are members")
        self.work, self.gate = Work(self.nodes.directory), self.nodes.directory / "gate"

    def add(self, name, due, **fields):
        self.work.add(self.survivor, name, schedule=f"@at {stamp(due)}", **{**WORKER, **PATIENT, **fields})

    def cut(self):
        self.survivor.set_job("latest")
        eventually(lambda: "latest" in job_names(self.survivor, consistent=False), "the survivor is current")
        self.survivor.kill()

    def lose_the_rest(self):
        for node in (*self.nodes.servers[:2], self.worker):
            node.kill()
        self.survivor.arguments.append("--tag=kind=worker")

    def start_survivor(self):
        self.survivor.start()
        wait_no_leader([self.survivor])

    def owed(self):
        return {entry.get("step", entry["job"]): entry["code"] for entry in self.survivor.get("/v1/owed")["entries"]}

    def done(self):
        return [line[0] for line in self.work.done()]

    def run_every_kind_without_the_survivor(self):
        """At the cut, each kind of work waits for its own reason."""
        server, first = self.survivor, int(time.time()) + 4
        due = first + SET_UP_S
        server.call("PUT", "/v1/pools/db", {"max_running": 1})
        server.set_job("root", schedule=f"@at {stamp(first)}", pool="db", concurrency="queue", concurrency_key="key",
                       executor_config={"shell": "true", "command": f"until [ -e {self.gate} ]; do sleep 0.1; done"},
                       **KEEPER, **PATIENT)
        self.work.add(server, "step", parent_job="root", **WORKER)
        self.work.fail("retried")
        self.add("retried", first, retries=1, retry={"delay": f"{SET_UP_S}s"})
        self.add("slotted", first + 1, pool="db")
        self.add("queued", first + 1, concurrency="queue", concurrency_key="key")
        self.add("needy", first + 1, needs=[{"job": "root", "within": "1h"}])
        self.add("due", due)
        eventually(lambda: server.get("/v1/jobs/retried")["error_count"] and
                   all(server.ledger(name) for name in ("slotted", "queued", "needy")), "they wait")
        self.cut()
        self.assertLess(time.time(), due, "the survivor may know of the runs")
        self.work.repair()
        self.gate.touch()
        leader = self.nodes.wait_leader()
        eventually(lambda: all(leader.get(f"/v1/jobs/{name}")["success_count"] for name in KINDS), "all have run")
        self.lose_the_rest()

    def check_that_all_may_have_run(self):
        eventually(lambda: self.owed() == dict.fromkeys(KINDS, "may_have_run"), "all of them may have run")
        self.assertEqual(self.done(), KINDS)

    @cases.takes(30)
    def test_a_recovery_repeats_nothing_and_the_returning_node_shows_that_it_is_done(self):
        self.run_every_kind_without_the_survivor()
        self.start_survivor()
        self.assertRegex(cli(self.survivor, "recover", "--yes"),
                         r"manual runs and marks, from 2\S+ until those servers stopped")
        self.check_that_all_may_have_run()
        start_together([self.worker])
        eventually(lambda: not self.owed(), "the node has reported its runs")
        self.assertEqual(self.done(), KINDS)

    @cases.takes(30)
    def test_a_resume_starts_none_of_it_but_consent_does(self):
        self.run_every_kind_without_the_survivor()
        self.start_survivor()
        cli(self.survivor, "recover", "--yes", "--paused")
        preview = cli(self.survivor, "scheduler", "resume", "--dry-run")
        for name in KINDS:
            self.assertRegex(preview, rf"\n  {name}\b.*may have run")
        cli(self.survivor, "scheduler", "resume")
        self.check_that_all_may_have_run()
        cli(self.survivor, "owed", "finish", "due", "--include-may-have-run", "--yes", "--wait")
        self.assertEqual(self.done(), ["due", *KINDS])

    @cases.takes(30)
    def test_peers_json_repeats_nothing_and_schedules_later_times(self):
        self.run_every_kind_without_the_survivor()
        (self.survivor.directory / "data/raft/peers.json").write_text(
            json.dumps([{"id": self.survivor.name, "address": self.survivor.rpc}]))
        self.survivor.start()
        self.check_that_all_may_have_run()
        self.add("later", time.time() + 2)
        self.survivor.wait_finished("later")

    @cases.takes(30)
    def test_doubt_is_limited_to_the_lost_nodes_and_to_the_time_until_they_stopped(self):
        before = int(time.time()) - 5
        due = int(time.time()) + SET_UP_S
        self.add("unsure", due)
        self.add("pinned", due, **KEEPER)
        self.add("after", due + 2)
        self.cut()
        self.lose_the_rest()
        self.assertLess(time.time(), due, "the jobs may have been launched")
        self.start_survivor()
        eventually(lambda: time.time() > due + 3, "all are due")
        refused = recover(self.survivor, "--yes", "--stopped-at", stamp(before))
        self.assertIn("they were still working at", refused.stderr)
        cli(self.survivor, "recover", "--yes", "--stopped-at", stamp(due + 1))
        eventually(lambda: self.done() == ["after", "pinned"], "what cannot have run has started")
        self.assertEqual(self.owed(), {"unsure": "may_have_run"})
        start_together([self.worker])
        eventually(lambda: not self.owed(), "the job's policy has continued with it")
        self.assertEqual(self.done(), ["after", "pinned", "unsure"])


class OnTerminal(ClusterTest):
    @cases.takes(20)
    def test_the_operator_is_asked_when_the_lost_servers_stopped(self):
        cluster = self.cluster(servers=2).start()
        survivor, due = cluster["server1"], int(time.time()) + SET_UP_S
        survivor.set_job("report", schedule=f"@at {stamp(due)}", tags={"role": "dkron:1"}, **PATIENT)
        eventually(lambda: "report" in job_names(survivor, consistent=False), "the survivor has the job")
        cluster["server2"].kill()
        stopped = time.time()
        self.assertLess(stopped + 1, due, "the job may have been launched")
        eventually(lambda: time.time() > due + 1, "the job is due")
        with Terminal("recover", "--api-addr", survivor.address, cwd=survivor.directory) as terminal:
            terminal.expect("report.*it may have run, so it is owed instead")
            terminal.answer("When did they stop? (press Enter if you do not know):", stamp(stopped))
            terminal.expect("Stopped at:")
            terminal.answer("[yes/no]", "yes")
            self.assertEqual(terminal.wait(), 0)
        survivor.wait_finished("report")


if __name__ == "__main__":
    cases.main()
