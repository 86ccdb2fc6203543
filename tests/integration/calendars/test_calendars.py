"""Calendars: on which days schedules come due."""

import datetime
import json

import cases
from cluster import ClusterTest
from harness import Server, ServerTest, eventually, parse_time, run_dkron

DAY = datetime.timedelta(days=1)
MIDNIGHT = {"schedule": "0 0 0 * * *", "timezone": "UTC"}


def today():
    return datetime.datetime.now(datetime.timezone.utc).date()


def day_of(job):
    return parse_time(job["next"]).date()


class Calendars(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def put(self, name, *dates, server=None):
        answer = (server or self.shared).call("PUT", f"/v1/calendars/{name}", {"dates": [str(d) for d in dates]})
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def test_a_calendar_in_use_needs_attention_before_it_runs_out(self):
        server = self.server().start()

        def dkron(*arguments):
            result = run_dkron(*arguments, "--api-addr", server.address)
            return result.stdout + result.stderr

        def causes():
            return [one["cause"] for one in server.get("/v1/attention")["entries"] if one["code"] == "calendars_ending"]

        for name, days in (("open", 29), ("far", 32), ("past", -3), ("unused", 1)):
            self.put(name, today() + days * DAY, server=server)
        server.set_job("settle", only_on=["open", "far"], not_on=["past"], **MIDNIGHT)
        expected = f"calendar open ends on {today() + 29 * DAY}; calendar past ended on {today() - 3 * DAY}"
        eventually(lambda: causes() == [expected], "both calendars are named")
        self.assertIn("calendar open ends on", dkron("status"))
        file = server.directory / "calendar.yaml"
        file.write_text(f"kind: calendar\nname: past\ncomplete: true\ndates: [{today() - 3 * DAY}]\n")
        self.assertIn("+ complete: true", dkron("job", "diff", "-f", str(file)))
        dkron("job", "apply", "-f", str(file))
        self.assertIn("complete: true", dkron("job", "export"))
        file.write_text(str(today()))
        dkron("calendar", "set", "open", str(file), "--complete")
        eventually(lambda: not causes(), "complete calendars need no attention")

    def test_a_change_moves_the_jobs_that_name_it(self):
        s = self.shared
        self.put("holidays", f"{today()}..{today() + 3 * DAY}")
        job = s.set_job("free", not_on=["holidays"], **MIDNIGHT)
        self.assertEqual(day_of(job), today() + 4 * DAY)
        self.put("holidays", today() + 4 * DAY)
        self.assertEqual(day_of(s.get("/v1/jobs/free")), today() + DAY)
        self.put("chosen", today() + 4 * DAY, today() + 6 * DAY)
        job = s.set_job("free", not_on=["holidays"], only_on=["chosen"], **MIDNIGHT)
        self.assertEqual(day_of(job), today() + 6 * DAY)
        s.call("POST", "/v1/jobs/free/toggle?disabled=true")
        s.call("POST", "/v1/jobs/free/toggle?disabled=false")
        self.assertEqual(day_of(s.get("/v1/jobs/free")), today() + 6 * DAY)

    def test_other_days_do_not_exist(self):
        s = self.shared
        # The test may begin a moment before midnight.
        self.put("now", f"{today() - DAY}..{today() + 2 * DAY}")
        self.put("later", f"{today() + 20 * DAY}..{today() + 21 * DAY}")
        every_second = {"schedule": "* * * * * *"}
        s.set_job("never", not_on=["now"], **every_second)
        s.set_job("once", only_on=["now"], **every_second)
        s.wait_finished("once", 2)
        self.assertEqual(s.ledger("never"), [])
        self.put("now", f"{today() - DAY}..{today() - DAY}")
        s.wait_finished("never", 2)
        eventually(lambda: day_of(s.get("/v1/jobs/once")).year == 1, "no next activation")
        preview = s.get("/v1/schedule/preview?schedule=0%200%203%20*%20*%20*&timezone=UTC&only_on=later&not_on=now")
        self.assertEqual([parse_time(at).date() for at in preview["next"]], [today() + 20 * DAY, today() + 21 * DAY])

    def test_mistakes_are_told(self):
        s = self.shared
        self.put("used", "2030-01-01")
        job = {"name": "m", "schedule": "@daily", "executor": "shell", "executor_config": {"command": "true"}}
        for members, status, text in (
                ({"not_on": ["nothing"]}, 404, "calendar nothing not found"),
                ({"not_on": ["used"], "schedule": "@every 1h"}, 400, "require a cron expression as the schedule"),
                ({"not_on": ["used"], "only_on": ["used"]}, 400, "a calendar can be listed only once")):
            answer = s.call("POST", "/v1/jobs", {**job, **members})
            self.assertEqual(answer.status, status, answer.text)
            self.assertIn(text, answer.text)
        self.put("empty")
        answer = s.call("POST", "/v1/jobs", {**job, "only_on": ["empty"]})
        self.assertEqual(answer.headers["X-Dkron-Warning"], "the job's calendars exclude every day of its schedule")
        answer = s.call("DELETE", "/v1/calendars/empty")
        self.assertEqual(answer.status, 409)
        self.assertIn("the calendar empty is used by 1 job", answer.text)
        self.assertEqual(s.call("DELETE", "/v1/jobs/m").status, 200)
        self.assertEqual(s.call("DELETE", "/v1/calendars/empty").status, 200)
        self.assertEqual(s.call("GET", "/v1/calendars/empty").status, 404)
        self.assertEqual(s.call("PUT", "/v1/calendars/Bad!", {"dates": []}).status, 400)

    def test_a_backup_keeps_the_names_and_a_snapshot_everything(self):
        s = self.shared
        self.put("kept", "2031-05-01")
        s.set_job("keeps", only_on=["kept"], **MIDNIGHT)
        backup = [job for job in s.get("/v1/backup") if job["name"] == "keeps"]
        other = self.server().start()
        refused = other.call("POST", "/v1/restore?format=json", backup)
        self.assertEqual(refused.status, 422)
        self.assertRegex("\n".join(refused.json), "^fail create keeps\nerror keeps: .*calendar.*kept")
        self.assertRegex(refused.headers["X-Dkron-Warning"], "^job keeps: .*calendar.*kept")
        self.put("kept", "2032-05-01", server=other)
        self.assertEqual(other.call("POST", "/v1/restore?format=json", backup).json, ["success create keeps"])
        self.assertEqual(str(day_of(other.get("/v1/jobs/keeps"))), "2032-05-01")
        file = other.directory / "snapshot"
        for server, command in ((s, "save"), (other, "restore")):
            done = run_dkron("snapshot", command, str(file), "--api-addr", server.address,
                             *(["--yes"] if command == "restore" else []))
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(other.get("/v1/calendars/kept"), s.get("/v1/calendars/kept"))

    def test_the_command_line(self):
        s = self.shared

        def dkron(*arguments, stdin=None):
            done = run_dkron("calendar", *arguments, "--api-addr", s.address, stdin=stdin)
            return done.stdout if done.returncode == 0 else done.stderr
        events = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:20301224\nDTEND;VALUE=DATE:20301227\nEND:VEVENT\nEND:VCALENDAR\n"
        self.assertEqual(dkron("set", "xmas", "-", stdin=events), "calendar xmas saved\n")
        self.assertEqual(json.loads(dkron("get", "xmas"))["dates"], ["2030-12-24..2030-12-26"])
        self.assertRegex(dkron("list"), r"(?m)^NAME +DATES +JOBS .*\n(.*\n)*xmas +1 +0 ")
        self.assertEqual(dkron("delete", "xmas"), "calendar xmas deleted\n")
        self.assertIn("xmas not found", dkron("get", "xmas"))


class AcrossTheCluster(ClusterTest):
    def test_any_server_takes_a_change_and_the_next_leader_keeps_it(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        follower = next(n for n in cluster.servers if n is not leader)
        body = {"dates": [f"{today()}..{today() + 3 * DAY}"]}
        self.assertEqual(follower.call("PUT", "/v1/calendars/c", body).status, 200)
        job = follower.set_job("j", not_on=["c"], **MIDNIGHT)
        self.assertEqual(day_of(job), today() + 4 * DAY)
        leader.kill()
        cluster.wait_leader(among=[n for n in cluster.servers if n is not leader])
        self.assertEqual(follower.call("DELETE", "/v1/calendars/c").status, 409)
        self.assertEqual(follower.call("PUT", "/v1/calendars/c", {"dates": []}).status, 200)
        self.assertEqual(day_of(follower.get("/v1/jobs/j")), today() + DAY)


if __name__ == "__main__":
    cases.main()
