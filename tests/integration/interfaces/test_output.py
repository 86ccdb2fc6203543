"""How every command prints: as data, as names, and on a terminal. The cases share one server."""

import contextlib
import json
import os
import re
import select
import subprocess
import unittest
from unittest import mock

from administered_server import ManagedServer
from harness import BINARY, DEADLINE_S, eventually, run_dkron
from help_pages import help_pages
from terminal import Terminal

WITHOUT_DATA = {
    "agent": "runs a node, and each of its flags is a setting",
    "completion": "prints a script for a shell",
    "demo": "is an interactive prompt",
    "help": "prints the same as --help",
    "stop-jobs": "prints nothing",
}
RFC_3339 = r"\d{4}-\d\d-\d\dT\d\d:"
TERMINAL_TIME = r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d (UTC|[+-]\d\d:\d\d)"


class Output(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        server = cls.server = ManagedServer()
        cls.addClassCleanup(server.close)
        server.start()
        cls.token = server.credentials["Authorization"].split()[1]
        cls.environment = {"XDG_CONFIG_HOME": str(server.directory / "config"), "EDITOR": "true",
                           "DKRON_API_ADDR": server.address, "DKRON_TOKEN": cls.token}
        cls.backups = server.directory / "backups"
        cls.backups.mkdir()
        cls.snapshot = cls.backups / "saved.snap"
        cls.dkron("pool apply database --max-running=1 --max-wait=90m")
        cls.dkron("calendar set holidays -", stdin="2030-12-24\n")
        cls.dkron("secret set password", stdin="hidden value")
        cls.dkron("context add staging")
        server.set_job("export", "echo exported", schedule="@yearly", timezone="Asia/Tokyo")
        server.set_job("publish", schedule="", parent_job="export")
        cls.run_id = cls.data("job run export --wait")["run_id"]
        cls.dkron(f"snapshot save {cls.snapshot}")

    @classmethod
    def dkron(cls, line, status=0, stdin=""):
        result = run_dkron(*line.split(), stdin=stdin, environment=cls.environment)
        assert result.returncode == status, (line, result.stdout, result.stderr)
        return result

    @classmethod
    def data(cls, line, **options):
        return json.loads(cls.dkron(f"{line} -o json", **options).stdout)

    def on_terminal(self, line):
        with mock.patch.dict(os.environ, TZ="UTC"), \
                Terminal(*line.split(), f"--api-addr={self.server.address}", f"--token={self.token}",
                         cwd=self.server.directory) as terminal:
            text = b""
            with contextlib.suppress(OSError):  # The program has ended.
                while select.select([terminal.master], [], [], DEADLINE_S)[0] and \
                        (part := os.read(terminal.master, 65536)):
                    text += part
            self.assertEqual(terminal.wait(), 0, text)
            return text.decode()

    def test_every_help_offers_json_and_every_list_names(self):
        for page in help_pages().values():
            if page.subcommands or page.words[0] in WITHOUT_DATA:
                continue
            with self.subTest(page.name):
                self.assertRegex(page.text, r"\n  -o, --format string .*json")
                if page.summary.startswith("List"):
                    self.assertIn("yaml or name", page.flags["--format"])

    def test_a_list_prints_the_names_that_other_commands_take(self):
        for line, name in (("job ls", "export"), ("pool ls", "database"), ("calendar ls", "holidays"),
                           ("secret ls", "password"), ("context ls", "staging"), ("members", self.server.name),
                           ("node ls", self.server.name), ("acl policy ls", "default"), ("pipeline ls", "export"),
                           ("runs export", self.run_id), ("job next", "export"),
                           (f"raft ls --api-addr={self.server.address}", self.server.name),
                           (f"snapshot ls {self.backups}", str(self.snapshot))):
            with self.subTest(line):
                self.assertIn(name, self.dkron(f"{line} -o name").stdout.splitlines())
        execution, = self.dkron("job executions export -o name").stdout.splitlines()
        self.assertEqual(self.dkron(f"job logs export {execution}").stdout, "exported\n")
        self.assertEqual(self.dkron("notify ls -o name").stdout, "")
        self.assertIn("--format must be", self.dkron("job status export -o name", 1).stderr)

    def test_a_change_prints_one_document_and_its_progress_on_standard_error(self):
        self.server.set_job("scratch", "echo streamed", owner="nobody")
        ran = self.dkron("job run scratch --wait -o json")
        self.assertIs(json.loads(ran.stdout)["success"], True)
        self.assertIn("streamed\n", ran.stderr)
        self.assertEqual(self.data("job logs scratch"), {"job": "scratch", "output": "streamed\n"})
        self.assertEqual(self.data("job edit scratch")["result"], "unchanged")
        self.assertEqual(self.data("job disable --where=owner=nobody --dry-run")["matched"], 1)
        self.assertEqual(self.data("job disable --where=owner=absent --yes")["succeeded"], 0)
        for line, result in (("disable", "disabled"), ("enable", "enabled"), ("hold --reason=test", "held"),
                             ("release", "released"), ("delete", "deleted")):
            self.assertEqual(self.data(f"job {line} scratch"), [{"kind": "job", "name": "scratch", "result": result}])
        file = json.dumps({"name": "applied", "schedule": "@manually", "executor": "shell",
                           "executor_config": {"command": "true"}})
        self.assertEqual(self.data("job apply - --dry-run", stdin=file)[0]["action"], "create")
        self.assertEqual(self.data("job apply -", stdin=file)[0]["result"], "created")
        self.assertEqual(self.data(f"snapshot verify {self.snapshot}")["jobs"], 2)

    def test_a_failure_after_a_change_prints_the_change(self):
        self.server.set_job("partial")
        self.dkron("pool apply partial")
        self.dkron("calendar set partial -", stdin="2030-12-24\n")
        self.dkron("secret set partial", stdin="hidden value")
        for line, result in (("job disable", "disabled"), ("job hold --reason=test", "held"),
                             ("job release", "released"), ("job delete", "deleted"), ("pool pause", "paused"),
                             ("pool delete", "deleted"), ("calendar delete", "deleted"), ("secret delete", "deleted")):
            with self.subTest(line):
                self.assertEqual(self.dkron(f"{line} nothing partial -o json", 1).stdout, "")
                failed = self.dkron(f"{line} partial nothing -o json", 1)
                self.assertEqual(json.loads(failed.stdout),
                                 [{"kind": line.split()[0], "name": "partial", "result": result}])
                self.assertRegex(failed.stderr, r" partial .*\nError: .*(not found|not exist)")

    def test_a_full_disk_fails_a_command_that_prints_data(self):
        with open("/dev/full", "w") as full:
            result = subprocess.run([BINARY, "job", "ls", "-o", "json"], stdout=full, stderr=subprocess.PIPE,
                                    text=True, env={**os.environ, **self.environment}, timeout=DEADLINE_S)
        self.assertEqual(result.returncode, 1)
        self.assertIn("cannot write to standard output", result.stderr)

    def test_a_full_disk_fails_a_command_whose_secret_it_loses_and_warns_after_others(self):
        for line, status in (("keygen", 1), ("acl token create --name=lost -p readonly", 1), ("members", 0),
                             ("pool apply unprinted --max-running=1", 0)):
            with self.subTest(line), open("/dev/full", "w") as full:
                result = subprocess.run([BINARY, *line.split()], stdout=full, stderr=subprocess.PIPE, text=True,
                                        env={**os.environ, **self.environment}, timeout=DEADLINE_S)
                self.assertEqual(result.returncode, status, result.stderr)
                self.assertIn("cannot write to standard output", result.stderr)
        self.dkron("pool delete unprinted")

    def test_a_new_secret_is_only_in_the_data(self):
        for line, field in (("keygen", "key"), ("acl token create --name=ci -p readonly", "secret"),
                            ("join-token create --agent", "token")):
            result = self.dkron(f"{line} -o json")
            self.assertNotIn(json.loads(result.stdout)[field], result.stderr)

    def test_a_terminal_has_one_format_for_times_and_a_pipe_keeps_its_own(self):
        for line in ("job ls", "job next export", "job status export", "job executions export", "runs",
                     "job explain export", "pipeline show export", "acl token create --name=shown -p readonly",
                     "simulate --to=1h",
                     "job create other --schedule=@daily --url=http://example.invalid --dry-run"):
            with self.subTest(line):
                shown = self.on_terminal(line)
                self.assertRegex(shown, TERMINAL_TIME)
                self.assertNotRegex(shown, RFC_3339)
                self.assertRegex(self.dkron(line).stdout, rf"{RFC_3339}|\+0000 UTC")
        self.assertIn("-01-01 00:00:00 +09:00", self.on_terminal("job next export"))
        self.assertRegex(self.on_terminal("job next export -o json"), RFC_3339)

    def test_a_terminal_has_one_format_for_durations(self):
        self.assertIn(" 1h30m ", self.on_terminal("pool ls"))
        self.assertIn(" 1h30m0s ", self.dkron("pool ls").stdout)

    def test_troubles_are_shown_but_are_no_part_of_a_job(self):
        self.server.set_job("broken", "false")
        self.addCleanup(self.dkron, "job delete broken")
        self.dkron("job run broken --wait", 1)
        eventually(lambda: re.search(r"\nbroken .* failing", self.dkron("job ls").stdout), "the job is failing")
        self.assertRegex(self.dkron("job status broken").stdout, r"\nAttention: +failing\n")
        for line in ("job ls", "job status broken", "job get broken", "job export broken"):
            self.assertNotIn("troubles", self.dkron(f"{line} -o json").stdout)

    def test_the_headline_of_a_run_names_the_failure_and_not_a_disabled_step(self):
        self.server.set_job("root")
        self.server.set_job("a-off", schedule="", parent_job="root", disabled=True)
        self.server.set_job("load", "false", schedule="", parent_job="root")
        self.addCleanup(self.dkron, "job delete a-off load root")
        self.assertRegex(self.dkron("job run root --wait --quiet", 1).stderr,
                         r"pipeline run \d+: failed: step load failed")


if __name__ == "__main__":
    unittest.main()
