"""A scheduled job that waits for others: `needs` and `max_wait`."""

import json
import re

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron, soon
from receivers import open_web

NEEDS = [{"job": "export", "within": "1h"}]


def once_now():
    """A single time that is due at once, however long the save takes."""
    return soon(-1).replace("@at", "@after") + " <PT10M"


def job(name, **fields):
    return {"name": name, "schedule": "@yearly", "executor": "shell", "executor_config": {"command": "true"}, **fields}


class Needs(ServerTest):
    def setUp(self):
        self.web = open_web(self)
        self.node = self.server(arguments=[f"--webhook-endpoint=http://127.0.0.1:{self.web.port}/",
                                           "--webhook-payload={{.JobName}} {{.News}} {{.Output}}"]).start()
        self.fixed = self.node.directory / "fixed"

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.node.address)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def wait_row(self, outcome):
        return eventually(lambda: [row for row in self.node.ledger("report") if row["outcome"] == outcome], outcome)[0]

    def fail_export(self, **report):
        self.node.set_job("export", f"test -e {self.fixed}", schedule=once_now(), keep_executions=1, notify_on=["none"])
        self.node.wait_finished("export")
        self.node.set_job("report", schedule=once_now(), needs=NEEDS, **report)

    def test_a_wait_is_shown_survives_a_crash_and_ends_with_a_manual_run_of_the_needed_job(self):
        self.fail_export()
        time = self.wait_row("waiting")["scheduled_at"]
        self.node.kill()
        self.node.start()
        self.assertRegex(self.dkron("job", "explain", "report", time), "job export failed.*`dkron job run export`")
        self.assertRegex(self.dkron("runs"), r"report +waiting.*for job export, which it needs")
        self.assertEqual(self.node.get("/v1/missed")["jobs"], [])
        self.dkron("scheduler", "pause")
        self.assertIn("will run once if job export succeeds", self.dkron("scheduler", "resume"))
        self.assertIn("does not wait", self.dkron("job", "run", "report"))
        self.fixed.touch()
        self.node.run("export")
        self.assertEqual(self.wait_row("late")["need"], {"job": "export"})
        self.node.wait_finished("report", 2)

    def test_a_skipped_time_needs_attention_and_the_commands_that_it_names_run_it(self):
        self.fail_export(max_wait="1s")
        row = self.wait_row("skipped")
        self.assertEqual((row["reason"], row["need"]["state"]), ("needs not met", "failed"))
        self.assertRegex(self.web.get()[2], "report missed .*job export failed")
        self.assertEqual([found["name"] for found in self.node.get("/v1/jobs?attention=missed")], ["report"])
        backfill, _, catch_up = re.findall("`dkron (.*?)`", self.dkron("job", "explain", "report", row["scheduled_at"]))
        self.fixed.touch()
        self.dkron(*backfill.split(), "--wait")
        self.dkron(*catch_up.split(), "--yes")
        self.assertEqual(self.node.wait_finished("report")[0]["scheduled_at"], row["scheduled_at"])

    def test_mistakes_are_refused_or_warned_of(self):
        self.node.set_job("export")
        for fields, error in (({"max_wait": "1h"}, "also set needs"), ({"needs": ["export"]}, "objects"),
                              ({"needs": [{"job": "export"}]}, "set within"), ({"needs": NEEDS * 2}, "more than once"),
                              ({"needs": [{**NEEDS[0], "in": "1h"}]}, "unknown field"),
                              ({"needs": [{**NEEDS[0], "job": "report"}]}, "itself"),
                              ({"needs": [{**NEEDS[0], "job": "other"}]}, "job other not found"),
                              ({"needs": NEEDS, "max_wait": "-1s"}, "between"),
                              ({"needs": NEEDS, "schedule": "@manually"}, "must have a schedule"),
                              ({"needs": NEEDS, "parent_job": "export"}, "first job")):
            answer = self.node.call("POST", "/v1/jobs", job("report", **fields))
            self.assertIn(answer.status, (400, 404), error)
            self.assertIn(error, answer.text)
        saved = self.node.call("POST", "/v1/jobs", job("report", needs=NEEDS))
        self.assertIn("job export has no scheduled time", saved.headers["X-Dkron-Warning"])
        for fields in (job("export", jitter="5m"), job("report", needs=NEEDS)):
            self.assertIn("jitter delays", self.node.call("POST", "/v1/jobs", fields).headers["X-Dkron-Warning"])
        self.assertIn("other jobs need it", self.dkron("job", "delete", "export", status=1))
        self.assertIn("other jobs need job export", self.dkron("job", "disable", "export"))

    def test_files_and_imports_save_the_needed_job_first_and_delete_it_last(self):
        file = self.node.directory / "jobs.json"

        def apply(*jobs, status=0):
            file.write_text(json.dumps(jobs))
            return self.dkron("job", "apply", file, "--set=s", "--prune", "--allow-empty", "--yes", status=status)

        waiting = [job("a", needs=NEEDS), job("z", needs=NEEDS)]
        apply(*waiting, job("export"))
        self.assertIn("within: 1h\n", self.dkron("job", "export", "a"))
        self.assertIn("its needed job export would be pruned", apply(*waiting, status=1))
        self.assertIn("cycle", apply(*waiting, job("export", needs=[{"job": "a", "within": "1h"}]), status=1))
        apply()
        file.write_text(json.dumps([*waiting, job("export")]))
        self.dkron("import", file)
        self.assertCountEqual(self.node.get("/v1/jobs/export")["needed_by"], ["a", "z"])
        self.dkron("job", "delete", "--where", "executor=shell", "--yes")
        self.assertEqual(self.node.get("/v1/jobs"), [])

    def test_a_restore_brings_back_the_link_and_does_not_start_a_time_that_was_waiting(self):
        self.fail_export()
        self.wait_row("waiting")
        file = self.node.directory / "snapshot"
        self.dkron("snapshot", "save", file)
        self.dkron("job", "delete", "report")
        self.dkron("job", "delete", "export")
        self.assertIn("Restore both", self.dkron("snapshot", "restore", file, "report", "--only", "--yes", status=1))
        for choice in (["--deleted"], []):
            self.dkron("snapshot", "restore", file, "--yes", *choice)
            self.assertEqual(self.node.get("/v1/jobs/export")["needed_by"], ["report"])
            self.assertNotIn("waiting_times", self.node.get("/v1/jobs/report"))
            self.assertTrue(self.node.ledger("report")[0]["may_have_run"])


class Teams(ClusterTest):
    def test_a_token_can_need_only_what_it_may_read(self):
        server = self.cluster(servers=1, arguments=["--acl-enabled"])["server1"]
        server.start()
        admin = eventually(lambda: (a := server.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json, "a token")

        def call(token, method, path, body=None):
            return server.call(method, path, body, {"Authorization": "Bearer " + token["secret"]})

        call(admin, "PUT", "/v1/acl/policies/bi", {"job": {"bi-*": {"capabilities": ["read", "write"]}}})
        team = call(admin, "POST", "/v1/acl/tokens", {"policies": ["bi"]}).json
        call(admin, "POST", "/v1/jobs", job("export", schedule="@manually"))
        report = job("bi-report", schedule=once_now(), needs=NEEDS, max_wait="1s")
        for method, path in (("POST", "/v1/jobs"), ("PUT", "/v1/jobs/bi-report"), ("POST", "/v1/dry-run/jobs")):
            answer = call(team, method, path, report)
            self.assertEqual(answer.status, 403)
            self.assertIn("to wait for it", answer.text)
        call(admin, "POST", "/v1/jobs", report)
        call(admin, "POST", "/v1/jobs", job("payroll", needs=[{"job": "bi-report", "within": "1h"}]))
        ledger = "/v1/jobs/bi-report/ledger"
        eventually(lambda: "no_time" in call(admin, "GET", ledger).text, "the skip")
        self.assertEqual(call(team, "GET", ledger).json[0]["need"], {"job": "export", "state": "unknown"})
        self.assertEqual(call(team, "POST", "/v1/jobs", report).json["needed_by"], ["(hidden)"])
        self.assertNotIn("payroll", call(team, "GET", "/v1/jobs").text)


if __name__ == "__main__":
    cases.main()
