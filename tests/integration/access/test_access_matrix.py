"""Every route and gRPC method against access_table.py, and the roles of certificates, on a cluster with TLS."""

import concurrent.futures
import re
import signal
import socket

import cases
from access_table import CALLERS, GRPC, REST, by_name
from cluster import ClusterTest
from harness import DEADLINE_S, ROOT, eventually, run_dkron, sized
from secured import Client, Secured, checked_dkron

SCOPED = {"job": {"team-*": {"capabilities": ["read", "logs", "run", "cancel", "toggle", "write"]}}}
# These make the administrator's calls fail after the permission check, where success would disturb the cluster.
HARMLESS_QUERY = {"/v1/leave": "?node=none", "/v1/leader/transfer": "?to=none"}
REFUSALS = {401: "u", 403: "f", "Unauthenticated": "u", "PermissionDenied": "f", 429: "limited", "Unavailable": "down",
            "Unimplemented": "missing"}


def field(number, value):
    value = value.encode() if isinstance(value, str) else value
    tag = [number << 3 | 2] + [1] * (number >= 16)  # A varint, for numbers up to 31.
    return bytes([*tag, len(value)]) + value


def grpc_methods():
    for path in (ROOT / "proto").rglob("*.proto"):
        text = path.read_text()
        package = re.search(r"^package ([\w.]+);", text, re.MULTILINE)[1]
        for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", text, re.MULTILINE | re.DOTALL):
            if package.startswith(("types", "dkron")):
                yield from (f"/{package}.{service}/{name}" for name in re.findall(r"rpc (\w+)", body))


def grpc_request(method, job="team-a", node="agent1"):
    name = method.rpartition("/")[2]
    if name in ("GetJob", "DeleteJob", "RunJob", "ToggleJob", "DeleteExecutions"):
        return field(1, job)
    return {"SetJob": field(1, field(1, job)), "ExecutionDone": field(1, field(1, job) + field(4, node)),
            "FindUnwanted": field(1, node), "TransferLeadership": field(1, "none")}.get(name, b"")


class Matrix(ClusterTest):
    maxDiff = None

    def setUp(self):
        self.nodes = self.cluster(servers=3, agents=1, arguments=["--enable-prometheus"])
        self.secured = secured = Secured(self.nodes)
        self.leader = leader = secured.start()
        self.follower = next(server for server in self.nodes.servers if server is not leader)
        expired = secured.client(leader, type="management", ttl="1s")
        secured.admin.ok(leader, "POST", "/v1/acl/policies/team", SCOPED)
        self.scoped = secured.client(leader, policies=["team"])
        self.agent = Client(secured.authority, certificate=secured.certificate(self.nodes["agent1"]))
        self.clients = dict(zip(CALLERS, (secured.anonymous, expired, secured.client(leader, policies=["readonly"]),
                                          self.scoped, self.agent, secured.admin)))
        eventually(lambda: expired.request(leader, "GET", "/v1/jobs")[0] == 401, "the token expires")

    def row(self, call):
        return "".join(REFUSALS.get(call(client), ".") for client in self.clients.values())

    def test_every_route(self):
        def status(client, server, route, job="team-a"):
            method, path = route.split()
            path = re.sub(r":\w+", "none", path.replace(":job", job))
            return client.request(server, method, path + HARMLESS_QUERY.get(path, ""), reads_body=False)[0]

        # For an administrator, this lists the server's whole route table.
        routes = self.secured.admin.ok(self.leader, "GET", "/v1/acl/self")["routes"]
        for server in (self.leader, self.follower):
            self.assertEqual({route: self.row(lambda client: status(client, server, route)) for route in routes},
                             by_name(REST))
            of_other_job = {status(self.scoped, server, route, "other") for route in routes if ":job" in route}
            self.assertEqual(of_other_job, {403})

    def test_every_grpc_method(self):
        def row(server, method):
            return self.row(lambda client: client.grpc(server, method, grpc_request(method))[0])

        expected = by_name(GRPC)
        methods = sorted(grpc_methods())
        self.assertEqual({method.rpartition("/")[2] for method in methods}, set(expected))
        # An administrator's Leave ends the server, so it comes last, with one name of the service on each server.
        leaves = [method for method in methods if method.endswith("/Leave")]
        others = [method for method in methods if method not in leaves]
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            for server in sized([self.follower], [self.leader, self.follower]):
                self.assertEqual(dict(zip(others, pool.map(row, [server] * len(others), others))),
                                 {method: expected[method.rpartition("/")[2]] for method in others})
        about_others = dict.fromkeys(("GetJob", "SetJob", "DeleteJob", "RunJob", "ToggleJob"), self.scoped)
        for name, client in {**about_others, "ExecutionDone": self.agent}.items():
            method = "/types.v1.Dkron/" + name
            self.assertEqual(client.grpc(self.follower, method, grpc_request(method, "other", "server1"))[0],
                             "PermissionDenied", name)
        for server, method in zip((self.follower, self.leader), leaves):
            self.assertEqual(row(server, method), expected["Leave"])

    def test_an_agent_runs_jobs_and_cannot_speak_raft_or_dispatch(self):
        admin, agent = self.secured.admin, self.nodes["agent1"]
        admin.ok(self.follower, "POST", "/v1/jobs", {"name": "all", "schedule": "@manually", "executor": "shell",
                                                     "executor_config": {"command": "true"}, "nodes": "all"})
        self.assertEqual(admin.ok(self.follower, "POST", "/v1/jobs/all/run?wait=true")["success_count"], 4)
        for method in ("/types.v1.AgentService/AgentRun", "/dkron.v1.Dispatch/Runs"):
            self.assertEqual(self.row(lambda client: client.grpc(agent, method)[0]), "ffffff", method)
        with socket.create_connection((self.leader.ip, 6868), DEADLINE_S) as plain:
            with self.agent.context.wrap_socket(plain, server_hostname=self.leader.ip) as connection:
                connection.sendall(b"D")  # The first byte of a Raft connection.
                self.assertEqual(connection.recv(100), b"")
        eventually(lambda: [r for r in admin.ok(self.leader, "GET", "/v1/audit?result=denied&caller=agent1")
                            if "Raft" in r["action"]], "the refusal is audited")

    def test_the_commands_use_either_port_and_recover_the_cluster(self):
        secured, survivor = self.secured, self.follower
        api = f"--api-addr=https://{survivor.ip}:8080"
        for address in (f"--rpc-addr={survivor.rpc}", api):
            created = secured.dkron(secured.admin, "acl", "token", "create", "-n", "ci", "-p", "team", address)
            accessor = re.search(r"Accessor ID: (\S+)\nSecret: \S+\n", created.stdout)[1]
            self.assertIn("team", secured.dkron(secured.admin, "acl", "token", "info", accessor, address).stdout)
            self.assertIn("permission denied", secured.dkron(self.scoped, "acl", "token", "list", address).stderr)
            self.assertEqual(secured.dkron(secured.admin, "acl", "token", "delete", accessor, address).returncode, 0)
        for server in self.nodes.servers:
            if server is not survivor:
                server.kill()
        eventually(lambda: secured.anonymous.request(survivor, "GET", "/health/ready")[0] == 503, "there is no leader")
        recovered = secured.dkron(secured.admin, "recover", "--yes", api)
        self.assertEqual(recovered.returncode, 0, recovered.stdout + recovered.stderr)

        self.leader.start().wait_log("this server is fenced")
        eventually(lambda: self.serves(self.leader), "the fenced server serves its API")
        self.assertEqual(self.row(lambda client: client.request(self.leader, "GET", "/v1/recovery")[0]), "uuffu.")

    def serves(self, server):
        try:
            return self.secured.anonymous.request(server, "GET", "/health/live")[0] == 200
        except OSError:
            return False


class Agents(ClusterTest):
    def setUp(self):
        self.nodes = self.cluster(servers=1, agents=1)
        self.agent = self.nodes["agent1"]
        self.agent.arguments.append("--tag=kind=worker")
        self.secured = Secured(self.nodes)

    def save(self, leader, **fields):
        self.secured.admin.ok(leader, "POST", "/v1/jobs", {
            "name": "a", "schedule": "@manually", "executor": "shell", "tags": {"kind": "worker"},
            "executor_config": {"command": "echo real"}, **fields})

    def test_a_result_that_nobody_awaits_reaches_no_processor(self):
        leader, logs = self.secured.start(), self.nodes.directory / "logs"
        self.save(leader, processors={"files": {"log_dir": str(logs)}})
        made_up = field(1, field(1, "a") + field(3, "made up") + field(4, "agent1"))
        client = Client(self.secured.authority, certificate=self.secured.certificate(self.agent))
        self.assertEqual(client.grpc(leader, "/types.v1.Dkron/ExecutionDone", made_up)[0], "OK")
        self.secured.admin.ok(leader, "POST", "/v1/jobs/a/run?wait=true")
        self.assertEqual([file.read_text() for file in logs.iterdir()], ["real\n"])

    def test_live_output_needs_the_logs_capability(self):
        leader, admin = self.secured.start(), self.secured.admin
        self.save(leader, executor_config={"command": "sh -c 'echo visible; exec tail -f /dev/null'"})
        admin.ok(leader, "POST", "/v1/jobs/a/run")
        eventually(lambda: [run for run in admin.ok(leader, "GET", "/v1/busy") if run.get("output")], "there is output")
        admin.ok(leader, "POST", "/v1/acl/policies/reader", {"job": {"a": {"capabilities": ["read"]}}})
        reader = self.secured.client(leader, policies=["reader"])
        self.assertEqual([run.get("output", "") for run in reader.ok(leader, "GET", "/v1/busy")], [""])

    def test_the_status_names_a_node_without_authentication_and_errors_point_to_tls(self):
        self.agent.arguments.remove("--acl-enabled")
        leader, admin = self.secured.start(), self.secured.admin
        self.assertIn("Warning: authentication is off on agent1.",
                      self.secured.dkron(admin, "status", f"--api-addr=https://{leader.ip}:8080").stdout)
        for arguments, advice in ((["status", f"--api-addr=https://{leader.ip}:8080"], "--trusted-ca-file"),
                                  (["status", f"--api-addr={leader.ip}:8080"], "https://"),
                                  (["raft", "list-peers", f"--rpc-addr={leader.rpc}"], "--trusted-ca-file")):
            self.assertIn(advice, run_dkron(*arguments).stderr)

    def test_a_revoked_agent_gets_no_runs(self):
        directory = self.secured.directory
        checked_dkron("tls", "cert", "create", "--cli", "--node-name=lost", f"--dir={directory}")
        checked_dkron("tls", "cert", "revoke", str(directory / "cli-lost.pem"), f"--dir={directory}")
        self.nodes["server1"].arguments += [f"--client-crl-file={directory}/dkron-crl.pem",
                                            "--agent-run-max-retries=0"]
        leader, admin = self.secured.start(), self.secured.admin
        self.save(leader)
        self.assertEqual(admin.ok(leader, "POST", "/v1/jobs/a/run?wait=true")["success_count"], 1)

        checked_dkron("tls", "cert", "revoke", self.secured.certificate(self.agent)[0], f"--dir={directory}")
        leader.process.send_signal(signal.SIGHUP)
        leader.wait_log("Reloading configuration")
        self.assertEqual(admin.ok(leader, "POST", "/v1/jobs/a/run?wait=true")["error_count"], 1)
        lost = Client(self.secured.authority, admin.token,
                      (str(directory / "cli-lost.pem"), str(directory / "cli-lost-key.pem")))
        self.assertNotEqual(lost.grpc(leader, "/types.v1.Dkron/GetJob", field(1, "a"))[0], "OK")


class TurningItOn(ClusterTest):
    def test_a_node_refuses_to_start_while_its_other_ports_are_open(self):
        settings = ["agent", "--server", "--check-config", "--acl-enabled", "--bind-addr=0.0.0.0:8946",
                    "--advertise-addr=127.0.0.1:8946"]
        refused = run_dkron(*settings)
        self.assertRegex(refused.stderr, r"(?s)RPC port has no TLS.*gossip is not encrypted")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("warning: allow-insecure-cluster", run_dkron(*settings, "--allow-insecure-cluster").stdout)

    def test_a_running_cluster_keeps_its_jobs_and_runs_through_the_restart(self):
        cluster = self.cluster_with_worker(servers=3, arguments=["--drain-timeout=1s"])
        gate = cluster.directory / "gate"
        leader = cluster.wait_leader()
        leader.set_job("long", f"sh -c 'until [ -e {gate} ]; do sleep 0.1; done'", tags={"kind": "worker"})
        leader.run("long", wait=False)
        eventually(lambda: leader.executions("long"), "the run has started")
        secured = Secured(cluster)
        for node in cluster.nodes.values():
            node.process.terminate()
        for node in cluster.nodes.values():
            node.wait_exit()
        leader = secured.start()
        gate.touch()
        eventually(lambda: secured.admin.ok(leader, "GET", "/v1/jobs/long")["success_count"] == 1, "the run succeeds")


if __name__ == "__main__":
    cases.main()
