"""Three servers and two agents run a random mix of job options, while nodes fail and an operator intervenes.

FAULT_SECONDS sets how long that lasts. SEED fixes the jobs and the choices, but not their timing.
"""

import collections
import concurrent.futures
import os
import random
import time
import unittest

from cluster import ClusterTest
from harness import SEED, eventually
from mixed_jobs import ROOT, Workload, to_unix
from mixed_operator import LOST_RUN_TIMEOUT_S, Api, Operator, inject_faults, let_pass
from mixed_rules import RULES, History

FAULT_SECONDS = int(os.environ.get("FAULT_SECONDS", 120))
SETUP_S = 4
# Backfills that share a pool or a key run one time after another.
SETTLE_S = 300
SHOWN_VIOLATIONS = 5


class Mixed(ClusterTest):
    maxDiff = None

    def start_cluster(self, node_limits):
        cluster = self.cluster(servers=3, agents=2, arguments=[f"--lost-run-timeout={LOST_RUN_TIMEOUT_S}s"])
        for node in cluster.nodes.values():
            node.arguments += [f"--tag=node={node.name}", f"--max-running-jobs={node_limits.get(node.name, 0)}",
                               f"--tag=kind={'server' if node.is_server else 'worker'}"]
        leader = cluster.start().wait_leader()

        def is_ready():
            version = leader.get("/v1/cluster/version")
            return (version["cluster_version"] == version["max_cluster_version"]
                    and set(leader.members()) == set(cluster.nodes))
        eventually(is_ready, "all nodes have joined, and the cluster version has risen")
        return cluster

    def disturb(self, api, operator, draw):
        """Returns the faults, once all of them and all of the operator's actions have ended."""
        until = operator.workload.last
        with concurrent.futures.ThreadPoolExecutor(max_workers=32) as threads:
            faults = threads.submit(inject_faults, api, random.Random(draw.random()), until - 5)
            actions = []
            while time.time() < until:
                let_pass(draw.uniform(0.5, 2))
                actions.append(threads.submit(*operator.draw_action(draw)))
        for action in actions:
            action.result()
        return faults.result()

    def settle(self, api, operator):
        """Nothing may stay open. Disabling the jobs gives their backfills the gaps that they wait for."""
        workload = operator.workload
        for job in workload.periods:
            eventually(lambda: not (due := api.read(f"/v1/jobs/{job}")["next"])
                       or not workload.first <= to_unix(due) <= workload.last, f"all times of {job} are decided")
        for job in workload.periods:
            api.insist("POST", f"/v1/jobs/{job}/toggle?disabled=true")

        def find_open_work():
            work = [api.read(f"/v1/jobs/{job}/backfill") for job in {job for job, _ in operator.backfills}]
            work += api.read(f"/v1/jobs/{ROOT}/pipeline-runs?limit=100")
            return ([item for item in work if item["status"] == "running"]
                    + [job["name"] for job in api.read("/v1/jobs") if job["name"] in operator.timers]
                    + api.read("/v1/runs?outcome=waiting,running")["runs"] + api.read("/v1/busy")
                    + [pool for pool in api.read("/v1/pools") if pool["running"] or pool["waiting"]])
        try:
            eventually(lambda: not find_open_work(), "the cluster is idle", SETTLE_S)
        except AssertionError as error:
            raise AssertionError(f"this never ends: {find_open_work()}") from error

    def test_the_rules_hold_under_faults_and_interventions(self):
        print(f"SEED={SEED}")
        draw = random.Random(SEED)
        node_limits = {"agent1": draw.choice([2, 3]), "agent2": draw.choice([3, 5]), "server3": draw.choice([2, 50])}
        api = Api(self.start_cluster(node_limits))
        first = int(time.time()) + SETUP_S
        workload = Workload(draw, api.cluster.directory / "notes", first, first + FAULT_SECONDS)
        for name, limits in workload.pools.items():
            api.insist("PUT", f"/v1/pools/{name}", limits)
        for job in workload.jobs.values():
            api.insist("POST", "/v1/jobs", job)
        workload.first = max(first, int(time.time()) + 1)  # Earlier times may have passed before a job was saved.
        operator = Operator(api, workload)

        faults = self.disturb(api, operator, draw)
        self.settle(api, operator)

        history = History(api, operator, faults, node_limits)
        certain = [attempt for attempt in history.attempts if not history.may_be_abandoned(attempt)]
        print(f"{len(history.attempts)} attempts, {len(certain)} of them judged strictly;",
              f"{len(history.pipelines)} pipeline runs, {len(operator.backfills)} backfills,",
              f"{len(operator.timers)} timers;", dict(collections.Counter(p.kind for p in faults + operator.periods)),
              dict(collections.Counter(run["outcome"] for run in history.listed)))
        self.assertGreater(len(certain), FAULT_SECONDS / 4, "too few attempts ran to judge the rules")
        for rule in RULES:
            with self.subTest(rule.__name__):
                violations = list(rule(history))
                self.assertFalse(violations[:SHOWN_VIOLATIONS], f"{len(violations)} violations")


if __name__ == "__main__":
    unittest.main()
