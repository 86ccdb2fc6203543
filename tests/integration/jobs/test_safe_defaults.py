"""What `job create` promises, and the notices that other jobs get."""

import datetime
import json
import tempfile
from pathlib import Path

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron, soon

DAY = datetime.timedelta(days=1)


def dkron(test, node, *arguments, status=0, stdin=""):
    result = run_dkron(*arguments, stdin=stdin, environment={"DKRON_API_ADDR": node.address})
    test.assertEqual(result.returncode, status, result.stdout + result.stderr)
    return result.stdout + result.stderr


class AbsentNodes(ClusterTest):
    @cases.takes(15)
    def test_a_job_and_its_step_wait_for_their_rebooting_nodes(self):
        cluster = self.cluster(servers=1).start()
        server = cluster.wait_leader()
        first, second = (cluster.add(name, False, arguments=[f"--tag=kind={name}"]) for name in ("first", "second"))
        first.start()
        eventually(lambda: len(server.members()) == 2, "the worker has joined")
        created = dkron(self, server, "job", "create", "night", "--schedule", soon(3), "--tag=kind=first", "--", "true")
        self.assertIn("If no node:   waits up to 1h", created)
        created = dkron(self, server, "job", "create", "step", "--parent=night", "--tag=kind=second", "--", "true")
        self.assertIn("waits up to 1h, like night", created)
        dkron(self, server, "job", "create", "unwanted", "--schedule", soon(3), "--tag=kind=first", "--", "true")
        first.stop()
        eventually(lambda: len(server.get("/v1/jobs?attention=late")) == 2, "their times have passed")
        dkron(self, server, "job", "cancel", "unwanted")
        first.start()
        self.assertTrue(server.wait_finished("night")[0]["success"])
        self.assertIn("a node", dkron(self, server, "pipeline", "show", "night"))
        second.start()
        self.assertEqual([one["success"] for one in server.wait_finished("step")], [True])
        self.assertEqual(server.executions("unwanted"), [])

    @cases.takes(25)
    def test_a_run_that_never_reached_its_killed_node_waits_without_its_slot(self):
        cluster = self.cluster(servers=1).start()
        server = cluster.wait_leader()
        worker = cluster.add("worker", False, arguments=["--tag=kind=worker"]).start()
        eventually(lambda: len(server.members()) == 2, "the worker has joined")
        dkron(self, server, "pool", "apply", "one", "--max-running=1")
        for name, pool in (("night", ["--pool=one"]), ("held", [])):
            dkron(self, server, "job", "create", name, "--schedule", soon(2), "--tag=kind=worker", *pool, "--", "true")
        worker.kill()
        eventually(lambda: [run["outcome"] for run in server.get("/v1/runs")["runs"]] == ["waiting"] * 2
                   and all(one["Status"] != 1 for one in server.get("/v1/members") if one["Name"] == "worker"),
                   "both runs wait")
        server.set_job("other", pool="one", tags={"role": "dkron:1"})
        server.run("other")
        dkron(self, server, "job", "hold", "held", "--reason=test")
        worker.start()
        self.assertEqual([one["success"] for one in server.wait_finished("night")], [True])
        self.assertEqual(server.executions("held"), [])

    def test_a_run_that_has_started_is_lost_without_waiting_for_its_node(self):
        cluster = self.cluster_with_worker(servers=1, arguments=["--lost-run-timeout=1s"])
        server = cluster.wait_leader()
        [worker] = [node for node in cluster.nodes.values() if not node.is_server]
        mark = cluster.directory / "started"
        dkron(self, server, "job", "create", "night", "--schedule", soon(2), "--tag=kind=worker", "--",
              "sh", "-c", f"touch {mark}; sleep 20")
        eventually(mark.exists, "the run has started")
        worker.kill()
        eventually(lambda: server.ledger("night")[0].get("may_have_run"), "the run is lost")


class Notices(ServerTest):
    def setUp(self):
        self.node = self.server().start()

    def dkron(self, *arguments, **options):
        return dkron(self, self.node, *arguments, **options)

    def test_flags_of_create(self):
        create = ("job", "create", "--schedule=0 30 2 * * *", "--timezone=Europe/Berlin")
        output = self.dkron(*create, "a", "--env", "A=1, 2", "--env=B=", "--concurrency=queue", "--", "printenv", "A")
        self.assertIn("If it hangs:  nothing stops it", output)
        self.assertNotIn("If it hangs", self.dkron(*create, "bounded", "--timeout=1h", "--", "true"))
        job = self.node.get("/v1/jobs/a")
        self.assertEqual(job["concurrency"], "queue")
        self.node.run("a")
        self.assertEqual(self.node.finished("a")[0]["output"], "1, 2\n")
        self.dkron(*create, "b", "--url", self.node.address, "--header", "Accept: a, b")
        self.assertEqual(json.loads(self.node.get("/v1/jobs/b")["executor_config"]["headers"]), ["Accept: a, b"])
        self.dkron("job", "create", "a2", "--parent=a", "--", "true")
        output = self.dkron("job", "create", "a3", "--parent=a", "--parent=a2", "--", "true")
        self.assertIn("Runs after:   a and a2", output)
        self.dkron("notify", "add", "billing", "http://127.0.0.1:9/", "--no-test")
        self.assertIn("destination billing", self.dkron(*create, "told", "--notify=billing", "--", "true"))
        self.assertEqual(self.node.get("/v1/jobs/told")["notify"], ["billing"])
        for flags in (["--env=A"], ["--env=A=1", "--env=A=2"], ["--parent=a"], ["--header=A: b"]):
            self.assertIn(flags[0].split("=")[0], self.dkron(*create, "d", *flags, "--", "true", status=1))

    def test_a_time_on_a_closed_day_moves_in_every_view(self):
        closed = datetime.datetime.now(datetime.timezone.utc).date() + 3 * DAY
        past = closed - 14 * DAY

        def file(**fields):
            job = {"name": "pay", "schedule": f"0 0 9 {closed.day} * *", "timezone": "UTC", "not_on": ["closed"],
                   "executor": "shell", "executor_config": {"command": "printenv DKRON_SCHEDULED_AT"}, **fields}
            return json.dumps([{"kind": "calendar", "name": "closed", "dates": [str(closed), str(past)]}, job])

        self.assertIn(f"exclude {closed},", self.dkron("job", "validate", "--strict", "-", stdin=file()))
        self.assertEqual(self.dkron("job", "apply", "-", stdin=file()).count(f"exclude {closed},"), 1)
        saved = self.node.call("POST", "/v1/jobs", json.loads(file())[1])
        self.assertIn(f"exclude {closed},", saved.headers["X-Dkron-Notice"])
        for on_closed, step in (("next", DAY), ("previous", -DAY)):
            moved = f"{closed + step}T09:00:00Z"
            self.assertNotIn("exclude", self.dkron("job", "apply", "-", stdin=file(on_closed=on_closed)))
            self.assertEqual(self.node.get("/v1/jobs/pay")["next"], moved)
            self.assertIn(moved, self.dkron("job", "next", "pay"))
            self.assertIn(moved, self.dkron("simulate", "--to=+7d", "--ledger=pay"))
            self.dkron("job", "apply", "-", stdin=file(on_closed=on_closed, finish_by="1h"))
            eventually(lambda: [(row["scheduled_at"], row["finish_by"]) for row in
                                self.node.get("/v1/jobs/pay/deadlines")] == [(moved, moved.replace("T09", "T10"))],
                       "the deadline has moved too")
        self.dkron("job", "apply", "-", stdin=file(on_closed="next", schedule=f"0 0 9 {past.day} * *"))
        self.dkron("job", "backfill", "pay", "--from", f"{past - 2 * DAY}T00:00:00Z",
                   "--to", f"{past + 2 * DAY}T00:00:00Z")
        self.assertEqual(self.node.wait_finished("pay")[0]["output"], f"{past + DAY}T09:00:00Z\n")

    def test_a_moved_time_that_has_run_stays_done_through_later_changes(self):
        due = datetime.datetime.fromisoformat(soon(3).removeprefix("@at "))
        # The time belongs to tomorrow, which is closed.
        source = due + DAY
        job = {"schedule": f"{due.second} {due.minute} {due.hour} {source.day} * *", "timezone": "UTC",
               "not_on": ["shut"], "on_closed": "previous"}

        def close(day):
            self.assertLess(self.node.call("PUT", "/v1/calendars/shut", {"dates": [str(day.date())]}).status, 300)

        def check():
            self.assertEqual(self.node.get("/v1/jobs/rent")["next"], following)
            self.assertEqual(self.node.get("/v1/jobs/rent/next")[0], following)
            self.assertNotIn("launched", self.dkron("simulate", "--to=+3d", "--ledger=rent"))

        close(source)
        self.node.set_job("rent", **job)
        self.node.wait_finished("rent")
        following = self.node.get("/v1/jobs/rent")["next"]
        self.dkron("job", "disable", "rent")
        close(source + 5 * DAY)
        self.dkron("job", "enable", "rent")
        check()
        self.node.set_job("rent", **job, disabled=True)
        self.node.set_job("rent", **job)
        check()
        del job["on_closed"]
        self.node.set_job("rent", **job)
        check()
        close(source + 6 * DAY)
        check()
        self.node.set_job("rent", **job, dst_policy="skip")
        check()
        snapshot = str(Path(self.enterContext(tempfile.TemporaryDirectory())) / "rent.snap")
        self.dkron("snapshot", "save", snapshot)
        self.node.call("DELETE", "/v1/jobs/rent")
        self.dkron("snapshot", "restore", snapshot, "--only", "rent", "--yes")
        eventually(lambda: self.node.get("/v1/jobs/rent")["next"] == following, "the restored job skips the time")
        hourly = self.node.set_job("rent", schedule="@hourly", jitter="1m")
        self.assertLess(datetime.datetime.fromisoformat(hourly["next"]), due + DAY / 2)

    def test_validate_passes_what_convert_has_warned_about(self):
        crontab = "PATH=/opt/bin:$PATH\n0 9 1,15 * 1 /bin/true\n"
        converted = run_dkron("job", "convert", "--from=crontab", "-", stdin=crontab)
        self.assertIn("either the day of the month", converted.stderr)
        checked = self.dkron("job", "validate", "--strict", "-", stdin=converted.stdout)
        self.assertRegex(checked, "notice: .*either the day")
        by_hand = converted.stdout.replace("dkron_converted", "other")
        self.assertIn("warning:", self.dkron("job", "validate", "--strict", "-", stdin=by_hand, status=1))


if __name__ == "__main__":
    cases.main()
