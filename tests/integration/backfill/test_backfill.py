"""Backfills and the job options that watch results, on a real cluster and across a failover."""

import contextlib
import datetime
import os

import cases
from cluster import ClusterTest
from harness import Server, eventually, run_dkron
from receivers import open_web


def wait_for_version(server):
    eventually(lambda: server.get("/v1/cluster/version")["cluster_version"] >= 7, "cluster version 7")


class Backfill(ClusterTest):
    def test_every_time_runs_once_across_a_failover(self):
        cluster = self.cluster_with_worker(servers=3)
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        wait_for_version(follower)
        seen, gate = cluster.directory / "seen", cluster.directory / "gate"
        os.mkfifo(gate)
        # The run for 10:00 lasts until the test opens the gate.
        command = f"echo $DKRON_SCHEDULED_AT >> {seen}; case $DKRON_SCHEDULED_AT in *T10:*) cat {gate};; esac"
        follower.set_job("hourly", schedule="@hourly", timezone="UTC", disabled=True, tags={"kind": "worker"},
                         executor_config={"command": command, "shell": "true"})
        path = "/v1/jobs/hourly/backfill"
        request = {"from": "2024-03-01T00:00:00Z", "to": "2024-03-02T23:00:00Z", "parallel": 2}
        start = datetime.datetime(2024, 3, 1)
        times = [f"{start + datetime.timedelta(hours=n):%Y-%m-%dT%H:%M:%SZ}" for n in range(48)]
        self.assertEqual(follower.call("POST", path, {**request, "dry_run": True}).json["times"], times)
        self.assertEqual(follower.call("POST", path + "?dry_run=true", request).status, 400)
        self.assertEqual(follower.call("GET", path).status, 404)

        self.assertEqual(follower.call("POST", path, request).status, 202)
        eventually(lambda: seen.exists() and times[34] in seen.read_text(), "two runs are at the gate")
        self.assertEqual(follower.call("POST", path, request).status, 409)
        leader.kill()
        leader = cluster.wait_successor(leader)
        self.assertEqual([leader.get(path)[key] for key in ("succeeded", "running", "pending")], [33, 2, 13])
        opened = os.open(gate, os.O_RDWR)
        gate.unlink()
        gate.touch()
        os.close(opened)

        eventually(lambda: leader.get(path)["status"] == "completed", "the backfill is complete")
        self.assertEqual(sorted(seen.read_text().split()), times)
        self.assertEqual([(row["scheduled_at"], row["outcome"], row["result"]) for row in leader.ledger("hourly")],
                         [(time, "backfilled", "success") for time in reversed(times)])
        self.assertEqual(leader.get(f"/v1/jobs/hourly/explain?at={times[3]}")["outcome"], "backfilled")

    def test_dates_are_days_of_the_job_and_its_calendars_reach_back(self):
        server = self.enterContext(contextlib.closing(Server(environment={"TZ": "Australia/Sydney"}))).start()
        wait_for_version(server)
        events = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20150102\nRRULE:FREQ=YEARLY\nEND:VEVENT\nEND:VCALENDAR\n"
        server.call("PUT", "/v1/calendars/stock", {"dates": [], "recurrence": {"timezone": "UTC", "events": events}})

        def times(first, last, **fields):
            server.set_job("a", **fields)
            result = run_dkron("job", "backfill", "a", "--from", first, "--to", last, "--dry-run",
                               environment={"DKRON_API_ADDR": server.address, "TZ": "UTC"})
            self.assertEqual(result.returncode, 0, result.stderr)
            return result.stdout.splitlines()[:-1]
        day, daily = ("2024-05-04", "2024-05-04"), {"schedule": "0 0 7 * * *", "timezone": "UTC"}
        self.assertEqual(times(*day, schedule="TZ=America/Los_Angeles 0 0 20 * * *"), ["2024-05-05T03:00:00Z"])
        self.assertEqual(times(*day, schedule="0 0 6 * * *"), ["2024-05-03T20:00:00Z"])
        self.assertEqual(times("2020-01-01", "2021-12-31", **daily, only_on=["stock"]),
                         ["2020-01-02T07:00:00Z", "2021-01-02T07:00:00Z"])
        self.assertEqual(times("2020-01-02", "2020-01-03", **daily, not_on=["stock"]), ["2020-01-03T07:00:00Z"])
        started = server.call("POST", "/v1/jobs/a/backfill", {"from": "2020-01-02", "to": "2020-01-03"})
        self.assertEqual((started.status, started.json["total"]), (202, 1))

    def test_it_says_what_to_do_if_regular_runs_leave_no_gap(self):
        server = self.enterContext(contextlib.closing(Server())).start()
        wait_for_version(server)
        server.set_job("busy", "sleep 0.9", schedule="* * * * * *", concurrency="forbid")
        eventually(lambda: server.get("/v1/jobs/busy")["success_count"], "a run has shown how long it takes")
        path = "/v1/jobs/busy/backfill"
        request = {"from": "2024-03-01T00:00:00Z", "to": "2024-03-01T00:00:30Z"}
        self.assertEqual(server.call("POST", path, request).status, 202)
        eventually(lambda: server.get(path).get("waits_for_gap"), "it waits for a gap")
        eventually(lambda: "disable the job until the backfill ends" in
                   run_dkron("job", "backfill", "busy", "--api-addr", server.address).stdout, "the advice")

    def test_a_restore_and_a_cancel_end_it(self):
        server = self.cluster(servers=1).start().wait_leader()
        wait_for_version(server)
        server.set_job("slow", command="sleep 1000", schedule="@daily", disabled=True)
        path, request = "/v1/jobs/slow/backfill", {"from": "2024-03-01T00:00:00Z", "to": "2024-03-09T00:00:00Z"}
        self.assertEqual(server.call("POST", path, request).status, 202)
        eventually(lambda: [e.get("backfill") for e in server.executions("slow")] == [True], "a run has started")
        snapshot = server.directory / "snapshot"
        snapshot.write_bytes(server.call("GET", "/v1/snapshot").body)
        self.assertEqual(server.call("DELETE", path).json["status"], "cancelled")
        eventually(lambda: [row["result"] for row in server.ledger("slow")] == ["cancelled"], "the run has ended")

        result = run_dkron("snapshot", "restore", str(snapshot), "--yes", "--api-addr", server.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        backfill = server.get(path)
        self.assertEqual((backfill["cancelled_by"], backfill["running"]), ("a snapshot restore", 0))


class JobOptions(ClusterTest):
    def test_notifications_and_waiting_for_a_node(self):
        web = open_web(self)
        cluster = self.cluster_with_worker(1, arguments=[f"--webhook-endpoint=http://127.0.0.1:{web.port}/",
                                                         "--webhook-payload={{.JobName}} {{.News}}"])
        server, agent = cluster["server1"], cluster["agent1"]
        wait_for_version(server)
        quiet = {"schedule": "@every 1s", "notify_on": ["none"], "tags": {"kind": "worker"}}
        server.set_job("broken", command="false", disable_after_failures=2, expect_success_within="1s", **quiet)
        self.assertCountEqual([web.get()[2], web.get()[2]], ["broken no_success", "broken disabled"])
        job = server.get("/v1/jobs/broken")
        self.assertEqual((job["disabled"], job["disabled_reason"], job["success_overdue"]),
                         (True, "2 consecutive runs failed", True))

        agent.stop()
        eventually(lambda: agent.name not in [m["Name"] for m in server.get("/v1/members") if m["Status"] == 1],
                   "the agent is away")
        server.set_job("patient", wait_for_node="10m", **quiet)
        eventually(lambda: [row["outcome"] for row in server.ledger("patient")] == ["waiting"], "a time waits")
        server.set_job("manual", wait_for_node="10m", tags={"kind": "worker"}, notify_on=["none"])
        server.run("manual", wait=False)
        agent.start()
        for name in ("patient", "manual"):
            self.assertTrue(all(e["success"] for e in server.wait_finished(name)))


if __name__ == "__main__":
    cases.main()
