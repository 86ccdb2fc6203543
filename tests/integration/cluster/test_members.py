"""Membership from outside: agents that join, refuse, remember and rotate keys, over real sockets."""

import base64
import hashlib
import json
import re
import shutil
import socket
import subprocess
import unittest

import cases
from cluster import ClusterTest
from harness import BINARY, Server, eventually


def key(letter):
    return base64.b64encode(letter.encode() * 16).decode()


def packed(value):
    """What a hostile datagram needs of msgpack."""
    if isinstance(value, int):
        return b"\xce" + value.to_bytes(4, "big")
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(packed(x) for pair in value.items() for x in pair)
    value = value.encode() if isinstance(value, str) else value
    return b"\xda" + len(value).to_bytes(2, "big") + value


def send_alive(to, name, tags):
    """Tells a node of a member that is none."""
    message = {"Incarnation": 1, "Node": name, "Addr": bytes([127, 0, 0, 1]), "Port": 9,
               "Meta": b"\xff" + packed(tags), "Vsn": bytes([1, 5, 2, 2, 5, 4])}
    host, port = to.rsplit(":", 1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.sendto(b"\x04" + packed(message), (host, int(port)))


class Member(Server):
    """A server that knows its gossip address."""

    def start(self):
        super().start()
        self.gossip = self.wait_log(rf'address="([^"]+)" event=member-join member={self.name}').group(1)
        return self

    def member(self, name):
        return next((m for m in self.get("/v1/members") if m["Name"] == name), None)

    def status(self, name):
        member = self.member(name)
        return None if member is None else member["statusText"]


class Members(unittest.TestCase):
    def start(self, name, **options):
        server = Member(name=name, **options)
        self.addCleanup(server.close)
        return server.start()

    def test_a_lone_server_is_a_member_with_its_tags(self):
        server = self.start("alone", arguments=["--tag", "rack=7"])
        self.assertEqual([m["Name"] for m in server.get("/v1/members")], ["alone"])
        tags = server.member("alone")["Tags"]
        self.assertEqual((tags["rack"], tags["server"], tags["role"]), ("7", "true", "dkron"))
        self.assertEqual(server.get("/v1")["serf"]["members"], "1")

    def test_a_member_of_another_cluster_is_refused_on_both_sides(self):
        first = self.start("first")
        second = self.start("second", arguments=[f"--join={first.gossip}"])
        second.wait_log("Can not join.*belongs to cluster")
        first.wait_log("Rejected member: it belongs to another cluster.*second")
        eventually(lambda: first.status("second") == "refused", "the refused member is shown")
        self.assertIn("belongs to cluster", first.member("second")["refused"])
        self.assertEqual(first.get("/v1")["serf"]["members"], "1")

    def test_a_program_tells_whom_to_join(self):
        first = self.start("first")
        program = first.directory / "find"
        program.write_text(f"#!/bin/sh\necho {first.gossip}\n")
        program.chmod(0o755)
        second = self.start("second", arguments=[f"--join=provider=exec command={program}"])
        second.wait_log("Can not join.*belongs to cluster")  # It was found.

    def test_the_example_of_the_help_works_as_it_is_pasted_into_a_shell(self):
        help_text = subprocess.run([BINARY, "agent", "--help"], capture_output=True, text=True, timeout=30).stdout
        example = re.search(r"--retry-join=\S.*provider=k8s.*", help_text).group(0)
        words = subprocess.run(["sh", "-c", f"printf '%s\\n' {example}"], capture_output=True, text=True, timeout=30)
        server = self.start("pasted", arguments=words.stdout.splitlines())
        # It was understood; there is no cluster of Kubernetes around.
        server.wait_log("Error Joining.*discover-k8s")

    def test_without_an_encryption_key_there_is_no_keyring(self):
        server = self.start("plain")
        answer = server.call("GET", "/v1/agent/keyring")
        self.assertEqual(answer.status, 409)
        self.assertIn("not encrypted", answer.text)

    def test_a_key_is_rotated_by_the_command_and_survives_a_restart(self):
        server = self.start("keys", arguments=[f"--encrypt={key('a')}"])

        def keys(*arguments):
            return subprocess.run([BINARY, "keys", *arguments, f"--api-addr={server.address}"],
                                  capture_output=True, text=True, timeout=30)

        for step in (("install", key("b")), ("use", key("b")), ("remove", key("a"))):
            done = keys(*step)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertIn("Members: 1, responses: 1, errors: 0", done.stdout)
        fingerprint = hashlib.sha256(key("b").encode()).hexdigest()[:8]
        self.assertEqual(server.get("/v1/agent/keyring?fingerprints=true")["keys"], {fingerprint: 1})
        self.assertEqual(keys("remove", key("b")).returncode, 1)
        self.assertEqual(server.stop(), 0)
        server.start()
        listed = json.loads(keys("list", "--format=json").stdout)
        self.assertEqual(listed["primary_keys"], {key("b"): 1})

    def test_joining_in_vain_ends_the_program_after_the_last_attempt(self):
        server = Member(name="vain", arguments=["--retry-join=127.0.0.1:1", "--retry-max=2",
                                           "--retry-interval=50ms"])
        self.addCleanup(server.close)
        server.launch()
        server.wait_log("max join LAN retry exhausted")
        self.assertEqual(server.wait_exit(), 1)

    def test_an_address_to_join_that_cannot_be_found_is_told(self):
        server = self.start("lost", arguments=["--join=provider=digitalocean tag_name=a"])
        line = server.wait_log("Could not resolve a join address.*").group(0)
        self.assertTrue(re.search("digitalocean.*exec", line), line)

    def start_with_tags_of_a_file(self, name):
        """A member with the tag rack=one, and its file."""
        server = Member(name=name)
        self.addCleanup(server.close)
        config = server.directory / "dkron.yml"
        config.write_text("tags:\n  rack: one\n")
        server.arguments = [f"--config={config}"]
        return server.start(), config

    def test_tags_change_on_reload(self):
        server, config = self.start_with_tags_of_a_file("reload")
        self.assertEqual(server.member("reload")["Tags"]["rack"], "one")
        config.write_text("tags:\n  rack: two\n")
        server.signal(1)
        eventually(lambda: server.member("reload")["Tags"].get("rack") == "two", "the new tag")

    def test_tags_without_room_for_those_of_the_node_are_refused(self):
        server, config = self.start_with_tags_of_a_file("room")
        config.write_text("tags:\n  rack: two\n" + "".join(f"  k{i}: {'v' * 60}\n" for i in range(6)))
        server.signal(1)
        server.wait_log("The new configuration is invalid; keeping the current one.*"
                        "the tags are too large: they take [0-9]+ bytes")
        config.write_text("tags:\n  rack: three\n")
        server.signal(1)
        eventually(lambda: server.member("room")["Tags"].get("rack") == "three", "the next change of tags")
        self.assertIn("cluster_id", server.member("room")["Tags"])
        self.assertEqual(server.stop(), 0)
        server.arguments = [f"--tag=k={'v' * 400}"]
        server.launch()
        self.assertEqual(server.wait_exit(), 1)
        self.assertIn("the tags are too large", server.log())

    def test_a_recovery_that_somebody_invents_stops_no_server(self):
        server = self.start("calm")
        cluster_id = server.member("calm")["Tags"]["cluster_id"]
        for address in ("", "127.0.0.1:1"):
            send_alive(server.gossip, f"liar{address[-1:]}", {
                "cluster_id": cluster_id, "run_journal": "1", "server": "true", "rpc_addr": address,
                "recovery_epoch": str(1 << 63)})
        server.wait_log("Could not verify the member's newer recovery epoch.*liar1")
        self.assertEqual(server.member("liar1")["statusText"], "refused")
        self.assertEqual(server.stop(), 0)
        server.start()

    def test_metrics_tell_of_the_members(self):
        server = self.start("counted", arguments=["--enable-prometheus"])
        text = server.call("GET", "/metrics").text
        self.assertIn('dkron_members{status="alive"} 1', text)
        self.assertIn("dkron_gossip_packets_dropped_total 0", text)


class Homes(ClusterTest):
    """To which cluster an agent goes."""

    def alive(self, cluster):
        return cluster["server1"].members().get("agent1", {}).get("statusText") == "alive"

    def test_an_agent_comes_back_by_itself_until_it_left(self):
        old = self.cluster(servers=1, agents=1).start()
        new = self.cluster(servers=1).start()
        agent = old["agent1"]
        eventually(lambda: self.alive(old), "the agent is a member")
        self.assertEqual(agent.stop(), 0)
        old.joinable = []
        agent.start()
        eventually(lambda: self.alive(old), "the agent is back without being told where")
        self.assertEqual(agent.dkron("leave").returncode, 0)
        self.assertEqual(agent.wait_exit(), 0)
        old.joinable = new.joinable
        agent.start()
        eventually(lambda: self.alive(new), "the agent is a member of the other cluster")
        self.assertEqual(old["server1"].members()["agent1"]["statusText"], "left")

    def test_agents_go_to_the_cluster_that_takes_the_place_of_theirs(self):
        for end in ("stop", "kill"):
            with self.subTest(end):
                cluster = self.cluster(servers=1, agents=2, arguments=["--lost-run-timeout=1s"]).start()
                server = cluster["server1"]

                def both_are_there():
                    members = server.members()
                    return all(members.get(name, {}).get("statusText") == "alive" for name in ("agent1", "agent2"))
                eventually(both_are_there, "the agents are members")
                getattr(server, end)()
                shutil.rmtree(server.directory / "data")
                server.start()
                eventually(both_are_there, "the agents are members of the new cluster")

    def test_an_agent_that_is_sent_to_two_clusters_belongs_to_one(self):
        clusters = [self.cluster(servers=1).start() for _ in range(2)]
        clusters[0].joinable = [cluster["server1"] for cluster in clusters]
        agent = clusters[0].add("agent1", False, arguments=["--tag=kind=worker"]).start()
        servers = clusters[0].joinable

        def statuses():
            return [server.members().get("agent1", {}).get("statusText") for server in servers]
        eventually(lambda: set(statuses()) == {"alive", "refused"}, "the agent is a member of one of them")
        home, other = servers if statuses()[0] == "alive" else servers[::-1]
        self.assertIn("belongs to cluster", other.members()["agent1"]["refused"])
        other.wait_log("Rejected member: it belongs to another cluster.*member=agent1")
        agent.wait_log("Rejected member: it belongs to another cluster.*member=server1")
        for server in servers:
            server.set_job("there", tags={"kind": "worker:1"})
        home.run("there")
        self.assertEqual([(e["node_name"], e["success"]) for e in home.executions("there")], [("agent1", True)])
        answer = other.call("POST", "/v1/jobs/there/run")
        self.assertEqual((answer.status, answer.text.count("no target nodes")), (409, 1), answer.text)


if __name__ == "__main__":
    cases.main()
