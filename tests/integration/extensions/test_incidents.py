"""Destinations, incidents and silences with real servers (docs/notifications.md). The cases mostly wait."""

import json
import re
import signal

import cases
from backups import findings
from cluster import ClusterTest
from golden_schema import call_described
from harness import DEADLINE_S, ServerTest, eventually, run_dkron, soon
from hooks import Hook, wait_queue
from managed import succeed
from owed_server import DAILY, OwedTest


def dkron_at(server, *arguments):
    return run_dkron(*arguments, environment={"DKRON_API_ADDR": server.address})


class Receiver(Hook):
    def messages(self, key=""):
        return [one for one in self.accepted() if not one["test"] and key in one["key"]]

    def states(self, key=""):
        return [one["state"] for one in self.messages(key)]

    def wait_state(self, state, key=""):
        return eventually(lambda: [one for one in self.messages(key) if one["state"] == state],
                          f"{state} of {key!r}", 2 * DEADLINE_S)[-1]


class Incidents(OwedTest):
    def destination(self, name="ops", *flags):
        receiver = Receiver(self)
        added = self.dkron("notify", "add", name, receiver.url, *flags)
        self.assertIn(f"destination {name} (webhook) added; a test message was delivered", added)
        return receiver

    @cases.takes(35)
    def test_a_step_its_pipeline_and_its_deadline_are_one_incident_whose_advice_resolves_it(self):
        everything, pager = self.destination(), self.destination("pager", "--min-severity=critical")
        steps = self.destination("steps", "--jobs=pdf")
        self.work.fail("pdf")
        self.add("export", schedule=soon(5))
        self.add("pdf", parent_job="export")
        self.add("send", parent_job="pdf", finish_by="14s")
        opened = everything.wait_state("open", "job/export")
        self.assertIn("step pdf failed", opened["title"])
        self.assertIn("send may miss its deadline", opened["text"])
        self.assertEqual(everything.wait_state("update")["severity"], "critical")
        self.assertIn("send missed its deadline", pager.wait_state("open")["title"])
        self.assertEqual({one["destination"] for one in call_described(self.node, "GET", "/v1/incidents")},
                         {"ops", "pager", "steps"})
        self.work.repair()
        self.dkron(*re.search(r"`dkron (.*?)`", opened["text"])[1].split())
        for receiver, states in ((everything, ["open", "update"]), (pager, ["open"]), (steps, ["open"])):
            receiver.wait_state("resolved")
            self.assertEqual(receiver.states(), [*states, "resolved"])
            self.assertEqual(len({one["key"] for one in receiver.messages()}), 1)

    @cases.takes(50)
    def test_a_deadline_that_is_missed_by_a_moment_reaches_the_pager(self):
        pager = self.destination("pager", "--min-severity=critical")
        self.node.set_job("slow", "sleep 3", schedule=soon(3), finish_by="2s")
        self.assertRegex(pager.wait_state("open", "job/slow")["title"], "slow missed its deadline.* finished at")
        pager.wait_state("resolved")

    @cases.takes(20)
    def test_the_missed_deadline_of_a_job_that_its_success_deletes_reaches_the_pager(self):
        pager = self.destination("pager", "--min-severity=critical")
        self.node.set_job("timer", "sleep 3", schedule=soon(3), finish_by="2s", ephemeral=True)
        self.assertIn("timer missed its deadline", pager.wait_state("open", "job/timer")["title"])
        self.assertEqual(self.node.call("GET", "/v1/jobs/timer").status, 404)

    @cases.takes(25)
    def test_a_deadline_that_is_missed_after_a_later_time_has_succeeded_reaches_the_pager(self):
        pager = self.destination("pager", "--min-severity=critical")
        self.node.set_job("poll", f"sh -c 'mkdir {self.node.directory}/first && sleep 100; true'",
                          schedule="@every 3s", finish_by="8s")
        self.assertIn("poll missed its deadline", pager.wait_state("open", "job/poll")["title"])

    @cases.takes(70)
    def test_an_incident_is_updated_when_its_failed_step_is_done_and_the_next_has_not_run(self):
        receiver = self.destination()
        self.work.fail("pdf")
        self.add("export", schedule=soon(3))
        self.add("pdf", parent_job="export")
        self.add("send", parent_job="pdf")
        receiver.wait_state("open", "job/export")
        self.dkron("job", "hold", "send", "--reason=test")
        self.dkron("owed", "mark", "pdf", "--reason=by hand")
        self.assertIn("step send did not run", receiver.wait_state("update", "job/export")["title"])

    @cases.takes(20)
    def test_restoring_one_job_opens_no_outage(self):
        snapshot = str(self.node.directory / "saved.snap")
        self.add("load", schedule="* * * * * *", must_succeed="each")
        self.dkron("snapshot", "save", snapshot)
        runs = self.node.get("/v1/jobs/load")["success_count"]
        eventually(lambda: self.node.get("/v1/jobs/load")["success_count"] > runs + 1, "runs that the snapshot lacks")
        self.dkron("job", "delete", "load")
        receiver = self.destination()
        self.dkron("snapshot", "restore", snapshot, "--only", "load", "--yes")
        self.assertRegex(receiver.wait_state("open")["key"], "/job/load$")

    @cases.takes(25)
    def test_a_restore_warns_of_stranded_incidents_and_reports_no_earlier_deadline(self):
        snapshot = str(self.node.directory / "saved.snap")
        self.work.fail("load")
        self.add("load", schedule=soon(3), finish_by="2s")
        eventually(lambda: self.node.get("/v1/jobs/load").get("deadline_status") == "missed", "the missed deadline")
        self.dkron("snapshot", "save", snapshot)
        self.destination("later")
        self.assertIn("not resolved at its receiver", self.dkron("snapshot", "restore", snapshot, "--yes"))
        opened = self.destination().wait_state("open", "job/load")
        self.assertEqual((opened["severity"], opened["event"]), ("error", "owed"))

    @cases.takes(35)
    def test_the_end_of_a_shared_incident_says_that_its_work_has_failed_again(self):
        receiver = self.destination()
        self.work.fail("load")
        self.dkron("scheduler", "pause")
        self.add("load", schedule=soon(2), must_succeed="each")
        eventually(lambda: "load" in self.dkron("scheduler", "resume", "--dry-run"), "the job is due")
        self.dkron("scheduler", "resume", "--missed=skip")
        receiver.wait_state("open", "scheduler_paused")
        self.dkron("owed", "finish", "load", "--yes")
        self.assertIn("Other work is owed", receiver.wait_state("resolved", "scheduler_paused")["text"])

    @cases.takes(30)
    def test_the_end_of_an_incident_says_that_a_deletion_has_given_up_the_work(self):
        receiver = self.destination()
        self.work.fail("timer")
        self.add("timer", schedule=soon(2), delete_after="1s")
        receiver.wait_state("open", "job/timer")
        self.dkron("job", "delete", "timer")
        self.assertIn("given up", receiver.wait_state("resolved", "job/timer")["text"])

    @cases.takes(45)
    def test_a_brief_resume_does_not_resolve_a_pause(self):
        receiver = self.destination()
        self.dkron("scheduler", "pause")
        receiver.wait_state("open", "scheduler_paused")
        self.dkron("scheduler", "resume")
        self.node.set_job("later", "false")
        self.node.run("later")
        receiver.wait_state("open", "job/later")
        self.assertEqual(receiver.states("scheduler_paused"), ["open"])

    @cases.takes(20)
    def test_a_failed_manual_run_is_sent_after_its_silence_and_a_quiet_job_is_not(self):
        receiver, runs = self.destination(), self.destination("runs", "--jobs=", "--events=success")
        self.dkron("notify", "silence", "muted*", "--for=1h", "--reason=maintenance")
        self.node.set_job("muted", "false")
        self.node.set_job("quiet", "false", notify_on=["none"])
        self.node.set_job("tolerant", "false", notify_after_failures=2)
        self.node.set_job("loud", "false")
        self.node.set_job("good", notify=["runs"])
        for name in ("muted", "quiet", "tolerant", "good", "loud"):
            self.node.run(name)
        self.assertEqual(receiver.wait_state("open")["jobs"], ["loud"])
        silence, = call_described(self.node, "GET", "/v1/silences")
        self.assertEqual(receiver.messages("muted"), [])
        self.dkron("notify", "unsilence", silence["id"])
        receiver.wait_state("open", "muted")
        self.assertEqual([one["jobs"] for one in receiver.messages()], [["loud"], ["muted"]])
        self.assertEqual([(one["event"], one["jobs"]) for one in runs.messages()], [("success", ["good"])])

    @cases.takes(20)
    def test_a_long_retry_after_is_reported_and_ends_with_its_address(self):
        old, new = self.destination(), Receiver(self)
        old.status, old.headers = 429, {"Retry-After": "600"}
        self.add("load", **DAILY)
        self.work.fail("load")
        self.backfill("load", 1)
        eventually(lambda: "takes no notifications until" in self.dkron("status"), "the finding")
        self.dkron("notify", "update", "ops", new.url)
        new.wait_state("open", "job/load")
        eventually(lambda: "notifications_failing" not in findings(self.node), "the finding ends")

    @cases.takes(20)
    def test_a_revoked_address_keeps_its_incident_for_the_new_one(self):
        old, new = self.destination(), Receiver(self)
        old.status = 410
        self.add("load", **DAILY)
        self.work.fail("load")
        self.backfill("load", 1)
        eventually(lambda: "notifications_failing" in findings(self.node), "the finding")
        self.dkron("notify", "update", "ops", new.url)
        new.wait_state("open", "job/load")
        wait_queue(self.node)
        eventually(lambda: "notifications_failing" not in findings(self.node), "the finding ends")
        self.assertIn("not resolved at the receiver", self.dkron("notify", "remove-destination", "ops"))
        self.assertEqual((new.states(), self.node.get("/v1/incidents")), (["open"], []))


class Setup(ServerTest):
    def test_a_job_that_notifies_nobody_says_so_until_there_is_a_destination(self):
        server, receiver = self.server().start(), Receiver(self)
        self.assertIn("nobody;", succeed(dkron_at(server, "job", "create", "a", "--schedule=@daily", "--", "true")))
        self.assertIn("a failing job notifies nobody", dkron_at(server, "status").stdout)
        self.assertIn("notifies nobody", dkron_at(server, "notify", "test", "a").stderr)
        succeed(dkron_at(server, "notify", "add", "ops", receiver.url, "--events=cluster"))
        self.assertIn("a failing job notifies nobody", dkron_at(server, "status").stdout)
        self.assertEqual(dkron_at(server, "notify", "test").returncode, 1)
        self.assertIn("owed work, deadlines and cluster problems, for all jobs",
                      succeed(dkron_at(server, "notify", "update", "ops", "--events=")))
        self.assertIn("destination ops", succeed(dkron_at(server, "notify", "test", "a")))
        self.assertNotIn("nobody", dkron_at(server, "status").stdout)
        self.assertIn("already exists", dkron_at(server, "notify", "add", "ops", receiver.url).stderr)
        receiver.status = 404
        failed = dkron_at(server, "notify", "add", "other", receiver.url)
        self.assertEqual((failed.returncode, "secret-path" in failed.stdout + failed.stderr), (1, False))

    def test_the_secret_has_a_flag_of_its_own_and_a_setting_without_effect_is_refused(self):
        server, receiver = self.server().start(), Receiver(self)
        secret = server.directory / "secret"
        secret.write_text("whsec_" + "QUJD" * 8 + "\n")
        add = ("notify", "add", "ops", receiver.url)
        self.assertIn("a comma", dkron_at(server, *add, "--jobs=a,b").stderr)
        self.assertIn("min_severity", dkron_at(server, *add, "--events=success", "--min-severity=error").stderr)
        self.assertNotIn("Signed:", succeed(dkron_at(server, *add, f"--secret-file={secret}")))

    def test_the_preview_of_a_new_url_says_that_it_replaces_the_signing_secret(self):
        server, receiver = self.server().start(), Receiver(self)
        succeed(dkron_at(server, "notify", "add", "ops", receiver.url))
        preview = server.call("PUT", "/v1/dry-run/destinations/ops", {"url": receiver.url + "/other"})
        self.assertIn("signing secret", " ".join(preview.json["warnings"]))

    def test_the_test_fails_if_the_settings_would_send_no_failure(self):
        hook = Hook(self)
        server = self.server(arguments=[f"--webhook-endpoint={hook.url}", "--notify-findings=true"]).start()
        self.assertIn("webhook-payload is not set", dkron_at(server, "notify", "test").stdout)
        server = self.server(arguments=[*hook.flags, "--webhook-notify-on=success"]).start()
        server.set_job("a")
        tested = dkron_at(server, "notify", "test", "a")
        self.assertEqual((tested.returncode, "notifies nobody" in tested.stdout), (1, True))

    def test_the_query_of_an_http_job_reaches_no_message(self):
        hook = Hook(self)
        server = self.server(arguments=hook.flags).start()
        server.set_job("a", executor="http", executor_config={"method": "GET", "url": "http://127.0.0.1:1/?token=abc1"})
        server.run("a")
        self.assertIn("token=***", hook.wait("failure")["output"])

    def test_the_address_is_encrypted_follows_a_key_rotation_and_is_off_in_a_copy(self):
        server, receiver = self.server(), Receiver(self)
        keys, snapshot = server.directory / "keys", server.directory / "saved.snap"
        keys.write_text(succeed(run_dkron("keygen")))
        server.arguments.append(f"--secrets-key-file={keys}")
        server.start()
        succeed(dkron_at(server, "notify", "add", "ops", receiver.url))
        shown, = call_described(server, "GET", "/v1/destinations")
        self.assertEqual((shown["encrypted"], server.get("/v1/secrets")), (True, []))
        new_key = succeed(run_dkron("keygen"))
        keys.write_text(new_key + keys.read_text())
        server.signal(signal.SIGHUP)
        eventually(lambda: server.call("POST", "/v1/secrets-key/rotate").json["rotated"] == 1, "the rotation")
        succeed(dkron_at(server, "snapshot", "save", str(snapshot)))
        server.stop()
        keys.write_text(new_key)
        server.start()
        succeed(dkron_at(server, "notify", "test", "--destination=ops"))
        stored = b"".join(path.read_bytes() for path in server.directory.rglob("*") if path.is_file())
        self.assertNotIn(b"secret-path", stored + json.dumps(shown).encode() + "".join(server.lines).encode())

        copy = self.server(arguments=[f"--secrets-key-file={keys}"])
        succeed(run_dkron("snapshot", "restore", str(snapshot), "--as-new-cluster", "--disable-jobs", "--yes",
                          "--data-dir", str(copy.directory / "data"), "--node-name", copy.name))
        self.assertIn("disabled", copy.start().get("/v1/destinations/ops")["sends"])


class Outages(ClusterTest):
    @cases.takes(80)
    def test_an_outage_is_one_incident_from_no_leader_to_what_it_cost(self):
        cluster, receiver = self.cluster(servers=3, arguments=["--cluster-name=prod"]).start(), Receiver(self)
        leader = cluster.wait_leader()
        succeed(dkron_at(leader, "notify", "add", "ops", receiver.url))
        for name in "ab":
            leader.set_job(name, schedule="*/5 * * * * *", must_succeed="each", tags={"role": "dkron:1"},
                           missed_runs={"policy": "skip"})
        survivor, other = cluster.followers()
        eventually(lambda: survivor.call("GET", "/v1/jobs/b").status == 200, "the survivor has the jobs")
        for server in (leader, other):
            server.kill()
        opened = receiver.wait_state("open", "outage")
        self.assertEqual((opened["severity"], opened["cluster"]), ("critical", "prod"))
        self.assertIn("No leader", opened["title"])
        for server in (leader, other):
            server.start()
        cost = receiver.wait_state("update", "outage")
        self.assertIn("The cluster is back after", cost["title"])
        self.assertIn("dkron owed finish a b", cost["text"])
        succeed(dkron_at(cluster.wait_leader(), "owed", "dismiss", "--all", "--yes"))
        receiver.wait_state("resolved", "outage")
        self.assertEqual(receiver.states(), ["open", "update", "resolved"])

    @cases.takes(85)
    def test_the_deadlines_that_an_outage_has_cost_belong_to_its_incident(self):
        cluster, receiver = self.cluster(servers=3).start(), Receiver(self)
        leader = cluster.wait_leader()
        succeed(dkron_at(leader, "notify", "add", "ops", receiver.url))
        for name in "ab":
            leader.set_job(name, "sleep 300", schedule=soon(15), finish_by="5s", tags={"role": "dkron:1"})
        survivor, other = cluster.followers()
        eventually(lambda: survivor.call("GET", "/v1/jobs/b").status == 200, "the survivor has the jobs")
        for server in (leader, other):
            server.kill()
        receiver.wait_state("open", "outage")
        other.start()
        self.assertIn("b missed its deadline", receiver.wait_state("update", "outage")["text"])
        self.assertEqual((receiver.states("outage"), receiver.states("job/")), (["open", "update"], []))


if __name__ == "__main__":
    cases.main()
