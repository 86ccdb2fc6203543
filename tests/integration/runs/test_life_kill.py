"""SIGKILL of servers and agents while jobs with all settings run, and while clients start, cancel and follow runs.

Behind the last round the record of each job is compared with what its processes, requests, outputs and news have
left outside of the cluster (`life_jobs`, `life_checks`, `life_effects`). `--rounds N`; SEED=n draws the same kills.
"""

import argparse
import random
import threading
import time

import cases
from cluster import ClusterTest, start_together
from harness import SEED, eventually, parse_time
from life_checks import Checks
from life_clients import promised_runs, start_clients
from life_effects import (check_canceled, check_events, check_followed, check_given, check_lines, check_news,
                          check_processed, check_requests)
from life_jobs import Life
from receivers import open_sink, open_web

ROUNDS = 25
LONGEST_S = 1.2  # Without the killed ones, and between two kills.


class KilledLife(ClusterTest):
    def setUp(self):
        print(f"SEED={SEED}, {ROUNDS} rounds", flush=True)
        self.chance = random.Random(SEED)
        self.answers, self.hook = open_web(self), open_web(self)
        self.sinks = {name: open_sink(self) for name in ("fluent", "syslog")}

    def live(self, rounds, kinds, agent_away_s=LONGEST_S, arguments=()):
        """All that happens; gives the checks of it, and the clients."""
        cluster = self.cluster_with_worker(servers=3, workers=2, arguments=arguments)
        sinks = {name: sink.port for name, sink in self.sinks.items()}
        life = Life(cluster.directory, self.answers.port, self.hook.port, sinks)
        leader = cluster.wait_leader()
        self.assertEqual(leader.call("PUT", "/v1/calendars/closed", {"dates": []}).status, 200)
        life.define(leader)
        clients = start_clients(cluster, self.chance.random())
        for _ in range(rounds):
            self.kill_some(cluster, kinds, agent_away_s)
        # The faults may have hit every run that these jobs depend on, and the checks need at least one of each.
        for child in ("merge", "repair"):
            cluster.wait_leader().wait_finished(child)
        eventually(lambda: any(parse_time(row["until"]) >= life.window[1]
                               for row in cluster.wait_leader().ledger("window")), "the last time of the job `window`")
        for client in (clients.giver, clients.canceler, clients.closer, clients.follower):
            client.end()
        clients.closer.set(False)
        leader = cluster.wait_leader()
        ended_at = time.time()
        for name in life.steps:
            self.assertEqual(leader.call("POST", f"/v1/jobs/{name}/toggle?disabled=true").status, 200)
        leader.call("POST", "/v1/jobs/replaced/cancel")  # It would last, without a successor.
        # A queued time gets its outcome in a log entry of its own, after the run that it waits for has ended.
        eventually(lambda: ("skipped", "queued") not in
                   [(row["outcome"], row["reason"]) for row in leader.get("/v1/jobs/queued/ledger")],
                   "no time is queued")
        eventually(lambda: not leader.get("/v1/busy"), "all runs end")
        checks = Checks(self, life, leader, promised_runs(clients), clients.watcher.lost, ended_at, bool(arguments))
        clients.watcher.end()
        eventually(lambda: not leader.get("/v1/notifications")["pending"], "all failures are notified")
        eventually(lambda: not life.processes(), "no process of a job is left")
        return checks, clients

    def test_every_run_has_the_life_that_its_job_says(self):
        checks, clients = self.live(
            ROUNDS, ["leader", "leader and successor", "leader and agent", "follower", "agent", "all"])
        self.check_runs(checks, clients)
        checks.check_limits()
        check_requests(checks, self.answers.take_all())
        check_followed(checks, clients.follower.followed)
        check_lines(checks)
        check_processed(checks, self.sinks)
        check_news(checks, self.hook.take_all())

    def test_runs_that_are_taken_for_lost_do_no_harm(self):
        checks, clients = self.live(max(ROUNDS // 3, 8), ["agent", "leader and agent"], 5, ["--lost-run-timeout=1s"])
        self.assertTrue(clients.watcher.lost)
        self.check_runs(checks, clients)

    def check_runs(self, checks, clients):
        checks.check_processes()
        checks.check_instants()
        checks.check_retries()
        checks.check_concurrency()
        checks.check_family()
        checks.check_days(clients.closer.changes)
        check_given(checks, clients.giver)
        check_canceled(checks, clients.canceler.canceled)
        check_events(checks, clients.watcher)

    def kill_some(self, cluster, kinds, agent_away_s):
        """One round."""
        chance, pause = self.chance, threading.Event()
        leader, agents = cluster.wait_leader(), [n for n in cluster.nodes.values() if not n.is_server]
        kind = chance.choice(kinds)
        victims = {"follower": cluster.followers()[:1], "agent": [chance.choice(agents)], "leader": [leader],
                   "leader and agent": [leader, chance.choice(agents)], "all": list(cluster.nodes.values())}
        pause.wait(chance.uniform(0, LONGEST_S))  # Any moment is as good as another.
        killed = victims.get(kind, [leader])
        for victim in killed:
            victim.kill()
        if kind == "leader and successor":
            killed.append(cluster.wait_successor(leader))
            pause.wait(chance.uniform(0, 0.2))  # While it takes over.
            killed[-1].kill()
        pause.wait(chance.uniform(0, agent_away_s if "agent" in kind else LONGEST_S))
        start_together(killed)
        leader = cluster.wait_leader()
        # Any server can lead next, and needs this agent while the other one is down.
        eventually(lambda: all(sum(m["Status"] == 1 for m in server.get("/v1/members")) == len(cluster.nodes)
                               for server in cluster.servers), "all members")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    arguments, rest = parser.parse_known_args()
    ROUNDS = arguments.rounds
    cases.main(rest)
