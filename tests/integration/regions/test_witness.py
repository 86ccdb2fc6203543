"""Witnesses, leader-priority, and what status says about sites and standbys (docs/operations/sites.md)."""

import re
import signal
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

import cases
from cluster import ClusterTest
from fencing import job_names, recover, wait_no_leader
from harness import DEADLINE_S, eventually, run_dkron
from managed import SECRET, WORKER, ManagedTest, succeed
from sites import Sites, cli, findings


class Managed(ManagedTest):
    def assert_has_no_keys(self, witness, server):
        secrets_keys = (server.credentials / "secrets.key").read_bytes().split()
        for path in witness.config_dir.rglob("*"):
            if path.name in ("state", "secrets.key", "dkron.yml"):
                for key in (*secrets_keys, b"PRIVATE KEY"):
                    self.assertNotIn(key, path.read_bytes(), path)
        self.assertEqual([secret["decryptable"] for secret in witness.get("/v1/secrets?consistent=true")], [False])

    @cases.takes(25)
    def test_a_witness_follows_renewals_and_rotations_without_the_keys(self):
        cluster = self.managed(servers=2, agents=1, lifetime_s=16)
        first = cluster["server1"]
        witness = cluster.add("witness", True)
        refused = witness.set_up("join", "--witness", first.join_token("--agent"))
        self.assertIn("is for an agent", refused.stderr)
        token = first.join_token("--witness")
        self.assert_refused(witness, token.replace(".witness.", ".server."), "for the role witness")
        self.assertIn("as the witness", succeed(witness.set_up("join", "--witness", token)))
        # Its credentials decide, not its configuration.
        config = witness.config_dir / "dkron.yml"
        config.write_text(config.read_text().replace("witness: true\n", ""))
        witness.start()
        cluster.wait_voters({node.name for node in cluster.servers})
        cluster.wait_leader()
        self.assert_has_no_keys(witness, first)

        cluster.rotate_all()
        renewals = witness.renewals()
        eventually(lambda: witness.renewals() > renewals, "the witness gets a new certificate")
        self.assert_has_no_keys(witness, first)
        self.assertEqual([f for f in first.get("/v1/cluster/health")["findings"] if f.get("node") == "witness"], [])
        self.assertNotIn(witness.rpc, first.join_token("--agent"))
        for path, body in (("/v1/secrets/other", SECRET), ("/v1/join-tokens", {"role": "server"}),
                           ("/v1/credentials/rotate/ca", None)):
            answer = witness.call("POST", path, body)
            self.assertEqual((answer.status, "witness" in answer.text), (409, True), answer.text)
        saved = witness.call("POST", "/v1/jobs", witness.get("/v1/jobs/probe"))
        self.assertNotIn("decrypt", saved.headers.get("X-Dkron-Warning", ""))

        # It catches up without a leader, because the remaining server needs its vote.
        witness.stop()
        cluster.rotate_all()
        cluster.wait_leader().kill()
        witness.start()
        cluster.wait_working(cluster.agents)

    def test_no_request_for_credentials_is_sent_to_the_certificate_of_a_witness(self):
        cluster = self.managed()
        server = cluster["server1"]
        witness = cluster.add("witness", True).join(server.join_token("--witness"))
        chain = cluster.directory / "chain.pem"
        chain.write_text((witness.credentials / "node.pem").read_text() + witness.authority.read_text())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(chain, witness.credentials / "node-key.pem")
        token = server.join_token("--server", f"--address={witness.rpc}")
        with socket.create_server((witness.ip, 6868)) as listener, ThreadPoolExecutor() as pool:
            listener.settimeout(DEADLINE_S)
            handshake = pool.submit(lambda: context.wrap_socket(listener.accept()[0], server_side=True).close())
            self.assert_refused(cluster.add("new", True), token, "it is a witness")
            self.assertRaises(OSError, handshake.result)

    @cases.takes(15)
    def test_the_data_of_a_lone_witness_starts_a_new_cluster(self):
        cluster = self.managed()
        server, witness = cluster["server1"], cluster.add("witness", True)
        kit, snapshot = cluster.directory / "kit", cluster.directory / "snapshot"
        succeed(run_dkron("recovery-kit", "save", str(kit), f"--config={server.config_dir / 'dkron.yml'}"))
        succeed(witness.set_up("join", "--witness", server.join_token("--server")))
        witness.start()
        cluster.wait_voters({"server1", "witness"})
        cluster.wait_leader()
        self.assert_has_no_keys(witness, server)
        self.assertIn("only witnesses would remain", server.dkron("leave").stderr)
        self.assertIn("only witnesses would remain", server.call("DELETE", "/v1/nodes/server1").text)
        server.set_job("last")
        server.kill()
        wait_no_leader([witness])
        self.assertIn("dkron init --restore", witness.cli("recover", "--yes"))
        eventually(lambda: "witness_leading" in witness.findings(), "status says why nothing runs")
        witness.stop()
        succeed(run_dkron("snapshot", "save", str(snapshot), f"--data-dir={witness.directory / 'data'}"))
        new = cluster.add("new", True)
        succeed(new.set_up("init", f"--restore={snapshot}", f"--recovery-kit={kit}", "--paused=false"))
        new.start()
        self.assertEqual(job_names(cluster.wait_leader()), {"probe", "last"})
        self.assertEqual([secret["decryptable"] for secret in new.get("/v1/secrets")], [True])

    @cases.takes(15)
    def test_a_node_joins_the_active_region(self):
        cluster = self.managed()
        first, standby = cluster["server1"], cluster.add("standby", True)
        self.assertNotIn("REGION", first.cli("members"))
        succeed(standby.set_up("join", first.join_token("--server"), "--region=west", "--federation-mode=passive"))
        standby.start()
        eventually(lambda: first.call("POST", "/v1/regions/switch", {"region": "west"}).status == 200, "it switches")
        eventually(lambda: first.get("/v1/regions")["active"] == "west", "west is active")
        agent = cluster.add("agent", False).join(first.join_token("--agent", WORKER, f"--address={first.rpc}"))
        cluster.wait_working([agent.start()])
        self.assertRegex(standby.cli("members"), r"REGION\n(?s:.*)agent .* west")


class ByHand(ClusterTest):
    def sites(self, *names, arguments=()):
        """The first letter of a server's name is its site. w is a witness."""
        cluster = self.cluster(servers=0, arguments=arguments)
        for name in names:
            cluster.add(name, True, len(names), [f"--datacenter={name[0]}", *["--witness"] * (name == "w")])
        cluster.joinable = cluster.servers
        return cluster

    @cases.takes(25)
    def test_an_elected_witness_passes_on_its_entries_and_the_leadership(self):
        cluster = self.sites("a", "b", "w")
        a, b, witness = cluster.servers
        a.arguments.append("--leader-priority=1")
        for server in (a, b):
            server.arguments += ["--snapshot-continuous", f"--snapshot-dir={cluster.directory / 'backup'}"]
        cluster.start()
        self.assertIn("is a witness", a.dkron("raft", "transfer-leadership", "--to=w").stderr)
        b.kill()
        cluster.wait_leader().set_job("missed-by-b")
        a.kill()
        wait_no_leader([witness])
        b.start()
        self.assertIs(cluster.wait_leader(), b)
        witness.wait_log("because this server is a witness")
        self.assertEqual(job_names(b), {"missed-by-b"})

        returned_at = time.monotonic()
        a.start()
        eventually(lambda: cluster.wait_leader() is a, "the preferred server leads")
        self.assertGreater(time.monotonic() - returned_at, 10)
        a.run("missed-by-b")
        self.assertEqual({run["node_name"] for run in a.wait_finished("missed-by-b", 2)}, {"a", "b"})
        self.assertFalse([line for line in witness.lines if "leadership acquired" in line])
        self.assertEqual([f for f in a.get("/v1/cluster/health")["findings"] if f.get("node") == "w"], [])
        self.assertIn("Can lose site:      a or b or w\n", cli(a, "status"))
        self.assertRegex(cli(a, "members"), r"(?m)^w .* witness ")

    @cases.takes(20)
    def test_a_recovery_keeps_what_only_the_witness_has(self):
        cluster = self.sites("a1", "a2", "b", "w").start()
        *lost, b, witness = cluster.servers
        self.assertIn("site_holds_quorum", findings(b))
        b.kill()
        cluster.wait_leader().set_job("missed-by-b")
        for server in lost:
            server.kill()
        b.start()
        wait_no_leader([b, witness])
        eventually(lambda: witness.members()["b"]["statusText"] == "alive", "the survivors have met")
        self.assertIn("w is a witness, but has the newest data", succeed(recover(b, "--yes")))
        self.assertIs(cluster.wait_leader(), b)
        self.assertEqual(job_names(b), {"missed-by-b"})


class Standby(ClusterTest):
    cluster_class = Sites

    def test_status_names_the_settings_that_differ(self):
        sites = self.cluster(agents=False)
        east, west = sites.servers
        config = west.directory / "dkron.yml"
        config.write_text("mail-password: hunter22\n")
        west.arguments += [f"--config={config}", "--snapshot-keep=3"]
        sites.start()

        def differing():
            return re.findall(r"west-1 differ from the leader's: ([\w, -]+)", str(east.get("/v1/cluster/health")))[:1]
        eventually(lambda: differing() == ["mail-password, snapshot-keep"], "both settings are reported")
        config.write_text("log-level: info\n")
        west.signal(signal.SIGHUP)
        eventually(lambda: differing() == ["snapshot-keep"], "a reload counts")


if __name__ == "__main__":
    cases.main()
