"""Changes of credentials make all servers sync at once, which must not delay Raft."""

import os

import cases
from managed import ManagedTest


class Removals(ManagedTest):
    def test_removing_nodes_causes_no_election_among_seven_servers(self):
        cluster = self.managed(servers=7)
        leader = cluster.wait_leader()
        losses = leader.log().count("leadership lost")
        for number in range(int(os.environ.get("ROUNDS", 1))):
            agent = cluster.add(f"removed{number}", False)
            self.addCleanup(agent.close)
            agent.join(leader.join_token("--agent")).start()
            leader.wait_log(f"event=member-join member={agent.name}")
            leader.cli("node", "remove", agent.name)
            agent.wait_exit()
            del cluster.nodes[agent.name]
        self.assertEqual(leader.log().count("leadership lost"), losses)


if __name__ == "__main__":
    cases.main()
