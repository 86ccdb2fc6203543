"""Clusters of real dkron processes on loopback addresses of their own (127.x.y.n, the usual ports).

Each Cluster takes a network of its own, so that tests run side by side, and a node keeps its address and its
directory over restarts unless it is told otherwise.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shutil
import tempfile
import unittest
from http.client import HTTPException

from addresses import take_network
from harness import BINARY, DEADLINE_S, Server, eventually, http, remove_with_jobs, run_dkron


def start_together(nodes):
    """All at the same moment; returns when each one answers."""
    nodes = list(nodes)
    for node in nodes:
        node.launch()
    for node in nodes:
        node.wait_up()


class Node(Server):
    """One `dkron agent`, server or not, of a cluster."""

    def __init__(self, cluster, name, ip, is_server, expect, arguments):
        super().__init__(directory=cluster.directory / name, name=name, arguments=arguments, ip=ip)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.cluster = cluster
        self.api_address = ip
        self.prefix = []  # Of every command that is to run where this node is.
        self.is_server = is_server
        self.expect = expect

    @property
    def rpc(self):
        return f"{self.ip}:6868"

    def set_job(self, name, command="true", **members):
        """Unless it says otherwise, the job runs on every node."""
        if "nodes" not in members:
            members.setdefault("tags", {"role": "dkron"})
        return super().set_job(name, command, **members)

    def dkron(self, *arguments):
        """A command that asks this node."""
        return run_dkron(*arguments, "--rpc-addr", self.rpc, prefix=self.prefix)

    def command(self):
        command = [*self.prefix, BINARY, "agent", f"--node-name={self.name}", f"--data-dir={self.directory / 'data'}",
                   f"--bind-addr={self.ip}:8946", f"--advertise-addr={self.ip}:8946",
                   f"--http-addr={self.api_address}:8080", "--profile=local", "--retry-interval=200ms",
                   f"--serf-reconnect-timeout={self.cluster.reconnect_timeout}", *self.arguments]
        command += [f"--retry-join={n.ip}:8946" for n in self.cluster.joinable if n is not self]
        if self.is_server:
            command.append("--server")
            if self.expect:
                command.append(f"--bootstrap-expect={self.expect}")
        return command

    def start(self):
        self.launch()
        return self.wait_up()

    def wait_up(self):
        if self.is_server:
            self.wait_log(r'msg="api: Running HTTP server"')
            self.address = f"http://{self.api_address}:8080"
        else:
            self.wait_log(r"agent: Running the agent's RPC")
        return self

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def ready(self):
        """The answer of /health/ready, or None when there is none."""
        try:
            return self.call("GET", "/health/ready", timeout=2).json
        except OSError:
            return None

    def leader(self):
        answer = self.ready()
        return answer["leader"] if answer and answer["status"] == "ready" else ""

    def peers(self):
        """What `dkron raft list-peers` says here, by node."""
        result = self.dkron("raft", "list-peers")
        if result.returncode != 0:
            return {}
        rows = [re.split(r"  +", line.rstrip()) for line in result.stdout.splitlines()[1:]]
        return {row[1]: {"node": row[0], "address": row[2], "state": row[3], "voter": row[4] == "true"}
                for row in rows}

    def voters(self):
        """The names of the voters. A request is much cheaper than a command, but the API may need TLS or a token."""
        with contextlib.suppress(OSError, HTTPException):
            if self.address and (response := self.call("GET", "/v1/peers")).status == 200:
                return {peer["id"] for peer in response.json["servers"] if peer["voter"]}
        return {name for name, peer in self.peers().items() if peer["voter"]}

    def members(self):
        return {m["Name"]: m for m in self.get("/v1/members")}


def memory_directory():
    """A directory whose syncs do not wait for the writes of other tests, or None if this machine has none."""
    has_room = os.access("/dev/shm", os.W_OK) and shutil.disk_usage("/dev/shm").free > 1 << 30
    return "/dev/shm" if has_room else None


class Cluster:
    node_class = Node

    def __init__(self, servers=3, agents=0, expect=None, arguments=(), reconnect_timeout="24h", parent=None):
        self.prefix = self.take_prefix()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-cluster-", dir=parent))
        self.reconnect_timeout = reconnect_timeout
        self.arguments = tuple(arguments)
        self.addresses = itertools.count(1)
        self.nodes = {}
        self.joinable = []  # Whom new nodes join.
        expect = servers if expect is None else expect
        for i in range(servers):
            self.add(f"server{i + 1}", True, expect)
        self.joinable = list(self.nodes.values())
        for i in range(agents):
            self.add(f"agent{i + 1}", False)

    def take_prefix(self):
        return take_network()

    def add(self, name, is_server, expect=0, arguments=()):
        ip = self.prefix + str(next(self.addresses))
        self.nodes[name] = self.node_class(self, name, ip, is_server, expect, [*self.arguments, *arguments])
        return self.nodes[name]

    def __getitem__(self, name):
        return self.nodes[name]

    @property
    def servers(self):
        return [n for n in self.nodes.values() if n.is_server]

    def start(self):
        """All at the same moment; returns when one leads and all servers vote."""
        start_together(self.nodes.values())
        self.wait_leader()
        self.wait_voters({n.name for n in self.servers})
        return self

    def wait_leader(self, among=None, deadline_s=DEADLINE_S):
        """The leader on which all running servers (or those of `among`) agree."""
        def agreed():
            nodes = [n for n in (among or self.servers) if n.is_running()]
            names = {n.leader() for n in nodes}
            if len(names) == 1 and (name := names.pop()) and self.nodes[name].is_running():
                return self.nodes[name]
            return None
        return eventually(agreed, "a leader on whom all agree", deadline_s)

    def wait_successor(self, leader):
        """Another leader than `leader`, on whom the other running servers agree."""
        others = [n for n in self.servers if n is not leader]
        return eventually(lambda: (found := self.wait_leader(others)) is not leader and found, "another leads")

    def wait_voters(self, names, deadline_s=DEADLINE_S):
        def all_vote():
            for node in self.servers:
                if not node.is_running() or node.name not in names:
                    continue
                if node.voters() != set(names):
                    return False
            return True
        eventually(all_vote, f"{sorted(names)} as voters", deadline_s)

    def followers(self):
        leader = self.wait_leader()
        return [n for n in self.servers if n is not leader and n.is_running()]

    def close(self):
        for node in self.nodes.values():
            node.close()
        remove_with_jobs(self.directory)


class ClusterTest(unittest.TestCase):
    cluster_class = Cluster

    def cluster(self, *args, **kwargs):
        cluster = self.cluster_class(*args, **kwargs)
        self.addCleanup(cluster.close)
        return cluster

    def cluster_with_worker(self, servers, workers=1, arguments=(), parent=None):
        """A running cluster whose agents have the tag kind=worker and are known to the leader."""
        cluster = self.cluster(servers=servers, agents=workers, arguments=arguments, parent=parent)
        agents = [n for n in cluster.nodes.values() if not n.is_server]
        for agent in agents:
            agent.arguments.append("--tag=kind=worker")
        cluster.start()
        leader = cluster.wait_leader()
        eventually(lambda: {a.name for a in agents} <= set(leader.members()), "the agents are members")
        return cluster
