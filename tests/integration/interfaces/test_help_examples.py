"""Runs the examples of every --help, as written, in Bash.

They run against `dkron demo`, unless they need access control or managed credentials. The lists name commands in the
order in which their examples run, and a command that is in no list runs against the healthy demo.
"""

import base64
import json
import os
import pathlib
import shlex
import shutil
import subprocess
import unittest

from demo import Demo
from harness import BINARY, DEADLINE_S, eventually, http, run_dkron
from help_pages import help_pages
from hooks import Hook
from managed import ManagedCluster

ONLY_PARSED = {
    "dkron agent --server --bootstrap-expect 1": "listens on this machine's default ports",
    "dkron demo": "listens on 127.0.0.1; this test starts one on its own address",
    "dkron demo --empty": "listens on 127.0.0.1",
    "dkron login": "opens a browser, and needs an identity provider",
    "sudo dkron stop-jobs dkron.service": "ends the jobs of this machine's service",
}
# These report the state of the cluster in their status.
STATUSES = {"job diff": (0, 1), "pipeline show": (0, 1), "status": (0, 1), "region status": (0, 1)}

FIRST = ["job create", "job edit", "job run", "calendar set", "pool apply", "secret set", "context add",
         "snapshot save", "tls ca create", "tls cert create", "keys install", "keys use", "job backfill",
         "notify add"]
LAST = ["job cancel", "pipeline resume", "pipeline mark", "pipeline cancel", "owed mark", "job delete",
        "calendar delete", "pool delete", "secret delete", "context delete", "notify remove-destination",
        "snapshot restore", "raft transfer-leadership"]
OUTAGE = ["leave", "raft remove-peer", "recover", "recover diff", "recover merge", "recover forget", "recover rejoin",
          "recover inspect", "recover plan", "recover apply"]
SECURED = ["init", "agent", "acl bootstrap", "acl policy apply", "acl policy list", "acl policy info",
           "acl token create", "acl token list", "acl token self", "acl token info", "acl token delete",
           "acl policy delete", "audit", "join-token create", "join-token list", "join", "join-token get",
           "join-token revoke", "node remove", "plugins get", "notify test", "recovery-kit save",
           "recovery-kit confirm", "snapshot list", "snapshot log", "snapshot build", "rotate gossip-key", "rotate ca",
           "rotate secrets-key", "rotate status", "region switch", "region status"]
FILES = {
    "billing.json": json.dumps({"job": {"billing-*": {"capabilities": ["read"]}}}),
    "crontab.txt": "0 4 * * * echo hello\n",
    "dkron4-jobs.json": json.dumps([{"name": "imported", "schedule": "@daily", "executor": "shell",
                                     "executor_config": {"command": "true"}}]),
    "password.txt": "correct horse battery\n",
    "token.txt": "00000000-0000-4000-8000-000000000000\n",
}


class HelpExamples(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        pages = help_pages()
        cls.examples, seen = {}, set()
        for page in reversed(pages.values()):  # A group repeats the examples of its commands.
            cls.examples = {page.name: [line for line in page.examples if line not in seen], **cls.examples}
            seen.update(page.examples)

    def enter(self, directory, environment):
        self.directory = directory
        self.environment = {**environment, "HOME": str(directory), "XDG_STATE_HOME": str(directory / "state"),
                            "VISUAL": "sed -i s/30s/20s/"}
        self.setup_flags = {}
        for name, text in FILES.items():
            (directory / name).write_text(text)

    def shell(self, line, statuses=(0,)):
        result = subprocess.run(["bash", "--norc", "-o", "pipefail", "-uc", line], cwd=self.directory, text=True,
                                env=self.environment, input="", capture_output=True, timeout=2 * DEADLINE_S)
        self.assertIn(result.returncode, statuses, f"{line}\n{result.stdout}{result.stderr}")
        self.assertNotIn("Error: ", result.stderr, line)
        return result.stdout

    def data(self, line):
        return json.loads(self.shell(f"dkron {line} -o json", (0, 1)))

    def run_examples(self, names):
        """A method such as before_job_replay() sets the scene for the examples of its command."""
        for name in names:
            with self.subTest(name):
                getattr(self, "before_" + name.replace(" ", "_").replace("-", "_"), lambda: None)()
                for line in self.examples[name]:
                    if line not in ONLY_PARSED:
                        self.shell(self.confined(name, line), STATUSES.get(name, (0,)))

    def confined(self, name, line):
        """Keeps an example away from this machine's directories, services and addresses, and makes a watch end."""
        if name in ("init", "join"):
            line = f"{line.removeprefix('sudo ')} {shlex.join(self.setup_flags[name])}"
        self.assertNotRegex(line, r"sudo|dkron (demo|stop-jobs|agent(?!.*--check-config)|(raft|leave)(?!.*--api-addr))")
        return f"{line} | head -n 1" if "--watch" in line else line

    def test_those_that_cannot_run_are_parsed(self):
        for line in ONLY_PARSED:
            name, = (name for name, lines in self.examples.items() if line in lines)
            # An invalid flag before --help is an error.
            result = run_dkron(*shlex.split(line.removeprefix("sudo "))[1:], "--help")
            self.assertIn(f"Usage:\n  dkron {name} ", result.stdout, result.stderr)

    # The demo.

    def test_on_the_demo(self):
        self.demo = self.enterContext(Demo())
        self.enter(self.demo.directory, self.demo.environment)
        self.nodes = self.directory.parent
        shutil.copy(self.nodes / "secrets.key", self.directory)
        self.environment["OLD_KEY"] = json.loads((self.nodes / "server1/dkron.json").read_text())["encrypt"]
        self.environment["NEW_KEY"] = base64.b64encode(bytes(range(32))).decode()
        others = sorted(self.examples.keys() - {*FIRST, *LAST, *OUTAGE, *SECURED})
        self.run_examples(FIRST + others + LAST + OUTAGE)

    def get(self, path):
        return http("GET", self.demo.urls[0] + path).json

    def make_endless(self, name):
        job = {**self.get(f"/v1/jobs/{name}"), "executor_config": {"command": "tail -f /dev/null"}}
        self.assertEqual(http("POST", self.demo.urls[0] + "/v1/jobs", job).status, 201)

    def wait_failed(self, name):
        eventually(lambda: self.data(f"node get {name}")["Status"] != 1, f"{name} has failed")

    def before_notify_add(self):
        self.environment["WEBHOOK_URL"] = Hook(self).url

    def before_job_replay(self):
        self.environment["EXECUTION"] = self.data("job executions ping")[-1]["id"]

    def before_job_rollback(self):
        self.environment["REVISION"] = str(self.data("job history ping")[-1]["revision"])

    def before_job_cancel(self):
        self.make_endless("report-sales")
        self.shell("dkron job run report-sales")

    def before_pipeline_mark(self):
        eventually(lambda: self.data("pipeline show export")["status"] == "failed", "the step has failed again")
        self.make_endless("send")

    def before_owed_mark(self):
        self.shell("dkron owed dismiss export")
        self.shell("dkron job backfill export --from 2020-01-02 --to 2020-01-02 --include-dependents --wait", (1,))

    def before_leave(self):
        self.demo.type("kill agent1")
        self.wait_failed("agent1")

    def before_raft_remove_peer(self):
        self.demo.type("kill server3")
        self.wait_failed("server3")

    def before_recover(self):
        # The demo gives a new server the gossip key that it began with.
        self.shell('dkron keys install "$OLD_KEY" && dkron keys use "$OLD_KEY"')
        self.demo.type("destroy server3")
        self.demo.type("start server3")
        eventually(lambda: sum(peer["voter"] for peer in self.get("/v1/peers")["servers"]) == 3, "three voters")
        self.demo.type("kill server2 server3")
        shutil.copytree(self.nodes / "server2/data", self.directory / "dkron.data")
        self.wait_failed("server2")
        self.wait_failed("server3")
        eventually(lambda: not self.get("/v1/recovery")["has_leader"], "quorum is lost")

    def before_recover_diff(self):
        self.shell("dkron job delete ping")
        self.demo.type("start server2 server3")
        eventually(lambda: len(self.get("/v1/recovery")["fenced_servers"]) == 2, "both servers are fenced")

    def before_recover_forget(self):
        self.demo.type("kill server3")

    def before_recover_inspect(self):
        self.demo.type("kill server1 server2")

    # A cluster from `dkron init`.

    def test_on_a_secured_cluster(self):
        self.cluster = ManagedCluster(servers=1, agents=1)
        self.addCleanup(self.cluster.close)
        server = self.server = self.cluster["server1"]
        programs = server.directory / "bin"
        programs.mkdir()
        (programs / "dkron").symlink_to(pathlib.Path(BINARY).resolve())
        (programs / "dkron-executor-hello").touch(0o755)
        server.arguments += ["--snapshot-continuous", f"--snapshot-dir={server.directory}/backups",
                             f"--plugin-dir={programs}", *Hook(self).flags]
        self.enter(server.directory, {**server.environment, "PATH": f"{programs}:{os.defpath}",
                                      "DKRON_CONTEXT": "default"})
        self.setup_flags = {"init": server.setup_flags(), "join": self.cluster["agent1"].setup_flags()}
        self.run_examples(SECURED)

    def before_agent(self):
        shutil.copy(self.server.config_dir / "dkron.yml", self.directory)
        self.cluster.token = json.loads((self.directory / "user/dkron/contexts/default.json").read_text())["token"]
        self.server.start()
        self.cluster.wait_leader()

    def before_acl_bootstrap(self):
        (self.directory / "data/acl-bootstrap-reset").touch()

    def before_acl_token_info(self):
        self.environment["ACCESSOR"], = (one["accessor"] for one in self.data("acl token ls") if one["name"] == "ci")

    def before_join_token_get(self):
        self.environment["ID"] = self.data("join-token ls")[0]["id"]

    def before_snapshot_list(self):
        eventually(lambda: run_dkron("snapshot", "log", str(self.directory / "backups")).returncode == 0, "a backup")

    def before_region_switch(self):
        standby = self.cluster.add("west1", True)
        joined = standby.set_up("join", self.server.join_token("--server"), "--region=west",
                                "--federation-mode=passive")
        self.assertEqual(joined.returncode, 0, joined.stderr)
        standby.start()
        eventually(lambda: any(region["name"] == "west" and not region["problems"]
                               for region in self.server.get("/v1/regions")["regions"]), "the standby is ready")


if __name__ == "__main__":
    unittest.main()
