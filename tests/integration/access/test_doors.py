"""Every way of starting a node, as seen from another machine and from a foreign web page.

Each case has a network of its own, in which the node uses its default addresses. The Helm chart needs Helm, so
tests/peers/test_helm.py covers it.
"""

import http.client
import json
import re
import shlex
import socket
import ssl

import yaml

import cases
import golden_grpc
from harness import BINARY, DEADLINE_S, ROOT, Server, ServerTest, eventually, run_dkron
from network import Namespace, Switch, enter_new_network, ip, own_namespace
from secured import checked_dkron

ADDRESS = "10.77.0.100"
LONE_SERVER = ["--server", "--bootstrap-expect=1"]
OPT_OUT = "--allow-insecure-cluster"
JOB = {"name": "probe", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}
FOREIGN_ORIGIN, FOREIGN_HOST = {"Origin": "https://page.example"}, {"Host": "page.example:8080"}


def variables_in(file, keyword):
    return dict(re.findall(rf"^{keyword}(\w+)=(.*)", (ROOT / file).read_text(), re.MULTILINE))


def save_job(host="127.0.0.1", headers=None, authority=None):
    """Returns the status of a request without credentials."""
    context = {"context": ssl.create_default_context(cafile=authority)} if authority else {}
    kind = http.client.HTTPSConnection if authority else http.client.HTTPConnection
    connection = kind(host, 8080, timeout=DEADLINE_S, **context)
    try:
        connection.request("POST", "/v1/jobs", json.dumps(JOB), headers or {})
        return connection.getresponse().status
    finally:
        connection.close()


class Door(Server):
    """A node with no settings but the given ones."""

    def __init__(self, arguments, environment):
        super().__init__(ip="127.0.0.1", arguments=arguments)
        self.environment = {"HOME": str(self.directory), "XDG_CONFIG_HOME": "", "DKRON_INITIAL_JOB_DIR": None,
                            **environment}

    def command(self):
        return [BINARY, "agent", *self.arguments]


class DoorTest(ServerTest):
    def setUp(self):
        Switch()
        ip("address", "add", f"{ADDRESS}/24", "dev", "side0")
        self.outside = Namespace(1, has_api=False)
        self.addCleanup(self.outside.close)

    def door(self, *arguments, **environment):
        node = Door(arguments, environment)
        self.addCleanup(node.close)
        return node

    def assert_refuses(self, node, *texts):
        self.assertEqual(node.launch().wait_exit(), 1, node.log())
        checked = run_dkron("agent", f"--data-dir={node.directory}/dkron.data", *node.arguments, "--check-config",
                            environment={name: value for name, value in node.environment.items() if value is not None})
        for text in texts:
            self.assertIn(text, node.log())
            self.assertIn(text, checked.stderr)
        self.assertEqual(checked.returncode, 1)

    def assert_unreachable(self):
        with self.outside.entered():
            for port in (8080, 6868, 8946):
                self.assertRaises(ConnectionRefusedError, socket.create_connection, (ADDRESS, port), DEADLINE_S)
            with socket.socket(type=socket.SOCK_DGRAM) as gossip:
                gossip.settimeout(DEADLINE_S)
                gossip.connect((ADDRESS, 8946))
                gossip.send(b"\0")
                self.assertRaises(ConnectionRefusedError, gossip.recv, 1)

    def stranger(self):
        """An agent on the other machine that tries once to join."""
        node = self.door(OPT_OUT, "--node-name=stranger", f"--retry-join={ADDRESS}", "--retry-max=1",
                         "--retry-interval=100ms", f"--bind-addr={self.outside.address}")
        with self.outside.entered():
            return node.launch()

    def assert_secured(self, authority):
        self.assertEqual(self.stranger().wait_exit(), 1)
        with self.outside.entered():
            self.assertEqual([save_job(ADDRESS, headers, authority) for headers in ({}, FOREIGN_ORIGIN, FOREIGN_HOST)],
                             [401, 403, 401])
            status = golden_grpc.call(f"{ADDRESS}:6868", "/types.v1.Dkron/SetJob", b"",
                                      ["--http2", "--cacert", authority], "https")[0]
            self.assertEqual(status, "Unauthenticated")


class Plain(DoorTest):
    def test_a_lone_server_serves_only_its_machine_and_its_own_pages(self):
        node = self.door(*LONE_SERVER, "--node-name=lone")
        for _ in range(2):
            node.start()
            self.assert_unreachable()
            self.assertEqual([save_job(headers=headers) for headers in (FOREIGN_ORIGIN, FOREIGN_HOST)], [403, 403])
            for name in ("localhost:8080", "lone:8080"):
                self.assertEqual(save_job(headers={"Host": name, "Origin": f"http://{name}"}), 201)
            self.assertIn("lone", checked_dkron("raft", "list-peers"))
            self.assertEqual(node.stop(), 0)

    def test_a_node_that_would_be_on_the_network_refuses_to_start(self):
        for arguments in ([*LONE_SERVER, f"--bind-addr={ADDRESS}", "--http-addr=127.0.0.1:8080"],
                          [*LONE_SERVER, "--http-addr=:8080"], [*LONE_SERVER, f"--advertise-addr={ADDRESS}"],
                          ["--server", "--bootstrap-expect=3"], [f"--retry-join={self.outside.address}"]):
            with self.subTest(arguments):
                self.assert_refuses(self.door(*arguments), "allow-insecure-cluster", "dkron init")

    def test_the_opt_out_opens_all_but_the_origin_and_its_data_never_moves_to_loopback(self):
        node = self.door(*LONE_SERVER, OPT_OUT).start()
        node.wait_log("allow-insecure-cluster is set on .*anyone who can reach it")
        with self.outside.entered():
            self.assertEqual([save_job(ADDRESS, headers) for headers in ({}, FOREIGN_ORIGIN, FOREIGN_HOST)],
                             [201, 403, 201])
        self.stranger()
        node.wait_log("stranger")
        self.assertEqual(node.stop(), 0)
        node.arguments.remove(OPT_OUT)
        self.assert_refuses(node, "10.77.0.", "allow-insecure-cluster", "tls.md")
        (node.directory / "dkron.data/members.snapshot").unlink()
        self.assert_refuses(node, ADDRESS)

    def test_a_misspelled_key_is_refused(self):
        node = self.door(*LONE_SERVER)
        node.arguments.append(f"--config={node.directory}/dkron.yml")
        (node.directory / "dkron.yml").write_text("acl_enabled: true\nkubernetes: true\n")
        self.assert_refuses(node, "'acl_enabled'", "Rename it to 'acl-enabled'")


class Installations(DoorTest):
    def test_the_package(self):
        node = self.door(f"--config={ROOT}/packaging/dkron.yml",
                         **variables_in("packaging/dkron.service", "Environment="))
        node.arguments += [f"--data-dir={node.directory}/data", f"--job-dir={node.directory}/jobs"]
        self.assert_refuses(node, "packaged service", "allow-insecure-cluster", "dkron init")
        node.arguments.append("--acl-enabled")
        node.start()
        self.assert_unreachable()
        self.assertEqual([save_job(headers=headers) for headers in ({}, FOREIGN_ORIGIN, FOREIGN_HOST)], [401, 403, 401])

    def test_the_image(self):
        variables = variables_in("Containerfile", "ENV DKRON_")
        node = self.door(*LONE_SERVER, **{f"DKRON_{name}": value for name, value in variables.items()})
        self.assert_refuses(node, "container image", "allow-insecure-cluster", "dkron init")

    def test_init(self):
        node = self.door()
        checked_dkron("init", f"--config-dir={node.directory}/.dkron", f"--data-dir={node.directory}/data",
                      environment={"HOME": str(node.directory), "XDG_CONFIG_HOME": ""})
        node.start()
        self.assert_secured(f"{node.directory}/.dkron/credentials/ca.pem")

    def test_the_first_server_of_compose(self):
        services = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text())["services"]
        node = self.door(*services["server1"]["command"][1:], DKRON_REQUIRE_AUTH="true")
        init = services["init"]["command"][0].partition("|| dkron ")[2].replace("/dkron.data", f"{node.directory}/data")
        checked_dkron(*shlex.split(init), f"--config-dir={node.directory}/.dkron",
                      environment={"HOME": str(node.directory), "XDG_CONFIG_HOME": ""})
        node.start()
        self.assert_secured(f"{node.directory}/.dkron/credentials/ca.pem")


class Data(ServerTest):
    def test_shell_jobs_get_the_credentials_of_their_node_only_by_name(self):
        server = self.server(arguments=["--config=dkron.yml", "--shell-env-pass=AWS_ACCESS_*"], environment={
            "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_REGION": "c", "OPS_PASSWORD": "d"})
        (server.directory / "dkron.yml").touch()
        (server.directory / "dkron-processor-email.yml").write_text(
            "ops: {host: mail.invalid, from: a@example.com, password: '${OPS_PASSWORD}'}")
        server.start().set_job("env", "sh -c 'echo $AWS_ACCESS_KEY_ID$AWS_SECRET_ACCESS_KEY$AWS_REGION$OPS_PASSWORD'")
        server.run("env")
        self.assertEqual(server.wait_finished("env")[0]["output"], "ac\n")

    def test_a_server_with_keys_runs_shell_jobs_only_by_choice(self):
        new, existing = self.server(), self.server().start()
        existing.stop()
        for server in (new, existing):
            (server.directory / "key").write_text(checked_dkron("keygen"))
            server.arguments = ["--acl-enabled", "--secrets-key-file=key"]
        token = {"X-Dkron-Token": new.start().call("POST", "/v1/acl/bootstrap").json["secret"]}
        for _ in range(2):
            self.assertEqual(new.call("GET", "/v1/members", headers=token).json[0]["Tags"]["dkron:executors"], "http")
            new.stop()
            new.start()
        self.assertEqual(existing.launch().wait_exit(), 1)
        self.assertIn("Set executors-allow", existing.log())
        existing.arguments.append("--executors-allow=all")
        existing.start()

    def test_a_restored_cluster_is_paused_and_its_tokens_are_required(self):
        old, new, running = self.server(arguments=["--acl-enabled"]).start(), self.server(), self.server().start()
        secret = old.call("POST", "/v1/acl/bootstrap").json["secret"]
        token, file = {"X-Dkron-Token": secret}, str(old.directory / "saved")
        checked_dkron("snapshot", "save", file, f"--api-addr={old.address}", f"--token={secret}")
        checked_dkron("snapshot", "restore", file, "--as-new-cluster", f"--data-dir={new.directory}/data",
                      f"--node-name={new.name}")
        new.arguments = [OPT_OUT]
        self.assertEqual(new.launch().wait_exit(), 1)
        self.assertIn("has access tokens", new.log())
        new.arguments = ["--acl-enabled"]
        self.assertTrue(new.start().call("GET", "/v1/scheduler", headers=token).json["paused"])
        new.stop()
        new.arguments = ["--acl-enabled=false"]
        self.assertEqual(new.start().get("/v1/jobs"), [])

        checked_dkron("snapshot", "restore", file, "--yes", f"--api-addr={running.address}")
        eventually(lambda: running.call("GET", "/v1/jobs").status == 401, "the restored tokens are required")
        self.assertEqual(running.call("GET", "/v1/jobs", headers=token).status, 200)


def prepare():
    enter_new_network()
    ip("link", "set", "lo", "up")


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=prepare)
