"""What holds for every command. The cases walk the tree that --help lists, and share one server."""

import json
import os
import re
import runpy
import subprocess
import time
import unittest

from administered_server import ManagedServer
from harness import BINARY, DEADLINE_S, ROOT, eventually, parse_time, run_dkron
from help_pages import help_pages
from terminal import Terminal

# A name that exists, by the word that stands for it, and for NAME by its command.
NAMES = {"JOB": "export", "STEP": "export", "--job": "export", "--pipeline": "export", "--from-step": "publish",
         "--ledger": "export", "--pool": "database", "--node": "node1", "--peer-id": "node1", "--policy": "billing",
         "job": "export", "catch-up": "export", "pool": "database", "node": "node1", "calendar": "holidays",
         "secret": "password", "acl": "billing", "context": "staging", "region": "global", "recover": "export",
         "snapshot": "export", "snapshot calendar": "holidays", "plugins": "hello",
         "notify": "chat", "--destination": "chat",
         "pipeline resume --from": "publish", "raft transfer-leadership --to": "node1"}
# These accept a name that the cluster does not have.
FREE_NAMES = {"acl policy apply NAME", "calendar set NAME", "context add NAME", "pool apply NAME", "secret set NAME",
              "recover merge NAME", "simulate --node", "simulate --pool"}
REQUIRED_FLAGS = {"job backfill": "--from=3h --to=now --job-only --dry-run", "job hold": "--reason=test",
                  "job rollback": "--to=1",
                  "pipeline mark": "--done --reason=test", "simulate": "--to=5h", "snapshot restore": "--only --yes",
                  "owed mark": "--reason=test",
                  "acl token create": "--policy=readonly",
                  "job create": "--schedule=@daily --url=http://example.invalid"}
NOTHING_TO_LIST = {"keys list": "the cluster manages its gossip keys", "recover diff": "fenced"}
TIME_FLAG = re.compile(r"--(since|until|at|expires) |--(from|to) string .*range")
KIT = ROOT / "tests/upgrade/fixtures/1.2.0/managed/recovery-kit"


def misspelled(name):
    return name[0] + name[2] + name[1] + name[3:]


class Conventions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        server = cls.server = ManagedServer("--snapshot-continuous")
        cls.addClassCleanup(server.close)
        cls.backups, cls.snapshot = str(server.directory / "backups"), str(server.directory / "saved.snap")
        (server.directory / "plugins").mkdir()
        (server.directory / "plugins/dkron-executor-hello").touch(0o755)
        server.arguments += [f"--snapshot-dir={cls.backups}", f"--plugin-dir={server.directory}/plugins"]
        server.start()
        cls.pages = help_pages()
        cls.commands = [page for page in cls.pages.values() if not page.subcommands]
        cls.token = server.credentials["Authorization"].split()[1]
        cls.environment = {"XDG_CONFIG_HOME": str(server.directory / "config"), "EDITOR": "true",
                           "DKRON_API_ADDR": server.address, "DKRON_TOKEN": cls.token}
        cls.succeed("pool", "apply", "database", "--max-running=1")
        cls.succeed("notify", "add", "chat", "http://127.0.0.1:1/", "--no-test")
        cls.succeed("notify", "silence", "export", "--for=1h", "--reason=test")
        cls.succeed("calendar", "set", "holidays", "-", stdin="2030-12-24\n")
        cls.succeed("secret", "set", "password", stdin="hidden value")
        cls.succeed("acl", "policy", "apply", "billing", "-r", "-",
                    stdin=json.dumps({"job": {"billing-*": {"capabilities": ["read"]}}}))
        cls.succeed("context", "add", "staging")
        server.set_job("export", schedule="@hourly")
        server.set_job("publish", schedule="", parent_job="export")
        cls.succeed("job", "run", "export", "--wait")
        cls.succeed("snapshot", "save", cls.snapshot)
        eventually(lambda: cls.dkron("snapshot", "log", cls.backups).returncode == 0, "a continuous backup")

    @classmethod
    def dkron(cls, *arguments, stdin="", **variables):
        if arguments[0] in ("raft", "leave"):
            arguments += (f"--api-addr={cls.server.address}",)
        return run_dkron(*arguments, stdin=stdin, environment=cls.environment | variables)

    @classmethod
    def succeed(cls, *arguments, **options):
        result = cls.dkron(*arguments, **options)
        assert result.returncode == 0, (arguments, result.stdout, result.stderr)
        return result.stdout

    def complete(self, *words, **variables):
        return self.succeed("__completeNoDesc", *words, **variables).splitlines()[:-1]

    def name_for(self, page, word):
        if word == "NAME":
            is_new = page.name in ("job create", "notify add")
            return None if is_new else NAMES.get(page.name) or NAMES[page.words[0]]
        return NAMES.get(f"{page.name} {word}") or NAMES.get(word)

    def values(self, page, words):
        others = {"FILE": self.snapshot, "LOCATION": self.backups, "RUN": "1", "NAME": "new"}
        return [self.name_for(page, word) or others[word] for word in words]

    def line(self, page, word=None, value=None):
        """A valid command line, but with `value` for an argument or a flag."""
        required = re.search(rf"Usage:\n  dkron {page.name}([A-Z ]*)", page.text)[1].split()
        values, flags = self.values(page, required), REQUIRED_FLAGS.get(page.name, "").split()
        if word in page.arguments:
            place = page.arguments.index(word)
            values[place:place + 1] = [value]
        elif word:
            flags = [flag for flag in flags if (flag, word) != ("--job-only", "--from-step")]
            flags = [flag for flag in flags if not flag.startswith(f"{word}=")] + [f"{word}={value}"]
        return [*page.words, *values, *flags]

    def time_line(self, page, flag, value):
        """A restore takes a time only with the location of a backup, and a mark takes a range in place of its time."""
        if page.name == "owed mark":
            return [*page.words, "--reason=test", "--dry-run", f"{flag}={value}"]
        if page.name == "snapshot restore":
            return [*page.words, self.backups, "--dry-run", f"{flag}={value}"]
        if page.name == "init":
            new = self.server.directory / "new"
            return ["init", f"--restore={self.backups}", f"--recovery-kit={KIT}", "--dry-run", f"{flag}={value}",
                    f"--config-dir={new}/etc", f"--data-dir={new}/data"]
        return self.line(page, flag, value)

    def named_operands(self):
        return [(page, word, name) for page in self.commands for word in [*page.arguments, *page.flags]
                if (name := self.name_for(page, word))]

    def watch(self, *arguments):
        process = subprocess.Popen([BINARY, *arguments], env=self.environment, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True)
        self.addCleanup(lambda: (process.kill(), process.wait(), process.stdout.close()))
        return process

    def test_help_is_grouped(self):
        for page, names in (("", "completion debug doc help keygen keys leave members plugins raft stop-jobs tls "
                                 "upgrade version"),
                            ("job", "executions ledger schema")):
            other = self.pages[page].text.partition("Other Commands:\n")[2].partition("\n\n")[0]
            self.assertEqual([line.split()[0] for line in other.splitlines()], names.split())

    def test_every_help_has_an_example_and_links_to_a_section_that_exists(self):
        problems_of_link = runpy.run_path(ROOT / "tests/docs/links.py")["problems_of_link"]
        for page in self.pages.values():
            with self.subTest(page.name):
                self.assertIn(f"dkron {page.name}", " ".join(page.examples).replace(" ls", " list"))
                link = re.search(r"\nManual: \S+/(docs/\S+)\n$", page.text)[1].replace(".html", ".md")
                self.assertEqual(list(problems_of_link(ROOT / "README.md", link)), [])

    def test_errors_link_to_their_cause(self):
        manual = f"\nManual: {self.server.address}/docs/"
        address, closed = self.server.address, f"{self.server.ip}:1"
        for arguments, servers, token, link in (
                ("job release nothing", address, self.token, manual + "jobs.html#holding-a-job\r"),
                ("job ls", address, "wrong", manual + "operations/access-control.html#tokens\r"),
                ("job ls", closed, self.token, "\nManual: docs/operations/install.md#connecting-to-the-cluster\r"),
                ("runs none", f"{closed},{address}", self.token, manual)):
            with Terminal(*arguments.split(), f"--api-addr={servers}", f"--token={token}",
                          cwd=self.server.directory) as terminal:
                terminal.expect(re.escape(link))
        self.assertNotIn("Manual:", self.dkron("job", "release", "nothing").stderr)
        self.assertIn(manual, self.succeed("--help", DKRON_API_ADDR=self.server.address.replace("//", "//me:secret@")))

    def test_ls_get_and_delete_work_in_every_group(self):
        verbs = {"list": "ls", "list-peers": "ls", "info": "get", "show": "get", "remove": "delete",
                 "remove-peer": "delete", "revoke": "delete", "discard": "delete"}
        for page in self.commands:
            if page.words[-1] in verbs and page.name != "tls cert revoke":  # That one deletes nothing.
                self.assertEqual(run_dkron("help", *page.words[:-1], verbs[page.words[-1]]).stdout, page.text)
        for group in ("job", "pool", "node", "calendar", "secret", "context", "plugins"):
            shown = self.succeed(group, "get", NAMES[group], "-o", "yaml")
            self.assertRegex(shown, rf"(?mi)^name: {NAMES[group]}$")
            self.assertNotRegex(shown, f"hidden value|{self.token}")
        for command in ("runs", "members", "deadlines", "audit", "region"):
            json.loads(self.dkron(command, "ls", "-o", "json").stdout)
        self.server.set_job("ls")
        self.assertEqual(json.loads(self.succeed("runs", "ls", "-o", "json")), [])

    def test_every_list_can_be_watched_as_data_until_its_output_is_closed(self):
        for page in self.commands:
            if page.summary.startswith("List") or page.words[-1] in ("list", "status") or "--watch" in page.flags:
                with self.subTest(page.name):
                    address = [f"--api-addr={self.server.address}"] if "--api-addr" in page.flags else []
                    process = self.watch(*self.line(page), *address, "-w", "-o", "json")
                    self.assertRegex(process.stdout.readline(), NOTHING_TO_LIST.get(page.name, r"^[\[{]"))
                    process.stdout.close()
                    process.wait(DEADLINE_S)

    def test_a_watch_shows_changes_and_outlasts_errors(self):
        self.server.set_job("watched")
        process = self.watch("job", "history", "watched", "--watch", "-o", "json")
        self.assertEqual(len(json.loads(process.stdout.readline())), 1)
        self.server.call("DELETE", "/v1/jobs/watched")
        self.assertEqual(process.stdout.readline(), "Error: job watched not found\n")
        self.assertEqual(self.dkron("job", "history", "watched", "--watch").returncode, 1)
        self.server.set_job("watched", owner="second")
        self.assertIn("second", process.stdout.readline())

    def terminal(self, *arguments):
        os.environ["TERM"] = "xterm"
        return Terminal(*arguments, f"--api-addr={self.server.address}", f"--token={self.token}",
                        cwd=self.server.directory)

    def test_a_watch_redraws_a_terminal(self):
        with self.terminal("runs", "export", "--watch") as terminal:
            terminal.expect(r"(?s)\x1b\[H\x1b\[Jdkron runs at .*\n\d+-\d+-\d+ \d+:.*export")

    def test_every_client_command_takes_a_context(self):
        for page in self.commands:
            if "--api-addr" in page.flags and page.name != "context add":
                self.assertIn("--context", page.flags, page.name)
        nowhere = f"{self.server.ip}:1"
        other_cluster = {"DKRON_API_ADDR": nowhere, "DKRON_RPC_ADDR": nowhere, "DKRON_TOKEN": "other",
                         "DKRON_CONTEXT": "other"}
        for line in ("job ls", "acl token self", "recover inspect", "simulate --to 1h"):
            self.succeed("--context", "staging", *line.split(), **other_cluster)
        self.assertEqual(self.complete("--context", "staging", "runs", "exp", **other_cluster), ["export"])
        # A context without a token does not get the one that was exported for another address.
        self.succeed("context", "add", "bare", DKRON_TOKEN="")
        self.succeed("job", "ls", "--context=bare")
        self.assertIn("Pass a valid token", self.dkron("job", "ls", "--context=bare", DKRON_API_ADDR=nowhere).stderr)
        for line, error in (("job ls --context stagign", 'Did you mean "staging"?'),
                            (f"job ls --context staging --api-addr {nowhere}", "not among the addresses"),
                            (f"acl token ls --context staging --rpc-addr {nowhere}", "used with --rpc-addr"),
                            ("simulate -f - --context staging", "used with --file")):
            self.assertIn(error, self.dkron(*line.split()).stderr)

    def test_every_time_takes_an_offset_without_a_sign(self):
        self.addCleanup(self.succeed, "job", "release", "export")
        for page in self.commands:
            for flag, usage in page.flags.items():
                if TIME_FLAG.match(f"{flag} {usage}") and "The same as --" not in usage:
                    with self.subTest(page.name, flag=flag):
                        job = ["export"] if page.name.startswith(("pipeline list", "owed ")) else []
                        self.assertIn("--help", self.dkron(*self.time_line(page, flag, "2x"), *job).stderr)
                        result = self.dkron(*self.time_line(page, flag, "2h"), *job)
                        if page.name in ("snapshot build", "snapshot restore", "init"):
                            self.assertIn("the backup starts later", result.stderr)
                        else:
                            self.assertEqual(result.returncode, 0, result.stderr)
        held_until = parse_time(self.server.get("/v1/jobs/export")["held_until"])
        self.assertAlmostEqual(held_until.timestamp(), time.time() + 7200, delta=1800)
        for command, empty in (("runs", "--until=2h"), ("job executions", "--since=+2h"),
                               ("pipeline ls", "--since=+2h")):
            self.assertTrue(json.loads(self.succeed(*command.split(), "export", "--since", "2h", "-ojson")))
            self.assertFalse(json.loads(self.succeed(*command.split(), "export", empty, "-ojson")))
        self.succeed("job", "backfill", "export", "--since", "4h", "--until", "2h", "--job-only", "--dry-run")

    def test_every_name_completes(self):
        for page, word, name in self.named_operands():
            before = [word] if word in page.flags else self.values(page, page.arguments[:page.arguments.index(word)])
            address = [f"--api-addr={self.server.address}"] if "--api-addr" in page.flags else []
            with self.subTest(page.name, word=word):
                self.assertEqual(self.complete(*page.words, *address, *before, name[:3]), [name])
        for line, offered in (("runs --pool=da", "--pool=database"), ("runs -w -o json exp", "export"),
                              ("runs -o y", "yaml"), ("--context st", "staging"), ("pipeline g", "get"),
                              ("help job exe", "executions")):
            self.assertEqual(self.complete(*line.split()), [offered])

    def test_every_misspelled_name_is_an_error_with_a_suggestion(self):
        for page, word, name in self.named_operands():
            if f"{page.name} {word}" not in FREE_NAMES:
                with self.subTest(page.name, word=word):
                    result = self.dkron(*self.line(page, word, misspelled(name)))
                    self.assertIn(f'did you mean "{name}"?', result.stderr.lower())
                    self.assertNotEqual(result.returncode, 0)
        self.assertIn('Did you mean "--since"?', self.dkron("runs", "--sinse=2h").stderr)
        self.assertIn("\tjob logs\n", self.dkron("logs").stderr)

    def test_a_token_learns_only_the_names_that_it_may_read(self):
        self.server.set_job("billing-daily")
        token = json.loads(self.succeed("acl", "token", "create", "-n", "team", "-p", "billing", "-ojson"))["secret"]
        self.assertEqual(self.complete("runs", "", DKRON_TOKEN=token), ["billing-daily"])
        for command in (["runs"], ["job", "get"]):
            own, hidden, absent = (self.dkron(*command, name, DKRON_TOKEN=token).stderr
                                   for name in ("biling-daily", "export", "exprot"))
            self.assertIn('Did you mean "billing-daily"?', own)
            self.assertEqual(hidden.replace("export", "exprot"), absent)
        self.assertNotIn("password", self.dkron("secret", "delete", "pasword", DKRON_TOKEN=token).stderr)

    def test_the_runs_of_a_deleted_job_are_still_listed(self):
        self.server.set_job("retired")
        self.succeed("job", "run", "retired", "--wait")
        self.succeed("job", "delete", "retired")
        self.assertIn("retired", self.succeed("runs", "retired"))

    def test_canceling_everything_asks_only_on_a_terminal(self):
        self.server.set_job("endless", "tail -f /dev/null")
        self.server.run("endless", wait=False)
        eventually(lambda: self.server.get("/v1/busy"), "the job runs")
        for answer, outcome, status in (("no", "nothing was changed", 1), ("yes", "canceling [1-9]", 0)):
            with self.terminal("job", "cancel", "--all") as terminal:
                terminal.answer("Type yes to cancel the runs of all jobs", answer)
                terminal.expect(outcome)
                self.assertEqual(terminal.wait(), status)
        with self.terminal("job", "cancel", "--all", "--yes") as terminal:
            self.assertEqual(terminal.wait(), 0)
        self.succeed("job", "cancel", "--all")


if __name__ == "__main__":
    unittest.main()
