"""`dkron import` with history, --check, --cutover and --rollback, from a stand-in for Dkron 4."""

import datetime
import json
import re
import subprocess

import cases
from addresses import take_address
from dkron4_proxy import Dkron4Proxy
from dkron4_stray import stray_values
from harness import BINARY, DEADLINE_S, ServerTest, eventually, http, parse_time, run_dkron

RESULTS = ("success_count", "error_count", "last_success", "last_error", "status")


def second_of(text):
    return int(parse_time(text).timestamp())


def seconds_run(server, name):
    """Imported executions have no scheduled time."""
    return [second_of(run["scheduled_at"]) for run in server.finished(name) if "scheduled_at" in run]


def seconds_too_late(server, name):
    """What a server on a busy machine drops, whether or not there is a cutover."""
    return {second for row in server.ledger(name) if row.get("reason") == "superseded"
            for second in range(second_of(row["scheduled_at"]), second_of(row["until"]) + 1)}


class Migration(ServerTest):
    def setUp(self):
        self.old, self.new = self.server(name="old").start(), self.server(name="new").start()
        eventually(lambda: self.new.get("/v1/cluster/version")["cluster_version"] >= 6, "cluster version 6")
        self.proxy = self.enterContext(Dkron4Proxy(self.old, (self.old.ip, 0)))
        self.addCleanup(lambda: self.assertEqual(self.proxy.refused, []))

    def bring(self, *arguments, source=None, status=0):
        result = run_dkron("import", source or self.proxy.address, "--api-addr", self.new.address, *arguments)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def test_history_and_phase_come_from_the_leader_and_trigger_nothing(self):
        self.old.set_job("monthly", "echo hello", schedule="@every 720h", timezone="Asia/Tokyo")
        self.old.set_job("child", "false", schedule="", parent_job="monthly", retries=1)
        self.old.run("monthly")
        self.old.wait_finished("child", 2)
        due = self.old.get("/v1/jobs/monthly")["next"]
        eventually(lambda: datetime.datetime.now().timestamp() > second_of(due) - 720 * 3600 + 1, "another phase")
        follower = self.enterContext(Dkron4Proxy(self.old, (take_address(), self.proxy.server_port), True))
        for arguments in (["--disabled"], ["--cutover"]):
            printed = self.bring(*arguments, source=follower.address + "/ui/#/jobs?page=1")
            self.assertIn(f"Reading from the source's leader at {self.proxy.address}", printed)
        for name in ("monthly", "child"):
            before, after = (server.get(f"/v1/jobs/{name}") for server in (self.old, self.new))
            self.assertEqual([after[field] for field in RESULTS], [before[field] for field in RESULTS])
            before, after = ([[run.get(field) for field in ("id", "output", "success", "attempt", "finished_at")]
                              for run in server.executions(name)] for server in (self.old, self.new))
            self.assertEqual(after, before)
        self.assertEqual(self.new.get("/v1/jobs/monthly")["next"], due)
        for body in ({"success_count": -1}, {"executions": [{}]}, {"unknown": 1}, {"next": "soon"}):
            self.assertEqual(self.new.call("POST", "/v1/jobs/child/import", body).status, 400, body)

    def test_a_second_import_does_not_stop_a_job_that_was_enabled_here(self):
        self.old.set_job("moved", schedule="@yearly")
        self.bring()
        self.new.call("POST", "/v1/jobs/moved/toggle")
        self.assertIn("job moved is enabled here", self.bring(status=1))
        self.assertFalse(self.new.get("/v1/jobs/moved")["disabled"])

    def test_check_changes_nothing_and_a_job_that_would_fail_stays(self):
        self.old.set_job("daily", schedule="@daily", timezone="Asia/Tokyo", disabled=True)
        self.old.set_job("custom", executor="no-such-executor")
        self.old.set_job("tagged", tags={"role": "nowhere"})
        printed = self.bring("--check", status=1)
        self.assertRegex(printed, "job daily: will run, with differences\n  Dkron 4 ignores the time zone")
        self.assertRegex(printed, "job custom: will not run\n.*no-such-executor")
        self.assertRegex(printed, "job tagged: will not run\n  no live node")
        export = self.new.directory / "jobs.json"
        export.write_text(json.dumps([{"name": "a", "schedule": "@daily", "tags": {"web": "x:y"}}]))
        for arguments in (["--check"], []):
            self.assertIn("VALUE:COUNT", self.bring(*arguments, source=str(export), status=1))
        self.assertEqual(self.new.get("/v1/jobs"), [])
        self.assertIn("the source is this cluster", self.bring("--cutover", source=self.new.address, status=1))
        self.assertIn("job custom: stays on the source", self.bring("--cutover", status=1))
        self.assertEqual([(job["name"], job["disabled"]) for job in self.new.get("/v1/jobs")], [("daily", True)])
        self.assertEqual(self.proxy.saved, [])

    def test_check_names_a_calendar_that_is_missing_here(self):
        export = self.new.directory / "jobs.json"
        export.write_text(json.dumps([{"name": "a", "schedule": "@daily", "not_on": ["holidays"],
                                       "executor": "shell", "executor_config": {"command": "true"}}]))
        self.assertIn("calendar holidays not found", self.bring("--check", source=str(export), status=1))
        self.new.call("PUT", "/v1/calendars/holidays", {"dates": ["2035-01-01"]})
        self.assertIn("job a: will run", self.bring("--check", source=str(export)))

    def test_check_knows_executors_allow(self):
        self.new.stop()
        self.new.arguments.append("--executors-allow=http")
        self.new.start()
        self.old.set_job("shell")
        self.assertIn('does not allow the executor "shell"', self.bring("--check", status=1))

    def test_a_server_that_is_not_the_named_leader_is_not_read(self):
        follower = self.enterContext(Dkron4Proxy(self.old, (take_address(), self.proxy.server_port), True))
        self.proxy.name = "stranger"
        self.assertNotIn("Reading from", self.bring(source=follower.address, status=1))

    def save_on_source(self, name, **fields):
        job = {"name": name, "schedule": "@yearly", "executor": "shell", "executor_config": {"command": "true"}}
        self.assertEqual(http("POST", self.proxy.address + "/v1/jobs", {**job, **fields}).status, 201)

    def save_piped_jobs(self):
        """One has a stray parent from the start, and one gets it when the cutover disables it."""
        for name, length in (("report", 9), ("archive", 106)):
            self.save_on_source(name, executor_config={"shell": "true", "command": f"echo {'a' * length} | gzip -9"})
        self.assertEqual([bool(job["parent_job"]) for job in http("GET", self.proxy.address + "/v1/jobs").json],
                         [False, True])
        return "report", "archive"

    def test_the_stand_in_has_a_stray_value_where_dkron4_has(self):
        job = {"schedule": "@manually", "concurrency": "allow", "executor": "shell",
               "executor_config": {"command": "echo a | tr a b", "shell": "true"}}
        self.assertEqual([stray_values({**job, "name": name}) for name in ("j", "jo", "job1", "backup-db")],
                         [{"dependent_jobs": ['a b","shell":"true"},"last_succe']}, {}, {}, {}])

    def test_jobs_move_as_dkron4_runs_them_and_return_when_the_new_cluster_is_lost(self):
        piped = self.save_piped_jobs()
        self.save_on_source("expired", expires_at="0001-01-01T00:00:00Z")
        self.save_on_source("listed", schedule="@manually")
        self.save_on_source("lister", dependent_jobs=["listed", "expired"])
        printed = self.bring("--check")
        for text in ("stray parent_job", "treats as expired", "its parent_job here", "also runs it after job lister"):
            self.assertIn(text, printed)
        for step in ("--disabled", "--cutover"):
            self.bring(step)
            self.assertEqual([self.new.get(f"/v1/jobs/{name}")["parent_job"] for name in (*piped, "listed")],
                             ["", "", "lister"])
            self.assertEqual(self.new.get("/v1/jobs/expired")["expires_at"], "1970-01-01T00:00:01Z")
        self.assertTrue(http("GET", f"{self.proxy.address}/v1/jobs/{piped[1]}").json["parent_job"])
        self.assertEqual(self.proxy.unscheduled, set())

        self.new.kill()
        self.new = self.server(name="new").start()
        for step in ("--cutover", "--rollback"):
            self.assertIn("use --rollback --source-only", self.bring(step, status=1))
        self.new.kill()
        self.assertIn("4 trees moved back", self.bring("--rollback", "--source-only"))
        self.assertEqual({(job["disabled"], job["metadata"], job["owner"], job["parent_job"])
                          for job in self.old.get("/v1/jobs")}, {(False, None, "", "")})
        self.assertEqual(self.proxy.unscheduled, set())

    def test_a_cutover_follows_the_leader_of_the_source(self):
        self.save_on_source("yearly")
        other = self.enterContext(Dkron4Proxy(self.old, (take_address(), self.proxy.server_port), True))
        self.proxy.members = [{"Name": proxy.name, "Addr": proxy.server_address[0], "Tags": {"server": "true"}}
                              for proxy in (self.proxy, other)]

        def elect_other(_):
            self.proxy.is_down, other.is_follower = True, False
        self.proxy.after_save = elect_other
        self.assertIn(f"leader is now at {other.address}", self.bring("--cutover"))
        self.assertEqual([(job["name"], job["disabled"]) for job in other.saved], [("yearly", True)])

    def kill_cutover_after_its_first_write(self):
        """The worst moment: the source stops the job, and the target has not been told to start it."""
        command = subprocess.Popen([BINARY, "import", self.proxy.address, "--cutover", "--api-addr", self.new.address],
                                   env={})
        self.addCleanup(command.kill)
        self.proxy.after_save = lambda job: command.kill()
        self.assertEqual(command.wait(DEADLINE_S), -9)
        self.proxy.after_save = lambda job: None
        eventually(lambda: datetime.datetime.now().timestamp() > second_of(self.proxy.saved[0]["expires_at"]) + 2,
                   "two scheduled times have passed that the source did not run")

    def assert_runs_in(self, running, stopped, names):
        for name in names:
            self.assertFalse(running.get(f"/v1/jobs/{name}")["disabled"])
            self.assertTrue(stopped.get(f"/v1/jobs/{name}")["disabled"])
            eventually(lambda name=name: max(seconds_run(running, name), default=0) > max(seconds_run(stopped, name)),
                       f"{name} has moved")

    def test_every_second_runs_once_through_a_killed_cutover_and_a_rollback(self):
        roots = {"cron": "* * * * * *", "interval": "@every 1s"}
        for name, schedule in roots.items():
            self.old.set_job(name, schedule=schedule)
        self.old.set_job("child", schedule="", parent_job="cron")
        self.kill_cutover_after_its_first_write()
        self.assertIn("2 trees moved, ", self.bring("--cutover"))
        self.assert_runs_in(self.new, self.old, roots)
        self.assertNotIn("missed_runs", self.new.get("/v1/jobs/cron"))
        eventually(lambda: self.new.get("/v1/jobs/cron")["success_count"] == len(self.new.finished("cron")),
                   "the counter includes the runs of both clusters once")
        export = self.new.directory / "jobs.json"
        export.write_text(json.dumps(self.old.get("/v1/jobs")))
        for source in (self.proxy.address, str(export)):
            self.assertIn("have been cut over", self.bring(source=source, status=1))

        printed = self.bring("--rollback")
        self.assert_runs_in(self.old, self.new, roots)
        for name in roots:
            job = self.old.get(f"/v1/jobs/{name}")
            self.assertEqual((job["metadata"], job["starts_at"], job["expires_at"]), (None, None, None))
            self.old.call("POST", f"/v1/jobs/{name}/toggle")
        eventually(lambda: not self.old.get("/v1/busy"), "the last runs have finished")
        for name in roots:
            ran = seconds_run(self.old, name) + seconds_run(self.new, name)
            self.assertEqual(len(ran), len(set(ran)), sorted(ran))
            dropped = seconds_too_late(self.old, name) | seconds_too_late(self.new, name)
            # On a busy machine the rollback can miss its switch time. It must then say so.
            for first, last in re.findall(rf"job {name}: warning: scheduled times from (\S+) to (\S+)", printed):
                dropped |= set(range(second_of(first), second_of(last) + 1))
            self.assertEqual(set(range(min(ran), max(ran))) - set(ran) - dropped, set(), printed)

        def own_runs(name):
            return sum(run["node_name"] == server.name
                       for server in (self.old, self.new) for run in server.finished(name))
        eventually(lambda: own_runs("child") == own_runs("cron"), "each run has started its dependent job once")


if __name__ == "__main__":
    cases.main()
