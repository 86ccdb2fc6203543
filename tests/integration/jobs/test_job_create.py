"""`dkron job create` and `dkron job edit`, and pools in job files."""

import json
import os
import pathlib
import re
from unittest import mock

import cases
from harness import BINARY, ServerTest, run_dkron
from terminal import Terminal


class JobCommands(ServerTest):
    def setUp(self):
        self.node = self.server().start()
        self.scratch = self.node.directory / "scratch"
        self.scratch.mkdir()
        self.environment = {"DKRON_API_ADDR": self.node.address, "TMPDIR": str(self.scratch)}

    def dkron(self, *arguments, status=0, stdin="", **environment):
        result = run_dkron(*arguments, stdin=stdin, environment={**self.environment, **environment})
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def create(self, name, *arguments, schedule="@daily", status=0):
        return self.dkron("job", "create", name, "--schedule", schedule, *arguments, status=status)

    def test_create(self):
        words = ["", "a b", "it's", '"$HOME"', "\\n", "x\ny", "*;|>", "`id` $(id)", "é", "--help", "-o", "--", "ls"]
        output = self.create("exact", "--description=Prints words\nMore", "--", "printf", "[%s]", *words)
        self.assertEqual(len(re.findall(r"T00:00:00", output)), 3, output)
        self.assertNotIn("warning", output)
        self.node.run("exact")
        self.assertEqual(self.node.finished("exact")[0]["output"], "".join(f"[{word}]" for word in words))
        self.assertIn("already exists", self.create("exact", "--", "true", status=1))
        self.assertRegex(self.dkron("job", "list"), "DESCRIPTION\nexact .* Prints words\n$")
        self.assertIn("Prints words More\n", self.dkron("job", "status", "exact"))

        file = self.create("web", "--url", self.node.address + "/absent", "--dry-run", "-o", "yaml")
        self.assertIn("created", self.dkron("job", "apply", "-", stdin=file))
        self.node.run("web")
        job = self.node.get("/v1/jobs/web")
        self.assertEqual((job["status"], job["tags"], job["nodes"]), ("failed", None, 1))
        self.assertIn("no live node can run", self.dkron("job", "apply", "-", stdin=file + "tags: {kind: dkron}\n"))

        (job,) = json.loads(self.create("a", "--dry-run", "-ojson", "--", "true"))
        self.assertNotIn("missed_runs", job)
        self.assertIn("up to 12h late", output)
        for arguments, error in (([], "either a command"), (["--", "echo a | wc"], "--shell"),
                                 (["--shell", "--", "echo", "a"], "one argument"), (["--", "echo", b"\xff"], "UTF-8"),
                                 (["--tag=a=b:2", "--", "true"], "no count"), (["--pool=p", "--", "true"], "pool p"),
                                 (["--pool=p", "--dry-run", "--", "true"], "pool p")):
            self.assertIn(error, self.create("a", *arguments, status=1))
        self.assertIn("no live node can run", self.create("a", "--tag=a=b", "--dry-run", "--", "true"))
        self.assertEqual(self.node.call("GET", "/v1/jobs/a").status, 404)

    def test_edit(self):
        self.create("a", "--", "true")
        self.assertIn("unchanged", self.dkron("job", "edit", "a", VISUAL="true"))
        output = self.dkron("job", "edit", "a", VISUAL=f"{BINARY} job run a --wait; sed -i s/daily/weekly/")
        self.assertIn('"@daily" -> "@weekly"', output)
        self.assertEqual(list(self.scratch.iterdir()), [])
        for editor, typed, error in (("", "retires: 2", "retries"), ("", "retries: [", "line"),
                                     ("", "name: b", "only the job a"), ("", "pool: none", "pool none"),
                                     ("trap 'exit 1' EXIT;", "retries: 2", "failed"),
                                     (f"{BINARY} job disable a;", "retries: 2", "changed while")):
            output = self.dkron("job", "edit", "a", status=1, VISUAL=f"{editor} echo '{typed}' >>")
            self.assertIn(error, output)
            self.assertIn(typed, pathlib.Path(re.search("is kept in (.*)", output)[1]).read_text())
        job = self.node.get("/v1/jobs/a")
        self.assertEqual((job["retries"], job["disabled"]), (0, True))

        self.enterContext(mock.patch.dict(os.environ, VISUAL="sed -i 's/wrong/hourly/; s/weekly/wrong/'"))
        with Terminal("job", "edit", "a", "--api-addr", self.node.address, cwd=self.scratch) as terminal:
            terminal.answer("again?", "yes")
            self.assertEqual(terminal.wait(), 0)
        self.assertEqual(self.node.get("/v1/jobs/a")["schedule"], "@hourly")

    def test_pools_in_files(self):
        job = self.create("a", "--pool=db", "--dry-run", "-oyaml", "--", "true")
        pool = "---\nkind: pool\nname: db\nmax_running: 2\nmax_starts_per_second: 0.1\nmax_wait: 5m\n"
        self.assertIn("1 pool: 0 errors", self.dkron("job", "validate", "--strict", "-", stdin=job + pool))
        for old, new in (("max_running", "max_runing"), (": 2", ": -1"), ("5m", "5"), ("db", "DB")):
            self.assertIn("-:2: pool ", self.dkron("job", "validate", "-", stdin=pool.replace(old, new), status=1))
        self.dkron("simulate", "--to=+2d", "-f", "-", stdin=job + pool)
        self.assertNotIn("warning", self.dkron("job", "apply", "--dry-run", "-", stdin=job + pool))
        self.assertEqual(self.node.get("/v1/pools"), [])
        self.assertIn("2 created", self.dkron("job", "apply", "--set=s", "-", stdin=job + pool))
        for arguments, wanted in ((["--pools"], pool), (["a", "--pools"], pool), (["a"], ""), ([], "")):
            self.assertEqual(self.dkron("job", "export", *arguments),
                             wanted + job.replace("executor:", "nodes: 1\nexecutor:"))
        self.dkron("pool", "pause", "db")
        self.assertIn("2 unchanged", self.dkron("job", "diff", "-", stdin=job + pool))
        changed = "kind: pool\nname: db\nmax_running: 3\n"
        self.assertRegex(self.dkron("job", "diff", "-", stdin=changed, status=1), "(?s)2 -> 3.*- max_wait")
        self.assertIn("2 -> 3", self.dkron("job", "apply", "-", stdin=changed))
        self.dkron("job", "apply", "--set=s", "--prune", "--allow-empty", "--yes", "-", stdin="[]")
        stored = self.node.get("/v1/pools/db")
        self.assertEqual((stored["max_running"], stored["max_wait"], "pause" in stored), (3, "1h0m0s", True))


if __name__ == "__main__":
    cases.main()
