"""Clusters with certificates from `dkron tls`, gossip encryption and ACLs."""

import http.client
import json
import ssl

import golden_grpc
from cluster import start_together
from harness import DEADLINE_S, eventually, run_dkron


def checked_dkron(*arguments, **options):
    result = run_dkron(*arguments, **options)
    if result.returncode != 0:
        raise AssertionError(f"dkron {arguments}: {result.stdout}{result.stderr}")
    return result.stdout


class Client:
    """A caller with a token, a certificate or neither."""

    def __init__(self, authority, token=None, certificate=None):
        self.token = token
        self.context = ssl.create_default_context(cafile=authority)
        self.curl_options = ["--http2", "--cacert", authority]
        if token:
            self.curl_options += ["-H", f"authorization: Bearer {token}"]
        if certificate:
            self.context.load_cert_chain(*certificate)
            self.curl_options += ["--cert", certificate[0], "--key", certificate[1]]

    def request(self, node, method, path, body=None, reads_body=True):
        """The status and the body."""
        connection = http.client.HTTPSConnection(node.ip, 8080, context=self.context, timeout=DEADLINE_S)
        try:
            headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read().decode() if reads_body else ""
        finally:
            connection.close()

    def ok(self, node, method, path, body=None):
        status, text = self.request(node, method, path, body)
        if status >= 300:
            raise AssertionError(f"{method} {path}: {status} {text}")
        return json.loads(text)

    def grpc(self, node, method, message=b""):
        """The name of the status code, and its text."""
        return golden_grpc.call(node.rpc, method, message, self.curl_options, "https")[:2]


class Secured:
    """Adds the settings to every node of a cluster, which use them from their next start."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.directory = cluster.directory / "tls"
        self.authority = str(self.directory / "dkron-ca.pem")
        checked_dkron("tls", "ca", "create", f"--dir={self.directory}")
        key = checked_dkron("keygen").strip()
        for node in cluster.nodes.values():
            checked_dkron("tls", "cert", "create", "--server" if node.is_server else "--agent",
                          f"--node-name={node.name}", f"--ip={node.ip}", f"--dir={self.directory}")
            certificate, private_key = self.certificate(node)
            node.arguments += [f"--cert-file={certificate}", f"--key-file={private_key}",
                               f"--trusted-ca-file={self.authority}", f"--encrypt={key}", "--acl-enabled"]
            node.environment["DKRON_EXECUTORS_ALLOW"] = "all" if node.is_server else ""
        self.anonymous = Client(self.authority)
        self.admin = None

    def certificate(self, node):
        stem = self.directory / f"{'server' if node.is_server else 'agent'}-{node.name}"
        return f"{stem}.pem", f"{stem}-key.pem"

    def start(self):
        """Starts all nodes and bootstraps the ACL system. Returns the leader."""
        start_together(self.cluster.nodes.values())
        leader = self.wait_leader()
        self.admin = Client(self.authority, self.anonymous.ok(leader, "POST", "/v1/acl/bootstrap")["secret"])
        eventually(lambda: len(self.admin.ok(leader, "GET", "/v1/members")) == len(self.cluster.nodes),
                   "all nodes have joined")
        eventually(lambda: sum(peer["voter"] for peer in self.admin.ok(leader, "GET", "/v1/cluster/health")["servers"])
                   == len(self.cluster.servers), "all servers vote")
        return leader

    def wait_leader(self):
        def agreed():
            names = {json.loads(self.anonymous.request(server, "GET", "/health/ready")[1])["leader"]
                     for server in self.cluster.servers if server.is_running()}
            return len(names) == 1 and self.cluster.nodes.get(names.pop())
        return eventually(agreed, "a leader on whom all agree")

    def client(self, node, **token):
        return Client(self.authority, self.admin.ok(node, "POST", "/v1/acl/tokens", token)["secret"])

    def dkron(self, client, *arguments):
        return run_dkron(*arguments, f"--trusted-ca-file={self.authority}", environment={"DKRON_TOKEN": client.token})
