"""A cluster whose RPC port and API speak TLS, with certificates of its own authority."""

import http.server
import os
import shutil
import signal
import ssl
import threading
import urllib.request

import cases
from cluster import ClusterTest, start_together
from credentials import RSA, Authority, openssl
from harness import ServerTest, eventually, run_dkron


class Named(http.server.BaseHTTPRequestHandler):
    """Answers with the name in the client's certificate."""

    def do_GET(self):
        subject = dict(pair[0] for pair in self.connection.getpeercert()["subject"])
        name = subject["commonName"].encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(name)))
        self.end_headers()
        self.wfile.write(name)

    def log_message(self, *_):
        pass


class HttpJobs(ServerTest):
    def test_they_show_their_certificate_to_who_asks_for_it(self):
        s = self.server().start()
        authority = Authority(s.directory / "ca", "who knows the jobs")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue("web", "127.0.0.1"))
        context.load_verify_locations(authority.certificate)
        context.verify_mode = ssl.CERT_REQUIRED
        web = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Named)
        web.socket = context.wrap_socket(web.socket, server_side=True)
        web.handle_error = lambda *_: None  # Clients without a certificate.
        threading.Thread(target=web.serve_forever, daemon=True).start()
        self.addCleanup(web.server_close)
        self.addCleanup(web.shutdown)
        certificate, key = authority.issue("the-job", "127.0.0.1")
        locked = s.directory / "locked.key"
        openssl("pkey", "-in", str(key), "-aes256", "-passout", "pass:secret", "-out", str(locked))
        config = {"method": "GET", "url": f"https://127.0.0.1:{web.server_port}/",
                  "tlsRootCAsFile": str(authority.certificate)}
        outputs = []
        for more in ({"tlsCertificateFile": str(certificate), "tlsCertificateKeyFile": str(key)},
                     {"tlsCertificateFile": str(certificate), "tlsCertificateKeyFile": str(locked)}, {}):
            s.set_job("ask", executor="http", executor_config={**config, **more})
            s.run("ask")
            newest = max(s.executions("ask"), key=lambda e: e["started_at"])
            outputs.append((newest["success"], newest["output"]))
        self.assertEqual(outputs[0], (True, "the-job"))
        self.assertEqual([success for success, _ in outputs], [True, False, False])
        self.assertIn("private key", outputs[1][1])


class Tls(ClusterTest):
    def secure(self, node, authority):
        certificate, key = authority.issue(node.name, node.ip)
        node.arguments += [f"--cert-file={certificate}", f"--key-file={key}",
                           f"--trusted-ca-file={authority.certificate}", "--client-cert-auth"]
        return certificate, key

    def test_servers_and_agents_speak_tls_and_refuse_strangers(self):
        cluster = self.cluster(servers=3, agents=1, arguments=["--disable-http-tls"])
        authority = Authority(cluster.directory / "ca", "the cluster's authority", RSA)
        for node in cluster.nodes.values():
            self.secure(node, authority)
        cluster["agent1"].arguments.append("--tag=kind=worker")
        start_together(cluster.nodes.values())
        leader = cluster.wait_leader()
        certificate, key = authority.issue("operator", "127.0.0.1")
        trust = ["--cert-file", str(certificate), "--key-file", str(key), "--trusted-ca-file",
                 str(authority.certificate)]
        eventually(lambda: run_dkron("raft", "list-peers", "--rpc-addr", leader.rpc, *trust)
                   .stdout.count("true") == 3, "three voters")
        settings = cluster.directory / "operator.yml"
        settings.write_text(f"cert-file: {certificate}\nkey-file: {key}\ntrusted-ca-file: {authority.certificate}\n")
        by_file = run_dkron("raft", "list-peers", "--rpc-addr", leader.rpc, "--config", str(settings))
        self.assertEqual(by_file.returncode, 0, by_file.stderr)
        follower = cluster.followers()[0]
        eventually(lambda: "agent1" in follower.members(), "the agent is a member")
        follower.set_job("hello", command="echo hello", tags={"kind": "worker"})
        follower.run("hello", wait=False)
        finished = leader.wait_finished("hello")
        self.assertEqual([(e["node_name"], e["output"]) for e in finished], [("agent1", "hello\n")])

        plain = run_dkron("raft", "list-peers", "--rpc-addr", leader.rpc)
        self.assertEqual(plain.returncode, 1)
        other = Authority(cluster.directory / "other", "somebody else")
        for (certificate, key), why in ((other.issue("stranger", "127.0.0.1"), "unable to get local issuer certificate"),
                                        (authority.issue("late", "127.0.0.1", days=0), "certificate has expired")):
            stranger = run_dkron("raft", "list-peers", "--rpc-addr", leader.rpc, "--cert-file", str(certificate),
                                 "--key-file", str(key), "--trusted-ca-file", str(authority.certificate))
            self.assertEqual(stranger.returncode, 1)
            leader.wait_log(f"level=warning .*{why}")

        # Whether lost servers are back without their data their certificates' owner can ask.
        for node in cluster.servers:
            node.kill()
            if node is not leader:
                os.rename(node.directory / "data", node.directory / "old-data")
                node.start()
        data, plan = str(leader.directory / "data"), str(cluster.directory / "plan.json")
        planned = run_dkron("recover", "plan", data, "--out", plan)
        self.assertEqual(planned.returncode, 0, planned.stderr)
        apply = ["recover", "apply", "--plan", plan, "--data-dir", data, "--dry-run"]
        self.assertIn("is not lost", run_dkron(*apply).stderr)
        tried = run_dkron(*apply, "--config", str(settings))
        self.assertEqual(tried.returncode, 0, tried.stderr)

    def test_a_server_fetches_a_snapshot_from_those_who_took_another_authority_without_a_restart(self):
        cluster = self.cluster(servers=3, arguments=["--disable-http-tls"])
        old, new = (Authority(cluster.directory / name, name) for name in ("old", "new"))
        for node in cluster.servers:
            self.secure(node, old)
            new.issue(node.name, node.ip)
        start_together(cluster.servers)
        leader, (away, other) = cluster.wait_leader(), cluster.followers()
        eventually(lambda: sum(p["voter"] for p in leader.get("/v1/peers")["servers"]) == 3, "three voters")
        self.assertEqual(away.stop(), 0)
        shutil.copytree(new.directory, old.directory, dirs_exist_ok=True)
        for node in (leader, other):
            node.signal(signal.SIGHUP)
        for i in range(300):  # More bytes than the log keeps.
            leader.set_job(f"job{i}", metadata={"ballast": "x" * 200_000})
        away.start()
        away.wait_log("Replaced the state with a snapshot")
        away.set_job("everywhere")
        away.run("everywhere", wait=False)
        self.assertEqual([e["success"] for e in away.wait_finished("everywhere", 3)], [True] * 3)

    def test_the_api_speaks_https_and_takes_new_certificates_without_a_restart(self):
        cluster = self.cluster(servers=1)
        node = cluster["server1"]
        authority = Authority(cluster.directory / "ca", "the cluster's authority")
        certificate, key = self.secure(node, authority)
        node.arguments.remove("--client-cert-auth")
        node.launch()
        node.wait_up()
        node.wait_log("cluster leadership acquired")
        context = ssl.create_default_context(cafile=str(authority.certificate))
        url = f"https://{node.ip}:8080/health/ready"
        with urllib.request.urlopen(url, context=context, timeout=10) as answer:
            self.assertEqual(answer.status, 200)
        before = ssl.get_server_certificate((node.ip, 8080))
        newer, newer_key = authority.issue("server1-new", node.ip)
        shutil.copy(newer, certificate)
        shutil.copy(newer_key, key)
        node.signal(1)
        eventually(lambda: ssl.get_server_certificate((node.ip, 8080)) != before, "the new certificate")
        certificate.write_text("no certificate\n")
        node.signal(1)
        node.wait_log("The new certificates are invalid; keeping the current ones")
        with urllib.request.urlopen(url, context=context, timeout=10) as answer:
            self.assertEqual(answer.status, 200)


if __name__ == "__main__":
    cases.main()
