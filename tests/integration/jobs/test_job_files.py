"""Jobs as code: apply, diff, prune, export, rollback, validate and the schema, against a real server."""

import json
import os
import pathlib
import pty
import subprocess

import cases
from cluster import ClusterTest
from fencing import wait_no_leader
from harness import BINARY, DEADLINE_S, ROOT, Server, ServerTest, run_dkron

SHELL = {"schedule": "@yearly", "executor": "shell", "executor_config": {"command": "true"}}
# Between them, these set every field of a job.
EVERY_FIELD = [
    {"name": "full", "displayname": "no", "timezone": "Asia/Tokyo", "schedule": "0 0 1 1 1 *", "owner": "007",
     "owner_email": "a@example.com", "disabled": True, "tags": {"v": "1.10"}, "metadata": {"a: b": "<&>\n"},
     "retries": 2, "processors": {"log": {}}, "concurrency": "queue", "executor": "shell",
     "executor_config": {"command": "a &&\n  b", "shell": "true", "env": '{"A": "1"}'}, "ephemeral": True,
     "starts_at": "2035-01-01T00:00:00Z", "expires_at": "2036-01-01T00:00:00Z", "dst_policy": "skip",
     "missed_runs": {"policy": "all", "window": "2h"}, "keep_executions": 7,
     "retry": {"delay": "1s", "factor": 1.5, "max_delay": "1m", "jitter": 0}, "retry_on": ["75"], "retry_node": "other",
     "max_run_time": "1h30m", "notify_on": ["late", "too_long"], "late_after": "1m", "too_long_after": "10s",
     "only_on": ["xmas"], "not_on": ["off"], "jitter": "10m", "inputs": {"N": {"required": False, "default": "1"}},
     "concurrency_scope": "node", "concurrency_key": "k", "secrets": {"env": {"P": "p"}}, "stop_on_failure": True,
     "expect_success_within": "48h", "wait_for_node": "5m", "max_active_runs": 2, "must_succeed": "each",
     "on_closed": "next", "on_no_node": "wait"},
    {"name": "placed", "schedules": ["0 0 1 1 1 *", "@yearly"], "delete_after": "1h", "pool": "db", "priority": 5,
     "tags": {"v": "1:1"}, "placement": "sticky", "prefer_tags": {"disk": "ssd"}, "notify": ["ops"]},
    {"name": "after", "schedule": "@yearly", "nodes": "all", "max_wait": "2h",
     "needs": [{"job": "placed", "within": "12h", "max_wait": "30m"}]},
    {"name": "left", "parent_job": "full", "on_parent": "always", "disable_after_failures": 3, "outputs": {"id": "/id"},
     "nodes": 1, "notify_after_failures": 2, "notify_on": ["failure", "too_short"], "too_short_under": "5s"},
    {"name": "last", "parents": ["full", "left"], "parents_needed": "any", "finish_by": "06:00", "nodes": 2,
     "description": "Sends the report.\nSee the runbook."}]


def ask_oracle(topic, questions):
    script = pathlib.Path(__file__).with_name("job_files_oracle.py")
    return json.loads(subprocess.run(["/usr/bin/python3", "-B", script, topic], input=json.dumps(questions),
                                     stdout=subprocess.PIPE, text=True, check=True, timeout=120).stdout)


class JobCommandTest(ServerTest):
    shared: Server

    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def job(self, *words, stdin=None, status=0):
        text = stdin if stdin is None or isinstance(stdin, str) else json.dumps(stdin)
        result = run_dkron("job", *map(str, words), stdin=text or "",
                           environment={"DKRON_API_ADDR": self.shared.address})
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result


class JobFiles(JobCommandTest):
    def exists(self, name):
        return self.shared.call("GET", f"/v1/jobs/{name}").status == 200

    def receiver(self, path):
        """A URL that nothing is sent to, since no job of these destinations runs."""
        return f"http://{self.shared.ip}:1/{path}"

    def test_a_destination_is_applied_before_its_jobs_and_its_address_is_never_printed(self):
        settings = {"kind": "destination", "name": "team", "format": "slack", "jobs": ["team-*"]}
        job = {"name": "team-load", **SHELL, "notify": ["team"]}
        self.assertIn("1 destination: 0 errors", self.job("validate", "--strict", "-", stdin=[settings]).stdout)
        self.assertIn("`dkron notify add team URL`", self.job("apply", "-", stdin=[job, settings], status=1).stderr)
        self.assertFalse(self.exists("team-load"))

        first, second = ([job, {**settings, "url": self.receiver(path)}] for path in ("private-1", "private-2"))
        printed = []

        def run(*words, **options):
            result = self.job(*words, **options)
            printed.append(result.stdout + result.stderr)
            return result.stdout

        self.assertIn("+ address: (hidden)", run("apply", "--dry-run", "-", stdin=first))
        self.assertEqual(self.shared.call("GET", "/v1/destinations/team").status, 404)
        self.assertRegex(run("apply", "--set", "team", "-", stdin=first),
                         r"(?s)destination team .*created.*job team-load")
        run("diff", "-", stdin=first)
        self.assertIn("~ address: (hidden)", run("diff", "-", stdin=second, status=1))

        # Without an address, the stored one stays.
        settings["remind_after"] = "4h"
        self.assertIn('+ remind_after: "4h"', run("apply", "-", stdin=[settings]))
        run("diff", "-", stdin=[{**settings, "url": self.receiver("private-1")}])

        self.assertEqual(json.loads(run("export", "team-load", "-o", "json")), [{**job, "nodes": 1}])
        exported = json.loads(run("export", "team-load", "--destinations", "-o", "json"))
        self.assertEqual(exported, [settings, {**job, "nodes": 1}])
        self.assertEqual(ask_oracle("schema", [(json.loads(run("schema")), exported + first)]), [[]])
        run("diff", "-", stdin=run("export", "--set", "team", "--destinations"))
        self.assertNotIn("private-", "".join(printed))
        result = run_dkron("simulate", "--to", "+1d", "-f", "-", stdin=json.dumps(first))
        self.assertEqual(result.returncode, 0, result.stderr)

        run("apply", "--set", "team", "--prune", "--allow-empty", "--yes", "-", stdin=[])
        self.assertFalse(self.exists("team-load"))
        self.assertEqual(self.shared.call("DELETE", "/v1/destinations/team").status, 200)

    def test_a_generated_signing_secret_is_printed_once(self):
        hook = {"kind": "destination", "name": "hook", "url": self.receiver("hook"), "jobs": []}
        self.assertEqual(self.job("apply", "-", stdin=hook).stdout.count("whsec_"), 1)
        self.assertEqual(self.job("apply", "-", stdin=hook).stdout, "destination hook (-) unchanged\n")
        self.assertNotIn("whsec_", self.job("apply", "-", stdin={**hook, "disabled": True}).stdout)
        result = self.job("apply", "-o", "json", "-", stdin={**hook, "name": "hook2"})
        self.assertRegex(json.loads(result.stdout)[0]["generated_key"], "^whsec_")
        self.assertNotIn("whsec_", result.stderr)

    def test_a_directory_is_checked_compared_and_applied(self):
        directory = self.shared.directory / "jobs"
        directory.mkdir()
        (directory / "a.json").write_text(json.dumps({"name": "d-child", "parent_job": "d-main"}))
        (directory / "b.yaml").write_text("name: d-main\nschedule: 0 0 2 1 1 *\nnot_on: [d-off]\n---\n"
                                          "kind: calendar\nname: d-off\ndates: [2035-05-01]\n")
        bad = [{"name": "d-bad", **SHELL, "executor_config": {"command": "true", "timeout": "5"}}]
        for command, status in (("validate", 1), ("diff", 2), ("apply", 1)):
            self.assertIn("error: -:1: job d-bad: Error parsing job timeout",
                          self.job(command, "-f", directory, "-f", "-", stdin=bad, status=status).stderr)
        self.job("diff", "--nope", status=2)
        self.job("diff", directory, "--api-addr", f"{self.shared.ip}:1", status=2)
        self.assertIn("3 to create", self.job("apply", "--dry-run", "-f", directory).stdout)
        self.assertEqual(self.shared.call("GET", "/v1/calendars/d-off").status, 404)

        self.assertIn("3 created, 0 updated, 0 unchanged", self.job("apply", "-f", directory).stdout)
        self.assertEqual(self.job("diff", "-f", directory).stdout, "0 to create, 0 to update, 3 unchanged\n")
        (directory / "b.yaml").write_text("name: d-main\nschedule: 0 0 3 1 1 *\n")
        self.assertRegex(self.job("diff", "-f", directory, status=1).stdout,
                         r'~ schedule: "0 0 2 1 1 \*" -> "0 0 3 1 1 \*"\n.*\n'
                         r'.*before: \S+T02:00.*\n.*after:  \S+T03:00')
        self.assertIn("0 created, 1 updated, 1 unchanged", self.job("apply", directory).stdout)
        self.assertEqual(json.loads(self.job("validate", directory, "-o", "json").stdout)["errors"], [])
        self.job("disable", "d-child")
        self.job("diff", directory)  # An operator's disable is not the files' to lift.
        child = json.loads((directory / "a.json").read_text())
        (directory / "a.json").write_text(json.dumps({**child, "disabled": False}))
        changes = json.loads(self.job("diff", directory, "-o", "json", status=1).stdout)
        self.assertEqual([(change["name"], change["action"]) for change in changes], [("d-child", "update")])
        self.assertIn("- disabled: true", self.job("diff", "-f", directory, status=1).stdout)

    def prune_on_a_terminal(self, file, answer):
        """Runs `answer` when the question is asked, and types what it returns."""
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        with subprocess.Popen([BINARY, "job", "apply", "--prune", "--set=s", f"--api-addr={self.shared.address}", file],
                              stdin=theirs, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            shown = ""
            while "[yes/no]" not in shown and (character := process.stdout.read(1)):
                shown += character
            os.write(ours, answer())
            return shown + process.communicate(timeout=DEADLINE_S)[0]

    def test_prune_asks_and_deletes_only_what_it_showed(self):
        self.job("apply", "--set", "s", "-", stdin=[{"name": name, **SHELL} for name in ("p-a", "p-b", "p-c")])
        self.job("apply", "--set", "t", "-", stdin={"name": "p-other", **SHELL})
        file = self.shared.directory / "kept.json"
        file.write_text(json.dumps({"name": "p-a", **SHELL}))
        self.assertIn("--prune requires --set", self.job("apply", "--prune", "--yes", file, status=1).stderr)
        self.assertIn("needs a terminal", self.job("apply", "--prune", "--set", "s", file, status=1).stderr)
        self.assertRegex(self.prune_on_a_terminal(file, lambda: b"no\n"), r"(?s)  p-b\n  p-c\n.*nothing was changed")

        def take_one_out_of_the_set():
            self.shared.set_job("p-c")
            return b"yes\n"

        self.assertIn("job p-c: it was changed by another request",
                      self.prune_on_a_terminal(file, take_one_out_of_the_set))
        self.assertIn("add --allow-empty",
                      self.job("apply", "--prune", "--yes", "--set", "s", "-", stdin="[]", status=1).stderr)
        self.assertIn("- delete job p-a",
                      self.job("diff", "--prune", "--allow-empty", "--set", "s", "-", stdin="[]", status=1).stdout)
        self.assertIn("the set typo has no job", self.job("export", "--set", "typo", status=1).stderr)
        self.assertIn("job p-b deleted", self.job("apply", "--prune", "--yes", "--set", "s", "-f", file).stdout)
        self.assertEqual([self.exists(name) for name in ("p-a", "p-b", "p-c", "p-other")], [True, False, True, True])

    def test_apply_says_whether_it_enables_a_job(self):
        job = {"name": "paused", **SHELL}
        self.job("apply", "-", stdin=job)
        self.job("disable", "paused")
        self.assertIn("it stays disabled", self.job("apply", "-", stdin=job).stdout)
        self.assertIn("is now enabled", self.job("apply", "-", stdin={**job, "disabled": False}).stdout)

    def test_a_dry_run_is_refused_as_the_apply_is_and_writes_nothing(self):
        self.shared = self.server().start()
        job = {"name": "new", **SHELL}
        self.job("apply", "--dry-run", "-", stdin=job)
        self.shared.call("POST", "/v1/pause")
        self.assertIn("paused", self.job("apply", "--dry-run", "-", stdin=job, status=1).stderr)
        self.assertIn("paused", self.job("apply", "-", stdin=job, status=1).stderr)
        self.assertEqual(self.shared.get("/v1/jobs"), [])

    def test_rollback_restores_a_definition_but_not_the_disabled_state(self):
        self.shared.set_job("r", "echo 1")
        self.shared.set_job("r", "echo 2", disabled=True)
        new, old = [version["revision"] for version in self.shared.get("/v1/jobs/r/history")]
        self.assertIn(f"newest first: {new}, {old}", self.job("rollback", "r", "--to", "0", status=1).stderr)
        self.assertIn('"echo 2" -> "echo 1"', self.job("rollback", "r", "--to", old, "--dry-run").stdout)
        self.assertIn("rolled back", self.job("rollback", "r", "--to", old).stdout)
        job = self.shared.get("/v1/jobs/r")
        self.assertEqual((job["executor_config"]["command"], job["disabled"]), ("echo 1", True))

    def test_an_export_has_every_field_of_the_schema_and_applies_without_a_change(self):
        self.shared.call("PUT", "/v1/pools/db", {})
        self.shared.call("PUT", "/v1/destinations/ops", {"url": self.receiver("ops"), "jobs": [], "disabled": True})
        self.shared.call("PUT", "/v1/calendars/off", {"dates": ["2035-01-01"]})
        self.shared.call("PUT", "/v1/calendars/xmas",
                         b"BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nDTSTART;VALUE=DATE:20001225\r\n"
                         b"RRULE:FREQ=YEARLY\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n")
        self.job("apply", "--set", "all", "-", stdin=EVERY_FIELD)
        self.job("diff", "-", stdin=EVERY_FIELD)
        for form in ("yaml", "json"):
            self.job("diff", "-", stdin=self.job("export", "-o", form).stdout)
        exported = json.loads(self.job("export", "--set", "all", "--format", "json").stdout)
        self.assertEqual([(entry["name"], entry["dates"]) for entry in exported[:2]],
                         [("off", ["2035-01-01"]), ("xmas", [])])
        self.assertCountEqual(exported[2:], EVERY_FIELD)

        text = self.job("schema").stdout
        self.assertEqual(text, (ROOT / "docs/reference/job-file.schema.json").read_text())
        schema = json.loads(text)
        fields = schema["definitions"]["job"]["properties"]
        of_the_api = self.shared.get("/v1/openapi.json")["components"]["schemas"]["Job"]["properties"]
        self.assertEqual(set(of_the_api) - set(fields), set())
        self.assertEqual({name for name, field in fields.items() if not field.get("readOnly")} - {"$schema", "kind"},
                         {name for job in EVERY_FIELD for name in job})
        documents = [exported, self.shared.get("/v1/jobs"), {"name": "a", "retires": 1}, [{"name": "a", "jitter": "5"}]]
        errors = ask_oracle("schema", [(schema, document) for document in documents])
        self.assertEqual([len(found) for found in errors], [0, 0, 1, 1], errors)


class StaleServer(ClusterTest):
    def test_apply_does_not_succeed_because_a_server_has_missed_a_change(self):
        cluster = self.cluster(servers=3).start()
        leader, (stale, other) = cluster.wait_leader(), cluster.followers()

        def job(verb, node, command):
            file = {"name": "a", "schedule": "@daily", "executor": "shell", "executor_config": {"command": command}}
            return run_dkron("job", verb, "-", stdin=json.dumps(file), environment={"DKRON_API_ADDR": node.address})

        self.assertEqual(job("apply", leader, "true").returncode, 0)
        self.assertIn("unchanged", job("apply", stale, "true").stdout)
        stale.kill()
        self.assertIn("updated", job("apply", leader, "false").stdout)
        leader.kill()
        other.kill()
        wait_no_leader([stale.start()])
        rollback, diff = job("apply", stale, "true"), job("diff", stale, "true")
        self.assertEqual((rollback.returncode, rollback.stdout), (1, ""))
        self.assertIn("no leader", rollback.stderr)
        self.assertIn("may be outdated", diff.stderr)

    def test_a_waiting_run_says_that_there_is_no_leader(self):
        cluster = self.cluster(servers=2).start()
        leader, (follower,) = cluster.wait_leader(), cluster.followers()
        follower.set_job("a")
        leader.kill()
        wait_no_leader([follower])
        with subprocess.Popen([BINARY, "job", "run", "a", "--wait", "--api-addr", follower.address],
                              stderr=subprocess.PIPE, text=True) as waiting:
            line = waiting.stderr.readline()
            waiting.kill()
        self.assertRegex(line, "retrying for up to 2m.*no leader")


if __name__ == "__main__":
    cases.main()
