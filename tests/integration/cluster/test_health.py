"""Every server names a fault within 15 seconds, and stops naming it after the repair."""

import random
import shutil
import signal

import cases
from cluster import ClusterTest, start_together
from credentials import Authority, key
from harness import SEED, eventually, run_dkron, sized
from secured import Secured, checked_dkron

NOTICE_S = 15
ROUNDS = sized(1, 30)
ROUTE = "/v1/cluster/health"


def wait_finding(read, code, node, cause=""):
    def find():
        return next((finding for finding in read()["findings"]
                     if (finding["code"], finding["node"]) == (code, node) and cause in finding["cause"]), None)
    try:
        return eventually(find, f"{code} on {node!r} with {cause!r}", NOTICE_S)
    except AssertionError as error:
        raise AssertionError(f"{read()}: {error}") from None


def expect_finding(servers, *finding):
    for server in servers:
        wait_finding(lambda server=server: server.get(ROUTE), *finding)


def expect_healthy(servers):
    eventually(lambda: all(server.get(ROUTE)["status"] == "healthy" for server in servers), "healthy", NOTICE_S)


def install(node, authority, days=1):
    for issued, name in zip(authority.issue(node.name, node.ip, days), ("cert.pem", "key.pem")):
        shutil.copy(issued, node.directory / name)
    if node.is_running():
        node.signal(signal.SIGHUP)


class Health(ClusterTest):
    def tls_cluster(self, **size):
        cluster = self.cluster(**size, arguments=["--enable-prometheus", "--disable-http-tls", "--client-cert-auth"])
        authority = Authority(cluster.directory / "ca", "ours")
        for node in cluster.nodes.values():
            install(node, authority)
            node.arguments += [f"--cert-file={node.directory}/cert.pem", f"--key-file={node.directory}/key.pem",
                               f"--trusted-ca-file={authority.certificate}"]
        start_together(cluster.nodes.values())
        eventually(lambda: all(server.ready()["status"] == "ready" for server in cluster.servers), "all are ready")
        return cluster, authority

    def test_expired_certificates_are_named_and_no_recovery_is_advised(self):
        cluster, authority = self.tls_cluster(servers=3)
        chance = random.Random(SEED)
        for _ in range(ROUNDS):
            valid, *expired = chance.sample(cluster.servers, 3)
            for node in expired:
                install(node, authority, days=0)
                expect_finding([node], "certificate_expired", node.name)
            eventually(lambda: valid.get(ROUTE)["status"] != "healthy", "the other server knows", NOTICE_S)
            for node in expired:
                node.kill()
                node.start()
            expect_finding(cluster.servers, "voters_unreachable", "", "certificate has expired")
            for node in expired:
                expect_finding([valid], "node_unreachable", node.name, "certificate has expired")
            expect_finding(expired, "node_unreachable", valid.name, "own certificate is invalid")
            status = run_dkron("status", "--api-addr", valid.address)
            self.assertEqual(status.returncode, 2)
            self.assertIn("[voters_unreachable]", status.stdout)
            self.assertNotIn("recover", status.stdout)
            self.assertEqual(valid.ready()["finding"]["code"], "voters_unreachable")
            for node in expired:
                install(node, authority)
            expect_healthy(cluster.servers)

    def test_every_server_shows_the_faults_of_an_agent(self):
        cluster, authority = self.tls_cluster(servers=2, agents=1)
        agent, foreign = cluster["agent1"], Authority(cluster.directory / "foreign", "theirs")
        expect_finding(cluster.servers, "certificate_expiring", agent.name)
        expect_healthy(cluster.servers)
        for _ in range(ROUNDS):
            agent.kill()
            install(agent, foreign)
            agent.start()
            expect_finding(cluster.servers, "node_unreachable", agent.name, "another CA")
            self.assertIn('dkron_health_findings{code="node_unreachable",severity="degraded"} 1',
                          cluster.followers()[0].call("GET", "/metrics").text)
            install(agent, authority)
            expect_healthy(cluster.servers)

    def test_a_closed_port_is_named(self):
        cluster = self.cluster(servers=1, agents=1)
        agent = cluster["agent1"]
        agent.arguments.append("--advertise-rpc-port=6869")
        expect_finding(cluster.start().servers, "node_unreachable", agent.name, "connection refused")
        agent.stop()
        expect_healthy(cluster.servers)

    def test_a_server_without_the_key_is_named_and_gives_up_the_leadership(self):
        cluster = self.cluster(servers=3)
        for node in cluster.servers:
            (node.directory / "keys").write_text(key("a"))
            node.arguments.append(f"--secrets-key-file={node.directory}/keys")
        checked_dkron("secret", "set", "pin", "--api-addr", cluster.start().wait_leader().address, stdin="12345678")
        for _ in range(ROUNDS):
            leader = cluster.wait_leader()
            (leader.directory / "keys").write_text(key("b"))
            leader.signal(signal.SIGHUP)
            expect_finding(cluster.servers, "secrets_undecryptable", leader.name)
            eventually(lambda: cluster.wait_leader() is not leader, "another server leads", NOTICE_S)
            (leader.directory / "keys").write_text(key("a"))
            leader.signal(signal.SIGHUP)
            expect_healthy(cluster.servers)

    def test_a_revoked_agent_and_its_jobs_are_named_but_only_to_their_readers(self):
        cluster = self.cluster(servers=1, agents=1)
        secured, agent = Secured(cluster), cluster["agent1"]
        checked_dkron("tls", "cert", "revoke", secured.certificate(agent)[0], f"--dir={secured.directory}")
        cluster["server1"].arguments.append(f"--client-crl-file={secured.directory}/dkron-crl.pem")
        agent.arguments.append("--tag=pool=web")
        server, admin = secured.start(), secured.admin
        for name in ("payroll", "team-a"):
            admin.ok(server, "POST", "/v1/jobs", {"name": name, "schedule": "@daily", "tags": {"pool": "web"},
                                                  "executor": "shell", "executor_config": {"command": "true"}})
        rules = {"job": {"team-*": {"capabilities": ["read"]}}, "path": {ROUTE: {"capabilities": ["read"]}}}
        admin.ok(server, "POST", "/v1/acl/policies/team", rules)
        team = secured.client(server, policies=["team"])
        wait_finding(lambda: admin.ok(server, "GET", ROUTE), "node_unreachable", agent.name, "it is revoked")

        agent.kill()
        for client, jobs in ((admin, ["payroll", "team-a"]), (team, ["team-a"])):
            finding = wait_finding(lambda: client.ok(server, "GET", ROUTE), "jobs_without_node", "", "2 enabled jobs")
            self.assertEqual(finding["jobs"], jobs)
        self.assertNotIn("payroll", team.request(server, "GET", ROUTE)[1])
        admin.ok(server, "DELETE", "/v1/jobs/payroll")
        admin.ok(server, "POST", "/v1/jobs/team-a/toggle")
        eventually(lambda: admin.ok(server, "GET", ROUTE)["status"] == "healthy", "healthy", NOTICE_S)


if __name__ == "__main__":
    cases.main()
