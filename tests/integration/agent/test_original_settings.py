"""Settings as the original's packages, charts and container files have them start our agent, and its hooks work.

The files hold the same keys and the same oddities: a tag `dc`, quotes left over in keys and values, keys of other
versions, lists where one value is meant, lists as one text.
"""

import shutil
import signal

import cases
from addresses import GOSSIP_PORT, HTTP_PORT, RPC_PORT, take_address
from harness import BINARY, Server, ServerTest, eventually, run_dkron

PACKAGE = """\
# /etc/dkron/dkron.yml of the packages, with its examples in use.
server: true
bootstrap-expect: 1
bind-addr: "{{ GetAllInterfaces | include \\"name\\" \\"^lo$\\" | include \\"type\\" \\"IPv4\\" | attr \\"address\\" }}:GOSSIP"
log-level: debug
tags:
  dc: east
  kind: worker
encrypt: MDEyMzQ1Njc4OWFiY2RlZg==
mail-subject-prefix: [Dkron]
disable-usage-stats: true
"""

CHART = """\
# The mounted file of a chart.
kubernetes: true
server: "true"
bootstrap-expect: "1"
retry-join: ["127.0.0.1:1"]
tags:
  - worker: cron
raft-multiplier: 1
serf-reconnect-timeout: 5s
"""


class Original(Server):
    """An agent that gets its settings from a file, or from the environment; only the ports are ours."""

    def __init__(self, file=None, text="", environment=None, ip=None):
        # The address template always yields 127.0.0.1, which all tests share, so the kernel picks the ports there.
        is_shared = "GetAllInterfaces" in text
        super().__init__(environment=environment, ip="127.0.0.1" if is_shared else ip)
        self.gossip, self.rpc, self.web = (0, 0, 0) if is_shared else (GOSSIP_PORT, RPC_PORT, HTTP_PORT)
        if file:
            path = self.directory / file
            path.parent.mkdir(exist_ok=True)
            path.write_text(text.replace("GOSSIP", str(self.gossip)))

    def command(self):
        return [BINARY, "agent", f"--advertise-addr={self.ip}:{self.gossip}", f"--rpc-port={self.rpc}",
                f"--http-addr={self.ip}:{self.web}", *self.arguments]


class Settings(ServerTest):
    def original(self, *args, **kwargs):
        server = Original(*args, **kwargs)
        self.addCleanup(server.close)
        return server

    def own_tags(self, server):
        return server.get("/v1/leader")["Tags"]

    def test_the_file_of_the_packages(self):
        s = self.original("config/dkron.yml", PACKAGE).start()
        tags = self.own_tags(s)
        self.assertEqual((tags["kind"], tags["dc"]), ("worker", "dc1"))
        s.wait_log("ignoring tag 'dc': it is reserved and set by dkron")

    def test_the_file_of_a_chart(self):
        s = self.original("config/dkron.yaml", CHART)
        s.arguments = [f"--bind-addr={s.ip}:{s.gossip}"]
        s.start()
        self.assertEqual(self.own_tags(s)["worker"], "cron")
        s.wait_log("unknown configuration key 'kubernetes'")

    def test_the_command_and_the_hook_of_the_official_chart(self):
        s = self.original()
        s.arguments = ["--server", "--config=/etc/dkron/nobody-has-this.yaml", "--bootstrap-expect=1", '--tag="kind=worker"',
                       '--retry-join="provider=k8s label_selector=""app.kubernetes.io/instance=x"" namespace=""y"""',
                       f"--bind-addr={s.ip}:{s.gossip}"]
        s.start()
        self.assertEqual(self.own_tags(s)["kind"], "worker")
        seen = s.directory / "seen"  # The job cannot finish before the test has seen it running.
        s.set_job("long", executor_config={"command": f'until [ -e "{seen}" ]; do sleep 0.05; done; sleep 1',
                                           "shell": "true"})
        s.run("long", wait=False)
        eventually(lambda: s.get("/v1/busy"), "the job runs")
        seen.touch()
        left = run_dkron("leave", "--rpc-addr", f"{s.ip}:{s.rpc}")
        self.assertEqual(left.returncode, 0, left.stderr)
        s.signal(signal.SIGTERM)  # Behind the hook, whether the node has gone or not.
        self.assertEqual(s.wait_exit(), 0)
        s.start()
        self.assertEqual([e["success"] for e in s.wait_finished("long")], [True])

    def test_plugins_are_found_next_to_the_configuration_file(self):
        s = self.original("config/dkron.yml", PACKAGE)
        plugins = s.directory / "config" / "plugins"
        plugins.mkdir()
        for name in ("dkron-executor-custom", "dkron-processor-log"):
            shutil.copy("/bin/true", plugins / name)
        s.start()
        self.assertEqual([(p["name"], p["state"]) for p in s.get("/v1/plugins")],
                         [("custom", "idle"), ("log", "overridden")])

    def test_the_variables_of_a_container(self):
        ip = take_address()
        s = self.original(ip=ip, environment={
            "DKRON_SERVER": "true", "DKRON_BOOTSTRAP_EXPECT": "1", "DKRON_NODE_NAME": '"box-0"',
            "DKRON_BIND_ADDR": f"{ip}:{GOSSIP_PORT}", "DKRON_TAG": "role2=web zone=a", "DKRON_ENABLE_PROMETHEUS": "1",
            "DKRON_RETRY_JOIN": '"127.0.0.1:1", 127.0.0.1:2', "DKRON_DATA_DIR": ""}).start()
        self.assertEqual(s.get("/v1/leader")["Name"], "box-0")
        self.assertEqual(self.own_tags(s)["zone"], "a")
        self.assertIn("dkron_raft_peers 1", s.call("GET", "/metrics").text)

    def test_probes_and_the_hook_before_a_stop(self):
        s = self.original("config/dkron.yml", PACKAGE).start()
        self.assertEqual(s.call("GET", "/health").status, 200)
        self.assertEqual(s.call("GET", "/v1/isleader").text.strip().strip('"'), "I am a leader")
        # As an init script finds out whom to ask, and a hook leaves.
        address = s.get("/v1/leader?pretty=true")["Tags"]["rpc_addr"]
        peers = run_dkron("raft", "list-peers", "--rpc-addr", address)
        self.assertEqual((peers.returncode, len(peers.stdout.splitlines())), (0, 2), peers.stderr)
        left = run_dkron("leave", environment={"DKRON_RPC_ADDR": address})
        self.assertEqual(left.returncode, 0, left.stderr)
        self.assertEqual(s.wait_exit(), 0)

    def test_a_file_can_be_checked_without_a_start(self):
        s = self.original("config/dkron.yml", PACKAGE.replace("GOSSIP", str(GOSSIP_PORT)))  # The check binds nothing.
        check = lambda *more: run_dkron("agent", "--check-config", f"--config={s.directory / 'config/dkron.yml'}", *more)
        good = check("--advertise-addr=127.0.0.1")
        self.assertEqual((good.returncode, good.stdout.splitlines()[-1]), (0, "The settings are valid."), good.stderr)
        self.assertIn("warning: ignoring tag 'dc': it is reserved and set by dkron", good.stdout)
        self.assertIn(f"127.0.0.1:{GOSSIP_PORT} for gossip, 127.0.0.1:6868 for RPC", good.stdout)
        bad = check("--profile=moon")
        self.assertEqual((bad.returncode, bad.stdout), (1, ""))
        self.assertIn("unknown profile: moon", bad.stderr)
        for join, reason in (("provider=linode tag_name=a", "provider linode is not built in"),
                             ("provider=k8s selector=a", 'unknown key "selector"')):
            self.assertIn(reason, check("--advertise-addr=127.0.0.1", f"--retry-join={join}",
                                        "--allow-insecure-cluster").stderr)
        self.assertFalse((s.directory / "dkron.data").exists())

    def test_a_reload_tells_what_it_takes_over(self):
        s = self.original("config/dkron.yml", PACKAGE).start()
        file = s.directory / "config/dkron.yml"
        text = file.read_text()
        file.write_text("a:\n\t- b\n")
        s.signal(signal.SIGHUP)
        s.wait_log("The new configuration is invalid; keeping the current one")
        file.write_text(text.replace("kind: worker", "kind: other").replace("debug", "info") + "ui: false\n")
        s.signal(signal.SIGHUP)
        s.wait_log('Applied a changed setting" key=log-level')
        s.wait_log('A changed setting requires a restart" key=ui')
        eventually(lambda: self.own_tags(s)["kind"] == "other", "the new tag is told")


if __name__ == "__main__":
    cases.main()
