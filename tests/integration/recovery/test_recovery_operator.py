"""An operator settles the work after each kind of recovery, with old servers that return at any point or never.

The survivor misses the last seconds. The operator reads only the list of owed work, and looks at what a step has done
only if the list says that it may have run. Every step of every time must then have succeeded exactly once, with its
own time and value. SEED chooses the failures, where the jobs run, and how they catch up, retry and queue.
"""

import json
import random
import time

import cases
from cluster import ClusterTest, start_together
from fencing import wait_fenced, wait_no_leader
from harness import SEED, eventually, parse_time, run_dkron
from managed import succeed
from owed_jobs import Work, stamp
from sites import Sites, cli

SECONDS = 24
STEPS = ["export", "pdf", "send"]
STEP_SECONDS = 0.3  # One step is always in progress.
# On a node that stays up, or on any node, including those that are lost.
PLACES = [{"tags": {"kind": "worker:1"}}, {"nodes": 1}, {"nodes": 1}]
CATCHING_UP = [{"missed_runs": {"policy": "skip"}}, {}, {"missed_runs": {"policy": "all", "window": "1h"}}]
# A lost attempt is not retried, because that would be consent to a repeat.
STEP_POLICIES = [{}, {"concurrency": "queue"}, {"retries": 2, "retry_on": ["1"], "retry": {"delay": "2s"}}]
FLAGS = ["--lost-run-timeout=2s"]


def wait_until(moment):
    eventually(lambda: time.time() > moment, "time passes", 60)


class Operator(ClusterTest):
    def begin(self, nodes):
        self.nodes, self.work, self.choices = nodes, Work(nodes.directory), random.Random(SEED)
        self.first = int(time.time()) + 3
        leader = nodes.wait_leader()
        self.work.add(leader, "export", schedule="* * * * * *", starts_at=stamp(self.first), must_succeed="each",
                      expires_at=stamp(self.first + SECONDS), seconds=STEP_SECONDS,
                      **self.choices.choice(PLACES), **self.choices.choice(CATCHING_UP))
        for parent, step in zip(STEPS, STEPS[1:]):
            self.work.add(leader, step, parent_job=parent, seconds=STEP_SECONDS, **self.choices.choice(PLACES),
                          **self.choices.choice(STEP_POLICIES))
        # Some steps fail before the loss, and some in the seconds that the survivor misses.
        for second in self.choices.sample(range(9), 4):
            self.work.fail(self.choices.choice(STEPS), stamp(self.first + second))
        wait_until(self.first + 4 + self.choices.random())

    def lose(self, survivor, lost):
        survivor.kill()
        wait_until(time.time() + self.choices.uniform(2, 9))
        for node in lost:
            node.kill()

    def bring_back(self, nodes):
        start_together(nodes)
        servers = [node for node in nodes if node.is_server]
        wait_fenced(servers)
        for server in servers:
            server.wait_log("The cluster has recorded the runs of this server")

    def settle_time(self, server, entry):
        at = stamp(parse_time(entry["first"]).timestamp())
        only = ["export", "--since", at, "--until", at]
        if entry["code"] != "may_have_run":
            return cli(server, "owed", "finish", *only, "--yes", "--wait")
        step = entry.get("step", "export")
        if (step, at, at) in self.work.done():
            values = ["--value", f"batch={at}"] if step == "export" else []
            return cli(server, "owed", "mark", step, at, "--reason", "it has run", *values)
        return cli(server, "owed", "finish", *only, "--include-may-have-run", "--yes", "--wait")

    def is_settled(self, server):
        if server.get("/v1/runs?outcome=running,waiting")["runs"]:
            return False
        entries = server.get("/v1/owed")["entries"]
        if entries and entries[0]["state"] == "owed":
            print(entries[0], self.settle_time(server, entries[0]), flush=True)
        return not entries

    def settle(self, server, lost=(), returns="never"):
        if returns == "early":
            self.bring_back(lost)
        cli(server, "scheduler", "resume")
        wait_until(self.first + SECONDS + 3)
        if returns == "late":
            self.bring_back(lost)
        self.work.repair()
        if returns == "during":
            for _ in range(self.choices.randint(1, 4)):
                self.is_settled(server)
            self.bring_back(lost)
        eventually(lambda: self.is_settled(server), "nothing is owed", 120)
        if returns == "after":
            self.bring_back(lost)
            eventually(lambda: self.is_settled(server), "the report reopens nothing that is done", 120)
        self.assertEqual(self.work.done(),
                         self.work.expected(STEPS, map(stamp, range(self.first, self.first + SECONDS + 1))))


class Takeovers(Operator):
    cluster_class = Sites

    def take_over(self, returns):
        self.begin(self.cluster(arguments=FLAGS).start())
        west, lost = self.nodes["west-1"], self.nodes.site("east")
        self.lose(west, lost)
        west.start()
        wait_no_leader([west])
        cli(west, "recover", "--yes")
        self.settle(west, lost, returns)

    def test_early(self):
        self.take_over("early")

    def test_late(self):
        self.take_over("late")

    def test_during(self):
        self.take_over("during")

    def test_after(self):
        self.take_over("after")

    def test_never(self):
        self.take_over("never")


class Recoveries(Operator):
    def recover(self, way, returns):
        self.begin(self.cluster_with_worker(3, arguments=FLAGS))
        survivor = self.nodes.followers()[0]
        lost = [server for server in self.nodes.servers if server is not survivor]
        self.lose(survivor, lost)
        data, plan = survivor.directory / "data", survivor.directory / "plan.json"
        if way == "online":
            survivor.start()
            wait_no_leader([survivor])
            cli(survivor, "recover", "--yes", "--paused")
        elif way == "peers.json":
            (data / "raft" / way).write_text(json.dumps([{"id": survivor.name, "address": survivor.rpc}]))
            survivor.start()
        else:
            succeed(run_dkron("recover", "plan", str(data), f"--out={plan}"))
            succeed(run_dkron("recover", "apply", f"--plan={plan}", f"--data-dir={data}", "--paused"))
            survivor.start()
        self.nodes.wait_leader([survivor])
        self.settle(survivor, lost, returns)

    def test_online_early(self):
        self.recover("online", "early")

    def test_online_late(self):
        self.recover("online", "late")

    def test_online_during(self):
        self.recover("online", "during")

    def test_online_after(self):
        self.recover("online", "after")

    def test_online_never(self):
        self.recover("online", "never")

    def test_offline_early(self):
        self.recover("offline", "early")

    def test_offline_late(self):
        self.recover("offline", "late")

    def test_offline_never(self):
        self.recover("offline", "never")

    def test_peers_file_late(self):
        self.recover("peers.json", "late")

    def test_restore(self):
        self.begin(self.cluster_with_worker(1, arguments=FLAGS))
        server, file = self.nodes.wait_leader(), str(self.nodes.directory / "snapshot")
        cli(server, "snapshot", "save", file)
        wait_until(time.time() + 4)
        cli(server, "snapshot", "restore", file, "--yes")
        self.settle(server)


if __name__ == "__main__":
    cases.main()
