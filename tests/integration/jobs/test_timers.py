"""`schedules`, `delete_after`, pools in job files, and warnings about ignored parts of a request."""

import json
from time import monotonic

import cases
from harness import eventually, run_dkron, soon
from receivers import open_web
from test_job_files import JobCommandTest


class Timers(JobCommandTest):
    def dismiss(self, name):
        done = run_dkron("owed", "dismiss", name, "--reason=not needed", "--yes", "--api-addr", self.shared.address)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_shared_time_runs_once_and_an_edit_moves_the_next_time(self):
        server = self.shared
        server.set_job("both", schedule="", schedules=["* * * * * *", "*/2 * * * * *"])
        times = [run["scheduled_at"] for run in server.wait_finished("both", 3)]
        self.assertEqual(len(times), len(set(times)))
        later = ["2098-01-01T00:00:00Z", "2099-01-01T00:00:00Z"]
        job = server.set_job("both", schedule="", timezone="UTC", schedules=[f"@at {time}" for time in later[::-1]])
        self.assertEqual(job["next"], later[0])
        self.assertEqual(server.get("/v1/jobs/both/next"), later)
        query = "".join(f"&schedules=@at+{time}" for time in later)
        self.assertEqual(server.get("/v1/schedule/preview?timezone=UTC" + query)["next"], later)

    def test_invalid_fields_are_refused(self):
        for fields, why in (({"schedule": "@daily", "schedules": ["@hourly"]}, "cannot both be set"),
                            ({"schedules": ["@daily", "@every 5m"]}, "entry 2 of schedules must be a cron"),
                            ({"schedules": [soon(60)], "jitter": "1m"}, "cannot be combined"),
                            ({"schedule": "@manually", "delete_after": "1ms"}, "between 1s and")):
            self.assertIn(why, self.job("validate", "-", stdin={"name": "bad", **fields}, status=1).stderr)

    def test_a_failed_timer_is_reported_and_deleted_once_nothing_is_owed(self):
        web = open_web(self)
        self.shared.set_job("timer", "false", schedule=soon(0).replace("@at", "@after") + " <PT1H", delete_after="1s",
                            metadata={"notify_webhook": f"http://127.0.0.1:{web.port}/"})
        self.assertIn("timer", web.get()[2])
        self.shared.set_job("later", schedule=soon(0), delete_after="2s")
        eventually(lambda: self.shared.call("GET", "/v1/jobs/later").status == 404, "the period passes")
        self.dismiss("timer")
        eventually(lambda: self.shared.call("GET", "/v1/jobs/timer").status == 404, "the job is deleted")

    def test_a_timer_that_a_hold_skipped_is_kept_for_its_whole_period_after_the_release(self):
        server = self.shared
        server.set_job("held", schedule=soon(2), delete_after="3s")
        server.set_job("witness", schedule=server.get("/v1/jobs/held")["schedule"], delete_after="4s")
        self.job("hold", "held", "--reason=maintenance")
        eventually(lambda: server.call("GET", "/v1/jobs/witness").status == 404, "the period passes during the hold")
        self.assertEqual([row["reason"] for row in server.ledger("held")], ["held"])
        before_release = monotonic()
        self.job("release", "held")
        self.dismiss("held")
        eventually(lambda: server.call("GET", "/v1/jobs/held").status == 404, "the job is deleted")
        self.assertGreaterEqual(monotonic() - before_release, 3)

    def test_a_pooled_job_is_applied_exported_listed_and_shown(self):
        job = {"name": "pooled", "schedules": ["@at 2098-01-01T00:00:00Z", "@at 2099-01-01T00:00:00Z"], "pool": "db",
               "priority": 5, "placement": "sticky", "tags": {"role": "dkron:1"}, "prefer_tags": {"disk": "ssd"},
               "delete_after": "1h", "executor": "shell", "executor_config": {"command": "sleep 600"}}
        self.job("validate", "--strict", "-", stdin=job)
        self.assertIn("pool db is not on the server", self.job("apply", "-", stdin=job, status=1).stderr)
        self.shared.call("PUT", "/v1/pools/db", {"max_running": 1})
        self.job("apply", "-", stdin=job)
        self.assertEqual(json.loads(self.job("export", "pooled", "-ojson").stdout), [job])
        self.job("diff", "-", stdin=self.job("export", "pooled").stdout)
        self.shared.set_job("unpooled")
        self.assertEqual([one["name"] for one in json.loads(self.job("list", "--pool=db", "-ojson").stdout)],
                         ["pooled"])
        for _ in range(2):
            self.shared.run("pooled", wait=False)
        self.assertRegex(self.job("status", "pooled").stdout, r"(?s)Z; @at .*Pool: +db.*Priority: +5.*sticky.*"
                                                              r"disk=ssd.*Delete after: +1h.*Waiting: +for")
        self.job("cancel", "--where=pool=db")

    def test_ignored_filters_and_bodies_get_a_warning(self):
        def warning(*request):
            answer = self.shared.call(*request)
            self.assertEqual(answer.status, 200, answer.text)
            return answer.headers.get("X-Dkron-Warning")

        self.assertIn('unknown value "fail" for status', warning("GET", "/v1/jobs?status=fail"))
        self.assertIn('unknown filter "ownr"', self.job("list", "--where=ownr=a").stderr)
        self.assertIsNone(warning("GET", "/v1/jobs?status=&id=a&id=b&tags[a]=b&_sort=name&pretty"))
        self.shared.set_job("plain")
        for body in ({"envs": {"A": "b"}}, ["a"], b"A=b"):
            self.assertIn("body is ignored", warning("POST", "/v1/jobs/plain/run", body))
        for body in (None, {}, {"env": {}}, {"args": ["a"]}):
            self.assertIsNone(warning("POST", "/v1/jobs/plain/run", body))


if __name__ == "__main__":
    cases.main()
