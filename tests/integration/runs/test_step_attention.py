"""How users learn that a step of a pipeline did not run, or may not: warnings, attention and `explain`."""

import json

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron, soon


def shell_job(name, command="true", **fields):
    return {"name": name, "executor": "shell", "executor_config": {"command": command}, **fields}


class Steps(ServerTest):
    def setUp(self):
        self.node = self.server().start()

    def dkron(self, *arguments):
        result = run_dkron(*arguments, "--api-addr", self.node.address)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def add_chain(self, length, command="true"):
        self.node.set_job("root")
        names = ["root", *(f"step{i}" for i in range(length - 1)), "last"]
        for parent, name in zip(names, names[1:]):
            self.node.set_job(name, command, schedule="", parent_job=parent)

    def wait_explained(self, text):
        return eventually(lambda: text in (found := self.dkron("job", "explain", "last")) and found, text)

    def test_saving_warns_and_the_settings_survive_an_export(self):
        jobs = [shell_job("rent", schedule="@manually", max_active_runs=2, concurrency="replace"),
                shell_job("train", parent_job="rent"), shell_job("return", parent_job="train", on_parent="always")]
        file = self.node.directory / "jobs.json"
        file.write_text(json.dumps(jobs))
        for text in (run_dkron("job", "validate", "-f", file).stderr, self.dkron("job", "apply", "-f", file)):
            self.assertRegex(text, 'job return.*\n?.*can be blocked.*above train.*"finally"')
            self.assertRegex(text, "job rent.*\n?.*at max_active_runs, a further time is skipped")
        self.assertIn("can be blocked", self.node.call("POST", "/v1/jobs", jobs[2]).headers["X-Dkron-Warning"])
        self.assertIn("can be blocked", self.node.call("POST", "/v1/dry-run/jobs", jobs[2]).text)

        jobs[0]["concurrency"], jobs[2]["on_parent"] = "queue", "finally"
        file.write_text(json.dumps(jobs))
        self.assertNotIn("warning", self.dkron("job", "apply", "-f", file))
        exported = self.node.directory / "exported.yaml"
        exported.write_text(self.dkron("job", "export"))
        self.assertRegex(exported.read_text(), "(?s)max_active_runs: 2.*on_parent: finally")
        self.dkron("job", "diff", "-f", exported)

    def test_a_file_with_too_many_steps_gets_a_warning(self):
        file = self.node.directory / "jobs.json"
        file.write_text(json.dumps([shell_job("0", schedule="@manually"),
                                    *(shell_job(str(i + 1), parent_job=str(i)) for i in range(5000))]))
        self.assertIn("job 0: its pipeline has more than 5000 steps", run_dkron("job", "validate", "-f", file).stderr)

    def test_a_skipped_last_step_needs_attention_until_it_is_resumed(self):
        self.add_chain(1)
        self.dkron("job", "disable", "last")
        self.node.run("root")
        eventually(lambda: self.node.get("/v1/jobs?attention=pipeline_failed"), "the root needs attention")
        self.assertRegex(self.dkron("job", "list", "--status=attention"), "root .*pipeline failed at last")
        self.assertRegex(self.dkron("job", "status", "root"), r"dkron pipeline show root \d+")
        self.node.stop()
        self.node.start()
        self.assertIn("pipelines_failed", self.dkron("status", "--format=json"))
        self.assertRegex(self.dkron("status"), r"Job root: .* \[pipeline_failed\]")
        self.dkron("job", "enable", "last")
        self.dkron("pipeline", "resume", "root")
        self.wait_explained("success")
        eventually(lambda: "pipelines_failed" not in self.dkron("status"), "the end of the warning")
        self.assertEqual(self.node.get("/v1/jobs?attention=any"), [])

    def test_a_root_that_is_pending_or_missed_replaces_an_earlier_success(self):
        self.add_chain(20)
        self.node.run("root")
        self.node.wait_finished("last")
        self.dkron("scheduler", "pause")
        self.node.set_job("root", schedule=soon(2))
        self.assertIn("paused", self.wait_explained("It is waiting for root"))
        self.dkron("scheduler", "resume", "--missed=skip")
        self.assertNotIn("succe", self.wait_explained("blocked by"))
        time = self.node.ledger("root")[0]["scheduled_at"]
        for when in (time, time[:10]):
            self.assertRegex(self.dkron("job", "explain", "last", when), "blocked by root.*--missed=skip")
        self.dkron("job", "backfill", "root", "--from", time, "--to", time, "--include-dependents")
        self.wait_explained("success")

    def test_a_disabled_root_blocks_only_the_times_of_its_schedule(self):
        self.add_chain(1)
        self.node.set_job("root", schedule="@every 1s")
        self.node.wait_finished("last")
        self.dkron("job", "disable", "root")
        self.assertIn("blocked by root", self.wait_explained("was disabled"))
        self.node.set_job("root", disabled=True)
        self.node.run("root")
        self.wait_explained("success")

    def test_a_root_at_its_limit_is_queued_and_then_skipped(self):
        self.add_chain(1, "sleep 60")
        self.node.set_job("root", schedule="@every 1s", max_active_runs=1, concurrency="queue")
        self.assertIn("max_active_runs", self.wait_explained("It was blocked by root"))
        times = {row["reason"]: row["scheduled_at"] for row in self.node.ledger("root")}
        self.assertIn("max active runs", times)
        self.assertRegex(self.dkron("job", "explain", "last", times["queued"]),
                         "waiting for root.*waiting for .*pipeline run")


class Teams(ClusterTest):
    def test_a_token_does_not_learn_the_name_of_a_failed_step_that_it_may_not_read(self):
        server = self.cluster(servers=1, arguments=["--acl-enabled"])["server1"]
        server.start()
        admin = eventually(lambda: (a := server.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json, "a token")

        def call(token, method, path, body=None):
            return server.call(method, path, body, {"Authorization": "Bearer " + token["secret"]})

        call(admin, "PUT", "/v1/acl/policies/bi", {"job": {"bi-*": {"capabilities": ["read"]}}})
        team = call(admin, "POST", "/v1/acl/tokens", {"policies": ["bi"]}).json
        for job in (shell_job("bi-root", schedule="@manually"), shell_job("bi-step", parent_job="bi-root"),
                    shell_job("payroll", "false", parent_job="bi-step")):
            call(admin, "POST", "/v1/jobs", job)
        call(admin, "POST", "/v1/jobs/bi-root/run")
        failed = "/v1/jobs?attention=pipeline_failed"
        eventually(lambda: "payroll" in call(admin, "GET", failed).text, "the failed step")
        for job in (call(team, "GET", failed).json[0], call(team, "GET", "/v1/jobs/bi-root").json):
            self.assertEqual(job["failed_pipeline_step"], "(hidden)")


if __name__ == "__main__":
    cases.main()
