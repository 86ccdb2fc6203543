"""A job means the same through every door, and keeps its meaning when the cluster version rises."""

import json
import os
import tempfile
from pathlib import Path

import cases
import golden_grpc
from cluster import ClusterTest
from dkron4_agent import Dkron4Agent, field
from harness import ServerTest, eventually, parse_time, run_dkron, soon
from receivers import open_web
from versions import HOLD

NIGHTLY = "0 30 2 * * *"
PIPE = {"command": "false | cat", "shell": "true"}
MOVED = (301, {"Location": "https://shop.example.test/new"})


def dkron(test, node, *arguments, status=0, stdin=""):
    result = run_dkron(*arguments, stdin=stdin, environment={"DKRON_API_ADDR": node.address})
    test.assertEqual(result.returncode, status, result.stdout + result.stderr)
    return result.stdout + result.stderr


def job(name, executor="shell", config=None, schedule="@manually", **fields):
    return {"name": name, "schedule": schedule, "executor": executor,
            "executor_config": config or {"command": "true"}, **fields}


def results(node, name):
    """Runs the job, and gives the result on each node."""
    group = node.call("POST", f"/v1/jobs/{name}/run?wait=true").headers["X-Dkron-Group"]
    return [one["success"] for one in node.executions(name) if one["group_id"] == group]


class Doors(ClusterTest):
    def test_the_same_job_through_each_door(self):
        cluster = self.cluster(servers=1, agents=1).start()
        server = cluster.wait_leader()
        eventually(lambda: len(server.members()) == 2, "the agent has joined")
        url = f"http://127.0.0.1:{open_web(self, broken=[500] * 4, moved=[MOVED] * 4).port}"
        kinds = {"pipe": ("shell", PIPE, ["--shell", "--", PIPE["command"]]),
                 "broken": ("http", {"method": "GET", "url": f"{url}/broken"}, [f"--url={url}/broken"]),
                 "moved": ("http", {"method": "POST", "url": f"{url}/moved"},
                           [f"--url={url}/moved", "--method=POST"])}
        for kind, (executor, config, flags) in kinds.items():
            saved = server.call("POST", "/v1/jobs", job(f"{kind}-rest", executor, config, NIGHTLY))
            self.assertIn("runs on one node", saved.headers["X-Dkron-Notice"])
            entries = b"".join(field(18, field(1, k.encode()) + field(2, v.encode())) for k, v in config.items())
            message = field(1, f"{kind}-grpc".encode()) + field(3, NIGHTLY.encode()) + field(17, executor.encode())
            status = golden_grpc.call(server.rpc, "/types.v1.Dkron/SetJob", field(1, message + entries))[0]
            self.assertEqual(status, "OK")
            yaml = f"name: {kind}-file\nschedule: {NIGHTLY}\nexecutor: {executor}\n"
            yaml += f"executor_config: {json.dumps(config)}"
            self.assertIn("runs on one node", dkron(self, server, "job", "apply", "-", stdin=yaml))
            dkron(self, server, "job", "diff", "-", stdin=yaml)
            dkron(self, server, "job", "create", f"{kind}-create", "--schedule", NIGHTLY, *flags)
            meanings = []
            for door in ("rest", "grpc", "file", "create"):
                stored = server.get(f"/v1/jobs/{kind}-{door}")
                stored["concurrency"] = stored["concurrency"] or "allow"
                meanings.append({key: value for key, value in stored.items()
                                 if key not in ("id", "name")})
                self.assertEqual(results(server, f"{kind}-{door}"), [False], f"{kind}-{door}")
            self.assertEqual(meanings, meanings[:1] * 4)
        self.assertIn("https://shop.example.test/new", server.executions("moved-rest")[0]["cause"])
        server.set_job("everywhere", nodes="all")
        self.assertEqual(results(server, "everywhere"), [True, True])

    def test_a_dkron_4_agent_gets_the_defaults_spelled_out(self):
        server = self.cluster(servers=1).start().wait_leader()
        Dkron4Agent(self, server)
        url = f"http://127.0.0.1:{open_web(self, broken=[500]).port}/broken"
        server.set_job("pipe", tags={"kind": "go"}, executor_config=PIPE)
        server.set_job("quoted", tags={"kind": "go"}, executor_config={"command": "echo 'a b' | cat", "shell": "true"})
        server.set_job("web", tags={"kind": "go"}, executor="http", executor_config={"method": "GET", "url": url})
        self.assertEqual([results(server, name) for name in ("pipe", "quoted", "web")], [[False], [True], [False]])
        self.assertEqual(server.executions("quoted")[0]["output"], "a b\n")

    def test_the_cluster_keeps_its_zone_in_a_failover(self):
        cluster = self.cluster(servers=3)
        zones = dict(zip(cluster.nodes, ("Asia/Tokyo", "Europe/Berlin", "America/Lima")))
        for name, node in cluster.nodes.items():
            node.environment = {"TZ": zones[name]}
        first = cluster.start().wait_leader()
        cluster.wait_voters(set(zones))
        before = first.set_job("before", schedule="0 0 9 1 1 *")
        first.kill()
        after = cluster.wait_successor(first).set_job("after", schedule="0 0 9 1 1 *")
        self.assertEqual((after["cluster_timezone"], after["next"]), (zones[first.name], before["next"]))


class OneServer(ServerTest):
    def setUp(self):
        self.node = self.server().start()

    def dkron(self, *arguments, **options):
        return dkron(self, self.node, *arguments, **options)

    def apply(self, *jobs, flags=(), status=0):
        return self.dkron("job", "apply", "-", *flags, stdin=json.dumps(jobs), status=status)

    def test_half_a_job_is_refused_with_all_that_would_be_lost(self):
        half = job("rotate", config={"command": "touch first && touch second", "timout": "5m"}, disable=True)
        refused = self.node.call("POST", "/v1/jobs", half)
        self.assertEqual(refused.status, 400)
        for text in (refused.text, self.apply(half, status=1)):
            for lost in ("&&", "timout", "disable"):
                self.assertIn(lost, text)
        for config in ({"command": "a > f"}, {"command": "a", "env": "A=1,2"}, {"command": "a", "shell": "yes"},
                       {"command": "a\nb\n"}):
            self.assertEqual(self.node.call("POST", "/v1/jobs", job("rotate", config=config)).status, 400, config)
        for processors in ({"fils": {}}, {"files": {"logdir": "/var/log/dkron"}}):
            self.assertIn("did you mean", self.apply(job("rotate", processors=processors), status=1))
        self.assertEqual(self.node.get("/v1/jobs"), [])
        tolerated = job("client", config={"command": "exit 1", "project": "x", "timout": ""}, run_on_create=True)
        self.assertEqual(self.node.call("POST", "/v1/jobs", tolerated).status, 201)
        self.assertIn("run_on_create", self.apply({**tolerated, "name": "file"}, status=1))

    def test_a_restored_job_keeps_its_meaning_and_fails_only_for_a_dropped_command(self):
        mark = self.node.directory / "mark"
        jobs = [job("cut", config={"command": f"touch {mark} && true"}), job("piped", config=PIPE),
                job("redirected", config={"command": "echo a > f"})]
        self.assertEqual(self.node.call("POST", "/v1/restore", jobs).status, 200)
        self.assertEqual([results(self.node, one["name"]) for one in jobs], [[False], [True], [True]])
        self.assertFalse(mark.exists())
        self.assertEqual([one["name"] for one in self.node.get("/v1/jobs?attention=drops_setting")],
                         ["cut", "redirected"])
        self.assertIn("3 unchanged", self.apply(*jobs))
        self.apply({**jobs[2], "description": "still the same command"})
        self.assertEqual(self.node.get("/v1/jobs/redirected")["nodes"], "all")
        self.apply(job("redirected", config={"command": "echo b > f"}), status=1)
        failed = self.node.call("POST", "/v1/restore", [job("lacking", only_on=["missing"], schedule="@daily")])
        self.assertEqual(failed.status, 422)

    def test_an_imported_after_job_runs_only_if_it_has_not_run(self):
        schedule = soon(-60).replace("@at", "@after") + " <PT1H"
        done = job("done", schedule=schedule, success_count=1, last_success=soon(-59).removeprefix("@at "))
        self.assertEqual(self.node.call("POST", "/v1/restore", [done]).status, 200)
        self.apply(job("done", schedule=schedule, description="edited"))
        self.assertEqual(self.node.call("POST", "/v1/restore", [job("open", schedule=schedule)]).status, 200)
        self.node.wait_finished("open")
        self.assertEqual(self.node.executions("done"), [])

    def test_the_path_of_a_job_is_searched_first(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "date").write_text("#!/bin/sh\necho own\n")
        (directory / "date").chmod(0o755)
        for name, command in (("own", "date"), ("other", "echo other")):
            self.node.set_job(name, executor_config={"command": command, "env": f"PATH={directory}"})
            self.assertEqual(results(self.node, name), [True])
            self.assertEqual(self.node.executions(name)[0]["output"], f"{name}\n")

    def test_nothing_is_sent_without_the_ca_file(self):
        web = open_web(self)
        self.node.set_job("pinned", executor="http", executor_config={
            "method": "GET", "url": f"http://127.0.0.1:{web.port}/", "tlsRootCAsFile": os.devnull + ".missing"})
        self.assertEqual((results(self.node, "pinned"), web.take_all()), ([False], []))

    def test_a_passed_time_runs_once_within_its_window(self):
        timer = job("timer", schedule=soon(-3), ephemeral=True,
                    config={"command": f"echo ran >> {self.node.directory}/runs", "shell": "true"})
        self.apply(timer)
        eventually(lambda: not self.node.get("/v1/jobs"), "the timer has run, and is deleted")
        self.assertIn("skipped", self.apply(timer))
        self.assertIn("skipped: it has already run", self.dkron("job", "diff", "-", stdin=json.dumps(timer)))
        self.assertEqual((self.node.directory / "runs").read_text(), "ran\n")
        old = job("old", schedule=soon(-4000))
        self.assertEqual(self.node.call("POST", "/v1/jobs", old).status, 400)
        self.assertIn("skipped: its time is past", self.apply(old))
        self.assertEqual(self.node.get("/v1/jobs"), [])

    def test_a_file_lifts_only_the_disable_that_a_file_made(self):
        self.apply(job("a", disabled=True), job("b"))
        self.dkron("job", "disable", "b")
        self.assertIn("stays disabled", self.apply(job("a"), job("b")))
        self.assertEqual([one["disabled"] for one in self.node.get("/v1/jobs")], [False, True])
        self.apply(job("b", disabled=False))
        self.assertFalse(self.node.get("/v1/jobs/b")["disabled"])

    def test_a_file_that_omits_a_limit_does_not_start_the_runs_that_wait(self):
        pool = {"kind": "pool", "name": "db"}
        self.apply({**pool, "max_running": 1}, job("slow", config={"command": "sleep 60"}, pool="db"))
        for _ in range(2):
            self.node.run("slow", wait=False)
        self.assertIn("would all start", self.apply(pool, status=1))
        self.apply({**pool, "max_running": "unlimited"})
        eventually(lambda: self.node.get("/v1/pools/db")["running"] == 2, "both run")

    def test_a_prune_spares_copies_and_owed_work(self):
        self.apply(job("kept"), job("owing", config={"command": "false"}, schedule=soon(1)), flags=["--set=s"])
        self.apply({**self.node.get("/v1/jobs/kept"), "name": "copy"})
        sent = self.node.call("POST", "/v1/jobs", {**self.node.get("/v1/jobs/kept"), "name": "sent"})
        self.assertFalse(sent.json["metadata"])
        self.node.call("DELETE", "/v1/jobs/sent")
        eventually(lambda: self.node.get("/v1/jobs?attention=owed"), "the failed time is owed")
        prune = ["--set=s", "--prune", "--yes"]
        self.assertIn("still owes work", self.apply(job("kept"), job("new"), flags=prune, status=1))
        self.assertEqual(self.node.call("GET", "/v1/jobs/new").status, 404)
        self.dkron("owed", "dismiss", "owing", "--yes")
        self.apply(job("kept"), flags=prune)
        self.assertEqual([one["name"] for one in self.node.get("/v1/jobs")], ["copy", "kept"])


class RisingVersion(ServerTest):
    def test_the_next_times_begin_with_the_one_that_another_zone_gave(self):
        node = self.server(arguments=[HOLD], environment={"TZ": "Europe/Berlin"}).start()
        before = parse_time(node.set_job("yearly", schedule="0 0 9 1 1 *")["next"])
        node.stop()
        node.arguments, node.environment = [], {"TZ": "Asia/Tokyo"}
        node.start()
        eventually(lambda: node.get("/v1/jobs/yearly").get("cluster_timezone") == "Asia/Tokyo", "the zone is stored")
        first, second = node.get("/v1/jobs/yearly/next?count=2")
        self.assertEqual((parse_time(first), second[4:]), (before, "-01-01T09:00:00+09:00"))

    def test_stored_jobs_and_those_of_an_older_snapshot_get_the_defaults(self):
        node = self.server(arguments=[HOLD]).start()
        url = f"http://127.0.0.1:{open_web(self, broken=[500] * 4).port}/broken"
        node.set_job("web", executor="http", executor_config={"method": "GET", "url": url})
        node.set_job("piped", executor_config=PIPE)
        dkron(self, node, "job", "create", "created", "--schedule=@manually", "--url", url)
        self.assertEqual([results(node, name) for name in ("web", "piped", "created")], [[True], [True], [False]])
        node.set_job("yearly", schedule="@yearly")
        checked = dkron(self, node, "upgrade", "check")
        self.assertIn("a status outside 2xx fails the run", checked)
        self.assertIn("it runs late by up to half the time between its runs", checked)
        node.call("DELETE", "/v1/jobs/yearly")
        settings = node.directory / "next.yml"
        settings.write_text(f"node-name: {node.name}\nallow-insecure-cluster: true\nexecutors-allow: [http]\n")
        self.assertRegex(dkron(self, node, "upgrade", "check", str(settings), status=1),
                         "job piped\n.*no other node can run it")
        snapshot = str(node.directory / "old.snap")
        dkron(self, node, "snapshot", "save", snapshot)

        def check():
            eventually(lambda: node.get("/v1/jobs/piped").get("nodes") == "all", "the jobs have the defaults")
            self.assertEqual([results(node, name) for name in ("web", "piped")], [[False], [True]])
            self.assertEqual(len(node.get("/v1/jobs/piped/history")), 1)

        node.stop()
        node.arguments = []
        node.start()
        check()
        dkron(self, node, "snapshot", "restore", snapshot, "--yes")
        check()


if __name__ == "__main__":
    cases.main()
