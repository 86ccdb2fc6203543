"""A server with many distant timers schedules before it has loaded them."""

import cases
from harness import ServerTest, eventually, soon

TIMERS = 20_000
INDEXED = "The index of due times is complete"


class ManyTimers(ServerTest):
    def test_a_restart_reads_the_due_jobs_first_and_then_watches_the_others(self):
        server = self.server().start()
        server.set_job("tick", schedule="@every 1s")
        timer = {"schedule": "@at 2099-01-01T00:00:00Z", "executor": "shell", "executor_config": {"command": "true"}}
        for first in range(0, TIMERS, 1000):
            jobs = [{"name": f"t{number}", **timer} for number in range(first, first + 1000)]
            self.assertEqual(server.call("POST", "/v1/restore", jobs, timeout=120).status, 200)
        server.wait_log(INDEXED, 120)
        server.set_job("t7", schedule=soon(240))
        server.set_job("t8", schedule=timer["schedule"], expect_success_within="5s")
        self.assertEqual(server.stop(), 0)

        server.start()
        server.wait_log(r"Loaded the jobs that are due soon.* jobs=2\b")
        runs = server.get("/v1/jobs/tick")["success_count"]
        self.assertEqual(server.call("DELETE", "/v1/jobs/t9").status, 200)
        self.assertEqual(server.call("GET", "/v1/jobs?_start=0&_end=1").headers["X-Total-Count"], str(TIMERS))
        eventually(lambda: server.call("GET", "/health/ready").status == 200, "all jobs are loaded")
        eventually(lambda: server.get("/v1/jobs/tick")["success_count"] > runs, "the job runs again")
        eventually(lambda: server.get("/v1/attention")["counts"]["overdue"] == 1, "a distant job is watched")


if __name__ == "__main__":
    cases.main()
