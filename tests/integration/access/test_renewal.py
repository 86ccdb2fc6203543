"""Certificates renew and keys rotate on running clusters, through outages and crashes."""

import time

import cases
from cluster import start_together
from fencing import wait_no_leader
from harness import eventually, sized
from managed import KINDS, WORKER, ManagedTest, wait_until
from secured import Secured, checked_dkron
from ticking import Ticking

ROUNDS = sized(1, 10)
STAGES = ("prepared", "installed", "active", "complete")


class Renewal(ManagedTest):
    @cases.takes(70)
    def test_five_nodes_miss_nothing_over_three_lifetimes_and_all_rotations(self):
        cluster = self.managed(servers=3, agents=2, lifetime_s=20)
        ticking = Ticking(self, cluster, 2)
        leader = cluster.wait_leader()
        leader.set_job("long", f"sleep {60 * ROUNDS}", tags={"kind": "worker"})
        leader.run("long", wait=False)
        for kind, server in list(zip(KINDS, cluster.servers)) * ROUNDS:
            began, before = time.time(), server.get("/v1/credentials")["keys"][kind]["id"]
            server.cli("rotate", kind)
            self.assertNotEqual(server.get("/v1/credentials")["keys"][kind]["id"], before)
            wait_until(began + 20)
        self.assert_all_ran(ticking, cluster.wait_leader())
        self.assertEqual([run["success"] for run in leader.wait_finished("long", 2)], [True, True])
        cluster.wait_working(cluster.agents)
        for node in cluster.nodes.values():
            self.assertGreaterEqual(node.renewals(), 4, node.log())
            self.assertEqual(node.authority.read_text().count("BEGIN CERTIFICATE"), 1)

    @cases.takes(25)
    def test_renewal_needs_no_leader(self):
        cluster = self.managed(servers=2, agents=1, lifetime_s=12)
        lost, *rest = cluster.nodes.values()
        lost.kill()
        wait_no_leader(rest[:1])
        wait_until(max(node.expiry() for node in cluster.nodes.values()))
        for node in rest:
            self.assertGreater(node.expiry(), time.time(), node.log())
        lost.start()
        cluster.wait_working(cluster.agents)

    @cases.takes(25)
    def test_a_cluster_that_was_off_for_longer_than_the_lifetime_starts_by_itself(self):
        cluster = self.managed(servers=3, agents=1, lifetime_s=12)
        for node in cluster.nodes.values():
            node.kill()
        wait_until(time.time() + 13)
        cluster.start()
        cluster.wait_working(cluster.agents)

    @cases.takes(25)
    def test_an_expired_agent_rejoins_with_its_journal(self):
        # A stall of a quarter of the lifetime would count as a downtime, and forgive the expiry.
        cluster = self.managed(agents=1, lifetime_s=20)
        server, agent = cluster.nodes.values()
        journal = server.members()[agent.name]["Tags"]["dkron:run_journal"]
        agent.kill()
        wait_until(agent.expiry())
        agent.start().wait_log("certificate expired.*dkron join")
        agent.kill()
        agent.join(server.join_token("--agent", WORKER)).start()
        cluster.wait_working([agent])
        self.assertEqual(server.members()[agent.name]["Tags"]["dkron:run_journal"], journal)


class Rotation(ManagedTest):
    def kill_at_each_stage(self, choose_victims):
        cluster = self.managed(servers=3, agents=1)
        for stage in STAGES * ROUNDS:
            leader, victims = cluster.wait_leader(), choose_victims(cluster)
            ids = cluster.start_rotations(leader, "?prepare=true" * (stage == "prepared"))
            eventually(lambda: leader.get("/v1/credentials")["keys"]["ca"]["stage"] in STAGES[STAGES.index(stage):],
                       f"the stage {stage}")
            for node in victims:
                node.kill()
            start_together(victims)
            if stage == "prepared":
                cluster.wait_leader()
                self.assertEqual(cluster.start_rotations(leader), ids)
            cluster.wait_rotated(ids)
            cluster.wait_working(cluster.agents)

    @cases.takes(35)
    def test_the_leader_is_killed_at_each_stage(self):
        self.kill_at_each_stage(lambda cluster: [cluster.wait_leader()])

    @cases.takes(30)
    def test_a_follower_and_an_agent_are_killed_at_each_stage(self):
        self.kill_at_each_stage(lambda cluster: [cluster.followers()[0], *cluster.agents])

    def test_an_absent_agent_and_an_earlier_token_work_after_two_rotations(self):
        cluster = self.managed(agents=1)
        server, agent = cluster.nodes.values()
        token = server.join_token("--agent", WORKER)
        agent.kill()
        cluster.rotate_all()
        cluster.rotate_all()
        start_together([agent, cluster.add("late", False).join(token)])
        cluster.wait_working(cluster.agents)


class Adoption(ManagedTest):
    @cases.takes(40)
    def test_a_cluster_with_manual_certificates_adopts_renewal_under_load(self):
        cluster = self.cluster(servers=3, agents=2)
        secured, key_file = Secured(cluster), cluster.directory / "secrets.key"
        key_file.touch(0o600)
        key_file.write_text(checked_dkron("keygen"))
        for node in cluster.nodes.values():
            node.authority = secured.authority
            node.arguments.append(f"--secrets-key-file={key_file}" if node.is_server else WORKER)
        secured.start()
        cluster.token = secured.admin.token
        cluster.add_probe()
        ticking = Ticking(self, cluster, 1)
        cluster["server1"].arguments.append(f"--ca-key-file={secured.directory}/dkron-ca-key.pem")
        for node in cluster.nodes.values():
            self.assertEqual(node.stop(), 0)
            node.arguments.append(f"--credentials-dir={node.credentials}")
            node.authority = node.credentials / "ca.pem"
            node.start()
            cluster.wait_voters({server.name for server in cluster.servers})
            cluster.wait_working(cluster.agents)
        leader = cluster.wait_leader()
        eventually(lambda: leader.registered() == set(cluster.nodes), "all nodes are registered")
        eventually(lambda: "manual certificates" in leader.call("GET", "/v1/cluster/health").text, "status warns")
        cluster.add("new", False).join(cluster["server3"].join_token("--agent", WORKER)).start()
        cluster.rotate_all()
        cluster.wait_working(cluster.agents)
        self.assert_all_ran(ticking, cluster.wait_leader())


if __name__ == "__main__":
    cases.main()
