"""Jobs that would not do what they say: they are understood, or the user is told."""

import json
import pathlib
import shutil
import tempfile
import urllib.parse

import cases
from cluster import ClusterTest
from harness import ZERO_TIME, Server, ServerTest, eventually, parse_time, run_dkron, soon
from receivers import open_web

ZONES = pathlib.Path("/usr/share/zoneinfo")


class OneServer(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def test_a_timer_whose_time_passed_while_it_was_disabled_says_so(self):
        time = self.shared.set_job("off", schedule=soon(2), disabled=True)["schedule"].split()[1]
        eventually(lambda: "future" not in self.shared.get(f"/v1/jobs/off/explain?at={time}")["text"], "its time")
        answer = self.shared.call("POST", "/v1/jobs/off/toggle")
        self.assertIn("passed while it was disabled", answer.headers.get("X-Dkron-Warning", ""))
        self.assertIn("disabled", self.shared.get(f"/v1/jobs/off/explain?at={time}")["text"])
        self.assertIn(f"only time is {time}", self.shared.get("/v1/jobs/off/explain?at=2020-01-01T00:00:00Z")["text"])

    def test_a_cut_command_is_refused_and_an_odd_schedule_is_reported(self):
        job = {"name": "cut", "schedule": "0 */90 * L * *", "disabled": True, "executor": "shell"}
        for config, part in (({"command": "echo dump && echo upload"}, '"&&"'),
                             ({"command": "echo dump", "timout": "1s"}, 'did you mean "timeout"?')):
            answer = self.shared.call("POST", "/v1/jobs", job | {"executor_config": config})
            self.assertEqual(answer.status, 400)
            self.assertIn(part, answer.text)
        answer = self.shared.call("POST", "/v1/jobs", job | {"executor_config": {"command": "echo dump"}})
        self.assertIn("@every 90m", answer.headers["X-Dkron-Warning"])

    def test_a_name_that_a_file_uses_twice_is_reported(self):
        jobs = json.dumps([{"name": "twice", "schedule": "@manually", "owner": owner} for owner in "ab"])
        answer = self.shared.call("POST", "/v1/restore?format=json", jobs.encode())
        self.assertIn("replaces an earlier job of the same name", answer.text)
        done = run_dkron("job", "apply", "-", "--api-addr", self.shared.address, stdin=jobs)
        self.assertIn("job twice is defined again at -:1", done.stderr)

    def test_a_run_is_listed_when_its_request_is_answered(self):
        self.shared.set_job("slow", "sleep 30")
        self.shared.run("slow", wait=False)
        self.assertEqual([e["finished_at"] for e in self.shared.executions("slow")], [ZERO_TIME])

    def test_the_preview_says_when_a_time_occurs_twice(self):
        def notes(**more):
            query = urllib.parse.urlencode({"schedule": "0 30 2 * oct SUNL", "timezone": "europe/berlin", **more})
            return " ".join(self.shared.get("/v1/schedule/preview?" + query)["notes"])

        self.assertRegex(notes(), "occur twice.*: the job runs only the first time")
        self.assertRegex(notes(dst_policy="reference"), "02:00 to 03:00 occur twice.*: the job runs twice")
        self.assertRegex(notes(dst_policy="skip"), "occur twice.*: the job runs only the first time")

    def test_control_characters_do_not_reach_the_terminal(self):
        self.shared.set_job("painted", owner="\x1b[2J\x9b\u202e", schedule="@daily\x85")
        for arguments in (["list"], ["get", "painted"], ["get", "\x1b[2J"]):
            done = run_dkron("job", *arguments, "--api-addr", self.shared.address)
            self.assertRegex(done.stdout + done.stderr, r"\\(x1b|u001b|u0085)")
            self.assertNotRegex(done.stdout + done.stderr, "[\x1b\x85\x9b\u202e]")

    def test_redirects_stay_below_the_path_of_a_proxy(self):
        for path, target in (("/", "/ui/"), ("/ui", "/ui/"), ("/v1/jobs/?a=1", "/v1/jobs?a=1")):
            location = self.shared.call("GET", path, headers={"Accept": "text/html"}).headers["Location"]
            self.assertEqual(urllib.parse.urljoin("http://proxy.test/ops" + path, location),
                             "http://proxy.test/ops" + target)


class TimeZones(ServerTest):
    def setUp(self):
        self.zones = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def install(self, name, rules_of):
        (self.zones / name).parent.mkdir(exist_ok=True)
        shutil.copy(ZONES / rules_of, self.zones / "new")
        (self.zones / "new").rename(self.zones / name)

    def test_a_missing_zone_is_recorded_and_notified_until_it_is_installed(self):
        web = open_web(self)
        server = self.server(environment={"TZDIR": str(self.zones)}, arguments=[
            f"--webhook-endpoint=http://127.0.0.1:{web.port}/", "--webhook-payload={{.Output}}"])
        self.install("America/New_York", "America/New_York")
        server.start().set_job("legacy", schedule="* * * * * *", timezone="US/Eastern")
        eventually(lambda: server.get("/v1/cluster/version")["cluster_version"] >= 4, "the cluster version is raised")
        server.stop()
        shutil.rmtree(self.zones / "America")
        server.start()

        row = eventually(lambda: next((r for r in server.ledger("legacy") if r["reason"] == "unknown time zone"), None),
                         "a missed time")
        self.assertEqual(row["outcome"], "missed")
        self.assertIn("time zone", server.get(f"/v1/jobs/legacy/explain?at={row['until']}")["text"])
        eventually(lambda: any("unknown time zone" in body for _, _, body in web.take_all()), "a notification")
        self.install("America/New_York", "America/New_York")
        eventually(lambda: server.ledger("legacy")[0]["outcome"] == "launched", "the job runs again")

    def test_changed_rules_move_the_next_run(self):
        self.install("Test/Town", "Asia/Tokyo")
        server = self.server(environment={"TZDIR": str(self.zones)}).start()
        before = parse_time(server.set_job("yearly", schedule="@yearly", timezone="Test/Town",
                                           starts_at="2090-06-01T00:00:00Z")["next"])
        self.install("Test/Town", "Asia/Shanghai")
        eventually(lambda: (parse_time(server.get("/v1/jobs/yearly")["next"]) - before).total_seconds() == 3600,
                   "the next run is an hour later")


class AcrossTheCluster(ClusterTest):
    def test_a_job_that_is_created_again_waits_for_its_process_across_a_failover(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        release = cluster.directory / "release"
        job = {"concurrency": "forbid", "tags": {"kind": "worker"}}
        leader.set_job("once", f"sh -c 'until test -e {release}; do sleep 0.05; done'", **job)
        leader.run("once", wait=False)
        self.assertEqual(len(leader.executions("once")), 1)
        self.assertEqual(leader.call("DELETE", "/v1/jobs/once").status, 200)
        leader.set_job("once", **job)
        leader.kill()
        leader = cluster.wait_leader(among=[n for n in cluster.servers if n is not leader])

        def run():
            return leader.call("POST", "/v1/jobs/once/run?respect_concurrency=true")

        self.assertIn("already running", eventually(lambda: (a := run()).status != 503 and a, "a response").text)
        release.touch()
        eventually(lambda: run().status == 200, "the new job may run")

    def test_a_run_without_a_node_names_what_excluded_each(self):
        cluster = self.cluster(servers=1)
        cluster.add("far", False, arguments=["--region=far", "--tag=kind=db"])
        leader = cluster.start().wait_leader()
        eventually(lambda: "far" in leader.members(), "the agent is a member")
        leader.set_job("lonely", schedule="@every 1s", tags={"kind": "db"})
        cause = 'server1 has no tag "kind"; far is in region "far", not in the leader\'s region "global"'
        self.assertIn(cause, leader.call("POST", "/v1/jobs/lonely/run").text)
        execution = eventually(lambda: next((e for e in leader.executions("lonely") if cause in e["output"]), None),
                               "a failed execution with the cause")
        self.assertIn(cause, leader.get(f"/v1/jobs/lonely/explain?at={execution['scheduled_at']}")["text"])


if __name__ == "__main__":
    cases.main()
