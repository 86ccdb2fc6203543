"""Clusters with managed credentials, created with `dkron init` and `dkron join`."""

import http.client
import json
import re
import ssl
import subprocess
import time

from cluster import Cluster, ClusterTest, Node, start_together
from harness import BINARY, DEADLINE_S, Answer, eventually, run_dkron

KINDS = ("ca", "gossip-key", "secrets-key")
WORKER = "--tag=kind=worker"
SECRET = "q7Zk2mXw9Lp4"


def succeed(result):
    if result.returncode != 0:
        raise AssertionError(f"{result.args}: {result.stdout}{result.stderr}")
    return result.stdout


def wait_until(unix_time):
    eventually(lambda: time.time() > unix_time, "the time has come", unix_time - time.time() + DEADLINE_S)


class ManagedNode(Node):
    """Without a dkron.yml, it runs with the flags of an ordinary Node."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.config_dir = self.directory / "config"
        self.credentials = self.config_dir / "credentials"
        self.authority = self.credentials / "ca.pem"
        self.environment = {"HOME": str(self.directory), "XDG_CONFIG_HOME": str(self.directory / "user")}

    def setup_flags(self):
        return [f"--config-dir={self.config_dir}", f"--data-dir={self.directory / 'data'}", "--no-start",
                f"--node-name={self.name}", f"--bind-addr={self.ip}:8946", f"--advertise-addr={self.ip}:8946",
                f"--http-addr={self.ip}:8080"]

    def set_up(self, *arguments):
        return run_dkron(*arguments, *self.setup_flags(), environment=self.environment)

    def join(self, token):
        succeed(self.set_up("join", token))
        return self

    def command(self):
        config = self.config_dir / "dkron.yml"
        if not config.exists():
            return super().command()
        return [BINARY, "agent", f"--config={config}", "--profile=local", "--retry-interval=200ms", *self.arguments]

    def call(self, method, path, body=None, headers=None, timeout=DEADLINE_S):
        context = ssl.create_default_context(cafile=self.authority)
        connection = http.client.HTTPSConnection(self.ip, 8080, context=context, timeout=timeout)
        token = {} if path.startswith("/health") else {"Authorization": f"Bearer {self.cluster.token}"}
        try:
            connection.request(method, path, None if body is None else json.dumps(body), headers or token)
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())
        finally:
            connection.close()

    def cli(self, *arguments, stdin=None):
        """Runs a command against this server's API, and returns its output."""
        return succeed(run_dkron(*arguments, f"--api-addr=https://{self.ip}:8080",
                                 f"--trusted-ca-file={self.authority}", stdin=stdin, deadline_s=90,
                                 environment={**self.environment, "DKRON_TOKEN": self.cluster.token}))

    def dkron(self, *arguments):
        return run_dkron(*arguments, f"--rpc-addr={self.rpc}", f"--trusted-ca-file={self.authority}",
                         environment={**self.environment, "DKRON_TOKEN": self.cluster.token})

    def join_token(self, *arguments):
        return self.cli("join-token", "create", *arguments).strip()

    def registered(self):
        return {node["name"] for node in self.get("/v1/nodes")}

    def findings(self):
        return {finding["code"] for finding in self.get("/v1/cluster/health")["findings"]}

    def expiry(self):
        text = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", self.credentials / "node.pem"])
        return ssl.cert_time_to_seconds(text.decode().strip().partition("=")[2])

    def renewals(self):
        return sum("Renewed the certificate" in line for line in self.lines)

    def use_manual_files(self):
        """From its next start, the agent runs with its certificate and gossip key, and ignores the servers' rules."""
        state = (self.credentials / "state").read_bytes()
        gossip_key = re.search(rb"\x2a\x2c([A-Za-z0-9+/]{43}=)", state)[1].decode()  # Field 5, with 44 bytes.
        (self.config_dir / "dkron.yml").unlink()
        self.arguments += [f"--cert-file={self.credentials}/node.pem", f"--key-file={self.credentials}/node-key.pem",
                           f"--trusted-ca-file={self.authority}", f"--encrypt={gossip_key}", "--acl-enabled"]


class ManagedCluster(Cluster):
    node_class = ManagedNode
    token = None

    @property
    def agents(self):
        return [node for node in self.nodes.values() if not node.is_server]

    def create(self, lifetime_s):
        first = self.servers[0]
        succeed(first.set_up("init", f"--cert-lifetime={lifetime_s}s"))
        self.token = json.loads((first.directory / "user/dkron/contexts/default.json").read_text())["token"]
        first.start()
        self.wait_leader()
        for nodes, grant in ((self.servers[1:], ["--server"]), (self.agents, ["--agent", WORKER])):
            if nodes:
                token = first.join_token(*grant, f"--uses={len(nodes)}")
                start_together(node.join(token) for node in nodes)
        self.wait_voters({node.name for node in self.servers})
        self.add_probe()
        return self

    def add_probe(self, workers=None):
        leader = self.wait_leader()
        leader.cli("secret", "set", "password", stdin=SECRET)
        leader.set_job("probe", tags={"kind": "worker"}, secrets={"env": {"P": "password"}},
                       executor_config={"command": f'test "$P" = {SECRET}', "shell": "true"})
        if self.agents:
            self.wait_working(workers or self.agents)

    def wait_working(self, agents):
        """Waits until a job with a secret succeeds on these workers, and on no others."""
        def succeeds():
            leader = self.wait_leader()
            before = {run["id"] for run in leader.executions("probe")}
            leader.call("POST", "/v1/jobs/probe/run?wait=true")
            runs = [run for run in leader.executions("probe") if run["id"] not in before]
            return {run["node_name"] for run in runs if run["success"]} == {agent.name for agent in agents}
        eventually(succeeds, "the workers run a job with a secret")

    def start_rotations(self, server, query=""):
        """Returns the IDs of the new keys."""
        for kind in KINDS:
            answer = server.call("POST", f"/v1/credentials/rotate/{kind}{query}")
            assert answer.status == 200, answer.text
        return {kind: key["id"] for kind, key in answer.json["keys"].items()}

    def wait_rotated(self, ids):
        def is_complete():
            shown = self.wait_leader().get("/v1/credentials")
            return not shown["waiting_for"] and shown["keys"] == {k: {"id": ids[k], "stage": "complete"} for k in ids}
        eventually(is_complete, "the rotations are complete")

    def rotate_all(self):
        self.wait_rotated(self.start_rotations(self.wait_leader()))


class ManagedTest(ClusterTest):
    cluster_class = ManagedCluster

    def managed(self, servers=1, agents=0, lifetime_s=3600):
        return self.cluster(servers=servers, agents=agents).create(lifetime_s)

    def assert_refused(self, node, token, pattern):
        result = node.set_up("join", token)
        self.assertEqual(result.returncode, 1, result.stdout)
        self.assertRegex(result.stderr, pattern)
        self.assertFalse((node.credentials / "state").exists())

    def assert_all_ran(self, ticking, leader):
        ticking.wait_new(2)
        ticking.end_and_check(leader)
        for name in ticking.names:
            self.assertEqual([run for run in leader.executions(name) if not run["success"]], [])
