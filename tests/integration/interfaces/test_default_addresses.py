"""Where commands go without an address. Each case has its own network, so a default reaches nothing else."""

import cases
from cluster import ClusterTest
from credentials import Authority
from harness import run_dkron
from network import enter_new_network, ip, own_namespace


class DefaultAddresses(ClusterTest):
    def setUp(self):
        ip("link", "set", "lo", "up")

    def assert_says(self, status, text, *arguments, **environment):
        result = run_dkron(*arguments, environment=environment, stdin="")
        self.assertIn(text, result.stdout + result.stderr)
        self.assertEqual(result.returncode, status, result.stderr)

    def test_raft_and_recover_use_the_variable_but_a_bare_leave_does_not(self):
        node = self.cluster(servers=1).start()["server1"]
        api = {"DKRON_API_ADDR": node.address}
        self.assert_says(0, "server1", "raft", "list-peers", **api)
        self.assert_says(0, "server1", "recover", "inspect", **api)
        self.assert_says(1, "leader", "recover", "--dry-run", **api)
        self.assert_says(1, node.address, "leave", "--node=nobody", **api)
        self.assert_says(1, "127.0.0.1:6868", "leave", **api)
        self.assertEqual(node.leader(), "server1")

        closed = {"DKRON_API_ADDR": f"{node.ip}:1"}
        self.assert_says(1, f"cannot reach the HTTP API at http://{node.ip}:1", "recover", "plan", **closed)
        self.assert_says(0, "server1", "raft", "list-peers", "--rpc-addr", node.rpc, **closed)
        self.assert_says(0, "server1", "raft", "list-peers", DKRON_RPC_ADDR=node.rpc, **closed)
        self.assert_says(0, "server1", "recover", "inspect", f"--data-dir={node.directory / 'data'}", **closed)

    def test_the_file_of_another_machine_does_not_redirect_leave(self):
        config = self.cluster(servers=0).directory / "dkron.yml"
        config.write_text("bind-addr: 10.77.0.9:8946\n")
        self.assert_says(1, "127.0.0.1:6868", "leave", f"--config={config}")

    def test_a_context_does_not_make_the_local_node_leave(self):
        home = {"XDG_CONFIG_HOME": str(self.cluster(servers=0).directory)}
        self.assert_says(0, "Saved", "context", "add", "other", "--api-addr=127.0.0.9:1", **home)
        self.assert_says(1, "does not say which node should leave", "leave", "--context=other",
                         DKRON_RPC_ADDR="127.0.0.9:1", **home)

    def test_config_is_enough_on_a_secured_server_and_plain_text_is_named(self):
        node = self.cluster(servers=1)["server1"]
        authority = Authority(node.directory / "ca", "authority")
        certificate, key = authority.issue(node.name, node.ip)
        config = node.directory / "dkron.yml"
        config.write_text(f"cert-file: {certificate}\nkey-file: {key}\ntrusted-ca-file: {authority.certificate}\n"
                          f"client-cert-auth: true\nbind-addr: {node.ip}\nrpc-port: 7000\nhttp-addr: ':8443'\n")
        node.arguments += [f"--config={config}", "--http-addr=:8443"]
        node.start().wait_log("cluster leadership acquired")
        self.assert_says(0, "server1", "members", f"--config={config}")
        self.assert_says(0, "server1", "members", DKRON_CONFIG=str(config))
        self.assert_says(0, "server1", "raft", "list-peers", f"--config={config}")
        for command in (["members"], ["status"], ["job", "delete", "job"]):
            self.assertIn("requires TLS", run_dkron(*command, f"--api-addr={node.ip}:8443").stderr)
        self.assert_says(1, "requires TLS", "raft", "list-peers", f"--rpc-addr={node.ip}:7000")
        node.wait_log("the client sent plain text")


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=enter_new_network)
