"""Rolling upgrades of three servers and an agent from the previous release, under load. See tests/upgrade/run."""

import re
import shutil
import unittest

import cases
from changed_defaults import ChangedAccess, ChangedDefaults  # noqa: F401 (their cases run with those of this file)
from changed_settings import ChangedSettings  # noqa: F401 (its cases run with those of this file)
from cluster import ClusterTest
from harness import eventually
from hooks import Hook, wait_queue
from mixed_cluster import CURRENT, DATES, RELEASE, RELEASED, LongRun, MixedCluster, Writer, manual_job
from mixed_writes import MixedWrites  # noqa: F401 (its cases run with those of this file)
from network import enter_new_network, ip, own_namespace
from releases import CLUSTER_VERSIONS
from secured import checked_dkron
from ticking import Ticking
from versions import highest_cluster_version


def enter_own_network():
    """The nodes of ChangedSettings use their default addresses."""
    enter_new_network()
    ip("link", "set", "lo", "up")


own_namespace()
enter_own_network()
RELEASED_VERSION, CURRENT_VERSION = CLUSTER_VERSIONS[RELEASE], highest_cluster_version()
HOLD = f"--max-cluster-version={RELEASED_VERSION}"
# Runs of an every-second job that take longer than the leader needs to raise the cluster version.
TICKS_TO_RAISE = 4


def is_available(member):
    return member and member["statusText"] == "alive" and "draining" not in member["Tags"]


class RollingUpgrade(ClusterTest):
    cluster_class = MixedCluster
    maxDiff = None

    def setUp(self):
        self.mixed = self.cluster(servers=3, agents=1).start()
        self.nodes = list(self.mixed.nodes.values())
        self.agent = self.mixed["agent1"]
        self.wait_members()
        self.leader = self.mixed.wait_leader()
        self.followers = self.mixed.followers()
        for node in self.nodes:
            self.leader.set_job(f"on-{node.name}", tags={"node": node.name})
        self.long_runs = [LongRun(self.mixed, node) for node in self.nodes]
        self.ticking = Ticking(self, self.mixed, 3)
        self.writer = Writer(self.mixed.servers)
        self.writer.start()
        self.addCleanup(self.writer.stop)
        self.ticking.wait_new(2)

    def wait_members(self):
        eventually(lambda: all(is_available(server.members().get(node.name))
                               for server in self.mixed.servers for node in self.nodes), "all nodes are alive")

    def restart(self, node, program, *flags):
        self.assertEqual(node.stop(), 0, node.log())
        self.rejoin(node, program, *flags)

    def rejoin(self, node, program, *flags):
        node.start_program(program, *flags)
        self.mixed.wait_leader()
        self.wait_members()
        self.mixed.wait_voters({server.name for server in self.mixed.servers})
        self.ticking.wait_new(2)

    def switch(self, node, program, *flags):
        self.restart(node, program, *flags)
        self.check_requests()

    def make_leader(self, server):
        if self.mixed.wait_leader() is server:
            return
        result = server.dkron("raft", "transfer-leadership", "--to", server.name)
        self.assertEqual(result.returncode, 0, result.stderr)
        eventually(lambda: self.mixed.wait_leader() is server, f"{server.name} leads")

    def request(self, server, method, path, body=None, status=200):
        answer = server.call(method, path, body)
        self.assertEqual(answer.status, status, f"{method} {path} at {server.name}: {answer.text}")
        return answer

    def set_paused(self, server, paused):
        self.request(server, "POST", "/v1/pause" if paused else "/v1/unpause")
        self.wait_paused(paused)

    def wait_paused(self, paused):
        eventually(lambda: all(server.get("/v1/pause") == {"paused": paused} for server in self.mixed.servers),
                   f"paused is {paused} on all servers")

    def check_requests(self):
        """Each server accepts writes, and the leader can run a job on each node."""
        leader = self.mixed.wait_leader()
        for server in self.mixed.servers:
            self.set_paused(server, True)
            self.assertIn("paused", self.request(leader, "POST", "/v1/jobs", manual_job("probe"), 503).text)
            self.set_paused(server, False)
            self.request(server, "PUT", "/v1/calendars/probe", {"dates": DATES})
            server.set_job("probe", schedule="0 0 0 * * *", disabled=True, not_on=["probe"])
            self.assertEqual(leader.get("/v1/jobs/probe?consistent=true")["not_on"], ["probe"])
            self.request(server, "DELETE", "/v1/calendars/probe", status=409)
            self.request(server, "DELETE", "/v1/jobs/probe")
            self.request(server, "DELETE", "/v1/calendars/probe")
            self.request(leader, "GET", "/v1/calendars/probe", status=404)
        for node, server in zip(self.nodes, self.mixed.followers() * 2):
            name = f"on-{node.name}"
            before = len(leader.finished(name))
            server.run(name, wait=False)
            runs = leader.wait_finished(name, before + 1)
            self.assertEqual({(e["node_name"], e["success"]) for e in runs}, {(node.name, True)})

    def assert_version(self, version):
        self.assertTrue(self.mixed.upgraded_servers)
        for server in self.mixed.upgraded_servers:
            self.assertEqual(server.get("/v1/cluster/version")["cluster_version"], version, server.name)

    def assert_version_is_held(self):
        self.ticking.wait_new(TICKS_TO_RAISE)
        self.assert_version(RELEASED_VERSION)

    def wait_version_rises(self):
        gauge = re.compile(rf"^dkron_cluster_version(\{{.*\}})? {CURRENT_VERSION}$", re.MULTILINE)
        for server in self.mixed.servers:
            eventually(lambda: gauge.search(server.call("GET", "/metrics").text), f"the version rises at {server.name}")
        self.assert_version(CURRENT_VERSION)
        nodes = self.mixed.wait_leader().get("/v1/cluster/version")["nodes"]
        self.assertEqual({n["name"]: (n["server"], n["alive"], n["max_cluster_version"]) for n in nodes},
                         {n.name: (n.is_server, True, CURRENT_VERSION if n.program == CURRENT else RELEASED_VERSION)
                          for n in self.nodes})

    def assert_refused(self, old):
        """`old` runs the released program. It receives nothing, and the other servers keep working."""
        servers = self.mixed.upgraded_servers
        for server in servers:
            eventually(lambda: server.members().get(old.name, {}).get("statusText") == "refused",
                       f"{server.name} refuses {old.name}")
            self.assertIn("cluster version", server.members()[old.name]["refused"])
            server.wait_log(rf"Rejected server.*{old.name}")
        name = f"hidden-from-{old.process.pid}"
        self.mixed.wait_leader(servers).set_job(name)
        self.ticking.wait_new(TICKS_TO_RAISE)
        self.assertTrue(old.is_running(), old.log())
        self.assertEqual(old.leader(), "")
        self.assertIn(old.call("GET", f"/v1/jobs/{name}").status, (404, 503))
        self.assert_version(CURRENT_VERSION)

    def finish_long_runs(self):
        while self.long_runs:
            self.long_runs.pop().finish(self, self.mixed.wait_leader())

    def assert_nothing_is_lost(self):
        self.finish_long_runs()
        self.writer.check(self, [server for server in self.mixed.servers if server.is_running()])
        self.ticking.end_and_check(self.mixed.wait_leader())

    def test_leader_first_with_a_rollback(self):
        self.switch(self.leader, CURRENT)
        self.make_leader(self.leader)
        self.check_requests()
        self.assert_version_is_held()

        self.set_paused(self.leader, True)
        self.restart(self.leader, RELEASED)
        self.wait_paused(True)
        self.make_leader(self.leader)
        self.check_requests()

        for server in (self.leader, self.followers[0]):
            self.switch(server, CURRENT)
        self.make_leader(self.leader)
        self.assert_version_is_held()
        self.switch(self.followers[1], CURRENT)
        self.wait_version_rises()  # The agent does not count.
        self.check_requests()
        self.switch(self.agent, CURRENT)
        self.assert_nothing_is_lost()

    def test_leader_last(self):
        for node in (self.agent, *self.followers):
            self.switch(node, CURRENT)
        self.assertIs(self.mixed.wait_leader(), self.leader)
        self.assert_version_is_held()
        self.switch(self.leader, CURRENT)
        self.wait_version_rises()
        self.check_requests()
        self.assert_nothing_is_lost()

    def test_one_server_holds_the_version_so_that_another_can_go_back(self):
        holder, other = self.followers
        self.restart(holder, CURRENT, HOLD)
        for node in (other, self.leader, self.agent):
            self.restart(node, CURRENT)
        self.make_leader(other)
        self.assert_version_is_held()
        for node in (other, self.agent):
            self.switch(node, RELEASED)
        for node in (other, self.agent):
            self.restart(node, CURRENT)
        self.assert_version(RELEASED_VERSION)
        self.switch(holder, CURRENT)
        self.wait_version_rises()
        self.assert_nothing_is_lost()

    @unittest.skipIf(RELEASED_VERSION == CURRENT_VERSION, "the release supports the current cluster version")
    def test_released_servers_are_refused_after_the_version_has_risen(self):
        self.finish_long_runs()
        returning = self.followers[0]
        data, old_data, new_data = (returning.directory / name for name in ("data", "old-data", "new-data"))
        self.assertEqual(returning.stop(), 0)
        shutil.copytree(data, old_data)
        self.rejoin(returning, CURRENT)
        for node in (self.followers[1], self.leader, self.agent):
            self.restart(node, CURRENT)
        self.wait_version_rises()

        self.assertEqual(returning.stop(), 0)
        returning.program = RELEASED
        self.assertEqual(returning.launch().wait_exit(), 1)
        self.assertIn(f"cluster version {CURRENT_VERSION}", returning.log())
        self.rejoin(returning, CURRENT)

        self.assertEqual(returning.stop(), 0)
        data.rename(new_data)
        old_data.rename(data)
        self.assert_refused(returning.start_program(RELEASED))
        self.assertEqual(returning.stop(), 0)
        data.rename(old_data)
        new_data.rename(data)
        self.rejoin(returning, CURRENT)
        self.check_requests()

        empty = self.mixed.add("server4", True).start()
        self.assert_refused(empty)
        self.assertEqual(sorted(self.leader.peers()), ["server1", "server2", "server3"])
        self.assertEqual(empty.stop(), 0)
        self.nodes.append(empty)
        self.rejoin(empty, CURRENT)
        self.assert_nothing_is_lost()


class MixedAlerts(ClusterTest):
    cluster_class = MixedCluster

    def test_each_failure_is_reported_once_and_outlives_its_leader_after_the_upgrade(self):
        hook = Hook(self)
        mixed = self.cluster(servers=3, agents=1, arguments=hook.flags).start()
        names = []

        def fail_under(server):
            mixed.wait_voters({one.name for one in mixed.servers})
            eventually(lambda: is_available(mixed.wait_leader().members().get(server.name)), "its restart is known")
            if mixed.wait_leader() is not server:
                result = server.dkron("raft", "transfer-leadership", "--to", server.name)
                self.assertEqual(result.returncode, 0, result.stderr)
            eventually(lambda: mixed.wait_leader() is server and "agent1" in server.members(), f"{server.name} leads")
            names.append(f"failure-{len(names)}")
            server.set_job(names[-1], "false", tags={"node": "agent1"})
            server.run(names[-1])
            eventually(lambda: names[-1] in [request.message["job"] for request in hook.requests], "the first try")

        for server in mixed.servers:
            fail_under(server)
            self.assertEqual(server.stop(), 0)
            fail_under(server.start_program(CURRENT))
        eventually(lambda: server.get("/v1/cluster/version")["cluster_version"] == CURRENT_VERSION, "the version rises")
        wait_queue(server)
        hook.status = 503
        fail_under(server)
        server.kill()
        hook.status = 200
        hook.wait("failure", names[-1])
        wait_queue(mixed.wait_successor(server))
        accepted = [request for request in hook.requests if request.status == 200]
        # A leader that stops before it has recorded a delivery leaves it to the next, which must use the same ID.
        self.assertNotIn(None, [request.id for request in accepted])
        accepted = {request.id: request for request in accepted}.values()
        self.assertEqual([request.message["job"] for request in accepted], names)


class MixedRecovery(ClusterTest):
    cluster_class = MixedCluster

    def test_released_servers_join_and_lead_a_cluster_that_this_build_recovered(self):
        mixed = self.cluster(servers=3).start()
        survivor, others = mixed.wait_leader(), mixed.followers()
        survivor.set_job("fenced", "printenv DKRON_FENCE", tags={"node": survivor.name})
        survivor.run("fenced")
        for server in mixed.servers:
            server.kill()
        data, plan = survivor.directory / "data", survivor.directory / "plan.json"
        checked_dkron("recover", "plan", data, "--force", "--out", plan)
        checked_dkron("recover", "apply", "--plan", plan, "--data-dir", data)
        survivor.start_program(CURRENT, HOLD)
        for server in others:
            shutil.rmtree(server.directory / "data")
            server.start_program(RELEASED)
        mixed.wait_voters({server.name for server in mixed.servers})
        result = survivor.dkron("raft", "transfer-leadership", "--to", others[0].name)
        self.assertEqual(result.returncode, 0, result.stderr)
        eventually(lambda: mixed.wait_leader() is others[0], "a released server leads")

        others[0].run("fenced", wait=False)

        before, after = sorted(int(run["output"]) for run in others[0].wait_finished("fenced", 2))
        self.assertGreater(after, before + 2**32)


if __name__ == "__main__":
    cases.main(prepare=enter_own_network)
