"""notify-findings and heartbeat-url. The cases mostly wait for a finding's 30 seconds."""

import os
import signal
import subprocess

import cases
import disks
from backups import findings
from cluster import ClusterTest
from fencing import recover
from harness import DEADLINE_S, ServerTest, eventually, soon
from hooks import Hook, wait_queue


class AlertTest(ClusterTest):
    def prepare(self, servers, *arguments):
        self.webhook, self.pager = Hook(self), Hook(self)
        return self.cluster(servers=servers, arguments=[*self.webhook.flags, "--notify-findings=true",
                                                        f"--notify-findings={self.pager.url}", *arguments])


class Findings(AlertTest):
    @cases.takes(65)
    def test_a_new_leader_neither_repeats_nor_forgets(self):
        cluster = self.prepare(3).start()
        leader = cluster.wait_leader()
        leader.set_job("unsaved")
        leader.call("POST", "/v1/scheduler/pause")
        self.assertIn("dkron scheduler resume", self.webhook.wait("finding", "scheduler_paused")["output"])
        self.webhook.wait("finding", "backup_off")
        self.assertEqual(leader.dkron("raft", "transfer-leadership").returncode, 0)
        cluster.wait_successor(leader).call("POST", "/v1/scheduler/resume")
        self.webhook.wait("finding_cleared", "scheduler_paused")
        self.assertEqual(self.webhook.events("scheduler_paused"), ["finding", "finding_cleared"])
        self.assertEqual(self.webhook.events("backup_off"), ["finding"])

    @cases.takes(75)
    def test_one_survivor_reports_an_outage_which_clears_after_a_recovery(self):
        cluster = self.prepare(4).start()
        for name in ("server1", "server3"):
            cluster[name].kill()
        self.pager.wait("finding", "no leader")
        self.webhook.wait("no_leader")
        recovered = recover(cluster["server4"], "--yes")
        self.assertEqual(recovered.returncode, 0, recovered.stderr)
        for hook, first in ((self.pager, "finding"), (self.webhook, "no_leader")):
            hook.wait("finding_cleared", "no leader")
            self.assertEqual(hook.events("no leader"), [first, "finding_cleared"])
            self.assertEqual(len({message["reason"] for message in hook.accepted("no leader")}), 1)

    @cases.takes(35)
    def test_owed_work_is_a_finding(self):
        server = self.prepare(1).start().wait_leader()
        server.set_job("nightly", "false", schedule=soon(3))
        self.assertIn("nightly", self.pager.wait("finding", "work_owed")["output"])

    @cases.takes(70)
    def test_a_message_about_an_outage_is_not_retried_after_it(self):
        cluster = self.prepare(2).start()
        self.pager.status = 503
        cluster["server2"].kill()
        eventually(lambda: len(self.pager.requests) > 1, "two tries", 2 * DEADLINE_S)
        cluster["server2"].start()
        cluster.wait_leader()
        self.webhook.wait("no_leader")
        eventually(lambda: not findings(cluster["server1"]) & {"voter_down", "quorum_lost"}, "it is well")
        self.pager.status = 200
        self.pager.wait("finding_cleared", "no leader")
        self.assertEqual(self.pager.events("no leader"), ["finding_cleared"])


class RareFindings(AlertTest):
    def test_a_witness_as_the_last_survivor(self):
        cluster = self.prepare(3)
        cluster["server1"].arguments.append("--witness")
        others = cluster.start().servers[1:]
        for server in others:
            server.kill()
        self.pager.wait("finding", "no leader")
        for server in others:
            server.start()
        self.pager.wait("finding_cleared", "no leader")
        self.assertEqual(self.pager.events("no leader"), ["finding", "finding_cleared"])

    def check_full_disk_of_leader(self, servers):
        if os.geteuid() != 0:
            self.skipTest("mounting a disk needs root")
        cluster = self.prepare(servers)
        full = cluster["server1"]
        data = full.directory / "data"
        data.mkdir()
        disks.mount_small(data)
        self.addCleanup(disks.unmount, data)
        subprocess.run(["mount", "-o", "remount,size=256m", data], check=True)  # 64 MiB must be free in the end.
        if cluster.start().wait_leader() is not full:
            self.assertEqual(full.dkron("raft", "transfer-leadership", "--to", full.name).returncode, 0)
            eventually(lambda: cluster.wait_leader() is full, "it leads")
        ballast = disks.fill(data)
        job = {"name": "large", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}

        def has_stopped():
            answer = full.call("POST", "/v1/jobs", {**job, "metadata": {"text": os.urandom(125_000).hex()}})
            return answer.status != 201 or full.leader() != full.name

        eventually(has_stopped, "it commits no more")
        self.pager.wait("finding", "disk_full")
        ballast.unlink()
        self.pager.wait("finding_cleared", "disk_full")
        self.assertEqual(self.pager.events("disk_full"), ["finding", "finding_cleared"])
        self.assertEqual(self.pager.events("server2 is"), [])

    def test_the_full_disk_of_the_only_server(self):
        self.check_full_disk_of_leader(1)

    def test_a_full_disk_that_costs_the_quorum(self):
        self.check_full_disk_of_leader(2)

    def test_a_full_disk_that_causes_a_failover(self):
        self.check_full_disk_of_leader(3)


class Heartbeat(ServerTest):
    def start(self, *arguments):
        server = self.server(arguments=arguments)
        (server.directory / "dkron.yml").write_text("log-level: debug\n")
        server.arguments.append(f"--config={server.directory / 'dkron.yml'}")
        return server.start()

    def monitor(self, server, status=200):
        hook = Hook(self, status)
        (server.directory / "dkron.yml").write_text(f"log-level: debug\nheartbeat-url: {hook.url}?status=up&ping=\n")
        server.signal(signal.SIGHUP)
        return hook

    def test_it_is_advised_and_reloaded_and_its_failure_is_a_finding(self):
        server = self.start()
        server.set_job("a")
        self.assertIn("alerts_off", findings(server))
        self.monitor(server, 404)
        eventually(lambda: "heartbeat_failing" in findings(server), "the finding")
        health = server.call("GET", "/v1/cluster/health")
        self.assertEqual(health.json["status"], "healthy")
        monitor = self.monitor(server)
        server.wait_log("Heartbeat accepted")
        self.assertEqual(monitor.requests[0][:2], ("GET", "/secret-path?status=up&ping="))
        self.assertFalse({"alerts_off", "heartbeat_failing"} & findings(server))
        self.assertNotIn("secret-path", health.text + "".join(server.lines) + str(server.get("/v1/agent/config")))

    @cases.takes(30)
    def test_it_stops_unless_jobs_are_scheduled_and_alerts_get_out(self):
        refusing = Hook(self, 404)
        paused, degraded, cut_off, well = (self.start(*refusing.flags) for _ in range(4))
        no_mail = self.start("--mail-host=127.0.0.1", "--mail-port=1", "--mail-from=dkron@example.com")
        well.set_job("yearly", schedule="@yearly", tags={"kind": "missing"})
        well.set_job("manual", tags={"kind": "missing"})
        paused.call("POST", "/v1/scheduler/pause")
        degraded.set_job("a", schedule="@weekly", tags={"kind": "missing"})
        cut_off.set_job("a", "false")
        well.set_job("a", "false", metadata={"notify_webhook": Hook(self, 404).url})
        for server, runs in ((cut_off, 1), (well, 5)):
            for _ in range(runs):
                server.run("a")
            wait_queue(server, failed=runs)
        for server, code in ((degraded, "jobs_without_node"), (cut_off, "notifications_failing"),
                             (well, "job_notifications_failing"), (well, "jobs_without_node")):
            eventually(lambda: code in findings(server), code)

        silent = [self.monitor(server) for server in (paused, degraded, cut_off)]
        withheld = self.monitor(no_mail)
        for _ in range(2):  # The others get twice the time that a first call takes.
            monitor = self.monitor(well)
            eventually(lambda: monitor.requests, "a heartbeat")
        self.assertEqual([hook.requests for hook in (*silent, withheld)], [[]] * 4)
        no_mail.wait_log("mail-host does not work")

        paused.call("POST", "/v1/scheduler/resume")
        degraded.call("DELETE", "/v1/jobs/a")
        refusing.status = 200
        cut_off.call("POST", "/v1/notifications/retry", {"all": True})
        eventually(lambda: all(hook.requests for hook in silent), "the heartbeats resume")


if __name__ == "__main__":
    cases.main()
