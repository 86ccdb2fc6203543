"""Faults that stall replication: a data directory that is put back, and partitions that drop packets."""

import argparse
import concurrent.futures
import random
import shutil
import signal
import time

import cases
import golden_grpc
from cluster import ClusterTest
from harness import DEADLINE_S, IS_SOAK, SEED, eventually, run_dkron, sized
from network import Switch, SwitchedCluster, enter_new_network, own_namespace
from secured import Secured

REPORTED_WITHIN_S = 15
LEADER_WITHIN_S = sized(DEADLINE_S, 3)  # Only the soak checks speed.
# TCP retransmits about 13 s and 27 s after the first loss.
CUTS_S = [16]
UNKNOWN = "the outcome is unknown"


class Replication(ClusterTest):
    cluster_class = SwitchedCluster

    def start_servers(self, uses_tls=False):
        # With the usual interval, retry-join does not help gossip to recover.
        cluster = self.cluster(servers=3, arguments=["--retry-interval=30s", "--disable-http-tls"])
        if uses_tls:
            Secured(cluster)
        for node in cluster.servers:
            node.arguments = [argument for argument in node.arguments if argument != "--acl-enabled"]
            # As behind a router, a partition must not show as a failure of ARP.
            mac = "02:00:00:00:00:{0.namespace.number:02}".format
            node.namespace.inside("ip", "link", "set", "eth0", "address", mac(node))
            for other in cluster.servers:
                node.namespace.inside("ip", "neighbour", "replace", other.ip, "lladdr", mac(other), "dev", "eth0")
            node.start()
        cluster.wait_leader().set_job("tick", schedule="@every 1s")
        self.wait_healthy(cluster)
        return cluster

    def wait_status(self, server, is_expected, what):
        eventually(lambda: is_expected(run_dkron("status", "--api-addr", server.address)),
                   f"`dkron status` on {server.name} {what}", REPORTED_WITHIN_S)

    def wait_healthy(self, cluster):
        for server in cluster.servers:
            self.wait_status(server, lambda result: result.returncode == 0, "reports a healthy cluster")

    def wait_reported(self, server, text):
        self.wait_status(server, lambda result: result.returncode != 0 and text in result.stdout.lower(),
                         f"reports {text!r}")

    def assert_until(self, end, holds, what):
        def has_ended():
            self.assertTrue(holds(), what)
            return time.monotonic() >= end
        eventually(has_ended, what, max(CUTS_S))

    def test_a_follower_with_an_older_copy_of_its_data_catches_up(self):
        cluster = self.start_servers()
        leader, (follower, other) = cluster.wait_leader(), cluster.followers()
        data, copy = follower.directory / "data", follower.directory / "copy"
        follower.stop()
        shutil.copytree(data, copy)
        for i in range(len(CUTS_S)):
            follower.start()
            cluster.wait_leader()
            follower.set_job(f"later{i}")
            follower.stop()
            shutil.rmtree(data)
            shutil.copytree(copy, data)
            follower.start()
            eventually(lambda: follower.call("GET", f"/v1/jobs/later{i}").status == 200, "the follower catches up",
                       REPORTED_WITHIN_S)
            leader.wait_log(f"level=warning .*older copy of its data.*server={follower.name}")
            self.wait_healthy(cluster)
            other.stop()
            leader.set_job("needs-the-follower")
            other.start()
            self.wait_healthy(cluster)
            follower.stop()

    def cut_all(self, cluster):
        def has_no_leader():
            return not any(server.leader() for server in cluster.servers)

        for length_s in CUTS_S:
            for server in cluster.servers:
                server.set_job("before")  # Leaves an idle gRPC connection to the leader.
            cluster.split(*([server] for server in cluster.servers))
            end = time.monotonic() + length_s
            if length_s > REPORTED_WITHIN_S:
                self.wait_reported(cluster["server1"], "quorum")
            eventually(has_no_leader, "the leader is lost")
            self.assert_until(end, has_no_leader, "no server is ready")
            cluster.heal()
            healed = time.monotonic()
            cluster.wait_leader(deadline_s=LEADER_WITHIN_S)
            elected = time.monotonic()
            for server in cluster.servers:
                server.set_job("after")
            print(f"cut for {length_s:.1f} s: a leader after {elected - healed:.2f} s")
            if IS_SOAK:
                self.assertLess(time.monotonic() - elected, 2, "forwarded writes waited for an old connection")
            self.wait_healthy(cluster)

    def test_a_leader_soon_after_a_partition(self):
        self.cut_all(self.start_servers())

    def test_a_leader_soon_after_a_partition_with_tls(self):
        self.cut_all(self.start_servers(uses_tls=True))

    def test_status_names_a_follower_that_is_cut_off(self):
        cluster = self.start_servers()
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        cluster.split([leader], [follower])
        end = time.monotonic() + CUTS_S[0]
        self.wait_reported(leader, f"voter {follower.name} ")
        leader.wait_log(f"is making no progress.*server={follower.name}", REPORTED_WITHIN_S)
        self.assert_until(end, leader.leader, "the leader stays ready")
        cluster.heal()
        leader.wait_log(f"is making progress again.*server={follower.name}", LEADER_WITHIN_S)
        self.wait_healthy(cluster)


class UnknownOutcomes(ClusterTest):
    def test_every_interface_says_so_when_the_leader_dies_with_a_request(self):
        self.addCleanup(Switch().close)  # Brings up loopback.
        cluster = self.cluster(servers=2, arguments=["--raft-multiplier=4"]).start()
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        for _ in range(2):  # The first call's connection is not kept.
            follower.set_job("job")
        leader.signal(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            requests = [pool.submit(request) for request in (
                lambda: follower.call("POST", "/v1/jobs/job/cancel").text,
                lambda: follower.call("DELETE", "/v1/jobs/job").text,
                lambda: follower.call("DELETE", "/v1/peers/nobody").text,
                lambda: golden_grpc.call(follower.rpc, "/types.v1.Dkron/DeleteJob", b"\x0a\x03job")[1],
                lambda: run_dkron("job", "disable", "job", "--api-addr", leader.address).stderr)]
            eventually(lambda: not follower.leader(), "the follower misses the leader")
            leader.kill()
        for request in requests:
            self.assertIn(UNKNOWN, request.result())
        self.assertNotIn(UNKNOWN, follower.call("DELETE", "/v1/jobs/job").text)


if __name__ == "__main__":
    own_namespace()
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, help="a cut of two minutes, and this many of random length")
    arguments, rest = parser.parse_known_args()
    if arguments.rounds:
        chance = random.Random(SEED)
        CUTS_S = [120] + [chance.uniform(1.5, chance.choice([5, 20, 70])) for _ in range(arguments.rounds)]
    cases.main(rest, prepare=enter_new_network)
