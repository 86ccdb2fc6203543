"""Outages by chance: a majority is lost for good under load, and the cluster is brought back with `dkron recover`.

Each round takes a new cluster of three or five. The survivors may be stale, are recovered offline or online, and may be
killed during an online recovery. Lost servers return with their old data at a random moment afterwards. What the best
survivor held and every write that is acknowledged after the recovery must be on every server in the end, and each
scheduled time has one outcome.
"""

import argparse
import json
import random
import re
import threading
import time

import cases
from cluster import ClusterTest, start_together
from fencing import is_fenced, job_names, recover, restart_empty, wait_fenced, wait_no_leader
from harness import IS_SOAK, SEED, eventually, run_dkron
from ticking import Ticking, Writers

ROUNDS = 3
LEADS_WITHIN_S = 5


class Outage(ClusterTest):
    def recover(self, node, *arguments):
        result = run_dkron("recover", *arguments)
        self.assertEqual(result.returncode, 0, f"{node.name}: {result.stderr}")
        return result.stdout

    def held_jobs(self, node, last_index):
        """The names of all jobs that the entries of its log write."""
        names = set()
        for first in range(1, last_index + 1, 1000):
            text = self.recover(node, "inspect", "--data-dir", str(node.directory / "data"),
                                "--entries", f"{first}..{first + 999}")
            names.update(re.findall(r'job "([^"]+)" (?:saved|created|changed)', text))
        return names

    def choose(self, survivors):
        """Plans from the reports; gives the plan's file and the survivor that goes on."""
        reports = []
        for node in survivors:
            file = node.directory / "report.json"
            file.write_text(self.recover(node, "inspect", "--data-dir", str(node.directory / "data"),
                                         "--format", "json"))
            reports.append(file)
        plan = survivors[0].directory / "plan.json"
        self.recover(survivors[0], "plan", *map(str, reports), "--out", str(plan))
        chosen = json.loads(plan.read_text())["chosen"]
        best = max((json.loads(r.read_text()) for r in reports), key=lambda r: (r["last_term"], r["last_index"]))
        self.assertEqual((chosen["last_term"], chosen["last_index"]), (best["last_term"], best["last_index"]))
        return plan, next(n for n in survivors if n.name == chosen["node"]), chosen["last_index"]

    def end(self, nodes, chance):
        for node in nodes:
            node.kill() if chance.random() < 0.5 else self.assertEqual(node.stop(), 0)

    def recover_offline(self, survivors, chance):
        self.end([n for n in survivors if n.is_running()], chance)
        plan, best, last_index = self.choose(survivors)
        held = self.held_jobs(best, last_index)
        for node in survivors:
            self.recover(node, "apply", "--plan", str(plan), "--data-dir", str(node.directory / "data"))
        began = time.monotonic()
        best.start()
        best.wait_log(r"cluster leadership acquired")
        duration = time.monotonic() - began
        self.assertLessEqual(held, {j["name"] for j in best.get("/v1/jobs")})
        for node in survivors:
            if node is not best:
                node.start()
        return best, duration

    def recover_online(self, survivors, chance):
        start_together([n for n in survivors if not n.is_running()])
        wait_no_leader(survivors)
        held = set().union(*(job_names(n, consistent=False) for n in survivors))
        coordinator = chance.choice(survivors)
        plan = coordinator.call("POST", "/v1/recovery/plan")
        self.assertEqual(plan.status, 200, plan.text)
        best = next(n for n in survivors if n.name == plan.json["chosen"]["node"])
        began = time.monotonic()
        applied = coordinator.call("POST", "/v1/recovery/apply", {"id": plan.json["id"]})
        self.assertEqual(applied.status, 200, applied.text)
        if chance.random() < 0.5:
            threading.Event().wait(chance.uniform(0, 0.3))  # The moment of the crash, drawn too.
            victim = chance.choice(survivors)
            victim.kill()
            victim.start()
            if victim is best and best.get("/v1/recovery")["recovery_epoch"] == "0":
                self.assertEqual(recover(coordinator, "--yes").returncode, 0)
        eventually(lambda: best.leader() == best.name, "the chosen server leads")
        duration = time.monotonic() - began
        self.assertLessEqual(held, job_names(best))
        return best, duration

    def return_of(self, lost, leader, chance):
        """Lost servers come back: some, perhaps enough to elect a leader of their own, with their old data."""
        with_old_data = [n for n in lost if chance.random() < 0.7]
        for node in with_old_data:
            threading.Event().wait(chance.choice((0, 0, chance.uniform(0, 1.5))))  # The moment of its return.
            node.launch()
        for node in with_old_data:
            node.wait_up()
        wait_fenced(with_old_data)
        for node in lost:
            if is_fenced(node) and chance.random() < 0.7:
                eventually(leader.leader, "the cluster has a leader")
                rejoined = recover(node, "rejoin")
                self.assertEqual(rejoined.returncode, 0, rejoined.stderr)
            else:
                restart_empty(node)

    def state_of(self, node, names):
        """All jobs with what became of them, and the runs and instants of those that ran."""
        state = [node.call("GET", "/v1/jobs?consistent=true").text]
        for name in names:
            state += [node.call("GET", f"/v1/jobs/{name}/{kind}").text for kind in ("executions", "ledger")]
        return "\n".join(state)

    def one_round(self, chance):
        cluster = self.cluster(servers=chance.choice((3, 3, 5)), agents=1)
        cluster["agent1"].arguments.append("--tag=kind=worker")
        cluster.start()
        ticking = Ticking(self, cluster, 2)
        writers = Writers(cluster)
        writers.start()
        ticking.wait_new(chance.randint(1, 3))
        lost = chance.sample(cluster.servers, len(cluster.servers) // 2 + 1)
        survivors = [n for n in cluster.servers if n not in lost]
        is_behind = chance.random() < 0.5
        if is_behind:  # Of what the others do without them only the agent can tell.
            self.end(survivors, chance)
            ticking.wait_new(chance.randint(1, 3))
        for node in lost:
            node.process.kill()
        for node in lost:
            node.kill()
        writers.end()
        way = chance.choice((self.recover_offline, self.recover_online, self.recover_online))
        leader, duration = way(survivors, chance)
        print(f"{len(cluster.servers)} servers, lost {[n.name for n in lost]}, stale: {is_behind}, {way.__name__}, "
              f"{leader.name} led after {duration:.2f} s")
        # These go to the old servers first, if one of them is running.
        writers = Writers(cluster, "recovered", [*lost, *survivors])
        writers.start()
        ticking.wait_new(chance.randint(0, 1))
        self.return_of(lost, leader, chance)
        cluster.wait_voters({n.name for n in cluster.servers}, 60)
        leader = cluster.wait_leader()
        ticking.wait_new(1)
        acknowledged = writers.end()
        self.assertTrue(acknowledged)
        self.assertLessEqual(set(acknowledged), job_names(leader))
        ticking.end_and_check(leader, is_recovered=True)
        eventually(lambda: len({self.state_of(n, ticking.names) for n in cluster.servers}) == 1, "all servers agree")
        cluster.close()
        return duration

    def test_a_majority_is_lost_for_good_again_and_again(self):
        durations = []
        for number in range(ROUNDS):
            print(f"SEED={SEED + number} --rounds 1")
            durations.append(self.one_round(random.Random(SEED + number)))
        durations.sort()
        print(f"{ROUNDS} outages; from the start to a leader: median {durations[len(durations) // 2]:.2f} s, "
              f"worst {durations[-1]:.2f} s")
        if IS_SOAK:
            self.assertLess(durations[len(durations) // 2], LEADS_WITHIN_S)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    options, rest = parser.parse_known_args()
    ROUNDS = options.rounds
    cases.main(rest)
