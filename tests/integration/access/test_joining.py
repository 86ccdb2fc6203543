"""Join tokens, interrupted joins, bound tags, and the removal of nodes."""

import contextlib
import select
import signal
import socket
import ssl
import subprocess
import time

import cases
from addresses import take_address
from credentials import Authority
from harness import BINARY, DEADLINE_S, eventually
from managed import WORKER, ManagedTest, wait_until

# The two sides take turns to send these.
JOIN_STEPS = ("client hello", "server certificate", "request", "response")


def secret_of(token):
    return token.partition("@")[0].split(".")[3]


def relay_until(step, client, server):
    """Forwards a join, and returns when the message of this step has been sent but not delivered."""
    sender, receiver = client, server
    select.select([client], [], [], DEADLINE_S)
    for _ in range(JOIN_STEPS.index(step)):
        while receiver not in select.select([sender, receiver], [], [], DEADLINE_S)[0]:
            data = sender.recv(65536, socket.MSG_DONTWAIT)
            assert data, f"the join ended before the {step}"
            receiver.sendall(data)
        sender, receiver = receiver, sender


@contextlib.contextmanager
def join_through_test(node, token):
    """Starts `dkron join` with an address of this test. Yields the process and its connection."""
    with socket.create_server((take_address(), 0)) as listener:
        listener.settimeout(DEADLINE_S)
        token = "{}@{}:{}".format(token.partition("@")[0], *listener.getsockname())
        with subprocess.Popen([BINARY, "join", token, *node.setup_flags()], env=node.environment, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            try:
                with listener.accept()[0] as connection:
                    yield process, connection
            finally:
                process.kill()


class Tokens(ManagedTest):
    def test_bad_tokens_are_refused_limited_and_audited(self):
        cluster = self.managed()
        server, node = cluster["server1"], cluster.add("new", False)
        revoked = server.join_token("--agent")
        server.cli("join-token", "revoke", server.get("/v1/join-tokens")[0]["id"])
        expired, expiry = server.join_token("--agent", "--ttl=1s"), time.time() + 1
        used, valid = server.join_token("--agent"), server.join_token("--agent")
        altered = valid.replace(secret_of(valid), secret_of(valid)[::-1])
        cluster.add("first", False).join(used)
        wait_until(expiry)
        refusals = {expired: "has expired", used: "already been used", revoked: "revoked", altered: "invalid",
                    valid.replace(".agent.", ".server."): "for the role agent"}
        for token, reason in refusals.items():
            self.assert_refused(node, token, reason)
            eventually(lambda: any(reason in record["detail"] for record in
                                   server.get("/v1/audit?result=denied&target=new")), f"a record with {reason!r}")
        # The reversed secret has no checksums, like that of a token from release 1.1.0.
        for token, reason in ((valid, "checksum is wrong"), (altered, "fingerprint.*truncated or mistyped")):
            self.assert_refused(node, token.replace(token.split(".")[2], "0" * 64), reason)
        self.assert_refused(node, valid[:50], "malformed")
        # Beyond the limit, the server tells the client to try again later.
        self.assertTrue(any("Waiting" in node.set_up("join", altered).stderr for _ in range(100)))
        node.join(valid)
        self.assertEqual(server.registered(), set(cluster.nodes))
        eventually(lambda: server.get("/v1/audit?result=ok&target=new"), "the record of the join")
        self.assertEqual(server.stop(), 0)
        written = b"".join(file.read_bytes() for file in server.directory.rglob("*") if file.is_file())
        for token in refusals:
            self.assertFalse(secret_of(token).encode() in written + "".join(server.lines).encode())

    def test_a_server_without_a_server_certificate_of_the_ca_receives_nothing(self):
        cluster = self.managed(agents=1)
        server, agent = cluster.nodes.values()
        node, token = cluster.add("new", False), server.join_token("--agent")
        other = Authority(cluster.directory / "other", "other")
        foreign = other.issue("server1", server.ip)
        for certificate, key, authority in (
                (*foreign, other.certificate), (*foreign, server.authority),
                (agent.credentials / "node.pem", agent.credentials / "node-key.pem", server.authority)):
            chain = cluster.directory / "chain.pem"
            chain.write_text(certificate.read_text() + authority.read_text())
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(chain, key)
            with join_through_test(node, token) as (process, connection):
                self.assertRaises(OSError, context.wrap_socket, connection, server_side=True)
                self.assertEqual(process.wait(DEADLINE_S), 1)
                self.assertRegex(process.stderr.read(), "fingerprint|certificate")

    @cases.takes(15)
    def test_one_use_is_enough_when_either_side_is_killed_at_any_step(self):
        cluster = self.managed()
        server = cluster["server1"]
        for victim in ("client", "server"):
            node, token = cluster.add(f"killed-{victim}", False), server.join_token("--agent", WORKER)
            for step in JOIN_STEPS:
                with join_through_test(node, token) as (process, client):
                    with socket.create_connection((server.ip, 6868)) as upstream:
                        relay_until(step, client, upstream)
                        (process if victim == "client" else server).kill()
                if victim == "server":
                    server.start()
                self.assertEqual(node.name in cluster.wait_leader().registered(), step == "response")
            node.join(token).start()
        cluster.wait_working(cluster.agents)

    def test_a_container_joins_once_with_the_token_in_its_environment(self):
        cluster = self.managed()
        server, node = cluster["server1"], cluster.add("container", False)
        cluster.joinable = []
        token = server.join_token("--agent", WORKER)
        node.environment["DKRON_JOIN_TOKEN"] = token.replace("@", f"@{take_address()}:6868,")
        node.start()
        cluster.wait_working([node])
        server.set_job("env", "env", tags={"kind": "worker"})
        server.run("env")
        self.assertNotIn(secret_of(token), server.wait_finished("env")[0]["output"])
        server.cli("join-token", "revoke", server.get("/v1/join-tokens")[0]["id"])
        self.assertEqual(node.stop(), 0)
        node.start()
        cluster.wait_working([node])
        for name, is_server, reason in (("late", False, "revoked"), ("server2", True, "for an agent")):
            refused = cluster.add(name, is_server)
            refused.environment["DKRON_JOIN_TOKEN"] = token
            self.assertEqual(refused.launch().wait_exit(), 1)
            self.assertIn(reason, refused.log())


class Identity(ManagedTest):
    def test_a_name_cannot_be_taken(self):
        cluster = self.managed(agents=1)
        node = cluster.add("new", False)
        for role in ("--agent", "--server"):
            token = cluster["server1"].join_token(role)
            for node.name in ("agent1", "server1"):
                self.assert_refused(node, token, "already taken")

    def test_an_agent_that_claims_the_tag_of_another_team_gets_none_of_its_jobs(self):
        cluster = self.managed(agents=1)
        server, worker = cluster.nodes.values()
        token = server.join_token("--agent", "--tag=kind=other", "--uses=2")
        others = [cluster.add(name, False, arguments=[WORKER]).join(token) for name in ("managed", "manual")]
        cluster["manual"].use_manual_files()
        for node in others:
            node.start()
        server.set_job("own", schedule="@every 1s", tags={"kind": "other"})
        eventually(lambda: {run["node_name"] for run in server.finished("own") if run["success"]}
                   == {"managed", "manual"}, "both run the jobs of their own team")
        cluster.wait_working([worker])
        self.assertEqual({run["node_name"] for run in server.executions("probe")}, {worker.name})
        eventually(lambda: "tags_ignored" in server.findings(), "status reports the tag")

    def test_the_api_has_a_separate_certificate(self):
        cluster = self.managed(agents=1)
        server = cluster["server1"]
        first, second = (Authority(cluster.directory / name, name) for name in ("first", "second"))
        files = first.issue("api", server.ip)
        self.assertEqual(server.stop(), 0)
        server.arguments += [f"--http-cert-file={files[0]}", f"--http-key-file={files[1]}"]
        server.authority = first.certificate
        server.start()
        cluster.rotate_all()
        for new, file in zip(second.issue("api", server.ip), files):
            new.replace(file)
        server.authority = second.certificate
        server.signal(signal.SIGHUP)
        cluster.wait_working(cluster.agents)


class Removal(ManagedTest):
    def connect_as(self, node, server):
        """An HTTP/2 connection to the RPC port, which the server would keep open."""
        context = ssl.create_default_context(cafile=server.authority)
        context.load_cert_chain(node.credentials / "node.pem", node.credentials / "node-key.pem")
        context.set_alpn_protocols(["h2"])
        connection = context.wrap_socket(socket.create_connection((server.ip, 6868), 15), server_hostname=server.ip)
        self.addCleanup(connection.close)
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
        if not connection.recv(4096):
            raise ConnectionResetError
        return connection

    def remove(self, node, through):
        others = [server for server in node.cluster.servers if server is not node and server.is_running()]
        connections = [self.connect_as(node, server) for server in others]
        through.cli("node", "remove", node.name)
        for server, connection in zip(others, connections):
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                while connection.recv(4096):
                    pass
            self.assertRaises((ConnectionError, ssl.SSLError), self.connect_as, node, server)
            eventually(lambda: node.name not in server.registered(), "the node is no longer listed")
        node.cluster.wait_voters({server.name for server in others})

    def assert_stays_out(self, node):
        node.wait_exit()
        self.assertEqual(node.launch().wait_exit(), 1)
        self.assertIn("removed from the cluster", node.log())

    @cases.takes(25)
    def test_an_agent_the_leader_and_a_follower_are_removed_and_join_again(self):
        cluster = self.managed(servers=3, agents=1)
        removed = []
        for choose in (lambda: cluster["agent1"], cluster.wait_leader, lambda: cluster.followers()[0]):
            removed.append(choose())
            self.remove(removed[-1], cluster.wait_leader())
            self.assert_stays_out(removed[-1])
        last = cluster.wait_leader()
        self.assertEqual(last.call("DELETE", f"/v1/nodes/{last.name}").status, 409)
        for node in removed:
            node.join(last.join_token(*["--server"] if node.is_server else ["--agent", WORKER])).start()
        cluster.wait_voters({server.name for server in cluster.servers})
        cluster.wait_working(cluster.agents)

    def test_a_server_that_was_removed_while_it_was_down_is_replaced_under_its_name(self):
        cluster = self.managed(servers=3)
        old = cluster.followers()[0]
        self.addCleanup(old.close)
        old.kill()
        cluster.wait_leader().wait_log(f"event=member-failed member={old.name}")
        self.remove(old, cluster.followers()[0])
        new = cluster.add("new", True)
        new.name, cluster.nodes[old.name] = old.name, cluster.nodes.pop("new")
        new.join(cluster.wait_leader().join_token("--server")).start()
        cluster.wait_voters(set(cluster.nodes))
        self.assert_stays_out(old.launch())
        cluster.rotate_all()
        cluster.wait_voters(set(cluster.nodes))
        self.assertTrue(new.is_running(), new.log())

    def test_an_agent_that_ignores_its_removal_gets_no_runs(self):
        cluster = self.managed(agents=2)
        server, kept, removed = cluster.nodes.values()
        self.assertEqual(removed.stop(), 0)
        removed.use_manual_files()
        removed.start()
        cluster.wait_working([kept, removed])
        self.remove(removed, server)
        server.set_job("after", tags={"kind": "worker"})
        server.run("after")
        self.assertEqual([run["node_name"] for run in server.executions("after")], [kept.name])
        cluster.rotate_all()


if __name__ == "__main__":
    cases.main()
