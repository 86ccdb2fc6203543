"""Outages by chance: a majority is lost for good under load, and the cluster is brought back with `dkron recover`.

Each round takes a new cluster of three or five. What the best survivor held must be there afterwards, on every server;
each due instant has one outcome; lost servers that come back with their old data are kept out.
"""

import argparse
import json
import os
import random
import re
import time

import cases
from cluster import ClusterTest
from harness import SEED, eventually, run_dkron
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

    def bring_back(self, survivors):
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

    def return_of(self, lost, leader, with_old_data):
        """Lost servers come back: some, perhaps enough to elect a leader of their own, with the data of before."""
        for node in with_old_data:
            node.launch()
        for node in with_old_data:
            node.wait_log(r"this server has data from before the recovery")
            self.assertEqual(node.wait_exit(), 1)
            self.assertNotIn(node.name, leader.peers())
        for node in lost:
            os.rename(node.directory / "data", node.directory / "old-data")
            node.start()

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
        self.end([n for n in survivors if n.is_running()], chance)
        writers.stopped.set()
        leader, duration = self.bring_back(survivors)
        print(f"{len(cluster.servers)} servers, lost {[n.name for n in lost]}, {leader.name} led after {duration:.2f} s")
        ticking.wait_new(1)
        # Those who have done much more than the survivors would go on in their place.
        self.return_of(lost, leader, [] if is_behind else [n for n in lost if chance.random() < 0.6])
        cluster.wait_voters({n.name for n in cluster.servers}, 60)
        leader = cluster.wait_leader()
        ticking.wait_new(1)
        ticking.end_and_check(leader, is_recovered=True)
        eventually(lambda: len({self.state_of(n, ticking.names) for n in cluster.servers}) == 1, "all servers agree")
        writers.end()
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
        self.assertLess(durations[len(durations) // 2], LEADS_WITHIN_S)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    options, rest = parser.parse_known_args()
    ROUNDS = options.rounds
    cases.main(rest)
