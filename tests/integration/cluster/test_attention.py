"""What is wrong, and why: the attention list, the causes in lists, and stored outages."""

import ctypes
import os
import time

import cases
from cluster import ClusterTest
from fencing import recover, wait_no_leader
from harness import ServerTest, eventually, parse_time, run_dkron
from managed import succeed

SKIP = {"schedule": "@every 1s", "missed_runs": {"policy": "skip"}}
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


def dkron(server, *arguments):
    result = run_dkron(*arguments, "--api-addr", server.address)
    return result.stdout + result.stderr


def entries(server):
    return {entry.get("job", entry["code"]): entry for entry in server.get("/v1/attention")["entries"]}


def wait_outage(server, start):
    return eventually(lambda: [outage for outage in server.get("/v1/runs")["outages"]
                               if parse_time(outage["until"]).timestamp() > start], "the outage is stored")[0]


def stay_down(since):
    eventually(lambda: time.time() > since + 9, "the outage is longer than a failover")


class Causes(ServerTest):
    def test_lists_say_why_a_run_failed(self):
        server = self.server().start()
        server.set_job("slow", executor_config={"command": "sleep 60", "timeout": "1s"})
        server.set_job("root")
        server.set_job("load", "sh -c 'echo start; echo no such table; exit 3'", parent_job="root")
        server.set_job("send", parent_job="load")
        server.run("root")
        server.run("slow")
        eventually(lambda: {"slow", "root", "load", "send"} <= entries(server).keys(), "all four are listed")
        for command in (["status"], ["runs"], *(["job", verb, "slow"] for verb in ("executions", "status", "explain"))):
            self.assertIn("timed out after 1s", dkron(server, *command))
        for command in (["status"], ["runs"], ["pipeline", "show", "root"], ["job", "explain", "load"]):
            self.assertIn("exit code 3: no such table", dkron(server, *command))
        listed = entries(server)
        self.assertEqual([listed[job]["action"] for job in ("slow", "root", "load", "send")], ["run"] + 3 * ["resume"])
        server.set_job("load", parent_job="root")
        dkron(server, *listed["send"]["next_step"].split("`")[1].split()[1:])
        eventually(lambda: server.get("/v1/attention")["headline"] == "1 job is failing", "the advice has worked")

    def test_a_success_with_an_http_error_says_so(self):
        server = self.server().start()
        job = {"name": "ping", "schedule": "@every 1s", "executor": "http",
               "executor_config": {"method": "GET", "url": server.address + "/v1/jobs/none", "expectCode": "404"}}
        self.assertEqual(server.call("POST", "/v1/jobs", job).status, 201)
        execution = server.wait_finished("ping")[0]
        self.assertEqual((execution["success"], execution["http_status"]), (True, 404))
        self.assertNotIn("ping", entries(server))
        for command in ("runs", "job executions ping", "job status ping", "job ledger ping",
                        "job run ping --wait", "job explain ping " + execution["scheduled_at"]):
            self.assertIn("HTTP 404", dkron(server, *command.split()), command)

    def test_runs_lists_the_times_that_wait(self):
        server = self.server().start()
        server.set_job("queued", "sleep 100", schedule="@every 1s", concurrency="queue")
        server.set_job("nodeless", schedule="@every 1s", tags={"kind": "gpu"}, wait_for_node="1h")
        server.set_job("plain", schedule="@every 1s")

        def waits():
            return {run["job"]: run["cause"] for run in server.get("/v1/runs?outcome=waiting")["runs"]}

        eventually(lambda: waits() == {"queued": "waiting for an earlier run to finish",
                                       "nodeless": "waiting for a matching node"}, "both wait")
        late = eventually(lambda: entries(server).get("nodeless"), "it is late")
        self.assertEqual((late["code"], late["cause"]), ("late", "waiting for a matching node"))
        self.assertRegex(dkron(server, "job", "list", "--status=late"), "late +waiting for a matching node")
        dkron(server, "scheduler", "pause")
        eventually(lambda: "scheduler" in waits().get("plain", ""), "a time waits for the end of the pause")


class Outages(ClusterTest):
    def test_the_restart_of_the_only_server_is_named(self):
        server = self.cluster(servers=1).start().wait_leader()
        server.set_job("tick", **SKIP)
        server.wait_finished("tick", 3)
        server.kill()
        killed_at = time.time()
        stay_down(killed_at)
        server.start()
        outage = wait_outage(server, killed_at)
        self.assertEqual((outage["code"], outage["recovered"]), ("stopped", False))
        self.assertAlmostEqual(parse_time(outage["since"]).timestamp(), killed_at, delta=4)
        missed = eventually(lambda: [row for row in server.ledger("tick") if "outage" in row], "the missed times")
        for command in (["status"], ["runs"], ["catch-up"], ["job", "explain", "tick", missed[-1]["until"]]):
            self.assertIn(f"{server.name} was not running", dkron(server, *command))

    def test_it_begins_when_the_only_server_starts_to_drain(self):
        server = self.cluster(servers=1).start().wait_leader()
        server.set_job("long", "sleep 10")
        server.run("long", wait=False)
        eventually(lambda: server.get("/v1/busy"), "the job runs")
        stopped_at = time.time()
        server.stop()
        stay_down(stopped_at)
        outage = wait_outage(server.start(), stopped_at)
        self.assertAlmostEqual(parse_time(outage["since"]).timestamp(), stopped_at, delta=4)

    @cases.takes(15)
    def test_a_leader_whose_main_loop_hangs_causes_one(self):
        cluster = self.cluster(servers=3).start()
        leader, follower = cluster.wait_leader(), cluster.followers()[0]
        leader.set_job("tick", **SKIP)
        leader.wait_finished("tick", 3)
        # Only the main thread stops, so Raft's heartbeats go on.
        ptrace = ctypes.CDLL(None).ptrace
        if ptrace(PTRACE_SEIZE, leader.process.pid, None, None) != 0:
            self.skipTest("needs the permission to trace a process")
        self.addCleanup(ptrace, PTRACE_DETACH, leader.process.pid, None, None)
        self.assertEqual(ptrace(PTRACE_INTERRUPT, leader.process.pid, None, None), 0)
        stalled_at = time.time()
        os.waitpid(leader.process.pid, 0)
        outage = wait_outage(follower, stalled_at)
        self.assertAlmostEqual(parse_time(outage["since"]).timestamp(), stalled_at, delta=5)

    def test_an_outage_outlasts_the_recovery_that_ends_it(self):
        cluster = self.cluster(servers=3).start()
        leader, (survivor, other) = cluster.wait_leader(), cluster.followers()
        leader.set_job("tick", **SKIP)
        leader.wait_finished("tick", 9)
        leader.kill()
        other.kill()
        killed_at = time.time()
        wait_no_leader([survivor])
        eventually(lambda: entries(survivor).get("tick", {}).get("cause", "").startswith("waiting for a leader"),
                   "it is late")
        self.assertIn("is waiting for a leader", dkron(survivor, "job", "explain", "tick"))
        stay_down(killed_at)
        eventually(lambda: recover(survivor, "--dry-run").returncode == 0, "the quorum counts as lost")
        succeed(recover(survivor, "--yes"))
        cluster.wait_leader()
        outage = wait_outage(survivor, killed_at)
        self.assertEqual((outage["code"], outage["recovered"]), ("quorum_lost", True))
        for lost in (leader, other):
            self.assertIn(lost.name, outage["cause"])
        self.assertAlmostEqual(parse_time(outage["since"]).timestamp(), killed_at, delta=4)


if __name__ == "__main__":
    cases.main()
