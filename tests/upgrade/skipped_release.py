"""A cluster of the release before the previous one is upgraded one server at a time, which is not supported.

The old and the new servers must refuse each other, so that only one side ever has a quorum. Run it with
tests/upgrade/run.
"""

import re

import cases
from cluster import ClusterTest, start_together
from fencing import job_names, recover, wait_fenced, wait_no_leader
from harness import eventually
from mixed_cluster import CURRENT, MixedCluster, Writer, manual_job
from releases import PREVIOUS_RELEASE
from stored_state import wait_same_rows
from versions import highest_cluster_version

PROCEDURE = f"upgrade the cluster to {PREVIOUS_RELEASE} first, or stop all nodes and upgrade them together"


class SkippedRelease(ClusterTest):
    cluster_class = MixedCluster

    def setUp(self):
        self.mixed = self.cluster(servers=3).start()
        self.leader, self.followers = self.mixed.wait_leader(), self.mixed.followers()
        eventually(lambda: (state := self.leader.get("/v1/cluster/version"))["cluster_version"]
                   == state["max_cluster_version"], "the cluster version rises")
        self.writer = Writer(self.mixed.servers)
        self.writer.start()
        self.addCleanup(self.writer.stop)

    def test_leader_first(self):
        self.check_upgrade(self.leader, *self.followers)

    def test_leader_last(self):
        self.check_upgrade(*self.followers, self.leader)

    def test_nothing_is_merged_from_a_fenced_server_until_it_is_upgraded(self):
        self.writer.stop()
        survivor, other = self.followers
        survivor.kill()
        self.leader.set_job("late")
        for server in (self.leader, other):
            server.kill()
        survivor.start_program(CURRENT)
        wait_no_leader([survivor])
        self.assertEqual(recover(survivor, "--yes").returncode, 0)
        start_together([self.leader])
        wait_fenced([self.leader])
        eventually(lambda: "upgrade it first" in recover(survivor, "merge", "late").stderr, "the merge is refused")
        self.assertNotIn("late", job_names(survivor))
        self.assertEqual(self.leader.stop(), 0)
        self.leader.program = CURRENT
        start_together([self.leader])
        eventually(lambda: recover(survivor, "merge", "late").returncode == 0, "the merge")
        self.assertIn("late", job_names(survivor))

    def check_upgrade(self, first, second, third):
        self.upgrade(first)
        first.wait_log(re.escape(PROCEDURE))
        self.assert_only_one_side_works([second, third], first)
        eventually(lambda: self.advice(first)[0].startswith("Upgrade them"), "the first advice is to upgrade")
        self.upgrade(second)
        second.wait_log(re.escape(PROCEDURE))
        self.assert_only_one_side_works([first, second], third)
        eventually(lambda: self.advice(first)[0].startswith("Upgrade it"), "the first advice is to upgrade")
        self.upgrade(third)
        leader = self.mixed.wait_leader()
        self.mixed.wait_voters({server.name for server in self.mixed.servers})
        eventually(lambda: leader.get("/v1/cluster/version")["cluster_version"] == highest_cluster_version(),
                   "the cluster version rises")
        self.writer.check(self, self.mixed.servers)
        wait_same_rows(self.mixed.servers)

    def advice(self, server):
        return [finding["next_step"] for finding in server.call("GET", "/v1/cluster/health").json["findings"]] or [""]

    def upgrade(self, server):
        self.assertEqual(server.stop(), 0, server.log())
        server.start_program(CURRENT)

    def assert_only_one_side_works(self, majority, alone):
        leader = self.mixed.wait_leader(majority)
        self.assertIn(leader, majority)
        name = f"hidden-from-{alone.name}"
        leader.set_job(name)
        written = len(self.writer.jobs)
        eventually(lambda: len(self.writer.jobs) > written + 10, "the majority accepts writes")
        self.assertEqual(alone.call("POST", "/v1/jobs", manual_job("second-history")).status, 503)
        self.assertEqual(alone.leader(), "")
        self.assertIn(alone.call("GET", f"/v1/jobs/{name}").status, (404, 503))


if __name__ == "__main__":
    cases.main()
