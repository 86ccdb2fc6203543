"""A leader whose clock is nine hours ahead, and the leaders after it."""

import datetime

import cases
from clocks import clock_ahead
from cluster import ClusterTest
from harness import ServerTest, eventually, parse_time


def is_ahead(time):
    return parse_time(time) - datetime.datetime.now(datetime.timezone.utc) > datetime.timedelta(hours=8)


def runs_on_time(server, name):
    return [run for run in server.finished(name) if not is_ahead(run["scheduled_at"])]


def codes(server):
    return {finding["code"] for finding in server.get("/v1/cluster/health")["findings"]}


class WrongClock(ServerTest, ClusterTest):
    def test_a_server_that_restarts_with_the_right_time_runs_its_jobs(self):
        server = self.server()
        server.environment = clock_ahead(server.directory)
        server.start()
        server.set_job("tick", schedule="* * * * * *")
        self.assertTrue(is_ahead(server.wait_finished("tick")[0]["scheduled_at"]))
        self.assertTrue(is_ahead(server.set_job("hourly", schedule="@hourly")["next"]))
        self.assertEqual(server.stop(), 0)
        server.environment = {}
        server.start()
        eventually(lambda: runs_on_time(server, "tick"), "the job runs again", 20)
        self.assertFalse(is_ahead(server.get("/v1/jobs/hourly")["next"]))
        self.assertNotIn("schedule_ahead", codes(server))

    def test_a_leader_reschedules_only_when_most_servers_agree_with_its_clock(self):
        cluster = self.cluster(servers=3)
        wrong, right, third = cluster.servers
        wrong.environment = clock_ahead(cluster.directory)
        cluster.start()

        def lead(server):
            if (leader := cluster.wait_leader()) is not server:
                moved = leader.dkron("raft", "transfer-leadership", "--to", server.name)
                self.assertEqual(moved.returncode, 0, moved.stderr)
                eventually(lambda: cluster.wait_leader() is server, f"{server.name} leads")

        lead(wrong)
        wrong.set_job("tick", schedule="* * * * * *")
        wrong.wait_finished("tick")
        third.kill()
        eventually(lambda: right.members()[third.name]["Status"] != 1, "the third server has failed")
        lead(right)
        eventually(lambda: "schedule_ahead" in codes(right), "status names the fault", 20)
        self.assertTrue(is_ahead(right.get("/v1/jobs/tick")["next"]))
        third.start()
        eventually(lambda: runs_on_time(right, "tick"), "the job runs again")
        eventually(lambda: "schedule_ahead" not in codes(right), "the finding ends")


if __name__ == "__main__":
    cases.main()
