"""The commands that set up a secured cluster: what they write, what they refuse, and contexts."""

import json
import os
import pathlib
import shutil
import subprocess

import cases
from addresses import take_address
from harness import BINARY, ROOT, Server, ServerTest, eventually, run_dkron

# Runs a command with the directories below $0 in place of the system's, and a systemctl that only prints.
OWN_SYSTEM = 'for d in etc var/lib run; do mount -n --bind "$0/$d" "/$d" || exit; done; PATH=$0/bin exec "$@"'
SYSTEMCTL = '#!/bin/sh\ncase $* in *=User*) echo batch ;; *=Group*) echo ;; *) echo "$@" ;; esac\n'
SERVICE_UID = 54321


class Machine(Server):
    """A node with its own home and configuration directory."""

    def __init__(self, name):
        super().__init__(name=name)
        self.etc, self.data = self.directory / "etc", self.directory / "data"
        self.config, self.kit = self.etc / "dkron.yml", self.etc / "recovery-kit"
        self.ca = self.etc / "credentials/ca.pem"
        self.contexts = self.directory / ".config/dkron/contexts"
        self.environment = {"HOME": str(self.directory), "XDG_CONFIG_HOME": ""}
        self.prefix = []
        self.api = f"https://{self.ip}:8080"
        self.flags = [f"--config-dir={self.etc}", f"--data-dir={self.data}", f"--node-name={name}",
                      f"--bind-addr={self.ip}", f"--http-addr={self.ip}:8080"]

    def command(self):
        return [BINARY, "agent", f"--config={self.config}", "--profile=local"]

    def start(self):
        self.launch().wait_log("cluster leadership acquired")
        eventually(lambda: self.name in self.run("node", "list").stdout, "the server is registered")
        return self

    def run(self, verb, *arguments, stdin="", **variables):
        flags = self.flags if verb in ("init", "join") else []
        return run_dkron(verb, *flags, *map(str, arguments), stdin=stdin, prefix=self.prefix,
                         environment=self.environment | variables)

    def ok(self, *arguments, **options):
        result = self.run(*arguments, **options)
        assert result.returncode == 0, f"{arguments}: {result.stderr}\n{self.log()}"
        return result.stdout

    def refuses(self, reason, *arguments, **options):
        result = self.run(*arguments, **options)
        assert result.returncode == 1 and reason in result.stderr, result

    def read(self, *arguments):
        return json.loads(self.ok(*arguments, "--format=json"))

    def token(self):
        return json.loads((self.contexts / "default.json").read_text())["token"]

    def files(self):
        return {path: path.read_bytes() for path in self.directory.rglob("*") if path.is_file()}


class Setup(ServerTest):
    def machine(self, name="server1"):
        machine = Machine(name)
        self.addCleanup(machine.close)
        return machine

    def running(self):
        server = self.machine()
        server.ok("init")
        return server.start()

    def test_init_secures_the_server(self):
        server = self.running()
        for path in (server.kit, server.contexts / "default.json", server.etc / "credentials/node-key.pem"):
            self.assertEqual(path.stat().st_mode & 0o777, 0o600, path)
        self.assertIn("authentication on, TLS on, gossip encryption on",
                      server.ok("agent", "--config", server.config, "--check-config"))
        server.refuses("already been bootstrapped", "acl", "bootstrap")
        server.refuses("authentication required", "job", "list", "--token=")
        self.assertIn("init", server.ok("acl", "token", "list"))
        self.assertIn("server1", server.ok("raft", "list-peers", "--api-addr", server.api))
        self.assertIn("server1", server.ok("recover", "inspect"))
        server.ok("job", "list", "--config", server.config)
        server.ok("job", "list", HOME=str(server.data), DKRON_TOKEN=server.token(), DKRON_HTTP_ADDR=server.ip,
                  DKRON_CREDENTIALS_DIR=str(server.ca.parent))

    def test_bad_settings_write_nothing(self):
        server = self.machine()
        for flag, reason in (("--cert-lifetime=1s", "between 5s"), ("--rpc-port=8080", "same port"),
                             ("--node-name=", "--node-name"), ("--context=../x", "context's name"),
                             ("--restore=x", "requires --recovery-kit"), ("--bind-addr=1:2:3", "bind address"),
                             ("--recovery-kit=", "must name a file"), ("--rpc-port=70000", "rpc-port")):
            server.refuses(reason, "init", flag)
        server.refuses("token", "join", "nonsense")
        self.assertEqual(list(server.directory.iterdir()), [])

    def test_init_overwrites_only_the_packaged_configuration(self):
        server = self.machine()
        server.etc.mkdir()
        packaged = (ROOT / "packaging/dkron.yml").read_text()
        server.config.write_text(packaged + "log-level: debug\n")
        server.refuses("already exists", "init")
        server.config.write_text(packaged)
        server.ok("init")
        token = server.token()
        for reason, obstacle in (("already belongs to a cluster", server.etc), ("is not empty", server.data)):
            before = server.files()
            server.refuses(reason, "init")
            self.assertEqual(server.files(), before)
            shutil.rmtree(obstacle)
        server.refuses("already exists", "init", "--context=default")
        self.assertIn("default-2", server.ok("init"))
        self.assertEqual(server.token(), token)

    def test_init_can_be_killed_and_repeated(self):
        for step in ("etc/unfinished-init", "etc/credentials/state", "data/recovery.making/store", "etc/recovery-kit",
                     ".config/dkron/contexts/default.json", "data/recovery.ready", "etc/dkron.yml"):
            server = self.machine()
            with subprocess.Popen([BINARY, "init", *server.flags], env=server.environment,
                                  stdout=subprocess.DEVNULL) as process:
                while process.poll() is None and not (server.directory / step).exists():
                    pass
                process.kill()
            if not server.config.exists():
                server.ok("init")
            server.start().ok("recovery-kit", "confirm", server.kit)
            self.assertEqual(len(server.read("context", "list")), 1, step)
            server.kill()

    def test_join_again_and_after_removal(self):
        server, agent = self.running(), self.machine("agent1")
        token = server.ok("join-token", "create", "--agent", "--tag=team=a")
        self.assertRegex(token, r"\Adkron1\.agent\.\S+\n\Z")
        agent.refuses("same port", "join", token, "--rpc-port=8946")
        self.assertEqual(server.read("join-token", "list")[0]["used"], 0)
        self.assertIn("team=a", agent.ok("join", "-", stdin=token))
        agent.config.unlink()  # As if the command had been killed before its last step.
        agent.ok("join", token)
        self.assertIn(f'retry-join: ["{server.ip}:8946"]', agent.config.read_text())
        self.machine("agent2").refuses("used", "join", token)

        edited = agent.config.read_text() + "log-level: info\n"
        agent.config.write_text(edited)
        key_file = agent.etc / "credentials/node-key.pem"
        key = key_file.read_text()
        token = server.ok("join-token", "create", "--agent", "--tag=team=b", "--uses=2")
        agent.refuses("already belongs to the node agent1", "join", token, "--node-name=other")
        server.refuses("is for a server", "join", token)
        agent.ok("join", token)
        self.assertEqual((agent.config.read_text(), key_file.read_text()), (edited, key))
        self.assertIn("team=b", server.ok("node", "list"))
        agent.refuses("on a server", "recovery-kit", "save", "-", "--config", agent.config)

        self.assertIn("rotate gossip-key", server.ok("node", "remove", "agent1"))
        agent.ok("join", token)
        self.assertNotEqual(key_file.read_text(), key)
        agent.launch()
        eventually(lambda: "agent1" in server.ok("members"), "the agent is a member")

    def test_join_refusals(self):
        server, other = self.running(), self.machine("server2")
        server.refuses("exactly one of", "join-token", "create")
        server.refuses("key=value", "join-token", "create", "--agent", "--tag=team")
        token = server.ok("join-token", "create", "--server")
        other.ok("init")
        other.refuses("already belongs to a cluster", "join", token)
        other.config.write_text("server: true\n")
        other.refuses("already exists", "join", token)
        shutil.rmtree(other.etc)
        other.refuses("data of a server", "join", token)
        shutil.rmtree(other.data)
        server.refuses("expected an ID", "join-token", "revoke", token)
        server.ok("join-token", "revoke", server.read("join-token", "list")[0]["id"])
        other.refuses("token", "join", token)
        self.assertFalse(other.config.exists())

    def test_a_removed_server_joins_again(self):
        server, other = self.running(), self.machine("server2")
        token = server.ok("join-token", "create", "--server", "--uses=2")
        for is_first in (True, False):
            other.ok("join", token)
            other.launch()
            eventually(lambda: server.ok("raft", "list-peers", "--api-addr", server.api).count("true") == 2, "it votes")
            if is_first:
                self.assertIn("rotate ca", server.ok("node", "remove", "server2"))
                other.wait_exit()

    def packaged(self, name):
        machine = self.machine(name)
        root = machine.directory
        for directory in ("etc/systemd/system", "var/lib", "run/systemd/system", "bin"):
            (root / directory).mkdir(parents=True)
        (root / "etc/passwd").write_text(f"dkron:x:9:9::/:\nbatch:x:{SERVICE_UID}:{SERVICE_UID}::/:\n")
        (root / "etc/systemd/system/dkron.service").touch()
        (root / "bin/systemctl").write_text(SYSTEMCTL)
        (root / "bin/systemctl").chmod(0o755)
        machine.prefix = ["unshare", "--mount", "sh", "-c", OWN_SYSTEM, str(root)]
        machine.flags[:2] = ["--config-dir=/etc/dkron", "--data-dir=/var/lib/dkron"]
        if os.geteuid() != 0 or machine.run("version").returncode != 0:
            self.skipTest("needs root and a mount namespace")
        return machine

    def test_root_sets_up_the_service(self):
        agent, new, server = self.packaged("agent1"), self.packaged("new1"), self.running()
        token = server.ok("join-token", "create", "--agent")
        link, target = agent.etc / "dkron/credentials", agent.etc / "target"
        target.mkdir()
        link.parent.mkdir()
        link.symlink_to("../target")
        agent.refuses("for the user batch", "join", token)
        self.assertEqual((target.stat().st_uid, list(target.iterdir())), (0, []))
        link.unlink()
        self.assertIn("restart dkron.service", agent.ok("join", token))

        snapshot = server.directory / "snapshot"
        server.ok("snapshot", "save", snapshot)
        self.assertIn("systemctl enable --now dkron",
                      new.ok("init", "--no-start", "--restore", snapshot, "--recovery-kit", server.kit))
        self.assertIn("RECOVERY KIT", new.ok("recovery-kit", "save", "-"))
        agent.ok("snapshot", "restore", snapshot, "--as-new-cluster", "--data-dir=/var/lib/dkron", "--node-name=a")
        for machine in (agent, new):
            self.assertIn("job-dir: /var/lib/dkron-jobs\n", (machine.etc / "dkron/dkron.yml").read_text())
            files = [*machine.etc.glob("dkron/credentials/*"), *machine.directory.glob("var/lib/**/*")]
            self.assertEqual({path.stat().st_uid for path in files}, {SERVICE_UID})
            config = (machine.etc / "dkron/dkron.yml").stat()
            self.assertEqual((config.st_uid, config.st_gid, config.st_mode & 0o777), (0, SERVICE_UID, 0o640))

    def test_jobs_get_a_directory_of_their_own(self):
        server = self.machine()
        for directory in (server.data, server.data / "jobs", server.directory, server.etc):
            server.refuses("--job-dir must neither contain nor be inside", "init", "--job-dir", directory)
        server.ok("init")
        self.assertIn(f"job-dir: {server.data}-jobs\n", server.config.read_text())

    def test_offline_commands_find_the_secrets_key_of_the_node(self):
        server = self.running()
        snapshot, moved = server.directory / "snapshot", server.directory / "moved"
        config = f"--config={server.config}"
        server.ok("secret", "set", "password", stdin="correct horse")
        server.ok("snapshot", "save", snapshot)
        server.kill()
        self.assertEqual(len(server.read("recover", "inspect", "--data-dir", server.data, config)["secret_keys"]), 1)
        plan = ("recover", "plan", "--force", "--out", server.directory / "plan", config)
        self.assertNotIn("decrypt", server.ok(*plan, server.data))
        server.data.rename(moved)  # Another directory may be that of another server.
        self.assertIn("may be unable to decrypt", server.ok(*plan, moved))
        self.assertNotIn("decrypt", server.ok("snapshot", "restore", snapshot, "--as-new-cluster", config,
                                              "--data-dir", server.data, "--node-name=server1"))

    def test_a_separate_api_certificate_stays_trusted(self):
        server, public = self.machine(), self.running()
        public.kill()
        server.ok("init", f"--http-addr={public.ip}")
        files = public.ca.parent
        with server.config.open("a") as config:
            config.write(f"http-cert-file: {files}/node.pem\nhttp-key-file: {files}/node-key.pem\n")
        server.ok("context", "add", "default", "--update", "--trusted-ca-file", public.ca)
        server.start().ok("rotate", "ca")
        server.ok("job", "list")
        server.ok("job", "list", "--config", server.config, SSL_CERT_FILE=str(public.ca))

    def test_contexts(self):
        server, laptop = self.running(), self.machine("laptop")
        unused = f"https://{take_address()}:8080"
        laptop.ok("context", "add", "prod", "--api-addr", unused, "--trusted-ca-file", server.ca, "--token=-",
                  stdin=server.token() + "\r\n")
        laptop.refuses("unknown authority", "job", "list", "--api-addr", server.api)
        laptop.refuses("authentication required", "job", "list", "--trusted-ca-file", server.ca,
                       DKRON_API_ADDR=server.api)
        laptop.refuses("--update", "context", "add", "prod", "--api-addr", server.api)
        laptop.refuses("https://", "context", "add", "prod", "--update", "--api-addr", server.ip)
        laptop.ok("context", "add", "prod", "--update", "--api-addr", f"{unused},{server.api}")
        laptop.ok("job", "list")
        laptop.refuses("valid token", "job", "list", DKRON_TOKEN="wrong")
        laptop.refuses("no context typo", "job", "list", DKRON_CONTEXT="typo")
        self.assertNotIn(server.token(), laptop.ok("context", "list", "--format=json"))

        laptop.ok("context", "add", "test", "--api-addr", unused)
        laptop.ok("context", "use", "test")
        laptop.refuses("context test", "job", "list")
        laptop.ok("job", "list", DKRON_CONTEXT="prod")
        (laptop.contexts / "test.json").write_text("{")
        laptop.refuses("is damaged", "job", "list")
        for name in ("test", "prod"):
            laptop.ok("context", "delete", name)
        self.assertEqual(laptop.files(), {})

    def test_rotate_ca_updates_the_context(self):
        server, laptop = self.running(), self.machine("laptop")
        laptop.ok("context", "add", "prod", "--api-addr", server.api, "--trusted-ca-file", server.ca,
                  DKRON_TOKEN=server.token())
        copy = pathlib.Path(laptop.read("context", "list")[0]["trusted_ca_file"])
        old = copy.read_text().strip()
        laptop.ok("rotate", "ca", "--prepare")
        self.assertEqual(copy.read_text().count("BEGIN CERTIFICATE"), 2)
        with subprocess.Popen([BINARY, "rotate", "ca", "--timeout=50s"], env=laptop.environment,
                              stdout=subprocess.PIPE) as rotation:
            rotation.stdout.readline()
            server.kill()
            server.start()
            self.assertIn(b"is complete", rotation.stdout.read())
        self.assertNotIn(old, copy.read_text())
        laptop.ok("job", "list")
        server.ok("job", "list")

    def test_restore_needs_the_current_kit(self):
        server, new = self.running(), self.machine("new1")
        kit, snapshot = server.directory / "kit", server.directory / "snapshot"
        server.ok("secret", "set", "password", stdin="correct horse")
        self.assertIn("recovery-kit save", server.ok("rotate", "secrets-key"))
        server.refuses("kit", "recovery-kit", "confirm", server.kit)
        server.refuses("already exists", "recovery-kit", "save", server.kit, "--config", server.config)
        server.ok("recovery-kit", "save", kit, "--config", server.config)
        server.ok("recovery-kit", "confirm", kit)
        server.ok("snapshot", "save", snapshot)
        server.kill()

        new.refuses("cannot decrypt", "init", "--restore", snapshot, "--recovery-kit", server.kit)
        new.refuses("already exists", "init", "--recovery-kit", kit)
        self.assertEqual(new.files(), {})
        new.ok("init", "--restore", snapshot, "--recovery-kit", kit)
        self.assertRegex(new.start().ok("secret", "list", DKRON_TOKEN=server.token()), "password .* yes")
        eventually(lambda: "scheduler_paused" in new.run("status").stdout, "the scheduler is paused")

    def test_init_turns_on_a_backup_that_a_new_server_restores(self):
        server, new = self.machine(), self.machine("new1")
        location = server.directory / "backup"
        server.refuses("s3://", "init", "--backup=gs://bucket")
        server.refuses("not a directory", "init", "--backup=/dev/null/backup")
        server.ok("init", "--backup", location)
        server.start().ok("secret", "set", "password", stdin="correct horse")
        eventually(lambda: "password" in server.run("snapshot", "log", location).stdout, "the backup has the secret")
        server.kill()
        server.refuses(f"outage-recovery.md. The cluster's backup is in {location}", "job", "list")

        restore = ("init", "--restore", location, "--recovery-kit", server.kit)
        self.assertIn("Dry run", new.ok(*restore, "--dry-run"))
        self.assertEqual(new.files(), {})
        new.ok(*restore)
        self.assertRegex(new.start().ok("secret", "list"), "password .* yes")


if __name__ == "__main__":
    cases.main()
