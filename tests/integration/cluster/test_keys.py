"""Rotating the gossip key of a cluster at work, by the commands that an operator would type."""

import json
import re

import cases
from cluster import ClusterTest
from credentials import key
from harness import eventually, run_dkron
from ticking import Ticking, Writers, check_writes

JOBS = 3


OLD, NEW = key("a"), key("b")


def keys(node, *arguments):
    return run_dkron("keys", *arguments, f"--api-addr={node.address}", deadline_s=60)


def losses(cluster):
    """What any node has logged of members that did not answer."""
    return [line for node in cluster.nodes.values() for line in node.lines
            if re.search("member-failed|Marking member as failed|Marking run as lost", line)]


class Keys(ClusterTest):
    def change(self, node, action, value, members=4):
        done = keys(node, action, value)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(f"Members: {members}, responses: {members}, errors: 0", done.stdout)

    def all_members(self, cluster):
        """Every server sees every node alive."""
        names = {n.name for n in cluster.nodes.values() if n.is_running()}
        for node in cluster.servers:
            eventually(lambda n=node: {m["Name"] for m in n.members().values() if m["Status"] == 1} == names,
                       f"{node.name} sees all of {sorted(names)}")

    def test_the_key_of_a_cluster_at_work_is_rotated(self):
        cluster = self.cluster_with_worker(servers=3, arguments=[f"--encrypt={OLD}"])
        self.all_members(cluster)
        ticking = Ticking(self, cluster, JOBS)
        writers = Writers(cluster)
        writers.start()
        ticking.wait_new(2)

        one, another = cluster.servers[:2]
        self.change(one, "install", NEW)
        ticking.wait_new(2)
        self.change(another, "use", NEW)  # Any server will do.
        ticking.wait_new(2)
        self.change(one, "remove", OLD)
        ticking.wait_new(2)
        for node in cluster.servers:
            report = json.loads(keys(node, "list", "--format=json").stdout)
            self.assertEqual((report["keys"], report["primary_keys"]), ({NEW: 4}, {NEW: 4}))
        self.all_members(cluster)
        self.assertEqual(losses(cluster), [])
        leader = cluster.wait_leader()
        check_writes(self, leader, writers.end(), least=20)
        ticking.end_and_check(leader)

        self.old_key_is_refused(cluster)
        self.restarted_nodes_come_back(cluster)
        leader = cluster.wait_leader()
        leader.set_job("after", tags={"kind": "worker:1"})
        leader.run("after")
        self.assertTrue(leader.wait_finished("after")[0]["success"])

    def old_key_is_refused(self, cluster):
        """A newcomer with the old key finds nobody; with the new one it is a member."""
        late = cluster.add("late", False)
        late.start()
        late.wait_log("Join LAN failed: .*check that both nodes use the same encryption key")
        joined = [n for n in cluster.servers
                  if re.search("Rejected connection: cannot read its message.*no installed keys", "\n".join(n.lines))]
        self.assertNotEqual(joined, [], "a server says why")
        self.assertNotIn("late", cluster["server1"].members())
        late.stop()
        late.arguments.remove(f"--encrypt={OLD}")
        late.arguments.append(f"--encrypt={NEW}")
        late.start()
        self.all_members(cluster)
        late.stop()

    def restarted_nodes_come_back(self, cluster):
        """Though their command lines still name the old key."""
        for node in (cluster.followers()[0], cluster["agent1"]):
            self.assertEqual(node.stop(), 0)
            node.start()
            node.wait_log("The configured encryption key is out of date.*keyring.json")
            self.all_members(cluster)


if __name__ == "__main__":
    cases.main()
