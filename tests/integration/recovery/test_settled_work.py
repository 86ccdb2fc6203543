"""After a recovery that missed the last seconds, the work of those seconds is neither repeated nor forgotten."""

import json
import re
import time

import cases
from cluster import ClusterTest, start_together
from fencing import job_names, wait_fenced, wait_no_leader
from harness import SET_UP_S, eventually, run_dkron
from owed_jobs import Work, stamp
from sites import Sites, cli, region_status

NODE = {"tags": {"kind": "worker:1"}}


class Takeover(ClusterTest):
    cluster_class = Sites

    def setUp(self):
        self.sites = self.cluster(arguments=["--lost-run-timeout=1s"]).start()
        self.east, self.west = self.sites["east-1"], self.sites["west-1"]
        self.work = Work(self.sites.directory)

    def add_pipeline(self, due):
        self.work.add(self.east, "export", schedule=f"@at {stamp(due)}", must_succeed="each", **NODE)
        self.work.add(self.east, "send", parent_job="export", **NODE)

    def cut(self):
        """The standby has everything up to now, and nothing later."""
        kept_at = time.time()
        eventually(lambda: time.time() - region_status(self.west, "west")["lag_seconds"] > kept_at + 1,
                   "the standby is current")
        self.west.kill()

    def take_over(self):
        for node in self.sites.site("east"):
            node.kill()
        self.west.start()
        wait_no_leader([self.west])
        return cli(self.west, "recover", "--yes")

    def let_east_report(self):
        start_together([self.east])
        wait_fenced([self.east])
        self.east.wait_log("The cluster has recorded the runs of this server")

    def owed(self):
        return [(entry["job"], entry["code"], entry["count"]) for entry in self.west.get("/v1/owed")["entries"]]

    @cases.takes(20)
    def test_a_pipeline_that_the_old_site_finished_is_listed_once_and_not_owed(self):
        due = int(time.time()) + SET_UP_S
        self.add_pipeline(due)
        self.cut()
        self.assertLess(time.time(), due, "the standby may know of the run")
        self.east.wait_finished("send")
        self.take_over()
        cli(self.west, "scheduler", "resume")
        eventually(lambda: self.owed() == [("export", "may_have_run", 1)], "the time may have run")
        self.let_east_report()
        self.assertEqual(self.owed(), [])
        self.assertEqual(sorted((run["job"], run["outcome"]) for run in self.west.get("/v1/runs")["runs"]),
                         [("export", "success"), ("send", "success")])
        status = run_dkron("status", "-o", "json", f"--api-addr={self.west.address}").stdout
        self.assertEqual([entry for entry in json.loads(status)["attention"]["entries"] if "job" in entry], [])

    @cases.takes(20)
    def test_a_child_that_had_not_run_is_owed_and_gets_its_values(self):
        due = int(time.time()) + SET_UP_S
        self.add_pipeline(due)
        self.cut()
        self.assertLess(time.time(), due, "the standby may know of the run")
        cli(self.east, "job", "hold", "send", "--reason", "maintenance")
        self.east.wait_finished("export")
        self.take_over()
        self.let_east_report()
        cli(self.west, "scheduler", "resume")
        self.assertEqual(self.owed(), [("export", "missed", 1)])
        cli(self.west, "owed", "finish", "export", "--yes")
        eventually(lambda: not self.owed(), "the time is finished")
        self.assertEqual(self.work.done(), self.work.expected(["export", "send"], [stamp(due)]))

    @cases.takes(25)
    def test_a_returning_node_does_not_continue_a_time_that_was_finished(self):
        due = int(time.time()) + SET_UP_S
        self.add_pipeline(due)
        self.work.add(self.east, "rollback", parent_job="export", on_parent="failure", **NODE)
        self.work.fail("export")
        self.cut()
        self.assertLess(time.time(), due, "the standby may know of the run")
        cli(self.east, "job", "hold", "rollback", "--reason", "maintenance")
        self.east.wait_finished("export")
        self.take_over()
        cli(self.west, "scheduler", "resume")
        eventually(self.owed, "the time may have run")
        self.work.repair()
        cli(self.west, "owed", "finish", "export", "--include-may-have-run", "--yes", "--wait")
        self.sites["east-agent"].start()
        eventually(lambda: self.west.get("/v1/runs?outcome=failed")["runs"], "the node has reported its run")
        self.assertEqual([run["status"] for run in self.west.get("/v1/jobs/export/pipeline-runs")], ["success"])
        self.assertEqual((self.owed(), self.work.done()), ([], self.work.expected(["export", "send"], [stamp(due)])))

    @cases.takes(20)
    def test_a_rollback_is_previewed_and_withdrawn_by_the_reported_success(self):
        gate = self.sites.directory / "gate"
        self.east.set_job("deploy", executor_config={
            "shell": "true", "command": f"touch {gate}.seen; until [ -e {gate} ]; do sleep 0.1; done"}, **NODE)
        self.work.add(self.east, "rollback", parent_job="deploy", on_parent="failure", **NODE)
        self.east.run("deploy", wait=False)
        eventually(gate.with_suffix(".seen").exists, "the step runs")
        self.cut()
        gate.touch()
        self.east.wait_finished("deploy")
        self.take_over()
        eventually(lambda: "rollback: child run; it may have run" in cli(self.west, "scheduler", "resume", "--dry-run"),
                   "the preview lists the step", 60)
        self.let_east_report()
        self.assertIn("No job is due", cli(self.west, "scheduler", "resume"))
        run, = self.west.get("/v1/jobs/deploy/pipeline-runs")
        self.assertEqual((run["status"], self.work.done()), ("success", []))

    @cases.takes(20)
    def test_a_pending_retry_is_announced_and_can_be_canceled(self):
        self.work.fail("load")
        self.work.add(self.east, "load", schedule=f"@at {stamp(time.time() + 2)}", retries=1, retry={"delay": "1h"},
                      **NODE)
        eventually(lambda: self.east.get("/v1/jobs/load")["error_count"], "the first attempt has failed")
        self.cut()
        self.assertIn("load: retry\n", self.take_over())
        self.assertIn("load: retry\n", cli(self.west, "scheduler", "resume", "--dry-run"))
        cli(self.west, "job", "cancel", "load")
        self.assertNotIn("retr", cli(self.west, "scheduler", "resume"))
        self.assertEqual(self.west.get("/v1/runs?outcome=running,waiting")["runs"], [])

    @cases.takes(20)
    def test_the_plan_names_a_backfill_whose_days_are_then_owed(self):
        self.work.add(self.east, "history", schedule="@daily", timezone="UTC", starts_at="2100-01-01T00:00:00Z", **NODE)
        cli(self.east, "job", "hold", "history", "--reason", "maintenance")
        cli(self.east, "job", "backfill", "history", "--from", "2026-01-01", "--to", "2026-02-28")
        self.cut()
        self.assertIn("history: 59 of 59 times are left", self.take_over())
        self.assertEqual(self.owed(), [("history", "may_have_run", 59)])

    @cases.takes(20)
    def test_the_days_of_a_backfill_that_only_the_old_site_knew_are_owed_once(self):
        self.work.add(self.east, "history", schedule="@daily", timezone="UTC", starts_at="2100-01-01T00:00:00Z", **NODE)
        cli(self.east, "job", "hold", "history", "--reason", "maintenance")
        self.cut()
        cli(self.east, "job", "backfill", "history", "--from", "2026-01-01", "--to", "2026-01-20")
        self.take_over()
        self.let_east_report()
        self.assertEqual(self.owed(), [("history", "may_have_run", 20)])
        cli(self.west, "owed", "dismiss", "history", "--yes")
        self.east.kill()
        self.let_east_report()
        self.assertEqual(self.owed(), [])

    @cases.takes(20)
    def test_a_time_that_the_old_site_has_dismissed_stays_in_doubt(self):
        self.work.fail("load")
        self.work.add(self.east, "load", schedule=f"@at {stamp(time.time() + 2)}", **NODE)
        eventually(lambda: self.east.get("/v1/owed")["entries"], "the time is owed")
        self.cut()
        cli(self.east, "owed", "dismiss", "load", "--yes")
        self.take_over()
        self.let_east_report()
        self.assertEqual(self.owed(), [("load", "may_have_run", 1)])

    @cases.takes(20)
    def test_a_merge_repeats_no_finished_timer_and_records_one_that_came_due(self):
        self.cut()
        self.work.add(self.east, "finished", schedule=f"@after {stamp(time.time())} <PT1H", **NODE)
        self.east.wait_finished("finished")
        due = int(time.time()) + 3
        self.work.add(self.east, "later", schedule=f"@at {stamp(due)}", **NODE)
        self.take_over()
        cli(self.west, "scheduler", "resume")
        eventually(lambda: time.time() > due, "the timer came due")
        self.let_east_report()
        cli(self.west, "recover", "merge", "finished", "later")
        self.assertEqual(job_names(self.west), {"finished", "later"})
        self.assertEqual([job["next"] for job in self.west.get("/v1/jobs")], ["0001-01-01T00:00:00Z"] * 2)
        self.assertEqual(self.owed(), [("later", "may_have_run", 1)])
        self.assertEqual([line[0] for line in self.work.done()], ["finished"])


class LostQuorum(ClusterTest):
    @cases.takes(25)
    def test_the_advice_for_runs_that_were_lost_with_a_server_can_be_followed(self):
        cluster = self.cluster(servers=3, arguments=["--lost-run-timeout=1s"])
        lost, survivor, work = cluster["server1"], cluster["server3"], Work(cluster.directory)
        lost.arguments.append("--tag=kind=worker")
        cluster.start()
        work.add(survivor, "load", seconds=20, schedule=f"@at {stamp(time.time() + 2)}", **NODE)
        work.add(survivor, "export", schedule="@manually", **NODE)
        work.add(survivor, "send", seconds=20, parent_job="export", **NODE)
        survivor.run("export", wait=False)
        eventually(lambda: all(map(survivor.executions, ("load", "send"))), "both have started")
        for node in cluster.servers[:2]:
            node.kill()
        wait_no_leader([survivor])
        cli(survivor, "recover", "--yes")

        def status():
            return run_dkron("status", "--api-addr", survivor.address).stdout

        resume = eventually(lambda: re.search(r"`dkron (pipeline resume export .*?)`", status()), "it is lost")
        cli(survivor, *resume.group(1).split(), "--dry-run")
        start_together([lost])
        wait_fenced([lost])
        eventually(lambda: "Rejoin the fenced server server1 first" in status(), "the advice names the server")

    @cases.takes(25)
    def test_nothing_that_the_lost_servers_may_have_run_is_repeated_without_consent(self):
        cluster = self.cluster(servers=3).start()
        survivor, work = cluster["server3"], Work(cluster.directory)
        work.fail("load")
        work.add(survivor, "load", schedule=f"@at {stamp(time.time() + 2)}", retries=1, retry={"delay": "1h"})
        eventually(lambda: survivor.get("/v1/jobs/load")["error_count"], "the first attempt has failed")
        due = int(time.time()) + SET_UP_S
        work.add(survivor, "bill", schedule=f"@at {stamp(due)}", missed_runs={"policy": "skip"})
        work.add(survivor, "late", schedule=f"@after {stamp(due)} <PT1H")
        eventually(lambda: "late" in job_names(survivor, consistent=False), "the survivor has the job")
        for node in cluster.servers[:2]:
            node.kill()
        self.assertLess(time.time(), due, "the job may have been launched")
        wait_no_leader([survivor])
        eventually(lambda: time.time() > due + 6, "the time is missed")
        cli(survivor, "recover", "--yes", "--paused")
        preview = cli(survivor, "scheduler", "resume", "--dry-run")
        self.assertIn("load: retry\n", preview)
        self.assertRegex(preview, r"late\b.*it may have run, so it is owed instead")
        self.assertIn("Jobs that count as running: load", preview)
        cli(survivor, "scheduler", "resume")

        entry, = eventually(lambda: survivor.get("/v1/owed?job=bill")["entries"], "the time is owed")
        self.assertEqual(entry["code"], "may_have_run")
        self.assertRegex(entry["cause"], "; it may have run$")
        self.assertIn("The old servers may have run MISSED times", cli(survivor, "catch-up", "bill", "--yes"))
        eventually(lambda: work.done() == work.expected(["bill"], [stamp(due)]), "the catch-up has run it")
        self.assertEqual(survivor.get("/v1/owed?job=late")["entries"][0]["code"], "may_have_run")


if __name__ == "__main__":
    cases.main()
