"""Runs the examples of the README and the manual. tests/integration/support/pages.py describes the notation.

PageTest.follow skips `sh` blocks, whose commands need a setup of their own or do not exit. The tests here pick those
commands with `shell_command`.
"""

import json
import os
import pathlib
import re
import shlex
import shutil
import socketserver
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration/support"))

from fencing import wait_fenced  # noqa: E402
from harness import BINARY, ROOT, eventually, run_dkron  # noqa: E402
from pages import BLOCK, PageTest, configure, localize, systemctl  # noqa: E402
from receivers import Receiver, Web, WebServer  # noqa: E402
from receivers import Smtp  # noqa: E402
from versions import FLOOR  # noqa: E402

PLUGINS = pathlib.Path(os.environ.get("DKRON_TEST_PLUGINS", ROOT / "build/release/tests/plugins"))
# Unlike BLOCK, this also finds the indented blocks of a numbered list.
ANY_BLOCK = re.compile(r"^ *```(\w+)[^\n]*\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


def blocks(page, kind):
    return [block for block in BLOCK.finditer((ROOT / page).read_text()) if block["kind"] == kind]


def bodies(page, kind):
    return [body for found, body in ANY_BLOCK.findall((ROOT / page).read_text()) if found == kind]


def shell_commands(page):
    return [line.strip() for body in bodies(page, "sh") for line in body.replace("\\\n", "").splitlines()]


def shell_command(page, part):
    """Returns the one command in the page's `sh` blocks that contains `part`."""
    (command,) = [command for command in shell_commands(page) if part in command]
    return command


class Examples(PageTest):
    def run_command(self, command, node, shown=""):
        self.run_block(f"$ {command}\n" + (shown and shown + "\n"), node)

    def one_server(self, job=None):
        cluster = self.cluster(servers=1)
        server = cluster["server1"]
        path = configure(server, "log-level: info\n")
        server.arguments.append(f"--config={path}")
        cluster.start()
        if job:
            server.set_job(job)
        return cluster, server

    def test_readme(self):
        cluster, server = self.one_server()
        self.follow("README.md", cluster, {"the job has run": lambda: server.wait_finished("hello")})

    def test_jobs(self):
        cluster, server = self.one_server()
        self.follow("docs/runs.md", cluster, {"load has failed": lambda: eventually(
            lambda: server.get("/v1/jobs?attention=failing"), "the failure")})
        cluster, _ = self.one_server()
        for page in ("jobs", "run-now", "choosing-nodes", "concurrency", "retries", "timeouts", "http-jobs"):
            self.follow(f"docs/{page}.md", cluster)

    def test_pools_values_executors_and_plugins(self):
        cluster, server = self.one_server()
        self.follow("docs/pools.md", cluster, {"stock has run": lambda: server.wait_finished("stock")})
        self.follow("docs/values.md", cluster)
        self.follow("docs/executors.md", cluster)
        self.follow("docs/containers.md", cluster)
        self.run_command("dkron job validate --strict hello.yaml", server)
        shutil.copy(PLUGINS / "dkron-executor-hello", server.directory)
        self.follow("docs/plugins.md", cluster)

    def test_pipelines(self):
        self.follow("docs/pipelines.md", self.one_server()[0])
        cluster, _ = self.one_server()
        for page in ("dependencies", "needs"):
            self.follow(f"docs/{page}.md", cluster)

    def test_deadlines(self):
        self.follow("docs/deadlines.md", self.one_server()[0])

    def test_jobs_as_code(self):
        cluster, _ = self.one_server()
        for page in ("jobs-as-code", "convert"):
            self.follow(f"docs/{page}.md", cluster)

    def test_secrets(self):
        cluster, server = self.one_server()

        def wait_for_key():
            server.wait_log("secrets: Loaded the keys")
            eventually(lambda: server.call("DELETE", "/v1/secrets/none").status == 404, "cluster version 5")

        page, setup = "docs/operations/secrets.md", "Creating the key"
        self.follow(page, cluster, {"the key is loaded": wait_for_key}, sections=lambda heading: heading == setup)
        self.follow(page, cluster, sections=lambda heading: heading != setup)

    def test_schedules(self):
        cluster, _ = self.one_server()
        for page in ("schedules", "time-zones", "calendars", "missed-runs", "backfill", "ledger"):
            self.follow(f"docs/{page}.md", cluster)

    def test_simulation(self):
        self.follow("docs/simulation.md", self.one_server("report")[0])

    def test_job_definitions_are_accepted_without_warnings(self):
        _, server = self.one_server("report")
        server.call("PUT", "/v1/calendars/holidays", {"dates": ["2035-01-01"]})
        base = {"name": "example", "schedule": "@daily", "executor": "shell", "executor_config": {"command": "true"}}
        for page in ("jobs", "run-now", "choosing-nodes", "dependencies", "schedules", "calendars", "missed-runs",
                     "executors", "http-jobs", "notifications", "reference/job-fields", "reference/executor-rules"):
            for block in blocks(f"docs/{page}.md", "json"):
                # Disabled, so that no example runs or contacts the hosts that it names.
                job = {**base, **json.loads(block["body"]), "disabled": True}
                if job.keys() & {"parent_job", "parents", "schedules"}:
                    del job["schedule"]
                answer = server.call("POST", "/v1/jobs", job)
                self.assertEqual((answer.status, answer.headers["X-Dkron-Warning"]), (201, None), block["body"])

    def test_access_control(self):
        cluster, _ = self.one_server()
        for page in ("access-control", "teams", "audit"):
            self.follow(f"docs/operations/{page}.md", cluster)

    def test_troubleshooting(self):
        cluster, server = self.one_server("report")
        web = Receiver(self, WebServer((server.ip, 0), Web))
        web.server.statuses = {}
        self.run_command(f"dkron notify add ops http://{server.ip}:{web.port}/dkron", server)
        self.follow("docs/operations/troubleshooting.md", cluster)

    def test_notifications(self):
        cluster, server = self.one_server()
        mail = Receiver(self, socketserver.ThreadingTCPServer((server.ip, 0), Smtp))
        web = Receiver(self, WebServer((server.ip, 0), Web))
        web.server.statuses = {}
        text = (ROOT / "docs/reference/notification-settings.md").read_text()
        for setting, value in (("mail-host", server.ip), ("mail-port", mail.port),
                               ("webhook-endpoint", f"http://{server.ip}:{web.port}/dkron")):
            text, count = re.subn(rf"(?m)^{setting}: (?!.*slack).*$", f"{setting}: {value}", text)
            self.assertEqual(count, 1, setting)
        page = server.directory / "notifications.md"
        page.write_text(text)

        self.follow(page, cluster)
        mail.get()  # The test message.
        envelope, message = mail.get()
        self.assertIn("RCPT TO:<ops@example.com>", envelope)
        self.assertIn("Subject: " + re.search(r"with the subject `(.*?)`", text)[1], message)

        systemctl("reload", server)  # The page adds the webhook after its last reload.
        server.run("mail-test")
        self.assertEqual(json.loads(web.get()[2]), {"text": "mail-test: failure\nexit status 1\n"})

    def test_settings_are_valid(self):
        path = self.cluster(servers=0).directory / "dkron.yml"
        for page in ("operations/discovery", "operations/monitoring", "operations/prometheus", "operations/tls",
                     "reference/monitoring-rules", "reference/discovery-providers"):
            for body in bodies(f"docs/{page}.md", "yaml"):
                if "/etc/dkron" in body:  # test_tls creates these files and uses the block.
                    continue
                if "scrape_configs" in body:  # For Prometheus; test_monitoring checks it.
                    continue
                path.write_text(body.replace("REPLACE_WITH_THE_OUTPUT_OF_KEYGEN", "A" * 22 + "=="))
                # The check contacts none of the hosts and providers that the settings name.
                result = run_dkron("agent", f"--config={path}", "--check-config", "--allow-insecure-cluster")
                self.assertEqual(result.returncode, 0, body + result.stderr)
                self.assertNotIn("unknown", (result.stdout + result.stderr).lower(), body)

    def test_several_nodes_on_one_machine(self):
        cluster = self.cluster(servers=3)
        example = shell_command("docs/reference/service.md", "dkron agent")
        for node in cluster.servers:
            command = example.replace("server2", node.name).replace("127.0.0.2", node.ip)
            command = command.replace("--retry-join=127.0.0.1", f"--retry-join={cluster['server1'].ip}")
            node.command = [BINARY, *shlex.split(command)[1:]].copy
        cluster.start()

    def test_cluster_by_hand(self):
        cluster = self.cluster(servers=3)
        (example,) = bodies("docs/operations/manual-setup.md", "yaml")
        for number, node in enumerate(cluster.servers, 1):
            path = configure(node, example.replace("server1", node.name).replace("1:8946", f"{number}:8946"))
            configure(node, f"advertise-addr: {node.ip}:8946\n")  # A loopback address is not advertised by default.
            node.command = [BINARY, "agent", f"--config={path}", f"--http-addr={node.ip}:8080"].copy
            configure(node, f"datacenter: {('east', 'west', 'north')[number - 1]}\n")
        cluster.start()
        eventually(lambda: cluster["server1"].get("/v1/cluster/health")["failure_tolerance"] == 1, "three voters work")
        self.run_block(bodies("docs/operations/manual-setup.md", "console")[0], cluster["server1"])
        self.follow("docs/operations/discovery.md", cluster)
        self.follow("docs/operations/sites.md", cluster)

    def test_cluster(self):
        cluster = self.cluster(servers=3).start()

        def wait_for_server3():
            if cluster.wait_leader().name == "server2":  # The page makes it the leader next.
                cluster["server2"].dkron("raft", "transfer-leadership", "--to", "server1")
                cluster.wait_successor(cluster["server2"])

        def add_and_kill_server4():
            server4 = cluster.add("server4", True).start()
            cluster.wait_voters({"server1", "server2", "server4"})
            server4.kill()
            eventually(lambda: all(cluster[name].members()["server4"]["statusText"] == "failed"
                                   for name in ("server1", "server2")), "server4 has failed")

        self.follow("docs/operations/maintenance.md", cluster, {
            "server3 is ready": wait_for_server3,
            "server2 leads": lambda: eventually(lambda: cluster.wait_leader().name == "server2", "server2 leads"),
        })
        self.follow("docs/operations/cluster.md", cluster, {
            "server3 has left": cluster["server3"].wait_exit,
            "server4 joins and fails": add_and_kill_server4,
        })

    def test_backup(self):
        cluster, server = self.one_server("report")
        for page in ("backup", "restore"):
            self.follow(f"docs/operations/{page}.md", cluster)
        self.follow("docs/operations/restore-new-cluster.md", cluster,
                    {"the job is back": lambda: server.get("/v1/jobs/report")})
        self.follow("docs/reference/backup-rules.md", cluster)

    def test_monitoring(self):
        cluster, server = self.one_server()
        for page in ("prometheus", "monitoring", "packages"):
            self.follow(f"docs/operations/{page}.md", cluster)
        server.set_job("tick", schedule="@every 1s")
        # The stream has no end, so grep stops at the first event. curl exits when it next writes.
        stream = shell_command("docs/reference/monitoring-rules.md", "/v1/events")
        self.run_command(f"grep -m1 '^event:' <({stream} 2>/dev/null)", server, "event: run_finished")

    def test_upgrade(self):
        """A restart stands in for installing a package. `./dev test upgrade` uses the released program."""
        page, rollback = "docs/operations/upgrade.md", "docs/operations/rollback.md"
        cluster = self.cluster(servers=1)
        server = cluster["server1"]
        (hold,) = bodies(rollback, "yaml")
        path = configure(server, hold)
        server.arguments.append(f"--config={path}")
        cluster.start()
        check, ready = bodies(page, "console")
        (path.parent / "agent1.yml").write_text("acl-enabled: true\n")
        configure(server, "allow-insecure-cluster: true\n")
        self.run_block(check.replace("./dkron", "dkron").replace("agent1.yml", "etc/agent1.yml"), server)
        for command in shell_commands(page) + shell_commands(rollback):
            if command.startswith("sudo apt install"):
                systemctl("restart", server)
                cluster.wait_leader()
                self.run_block(ready, server)
            else:
                self.run_command(command, server)
        self.run_block(bodies(rollback, "console")[0], server)
        self.assertEqual(server.get("/v1/cluster/version")["cluster_version"], FLOOR)

        path.write_text("log-level: info\n")
        systemctl("restart", server)
        server.wait_log("Raised the cluster version")

    def test_peers_file_and_copying_a_job(self):
        """integration.guide follows the main procedure of the page."""
        page = "docs/operations/outage-recovery.md"
        cluster = self.cluster(servers=3).start()
        stale, recovered, third = cluster.servers
        recovered.kill()
        cluster.wait_leader().set_job("backup-db")
        stale.get("/v1/jobs/backup-db?consistent=true")
        stale.stop()
        third.kill()
        (peers,) = bodies(page, "json")
        (recovered.directory / "data/raft/peers.json").write_text(localize(peers, recovered))
        recovered.start()
        cluster.wait_leader()
        self.assertEqual(recovered.call("GET", "/v1/jobs/backup-db").status, 404)

        for part in ("snapshot save", "snapshot jobs"):
            self.run_command(shell_command(page, part), stale)
        recovered.get("/v1/jobs/backup-db")

    def test_loss_of_a_site(self):
        cluster = self.cluster(servers=3).start()
        lost = cluster.servers
        west = cluster.add("west1", True, arguments=["--region=west", "--federation-mode=passive"]).start()

        def wait_for_standby():
            eventually(lambda: run_dkron("region", "status", f"--api-addr={west.address}").returncode == 0, "a standby")

        def lose_site():
            wait_for_standby()
            west.set_job("report", schedule="* * * * * *")
            west.wait_finished("report")
            for server in lost:
                server.kill()
            eventually(lambda: "report: due" in west.call("POST", "/v1/recovery/plan").text, "a plan")

        def return_fenced():
            wait_fenced([lost[0].start()])
            eventually(lambda: west.get("/v1/recovery")["fenced_servers"], "server1 is known")

        self.follow("docs/operations/outage-recovery.md", cluster, {
            "the active site is lost": lose_site,
            "scheduling continues": lambda: eventually(
                lambda: any(row.get("may_have_run") for row in west.get("/v1/jobs/report/ledger")), "a ledger row"),
            "the lost site returns": return_fenced,
        }, sections=lambda heading: "loss of a site" in heading)
        wait_for_standby()

    def test_migration(self):
        """A second dkron cluster stands in for Dkron 4, whose API it shares."""
        page, rollback = "docs/migrating-from-dkron.md", "docs/migration-rollback.md"
        old, new = self.one_server("report")[1], self.one_server()[1]
        check, cutover = bodies(page, "console")
        self.run_block(check.replace("old-server", old.ip), new)
        self.assertEqual(new.get("/v1/jobs"), [])
        disabled = f"$ {shell_command(page, 'import http://old-server')}\n"
        for block, running in ((disabled, old), (cutover, new), (bodies(rollback, "console")[0], old), (cutover, new)):
            self.run_block(block.replace("old-server", old.ip), new)
            self.assertEqual([server for server in (old, new) if not server.get("/v1/jobs/report")["disabled"]],
                             [running])
        self.run_command(shell_command(rollback, "--source-only").replace("old-server", old.ip), new)
        self.assertFalse(old.get("/v1/jobs/report")["disabled"])
        new.call("DELETE", "/v1/jobs/report")
        self.run_block((check + cutover).replace("old-server", old.ip), new)

    def test_tls(self):
        cluster, server = self.one_server()

        def restart_with_gossip_key():
            self.exports = ""
            server.stop()
            key = run_dkron("keygen").stdout
            (server.directory / "old.key").write_text(key)
            configure(server).write_text(f"acl-enabled: false\nencrypt: {key}")
            server.start()

        self.follow("docs/operations/tls.md", cluster, {"a server with a gossip key": restart_with_gossip_key})


class SecuredExamples(PageTest):
    # Gives each node its own directories and addresses, and passes the latest join token as TOKEN.
    MACHINE = """
        export HOME=$PWD; unset XDG_CONFIG_HOME DKRON_API_ADDR
        dkron() {
          [ "$2" != TOKEN ] || set -- "$1" "$(cat ../token)" "${@:3}"
          case $1 in
            init | join) command dkron "$@" --config-dir=etc --data-dir=data $flags;;
            join-token) command dkron "$@" | tee ../token;;
            *) command dkron "$@";;
          esac
        }
    """

    def run_block(self, body, node):
        self.exports = f"flags='--node-name={node.name} --bind-addr={node.ip} --http-addr={node.ip}'{self.MACHINE}"
        super().run_block(body, node)

    def test_regions(self):
        cluster = self.cluster(servers=1)
        first, west = cluster["server1"], cluster.add("west1", True)

        def start(node, *check):
            node.command = [BINARY, "agent", "--config=etc/dkron.yml", "--profile=local"].copy
            node.start()
            home = {"HOME": str(first.directory), "XDG_CONFIG_HOME": ""}
            eventually(lambda: run_dkron(*check, environment=home).returncode == 0, " ".join(check))

        self.run_block("$ dkron init\n", first)
        start(first, "status")
        self.follow("docs/operations/regions.md", cluster,
                    {"the standby starts": lambda: start(west, "region", "status")})

    def test_install_rotate_and_restore(self):
        cluster = self.cluster(servers=3, agents=1)
        first = cluster["server1"]

        def shows(text, *arguments):
            home = {"HOME": str(first.directory), "XDG_CONFIG_HOME": ""}
            eventually(lambda: re.search(text, run_dkron(*arguments, environment=home).stdout), text)

        def start(*names):
            for name in names:
                cluster[name].command = [BINARY, "agent", "--config=etc/dkron.yml", "--profile=local"].copy
                cluster[name].start()
                shows(name, "members")
                if cluster[name].is_server:
                    shows(f"{name} .* true", "raft", "list-peers", f"--api-addr=https://{first.ip}:8080")

        self.follow("docs/operations/install.md", cluster, {
            "server1 starts": lambda: start("server1"),
            "the cluster forms": lambda: start("server2", "server3"),
            "the agent joins": lambda: start("agent1"),
        })
        self.follow("docs/operations/credentials.md", cluster)
        new = cluster.add("new1", True)
        self.run_block("$ dkron snapshot save ../new1/monday.snapshot && mv new-kit ../new1\n", first)
        restore = shell_command("docs/operations/restore-new-cluster.md", "init --restore")
        self.run_block(f"$ {restore}\nRestored ...\n", new)


if __name__ == "__main__":
    unittest.main(verbosity=2)
