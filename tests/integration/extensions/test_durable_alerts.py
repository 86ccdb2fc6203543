"""Failures are reported through leader kills and a recovery, and never again from a backup."""

import collections
import threading

import cases
from backups import back_up, build, snapshot, wait_uploaded
from cluster import ClusterTest
from fencing import recover, wait_no_leader
from harness import DEADLINE_S, ServerTest, eventually, run_dkron, sized
from hooks import Hook, wait_queue
from managed import succeed

KILLS = sized(3, 10)
JOBS = [f"job{i}" for i in range(sized(30, 100))]


def failures(server):
    return sum(job["error_count"] for job in server.get("/v1/jobs?_end=1000"))


class Outage(ClusterTest):
    @cases.takes(40)
    def test_a_thousand_failures_arrive_after_ten_leader_kills_and_a_recovery(self):
        hook = Hook(self, 503)
        cluster = self.cluster_with_worker(3, arguments=hook.flags)
        leader = cluster.wait_leader()
        for name in JOBS:
            leader.set_job(name, "false", tags={"kind": "worker"})
        for _ in range(KILLS):
            eventually(lambda: "agent1" in leader.members(), "the leader knows the agent")
            for name in JOBS:
                leader.run(name, wait=False)
            leader.kill()  # The last results are still on their way.
            cluster.wait_successor(leader)
            leader.start()
            leader = cluster.wait_leader()
        survivor, other = cluster.followers()
        eventually(lambda: failures(survivor) == KILLS * len(JOBS), "all failures are in the survivor's log")
        leader.kill()
        other.kill()
        wait_no_leader([survivor])
        eventually(lambda: recover(survivor, "--dry-run").returncode == 0, "the quorum counts as lost")
        succeed(recover(survivor, "--yes"))
        cluster.wait_leader()
        expected = {(name, run["id"]) for name in JOBS for run in survivor.finished(name)}
        self.assertEqual(len(expected), KILLS * len(JOBS))

        def arrivals():
            return [(request.message["job"], request.message["execution"]) for request in hook.requests[:]
                    if request.status == 200 and request.message["news"] == "failure"]

        # The receiver returns, and the leader dies before it learns what was accepted.
        has_died = threading.Event()
        hook.before_response = lambda: has_died.wait(DEADLINE_S)
        hook.status = 200
        eventually(arrivals, "the first arrival", 2 * DEADLINE_S)
        survivor.kill()
        has_died.set()
        survivor.start()
        cluster.wait_leader()
        eventually(lambda: set(arrivals()) >= expected, "all failures arrive", 2 * DEADLINE_S)
        wait_queue(survivor)

        ids = collections.defaultdict(set)
        for request in hook.requests:
            if request.message["news"] == "failure":
                ids[request.message["job"], request.message["execution"]].add(request.id)
        self.assertEqual({run: len(used) for run, used in ids.items()}, dict.fromkeys(expected, 1))
        self.assertEqual(len(set.union(*ids.values())), len(expected))
        self.assertGreater(len(arrivals()), len(expected))
        print(f"{len(hook.requests)} requests, {len(arrivals()) - len(expected)} duplicates")


class Backups(ServerTest):
    def setUp(self):
        """Both kinds of backup are taken while a failure awaits its delivery."""
        self.refusing, self.hook = Hook(self, 503), Hook(self)
        self.original = server = self.server(arguments=self.refusing.flags)
        self.location = back_up(server)
        wait_uploaded(server.start())
        server.set_job("old", "false")
        server.run("old")
        wait_queue(server, pending=1)
        wait_uploaded(server)
        self.files = [server.directory / "saved.snapshot", build(self.location)]
        succeed(snapshot("save", self.files[0], "--api-addr", server.address))

    def assert_only_new_is_sent(self, server, hook):
        self.assertEqual(len(server.finished("old")), 1)
        server.set_job("new", "false")
        server.run("new")
        wait_queue(server)
        self.assertEqual([message["job"] for message in hook.accepted()], ["new"])
        hook.requests.clear()

    def test_a_restore_into_the_same_cluster_sends_nothing_old(self):
        self.refusing.status = 200
        self.original.call("POST", "/v1/notifications/retry", {"all": True})
        wait_queue(self.original)
        self.refusing.requests.clear()
        for file in self.files:
            succeed(snapshot("restore", file, "--yes", "--api-addr", self.original.address))
            self.assert_only_new_is_sent(self.original, self.refusing)

    def test_a_restore_as_a_new_cluster_sends_nothing_old(self):
        for file in self.files:
            copy = self.server(arguments=self.hook.flags)
            succeed(snapshot("restore", file, "--as-new-cluster", "--data-dir", copy.directory / "data",
                             "--paused=false", "--node-name", copy.name))
            self.assert_only_new_is_sent(copy.start(), self.hook)

    def test_a_drill_sends_nothing(self):
        url = self.hook.url
        self.original.set_job("due", "false", schedule="@every 30m", metadata={"notify_webhook": url})
        wait_uploaded(self.original)
        config = self.original.directory / "drill.yml"
        config.write_text(f"webhook-endpoint: {url}\nwebhook-payload: '{{}}'\nnotify-findings: ['{url}']\n"
                          f"heartbeat-url: {url}\n")
        for source in (self.location, self.files[0]):
            succeed(run_dkron("drill", source, "--config", config))
        self.assertEqual(self.hook.requests, [])


if __name__ == "__main__":
    cases.main()
