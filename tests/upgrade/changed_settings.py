"""An upgrade changes nothing about a node that `dkron upgrade check` did not list. See tests/upgrade/run.

The nodes use their default addresses, so the case needs a network of its own.
"""

import json
import socket

from harness import Server, ServerTest, run_dkron
from mixed_cluster import CURRENT, RELEASED, manual_job
from network import ip
from secured_server import KEY, LOGIN, SecuredServer

ADDRESS = "10.77.0.100"
LOCAL = {"bind-addr": "127.0.0.1:8946", "advertise-addr": "127.0.0.1:8946"}
CLOSED = {**LOCAL, "http-addr": "127.0.0.1:8080"}
SECURED = {**CLOSED, "username": LOGIN["DKRON_USERNAME"], "password": LOGIN["DKRON_PASSWORD"],
           "secrets-key-file": "secrets.key"}
# The settings of a node, and the setting that the check must name as the reason why it will not start.
REFUSED = [({}, "allow-insecure-cluster"),
           ({**LOCAL, "http-addr": ":8080"}, "allow-insecure-cluster"),
           ({**CLOSED, "acl_enabled": True}, "acl_enabled"),
           (SECURED, "executors-allow")]
# The settings of a node, and those that the check must name for what changes.
STARTING = [(LOCAL, {"http-addr", "cors-allowed-origins", "http-allowed-hosts", "shell-env-pass"}),
            ({"allow-insecure-cluster": True, "unrelated": 1}, {"cors-allowed-origins", "shell-env-pass"}),
            ({**CLOSED, "acl.enabled": True}, {"acl.enabled"}),
            ({**SECURED, "executors-allow": ["shell"], "shell-env-allow": ["AWS_*"]}, set())]


class ConfiguredServer(Server):
    """Has no settings but those in its file."""

    program = RELEASED

    def __init__(self):
        super().__init__(ip="127.0.0.1", environment={"DKRON_INITIAL_JOB_DIR": None, "AWS_SECRET_ACCESS_KEY": "key"})
        self.file = self.directory / "dkron.yml"
        self.credentials = {}
        (self.directory / "secrets.key").write_text(KEY + "\n")

    def configure(self, settings):
        common = {"server": True, "bootstrap-expect": 1, "node-name": self.name, "data-dir": f"{self.directory}/data"}
        self.file.write_text("".join(f"{key}: {json.dumps(value)}\n" for key, value in (common | settings).items()))
        self.login = LOGIN if "password" in settings else {}
        self.credentials = SecuredServer.credentials if self.login else {}
        return self

    def command(self):
        return [self.program, "agent", f"--config={self.file}"]

    def start(self):
        super().start()
        self.address = "http://127.0.0.1:8080"
        return self

    def call(self, method, path, body=None, headers=None):
        return super().call(method, path, body, {**self.credentials, **(headers or {})})

    def observe(self):
        """What its users see, by the setting that decides it."""
        def save(**headers):
            return self.call("POST", "/v1/jobs", manual_job("probe"), headers).status

        def output_of(command):
            self.set_job("probe", executor_config={"command": command, "shell": "true"})
            self.call("DELETE", "/v1/jobs/probe/executions")
            self.run("probe")
            return self.executions("probe")[0]["output"]

        def accepts(port):
            with socket.socket() as connection:
                return connection.connect_ex((ADDRESS, port)) == 0

        if save() == 401:
            return {"acl.enabled": True}
        return {"acl.enabled": False, "http-addr": accepts(8080), "bind-addr": (accepts(6868), accepts(8946)),
                "cors-allowed-origins": save(Origin="https://page.example"),
                "http-allowed-hosts": save(Host="page.example:8080"),
                "shell-env-pass": output_of("echo $AWS_SECRET_ACCESS_KEY"), "job-dir": output_of("pwd; echo ~")}


class ChangedSettings(ServerTest):
    def setUp(self):
        ip("link", "add", "private", "type", "bridge")
        ip("address", "add", f"{ADDRESS}/24", "dev", "private")
        ip("link", "set", "private", "up")

    def released(self, settings):
        server = ConfiguredServer()
        self.addCleanup(server.close)
        return server.configure(settings).start()

    def check_and_stop(self, server):
        """Returns the exit status, and the effect on each setting. The next start is that of the new program."""
        checked = run_dkron("upgrade", "check", str(server.file), "-o", "json", "--api-addr", server.address,
                            environment=server.login)
        self.assertEqual(server.stop(), 0)
        server.program = CURRENT
        self.assertIn(checked.returncode, (0, 1), checked.stderr)
        return checked.returncode, {entry["change"].partition(":")[0]: entry["effect"]
                                    for entry in json.loads(checked.stdout) if entry["kind"] == "node"}

    def assert_refused(self, server, setting):
        status, effects = self.check_and_stop(server)
        self.assertEqual((status, [name for name in effects if effects[name] == "fails"]), (1, [setting]))
        self.assertEqual(server.launch().wait_exit(), 1, server.log())
        self.assertIn(setting, server.log())

    def test_a_node_that_will_not_start_is_listed(self):
        for settings, setting in REFUSED:
            with self.subTest(settings):
                self.assert_refused(self.released(settings), setting)

    def test_an_open_node_is_found_without_its_file(self):
        checked = run_dkron("upgrade", "check", "--api-addr", self.released({}).address)
        self.assertEqual(checked.returncode, 1, checked.stdout + checked.stderr)
        self.assertIn("on the network without authentication", checked.stdout)

    def test_a_server_that_no_longer_asks_for_its_tokens_is_listed(self):
        server = self.released({**CLOSED, "acl-enabled": True})
        self.assertEqual(server.call("POST", "/v1/acl/bootstrap").status, 200)
        self.assertEqual(server.stop(), 0)
        self.assert_refused(server.configure(CLOSED).start(), "acl-enabled")

    def test_only_what_the_check_lists_changes(self):
        for settings, expected in STARTING:
            with self.subTest(settings):
                server = self.released(settings)
                before = server.observe()
                status, effects = self.check_and_stop(server)
                after = server.start().observe()
                self.assertEqual(server.stop(), 0)
                self.assertEqual((status, {name for name in after if after[name] != before[name]}), (0, expected))
                self.assertLessEqual(expected, effects.keys())
