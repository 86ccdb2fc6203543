"""Servers that fail during bootstrap, leave together, or are replaced, and servers that meet a Dkron 4 cluster."""

import json
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import cases
from addresses import take_address
from cluster import ClusterTest
from collector import Collector
from harness import eventually, run_dkron


class Bootstrap(ClusterTest):
    def test_the_others_elect_a_leader_when_the_first_server_is_killed_at_once(self):
        cluster = self.cluster()
        first, *others = cluster.servers
        for server in cluster.servers:
            server.launch()
        first.wait_log("Bootstrapped a new cluster")
        first.kill()
        for server in others:
            server.wait_up()
        cluster.wait_leader(others).set_job("kept")
        cluster.wait_voters({"server1", "server2", "server3"})
        first.start()
        eventually(lambda: first.call("GET", "/v1/jobs/kept").status == 200, "it has caught up")


class Leaving(ClusterTest):
    @staticmethod
    def leave_together(servers):
        """A server that refuses because it sees the others drain is asked again."""
        def leave(server):
            eventually(lambda: server.call("POST", "/v1/leave").status == 200, f"{server.name} agrees to leave")
        with ThreadPoolExecutor(len(servers)) as pool:
            list(pool.map(leave, servers))

    def test_servers_that_leave_together_keep_the_quorum(self):
        cluster = self.cluster(servers=5).start()
        leader, (dead, *leaving) = cluster.wait_leader(), cluster.followers()
        dead.kill()
        with ThreadPoolExecutor(len(leaving)) as pool:
            statuses = list(pool.map(lambda server: server.call("POST", "/v1/leave").status, leaving))
        accepted = [server for server, status in zip(leaving, statuses) if status == 200]
        self.assertTrue(accepted)
        removable = min(len(accepted), 2)
        eventually(lambda: sum(not s.is_running() for s in accepted) >= removable, "those that may leave have left")
        for server in filter(lambda s: s.is_running(), accepted):
            server.wait_log("Waiting until this server is safe to remove")
        self.assertEqual(sum(not s.is_running() for s in leaving), removable)
        leader.set_job("after")
        self.assertEqual(leader.leader(), leader.name)

    def test_all_servers_of_a_healthy_cluster_can_leave_together(self):
        cluster = self.cluster().start()
        self.leave_together(cluster.servers)
        self.assertEqual([server.wait_exit() for server in cluster.servers], [0, 0, 0])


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


class Dkron4Rpc(Collector):
    """Responds to RaftGetConfiguration with the fields that Dkron 4 sends."""

    def respond(self, request):
        def text(number, value):
            return bytes([number << 3 | 2, len(value)]) + value
        is_leader, is_voter = b"\x20\x01", b"\x28\x01"
        return b"".join(text(1, text(1, name) + text(2, name) + text(3, name + b":6868") + state + is_voter)
                        for name, state in ((b"old1", is_leader), (b"old2", b""), (b"old3", b"")))


class Dkron4(ClusterTest):
    def start_dkron4_server(self, *arguments):
        """A Serf agent with the tags of a Dkron 4 server. Returns its address."""
        ip = take_address()
        tags = ["role=dkron", "region=global", "server=true", "expect=3", f"rpc_addr={ip}:6868"]
        self.serf_log = self.enterContext(tempfile.NamedTemporaryFile("a+"))
        serf = subprocess.Popen(["serf", "agent", "-node=old", f"-bind={ip}:8946", f"-rpc-addr={ip}:7373",
                                 *(f"-tag={tag}" for tag in tags), *arguments], stdout=self.serf_log)
        self.addCleanup(serf.wait)
        self.addCleanup(serf.kill)
        return ip

    def assert_leaves_unseen(self, new, serf_ip):
        self.assertEqual(new.wait_exit(), 1)
        self.assertRegex(new.log(), "server old runs Dkron 4, .* cannot be replaced one by one.*dkron import")
        members = subprocess.check_output(["serf", "members", f"-rpc-addr={serf_ip}:7373", "-format=json", "-name=new"])
        tags = json.loads(members)["members"][0]["tags"]
        self.assertEqual((tags["server"], tags.get("region")), ("pending:global", None))
        with open(self.serf_log.name) as file:
            log = file.read()
        self.assertIn("EventMemberJoin: new", log)
        self.assertNotIn("EventMemberUpdate", log)  # So these are the only tags that Serf has seen.

    def test_a_server_without_a_cluster_leaves_and_says_what_to_do(self):
        ip = self.start_dkron4_server()
        new = self.cluster(servers=0).add("new", True, 3, [f"--retry-join={ip}:8946"])
        for _ in range(2):  # As systemd restarts it.
            self.assert_leaves_unseen(new.launch(), ip)

    def test_a_server_without_a_cluster_leaves_when_dkron4_joins_it_later(self):
        new = self.cluster(servers=0).add("new", True, 3).start()
        self.assertEqual(new.members()["new"]["Tags"]["server"], "true")
        self.assert_leaves_unseen(new, self.start_dkron4_server(f"-join={new.ip}:8946"))

    def serf_tags(self, serf_ip, name):
        result = subprocess.run(["serf", "members", f"-rpc-addr={serf_ip}:7373", "-format=json", f"-name={name}"],
                                capture_output=True, check=False)
        members = json.loads(result.stdout)["members"] if result.returncode == 0 else None
        return members[0]["tags"] if members else {}

    def test_a_server_with_a_cluster_never_looks_like_a_dkron4_server(self):
        """Dkron 4 makes a member a voter if it has server=true and a port."""
        observer = self.start_dkron4_server("-node=observer", "-tag=role=other")
        old = self.start_dkron4_server()
        eventually(lambda: self.serf_tags(observer, "observer") and self.serf_tags(old, "old"), "Serf has started")
        new = self.cluster(servers=0).add("new", True, 1, [f"--join={observer}:8946"]).start()
        eventually(lambda: "cluster_id" in self.serf_tags(observer, "new"), "it has a cluster")
        self.assertNotIn("port", self.serf_tags(observer, "new"))
        for flag in ("--join", "--retry-join"):
            new.stop()
            new.arguments = [word for word in new.arguments if "join=" not in word] + [f"{flag}={old}:8946"]
            new.start().wait_log("Received event.*member=old")
            eventually(lambda: self.serf_tags(old, "new").get("server") == "pending:global", "it gets no runs")
            self.assertNotIn("port", self.serf_tags(old, "new"))
            self.assertEqual(new.members()["new"]["Tags"]["port"], "6868")

    def test_list_peers_does_not_call_its_servers_unreachable(self):
        old = Dkron4Rpc()
        self.addCleanup(old.close)
        result = run_dkron("raft", "list-peers", "--rpc-addr", old.address)
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertRegex(result.stdout, r"old1 +old1 +old1:6868 +leader +true")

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
