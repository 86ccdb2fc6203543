"""Three servers that a release left at different indexes are upgraded together: fixtures/*/killed.

By default, only the case for ONE_RELEASE runs. With --all, as in `./dev test upgrade`, every release is started in
every order, with its leader killed at each moment.
"""

import itertools
import re
import sys
import time

import cases
from cluster import ClusterTest
from harness import DEADLINE_S, eventually, run_dkron
from killed_fixture import (FLUSHED, LAST_CHILD, LAST_PARENT, PIPELINE, SERVERS, TAIL, UNACKNOWLEDGED_JOB, UNCOMMITTED,
                            WORKER, inspect, read_runs, unpack_killed)
from managed import succeed
from releases import CLUSTER_VERSIONS, PREVIOUS_RELEASE
from stored_state import FIXTURES, load, wait_same_rows
from versions import highest_cluster_version

# Its pipelines have other apply rules than today's.
ONE_RELEASE = "1.1.0"
CONVERTED = re.compile(rf"Raised the cluster version.* cluster_version={CLUSTER_VERSIONS[PREVIOUS_RELEASE]}\b")


def is_elected(server):
    return (server.ready() or {}).get("raft_state") == "leader"


def has_logged_conversion(server):
    return any(map(CONVERTED.search, server.lines[:]))


def has_converted(server):
    return has_logged_conversion(server) and is_elected(server)


def catch(condition, servers):
    """Unlike eventually(), it polls without a growing pause, because the moment is brief."""
    end = time.monotonic() + DEADLINE_S
    while time.monotonic() < end:
        for server in servers:
            if condition(server):
                return server
        with servers[0].changed:
            servers[0].changed.wait(0.002)
    return eventually(lambda: None, f"a server {condition.__name__}", 0)


class KilledTest(ClusterTest):
    maxDiff = None

    def open(self, release):
        """Only a new agent runs jobs, so that no run is lost with a leader."""
        folder = FIXTURES / release / "killed"
        self.recorded = load(folder / "state.json")
        self.nodes = self.cluster(servers=0)
        unpack_killed(folder, self.nodes)
        self.agent = self.nodes.add("agent", False, arguments=[WORKER])

    def start_first(self, server):
        self.agent.start()
        server.start()
        eventually(lambda: self.agent.name in server.members(), "the agent has joined")

    def check_tails(self, release):
        self.open(release)
        flushed, tail, uncommitted = (inspect(self.nodes[name]) for name in SERVERS)
        self.assertLess(flushed["last_index"] - flushed["applied_index"], 10)  # What arrived while it stopped.
        indexes = [tail["applied_index"], uncommitted["applied_index"], flushed["applied_index"], tail["last_index"],
                   uncommitted["last_index"]]
        self.assertEqual(indexes, sorted(set(indexes)))
        self.assertGreater(tail["last_index"] - tail["applied_index"], 200)

    def check_start(self, release, order, moment):
        self.open(release)
        first, second, third = (self.nodes[name] for name in order)
        self.start_first(first)
        second.start()
        leader = catch(moment, [first, second])
        leader.kill()
        print(f"killed {leader.name} {'after' if has_logged_conversion(leader) else 'before'} the conversion")
        third.start()
        self.nodes.wait_leader()
        leader.start()
        self.check_nothing_is_lost_or_repeated()

    def check_recovery(self, release):
        """The plan keeps the longest log, with its uncommitted tail."""
        self.open(release)
        plan = self.nodes.directory / "plan.json"
        directories = [self.nodes[name].directory / "data" for name in SERVERS]
        succeed(run_dkron("recover", "plan", *directories, "--force", "--out", plan))
        self.assertEqual(load(plan)["chosen"]["node"], UNCOMMITTED)
        for directory in directories:
            succeed(run_dkron("recover", "apply", "--plan", plan, "--data-dir", directory))
        for name in (FLUSHED, TAIL):
            self.nodes[name].start()
        self.start_first(self.nodes[UNCOMMITTED])
        self.nodes.wait_voters(set(SERVERS))
        self.check_nothing_is_lost_or_repeated()

    def check_nothing_is_lost_or_repeated(self):
        leader = self.nodes.wait_leader()
        eventually(lambda: leader.get("/v1/cluster/version")["cluster_version"] == highest_cluster_version(),
                   "the cluster version rises")
        leader.wait_finished(LAST_CHILD)
        leader.run(PIPELINE[0])
        leader.wait_finished(PIPELINE[-1], len(self.recorded["runs"][PIPELINE[-1]]) + 1)
        eventually(lambda: not leader.get("/v1/busy"), "all runs end")
        wait_same_rows(self.nodes.servers)

        runs = read_runs(leader)
        self.assertEqual(runs.pop(UNACKNOWLEDGED_JOB, []), [])
        self.assertEqual(runs.keys(), self.recorded["runs"].keys())
        added = {}
        for name, recorded in self.recorded["runs"].items():
            self.assertEqual(runs[name][:len(recorded)], recorded, name)
            if later := [run[1:] for run in runs[name][len(recorded):]]:
                added[name] = later
        self.assertEqual(added, {LAST_PARENT: [[UNCOMMITTED, True, f"{LAST_PARENT}\n"]],
                                 **{name: [[self.agent.name, True, f"{name}\n"]] for name in (LAST_CHILD, *PIPELINE)}})
        self.assertEqual({file.parent.name: file.read_text().split() for file in self.nodes.directory.glob("*/ran")},
                         {self.agent.name: [LAST_CHILD, *PIPELINE]})
        self.assertEqual([calendar["name"] for calendar in leader.get("/v1/calendars")], self.recorded["calendars"])


def make_cases(release):
    """A class with a case for each order and moment. The previous release needs no conversion."""
    methods = {"test_the_tails_differ": lambda self: self.check_tails(release),
               "test_offline_recovery": lambda self: self.check_recovery(release)}
    moments = [is_elected] if release == PREVIOUS_RELEASE else [is_elected, has_converted]
    for order, moment in itertools.product(itertools.permutations(SERVERS), moments):
        name = f"test_{'_'.join(order)}_with_a_kill_when_the_leader_{moment.__name__}"
        methods[name] = lambda self, order=order, moment=moment: self.check_start(release, order, moment)
    return type(class_name(release), (KilledTest,), methods)


def class_name(release):
    return "Killed" + release.replace(".", "")


globals().update({class_name(release): make_cases(release) for release in CLUSTER_VERSIONS})

if __name__ == "__main__":
    ONE_CASE = f"{class_name(ONE_RELEASE)}.test_flushed_uncommitted_tail_with_a_kill_when_the_leader_has_converted"
    cases.main([] if sys.argv[1:] == ["--all"] else sys.argv[1:] or [ONE_CASE])
