"""Deadlines with real processes (docs/deadlines.md). Their rules are tested in core/runner/deadlines."""

import json

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron, soon
from receivers import open_web


def shell_job(name, command="true", **fields):
    return {"name": name, "executor": "shell", "executor_config": {"command": command}, **fields}


class Deadlines(ServerTest):
    def setUp(self):
        self.node = self.server().start()

    def dkron(self, *arguments):
        result = run_dkron(*arguments, "--api-addr", self.node.address)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def schedule_once(self, name, command, **fields):
        """The job runs for exactly one scheduled time, however slow the machine is."""
        self.dkron("scheduler", "pause")
        fields.update(schedule="@every 2s", missed_runs={"policy": "all", "window": "1h"})
        self.node.set_job(name, command, **fields)
        self.node.set_job(name, command, expires_at=self.node.get(f"/v1/jobs/{name}")["next"], **fields)

    def test_a_failed_step_warns_and_the_command_in_the_message_repairs_it(self):
        web = open_web(self)
        report = dict(schedule="", parent_job="export", notify_on=["none"],
                      metadata={"notify_webhook": f"http://127.0.0.1:{web.port}/"})
        self.node.set_job("export")
        self.node.set_job("report", finish_by="1h", **report)
        self.schedule_once("export", "false")
        self.dkron("scheduler", "resume")
        warning = json.loads(web.get()[2])
        self.assertEqual((warning["job"], warning["news"]), ("report", "deadline_at_risk"))
        self.assertRegex(self.dkron("deadlines", "--in-danger"), r"report +at_risk .*export failed \(export -> report")
        self.assertIn("deadline at risk", self.dkron("job", "list", "--status", "deadline_at_risk"))

        self.node.set_job("report", finish_by="1s", **report)
        self.assertEqual(json.loads(web.get()[2])["news"], "deadline_missed")
        eventually(lambda: "deadlines_missed" in self.dkron("status", "--format=json"), "the finding")
        self.assertRegex(self.dkron("status"), r"Job report: .* \[deadline_missed\]")
        self.node.set_job("export")
        self.dkron(*warning["output"].split("done: dkron ")[1].splitlines()[0].split(), "--wait")
        eventually(lambda: "deadlines_missed" not in self.dkron("status"), "the end of the finding")
        self.assertRegex(self.dkron("job", "status", "report"), "Deadline: .*, late: finished at")

    def test_a_hold_warns_long_before_the_scheduled_time(self):
        web = open_web(self)
        self.node.set_job("report", schedule="@every 9h", finish_by="1h",
                          metadata={"notify_webhook": f"http://127.0.0.1:{web.port}/"})
        self.dkron("job", "hold", "report", "--reason", "repairs")
        self.assertEqual(json.loads(web.get()[2])["news"], "deadline_at_risk")
        self.assertRegex(self.dkron("deadlines", "--in-danger"), "report +at_risk .*on hold")
        self.dkron("job", "release", "report")
        eventually(lambda: not self.node.get("/v1/jobs/report").get("deadline_status"), "the end of the risk")

    def test_a_simulation_finds_the_night_that_the_clocks_skip(self):
        file = self.node.directory / "jobs.json"
        for schedule, policy, count in (("0 0 2 * * *", "reference", 1), ("0 0 2 * * *", "run_once_after_gap", 0),
                                        ("0 0 * * * *", "reference", 0)):
            file.write_text(json.dumps(shell_job("a", schedule=schedule, timezone="Europe/Berlin", dst_policy=policy,
                                                 finish_by="3h")))
            result = run_dkron("simulate", "-f", file, "--from=2027-03-26T12:00:00Z", "--to=+4d", "--format=json")
            missed = json.loads(result.stdout)["jobs"][0].get("missed_deadlines") or {"count": 0}
            self.assertEqual(missed["count"], count, (schedule, policy))

    def test_an_ephemeral_job_that_ends_late_is_reported(self):
        web = open_web(self)
        self.schedule_once("once", "sleep 1.2", finish_by="1s", ephemeral=True, notify_on=["deadline_missed"],
                           metadata={"notify_webhook": f"http://127.0.0.1:{web.port}/"})
        self.dkron("scheduler", "resume")
        self.assertEqual(json.loads(web.get()[2])["news"], "deadline_missed")

    def test_a_preview_lists_a_paused_time_and_a_replay_meets_it(self):
        self.schedule_once("report", "false", finish_by="1h")
        eventually(lambda: "Deadlines in danger" in self.dkron("scheduler", "resume", "--dry-run", "--missed=skip"),
                   "the preview")
        self.assertNotIn("Deadlines", self.dkron("scheduler", "resume", "--dry-run"))
        self.dkron("scheduler", "resume")
        (failed,) = self.node.wait_finished("report")
        job = self.node.get("/v1/jobs/report")
        self.node.call("POST", "/v1/jobs", {**job, "executor_config": {"command": "true"}})
        self.dkron("job", "replay", "report", failed["id"], "--wait")
        self.assertRegex(self.dkron("deadlines", "report"), "report +met")

    def test_running_jobs_show_an_expected_end_without_finish_by(self):
        self.node.set_job("export")
        self.node.set_job("report", schedule="", parent_job="export")
        self.dkron("job", "run", "export", "--wait")
        self.node.set_job("export", "sleep 600")
        self.dkron("job", "run", "export")
        eventually(lambda: "Expected end:" in self.dkron("job", "status", "export"), "the forecast")
        self.assertIn("EXPECTED-END", self.dkron("job", "list", "--status", "running"))
        self.assertIn("Expected end:", self.dkron("pipeline", "show", "export"))
        self.assertNotIn("expected_end", self.node.get("/v1/busy")[0])
        self.dkron("pipeline", "cancel", "export")

    def test_job_files_and_their_simulation(self):
        file = self.node.directory / "jobs.yaml"
        text = "{name: a, schedule: '%s', timezone: UTC, executor: shell, executor_config: {command: x}}\n---\n" \
               "name: b\nparent_job: a\nfinish_by: 16:30\nexecutor: shell\nexecutor_config: {command: x}\n"
        file.write_text(text % "@manually")
        self.assertIn("finish_by has no effect", self.dkron("job", "apply", "-f", file))
        self.assertEqual(self.node.get("/v1/jobs/b")["finish_by"], "16:30")
        file.write_text(text % "@daily")
        result = run_dkron("simulate", "-f", file, "--from=2027-01-01T00:00:00Z", "--to=+9d", "--format=json",
                           "--outage=2027-01-02T23:00:00Z/66h", "--fail-on=deadline")
        self.assertEqual((result.returncode, json.loads(result.stdout)["jobs"][1]["missed_deadlines"]["count"]), (1, 3))


class Teams(ClusterTest):
    def test_a_token_sees_nothing_of_the_jobs_that_it_may_not_read(self):
        server = self.cluster(servers=1, arguments=["--acl-enabled"])["server1"]
        server.start()
        admin = eventually(lambda: (a := server.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json, "a token")

        def call(token, method, path, body=None):
            return server.call(method, path, body, {"Authorization": "Bearer " + token["secret"]})

        call(admin, "PUT", "/v1/acl/policies/bi", {"job": {"bi-*": {"capabilities": ["read"]}}})
        team = call(admin, "POST", "/v1/acl/tokens", {"policies": ["bi"]}).json
        call(admin, "POST", "/v1/jobs", shell_job("payroll", "false", schedule="@every 1s", finish_by="1h"))
        call(admin, "POST", "/v1/jobs", shell_job("bi-report", parent_job="payroll", finish_by="1h"))
        eventually(lambda: "step payroll" in call(admin, "GET", "/v1/deadlines").text, "the risk")
        for path in ("/v1/deadlines", "/v1/jobs/bi-report/deadlines"):
            response = call(team, "GET", path)
            self.assertIn("a step above blocks it", response.text)
            self.assertNotIn("payroll", response.text)

        call(admin, "POST", "/v1/jobs", shell_job("audit", "false", schedule=soon(2)))
        call(admin, "POST", "/v1/jobs", shell_job("bi-summary", schedule="@every 9h", finish_by="1h",
                                                  needs=[{"job": "audit", "within": "10h"}]))
        eventually(lambda: "needs job audit, which has failed" in call(admin, "GET", "/v1/deadlines").text, "the need")
        response = call(team, "GET", "/v1/jobs/bi-summary/deadlines")
        self.assertIn("it has a need that is not met", response.text)
        self.assertNotIn("audit", response.text)


if __name__ == "__main__":
    cases.main()
