"""Failed runs: behind which ends they are tried again, where, and by whom when the leader is gone."""

import cases
from cluster import ClusterTest
from harness import Server, ServerTest, eventually

QUICK = {"delay": "10ms", "jitter": 0}


def shell(command, **more):
    return {"command": command, "shell": "true", **more}


class Retries(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def ends(self, name):
        """(attempt, exit code, whether it was the time limit) of a run that is over."""
        self.shared.run(name)
        return sorted((e["attempt"], e.get("exit_code"), e.get("timed_out", False)) for e in self.shared.finished(name))

    def test_only_the_named_ends_are_tried_again(self):
        s = self.shared
        s.set_job("code", executor_config=shell("exit $((74 + DKRON_ATTEMPT))"), retries=5, retry=QUICK,
                  retry_on=["75", "76"])
        self.assertEqual(self.ends("code"), [(1, 75, False), (2, 76, False), (3, 77, False)])
        s.set_job("signal", executor_config=shell("kill -9 $$"), retries=1, retry=QUICK, retry_on=[137])
        self.assertEqual(self.ends("signal"), [(1, 137, False), (2, 137, False)])

    def test_a_timeout_is_an_end_of_its_own(self):
        s = self.shared
        slow = shell("exec sleep 1000", timeout="100ms")
        s.set_job("slow", executor_config=slow, retries=1, retry=QUICK, retry_on=["timeout"])
        self.assertEqual(self.ends("slow"), [(1, 137, True), (2, 137, True)])
        s.set_job("slow-once", executor_config=slow, retries=1, retry=QUICK, retry_on=["137"])
        self.assertEqual(self.ends("slow-once"), [(1, 137, True)])

    def test_what_cannot_be_an_end_is_refused(self):
        for members, told in (({"retry_on": ["oom"]}, 'retry_on: "oom"'), ({"retry_node": "any"}, "retry_node must be")):
            refused = self.shared.call("POST", "/v1/jobs", {"name": "bad", "schedule": "@manually", "executor": "shell",
                                                            "executor_config": {"command": "true"}, **members})
            self.assertEqual(refused.status, 400)
            self.assertIn(told, refused.text)


class AcrossTheCluster(ClusterTest):
    def test_another_node_takes_the_retry_also_under_another_leader(self):
        cluster = self.cluster_with_worker(3, workers=2)
        leader = cluster.wait_leader()
        leader.set_job("moves", executor_config=shell("exit 75"), tags={"kind": "worker:1"}, retries=1,
                       retry={"delay": "5s", "jitter": 0}, retry_on=["75"], retry_node="other")
        leader.run("moves", wait=False)
        leader.wait_finished("moves")
        leader.kill()
        successor = cluster.wait_successor(leader)
        first, second = successor.wait_finished("moves", 2, deadline_s=60)
        self.assertEqual({first["node_name"], second["node_name"]}, {"agent1", "agent2"})
        eventually(lambda: successor.get("/v1/jobs/moves")["status"] == "failed", "the end of the run")


if __name__ == "__main__":
    cases.main()
