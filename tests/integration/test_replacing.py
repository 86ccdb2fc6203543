"""Servers that are rebuilt, replaced or renamed, and servers that meet a Dkron 4 cluster."""

import subprocess

import cases
from addresses import take_address
from cluster import ClusterTest
from harness import eventually


class Replacing(ClusterTest):
    def test_a_new_name_on_the_same_address_replaces_the_old_voter(self):
        cluster = self.cluster().start()
        old = cluster.followers()[0]
        old.kill()
        new = cluster.add("rebuilt", True, 3)
        new.ip = new.api_address = old.ip
        new.start()
        cluster.wait_voters({n.name for n in cluster.servers} - {old.name})
        cluster.wait_leader().wait_log("removing server by ID.*rebuilt has taken its address")

    @cases.takes(25)
    def test_a_failed_voter_is_removed_once_its_replacement_is_stable(self):
        cluster = self.cluster().start()
        leader, old = cluster.wait_leader(), cluster.followers()[0]
        old.kill()
        eventually(lambda: leader.members()[old.name]["statusText"] == "failed", "the failure is noticed")
        cluster.add("new", True, 3).start()
        cluster.wait_voters({n.name for n in cluster.servers} - {old.name})

    def test_a_rebuilt_server_that_expects_one_joins_the_existing_cluster(self):
        cluster = self.cluster(servers=1).start()
        cluster["server1"].set_job("kept")
        rebuilt = cluster.add("rebuilt", True, 1).start()
        cluster.wait_voters({"server1", "rebuilt"})
        self.assertEqual([job["name"] for job in rebuilt.get("/v1/jobs?consistent=true")], ["kept"])

    def test_a_server_without_a_name_takes_the_one_in_its_data_directory(self):
        cluster = self.cluster(servers=1).start()
        server = cluster["server1"]
        server.set_job("kept")
        server.stop()
        unnamed = [word for word in server.command() if not word.startswith("--node-name")]
        server.command = lambda: unnamed
        server.start()
        self.assertIs(cluster.wait_leader(), server)
        self.assertEqual(server.get("/v1/jobs/kept")["name"], "kept")


class Dkron4(ClusterTest):
    def start_dkron4_server(self, *arguments):
        """A Serf agent with the tags of a Dkron 4 server. Returns its address."""
        ip = take_address()
        tags = ["role=dkron", "region=global", "server=true", "expect=3", f"rpc_addr={ip}:6868"]
        serf = subprocess.Popen(["serf", "agent", "-node=old", f"-bind={ip}:8946", f"-rpc-addr={ip}:7373",
                                 *(f"-tag={tag}" for tag in tags), *arguments], stdout=subprocess.DEVNULL)
        self.addCleanup(serf.wait)
        self.addCleanup(serf.kill)
        return ip

    def test_a_server_without_a_cluster_leaves_and_says_what_to_do(self):
        ip = self.start_dkron4_server()
        new = self.cluster(servers=0).add("new", True, 3, [f"--retry-join={ip}:8946"])
        new.launch()
        self.assertEqual(new.wait_exit(), 1)
        self.assertRegex(new.log(), "server old runs Dkron 4, .* cannot be replaced one by one.*dkron import")

    def test_a_leader_warns_and_dispatches_nothing_to_it(self):
        server = self.cluster(servers=1).start()["server1"]
        self.assertEqual(server.members()["server1"]["Tags"]["bootstrap"], "1")
        self.start_dkron4_server(f"-join={server.ip}:8946")
        server.wait_log("A Dkron 4 server is in the gossip pool.*server=old")
        server.set_job("everywhere")
        server.run("everywhere")
        self.assertEqual([e["node_name"] for e in server.wait_finished("everywhere")], ["server1"])


if __name__ == "__main__":
    cases.main()
