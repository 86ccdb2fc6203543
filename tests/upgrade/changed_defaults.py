"""An upgrade changes nothing about a job, policy or token that `dkron upgrade check` did not list.

Each example is observed with the released program and again after the upgrade. Jobs are also observed in between,
while the cluster version is held. See tests/upgrade/run.
"""

import dataclasses
import json
import subprocess
import time
from collections.abc import Callable

import cases
from cluster import ClusterTest
from harness import DEADLINE_S, eventually, run_dkron
from hooks import Hook, wait_queue
from mixed_cluster import CURRENT, MixedCluster, manual_job
from mixed_writes import SecuredCluster
from receivers import open_web
from secured_server import LOGIN, THREE_DAYS, bearer
from versions import HOLD

YEARLY = "0 0 9 1 1 *"
ENDLESS = "tail -f /dev/null"
HUNG_AFTER_S = 60
ON_SERVER = {"tags": {"node": "server1"}, "schedule": "@manually"}
TICKING = {"schedule": "@every 1s", "disabled": True}
DAILY = {"schedule": "@daily", "timezone": "UTC", "starts_at": "2100-01-01T00:00:00Z"}


@dataclasses.dataclass
class Example:
    job: dict
    change: str = ""  # A part of the line that must announce its change. Empty if its behavior must stay.
    probe: Callable | None = None  # Observes it, if a manual run does not show the change.


def shell(command, settings=None, **fields):
    return {**ON_SERVER, "executor": "shell", "executor_config": {"command": command, **(settings or {})}, **fields}


def request(method, url, **settings):
    return {**ON_SERVER, "executor": "http", "executor_config": {"method": method, "url": url, **settings}}


class CheckedUpgrade(ClusterTest):
    maxDiff = None
    login = {}
    is_upgraded = False  # Whether the cluster version has risen.

    def ok(self, method, path, body=None, headers=None):
        response = self.server.call(method, path, body, headers)
        self.assertLess(response.status, 300, f"{method} {path}: {response.text}")
        return response

    def check(self, status, *unchanged_paths):
        stored = [self.server.get(path) for path in unchanged_paths]
        checked = run_dkron("upgrade", "check", "-o", "json", "--api-addr", self.server.address, environment=self.login)
        self.assertEqual((checked.returncode, [self.server.get(path) for path in unchanged_paths]), (status, stored),
                         checked.stdout + checked.stderr)
        self.report = json.loads(checked.stdout)

    def listed(self, kind, text="", effects=("fails", "changes", "may_change")):
        return {name.partition(" ")[0] for entry in self.report for name in entry["names"]
                if entry["kind"] == kind and entry["effect"] in effects and text in entry["change"]}

    def install(self, cluster, *flags):
        for node in reversed(cluster.nodes.values()):
            self.assertEqual(node.stop(), 0)
            node.start_program(CURRENT, *flags)
        cluster.wait_leader()
        self.wait_members(cluster)

    def upgrade(self, cluster):
        self.install(cluster)
        eventually(lambda: all(job.get("nodes") or job["tags"] for job in self.server.get("/v1/jobs")),
                   "the jobs have the new defaults")
        self.is_upgraded = True

    def wait_members(self, cluster):
        eventually(lambda: sum(one["statusText"] == "alive" and "draining" not in one["Tags"]
                               for one in self.server.members().values()) == len(cluster.nodes), "all nodes are there")

    def results(self, name):
        """Runs the job. Returns the result on each node."""
        group = self.ok("POST", f"/v1/jobs/{name}/run?wait=true").headers["X-Dkron-Group"]
        return [(run["success"], run.get("output", "") if run["success"] else "")
                for run in self.server.executions(name) if run["group_id"] == group]


class ChangedDefaults(CheckedUpgrade):
    cluster_class = MixedCluster

    def examples(self):
        web = open_web(self, broken=[500] * 3, accepted=[500] * 3, moved=[(301, {"Location": "/new"})] * 3,
                       answered=[(303, {"Location": "/new"})] * 3)
        url, directory = f"http://127.0.0.1:{web.port}", self.nodes.directory
        (directory / "date").write_text("#!/bin/sh\necho own\n")
        (directory / "date").chmod(0o755)
        nowhere, key = {"tags": {"node": "absent"}}, {"concurrency": "forbid", "concurrency_key": "database"}
        first_attempt_hangs = f"test $DKRON_ATTEMPT -gt 1 || exec {ENDLESS}"
        return {
            "tagless": Example(shell("true", tags=None)),
            "tagged": Example(shell("true", tags={"kind": "worker"})),
            "counted": Example(shell("true", tags={"kind": "worker:1"})),
            "piped": Example(shell("false | cat", {"shell": "true"})),
            "directory": Example(shell("pwd")),
            "zoneless": Example(shell("true", schedule=YEARLY)),
            "passed": Example(shell("true", schedule="@at 2020-01-01T00:00:00Z")),
            "accepted": Example(request("GET", f"{url}/accepted", expectCode="100-599")),
            "answered": Example(request("POST", f"{url}/answered")),
            "cut": Example(shell("true && false"), "each run fails before it starts"),
            "redirected": Example(shell("true > file"), "runs as before, but needs attention"),
            "misspelled": Example(shell("true", {"timout": "5m"}), "runs as before, but needs attention"),
            "cut-env": Example(shell("true", {"env": "A=1,2"}), "runs as before, but needs attention"),
            "headers": Example(request("GET", url, headers="A: b"), "runs as before, but needs attention"),
            "path": Example(shell("date +%Y", {"env": f"PATH={directory}"}), "the PATH of its env"),
            "broken": Example(request("GET", f"{url}/broken"), "status of 400 or above"),
            "moved": Example(request("POST", f"{url}/moved"), "would change the method"),
            "pinned": Example(request("GET", url, tlsRootCAsFile=f"{directory}/missing.pem"), "its TLS files"),
            "night": Example(shell("true", schedule="0 30 2 25-31 3 *", timezone="Europe/Berlin"), "clocks change"),
            "waiting": Example(shell("true", **TICKING, **nowhere), "waits for a node", self.first_outcome),
            "skipping": Example(shell("true", **TICKING, **nowhere, missed_runs={"policy": "skip"}),
                                probe=self.first_outcome),
            "missed": Example(shell(ENDLESS, **TICKING, concurrency="forbid"), "notifies of missed runs",
                              self.notifications),
            "holder": Example(shell(ENDLESS, **key), "follows its concurrency policy", self.second_run),
            "excluded": Example(shell("true", **TICKING, **key), "waits for another job", self.outcome_beside_holder),
            "dated": Example(shell("test -e dated || ! echo $DKRON_SCHEDULED_AT", {"shell": "true"}, **TICKING),
                             "stays owed", self.owes_after_success),
            "ephemeral": Example(shell("test -e ephemeral", **TICKING, ephemeral=True, must_succeed="each"),
                                 "not deleted while it owes", self.exists_after_success),
            "root": Example(shell("true", **TICKING), "whether it includes the steps", self.backfill),
            "step": Example(shell("echo ${DKRON_SCHEDULED_AT:+set}", {"shell": "true"}, parent_job="root"),
                            "time of its pipeline run", self.output_in_pipeline_run),
            "disabled": Example(shell("true", disabled=True), "keeps it disabled", self.is_disabled_after_apply),
            "ending": Example(shell("true", **DAILY, not_on=["ended"]), "calendar runs out", self.calendar_findings),
            "lost": Example(shell(first_attempt_hangs, {"shell": "true"}, tags={"kind": "worker:1"}, retries=1,
                                  prefer_tags={"node": "agent1"}, concurrency="forbid"),
                            "owed instead of retried", self.attempts_after_loss),
            "hung": Example(shell(ENDLESS), "while a run hangs", self.is_hung)}

    def troubles(self, name):
        return self.server.get(f"/v1/jobs/{name}?with_troubles=true")["troubles"]

    def manual_run(self, name):
        return self.results(name), self.server.get(f"/v1/jobs/{name}/next?count=30"), self.troubles(name)

    def while_enabled(self, name, condition):
        self.ok("POST", f"/v1/jobs/{name}/toggle?disabled=false")
        result = eventually(condition, f"a time of {name} has an outcome")
        self.ok("POST", f"/v1/jobs/{name}/toggle?disabled=true")
        self.server.call("POST", f"/v1/jobs/{name}/cancel")
        return result

    def first_outcome(self, name):
        """Of the scheduled times from now on."""
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        rows = self.while_enabled(name, lambda: [row for row in self.server.ledger(name)
                                                 if row["until"] >= since and row["reason"] != "disabled"])
        return rows[-1]["outcome"], rows[-1]["reason"]

    def notifications(self, name):
        def count_skipped():
            return sum(row["count"] for row in self.server.ledger(name) if row["reason"] == "concurrency")

        self.hook.requests.clear()
        skipped = count_skipped()
        self.while_enabled(name, lambda: count_skipped() > skipped)
        if self.is_upgraded:
            self.hook.wait("missed", f'"job": "{name}"')
        wait_queue(self.server)
        return "missed" in self.hook.events(f'"job": "{name}"')

    def start_run(self, name):
        self.server.run(name, wait=False)
        return eventually(lambda: [run for run in self.server.get("/v1/busy") if run["job_name"] == name], "it runs")

    def cancel(self, name):
        self.ok("POST", f"/v1/jobs/{name}/cancel")
        eventually(lambda: len(self.server.finished(name)) == len(self.server.executions(name)), "its runs end")

    def second_run(self, name):
        self.start_run(name)
        status = self.server.call("POST", f"/v1/jobs/{name}/run").status
        self.cancel(name)
        return status

    def outcome_beside_holder(self, name):
        self.start_run("holder")
        outcome = self.first_outcome(name)
        self.cancel("holder")
        return outcome

    def owed(self, name):
        return self.server.get(f"/v1/owed?job={name}")["entries"]

    def fail_and_repair(self, name):
        repaired = self.server.directory / name
        repaired.unlink(missing_ok=True)
        self.ok("POST", f"/v1/jobs/{name}/toggle?disabled=false")
        eventually(lambda: self.owed(name), "a time fails")
        repaired.touch()

    def owes_after_success(self, name):
        self.fail_and_repair(name)
        successes = self.server.get(f"/v1/jobs/{name}")["success_count"]
        return self.while_enabled(name, lambda: self.server.get(f"/v1/jobs/{name}")["success_count"] > successes + 1
                                  and [bool(self.owed(name))])

    def exists_after_success(self, name):
        self.fail_and_repair(name)
        return eventually(lambda: ((job := self.server.call("GET", f"/v1/jobs/{name}")).status == 404
                                   or job.json["success_count"]) and job.status, "a time succeeds")

    def backfill(self, name):
        times = {"from": THREE_DAYS["from"], "to": THREE_DAYS["from"]}
        return self.server.call("POST", f"/v1/jobs/{name}/backfill", times).status

    def output_in_pipeline_run(self, name):
        known = self.server.finished(name)
        runs = self.while_enabled("root", lambda: [run for run in self.server.finished(name) if run not in known])
        return runs[0]["output"]

    def apply(self, verb, job):
        """With the command-line program of the server's release."""
        return subprocess.run([self.server.program, "job", verb, "-", "--api-addr", self.server.address], text=True,
                              input=json.dumps(job), capture_output=True, timeout=DEADLINE_S)

    def is_disabled_after_apply(self, name):
        self.assertEqual(self.apply("apply", {"name": name, **shell("true")}).returncode, 0)
        return self.server.get(f"/v1/jobs/{name}")["disabled"]

    def calendar_findings(self, _):
        def find():
            return [one["code"] for one in self.server.get("/v1/attention")["entries"] if "calendar" in one["code"]]
        return eventually(find, "the calendar needs attention") if self.is_upgraded else find()

    def attempts_after_loss(self, name):
        (first,), agent = self.start_run(name), self.nodes["agent1"]

        def attempts():
            return [run for run in self.server.finished(name) if run["group_id"] == first["group_id"]]

        self.assertEqual((first["node_name"], agent.stop()), (agent.name, 0))
        eventually(lambda: attempts() and self.server.get(f"/v1/jobs/{name}")["status"], "the run ends")
        if not self.is_upgraded:
            eventually(lambda: len(attempts()) == 2, "the attempt is retried")
        agent.start()
        self.wait_members(self.nodes)
        return len(attempts())

    def is_hung(self, name):
        eventually(lambda: time.monotonic() > self.hung_since + HUNG_AFTER_S, "a minute has passed", 2 * HUNG_AFTER_S)
        self.server.run(name, wait=False)
        if self.is_upgraded:
            eventually(lambda: "hung" in self.troubles(name), "the job needs attention", 2 * DEADLINE_S)
        return "hung" in self.troubles(name)

    def save(self, examples):
        for name, example in examples.items():
            self.ok("POST", "/v1/jobs", {"name": name, **example.job})

    def observe(self, examples):
        seen = {name: (example.probe or self.manual_run)(name) for name, example in examples.items()}
        self.save(examples)  # Some were changed or deleted.
        return seen

    @cases.takes(120)
    def test_only_what_the_check_lists_changes(self):
        self.hook = Hook(self)
        self.nodes = self.cluster(servers=1, agents=1, arguments=["--lost-run-timeout=5s", *self.hook.flags])
        self.nodes["server1"].environment["TZ"] = "Asia/Tokyo"
        self.server = self.nodes.start().wait_leader()
        self.wait_members(self.nodes)
        eventually(lambda: self.server.call("PUT", "/v1/pools/unlimited", {}).status == 200, "the pool is saved")
        self.ok("PUT", "/v1/calendars/ended", {"dates": ["2020-01-01"]})
        examples = self.examples()
        self.save(examples)
        self.start_run("hung")
        self.hung_since = time.monotonic()
        before = self.observe(examples)
        # Only a broker would show its change, so it is never run.
        self.server.set_job("message", **ON_SERVER, executor="rabbitmq",
                            executor_config={"url": "amqp://127.0.0.1:1", "queue.name": "q"})
        stored = self.server.get("/v1/jobs")

        self.check(1, "/v1/jobs")
        self.install(self.nodes, HOLD)
        held = self.observe(examples)
        # These come with the program: a removed trouble, a closed leak, and a choice of the command line.
        self.assertEqual(held["broken"], (*before["broken"][:2], []))
        with self.subTest("while the cluster version is held"):
            self.assertEqual({name for name in examples if held[name] != before[name]},
                             {"broken", "pinned", "disabled"})
        self.upgrade(self.nodes)

        rewritten = {job["name"] for job, old in zip(self.server.get("/v1/jobs"), stored, strict=True)
                     if any(job.get(key) != old.get(key) for key in ("nodes", "executor_config", "cluster_timezone"))}
        self.assertEqual((rewritten, self.listed("job", effects=["written"])), ({"tagless", "piped", "zoneless"},) * 2)
        for name in sorted(rewritten):
            compared = self.apply("diff", {"name": name, **examples[name].job})
            self.assertEqual(compared.returncode, 0, compared.stdout + compared.stderr)
        self.ok("PUT", "/v1/pools/unlimited", self.server.get("/v1/pools/unlimited"))
        after = self.observe(examples)
        for name, example in examples.items():
            with self.subTest(name):
                if example.change:
                    self.assertNotEqual(after[name], before[name])
                    self.assertIn(name, self.listed("job", example.change))
                else:
                    self.assertEqual(after[name], before[name])
        for name in self.listed("job", "runs as before"):
            self.assertEqual(after[name][:2], before[name][:2], name)
        self.assertEqual(self.listed("job", effects=["fails"]), {"cut", "broken"})
        self.assertEqual(self.listed("job", "persistent"), {"message"})


class ChangedAccess(CheckedUpgrade):
    cluster_class = SecuredCluster
    login = LOGIN

    def observe(self, tokens):
        """By the kind and the name of what the check would list, and a part of its line."""
        def call(token, method, path, body=None):
            return self.server.call(method, path, body, tokens[token])

        logs = self.server.directory / f"logs-{self.is_upgraded}"
        logged = {**manual_job("logged"), "processors": {"files": {"log_dir": str(logs)}}}
        self.ok("POST", "/v1/jobs", logged)
        self.ok("POST", "/v1/jobs/logged/run?wait=true", {"env": {"WORD": "hunter2"}})
        file, = eventually(lambda: list(logs.glob("*.log")), "the output is written")
        pinned = self.server.get("/v1/jobs/pinned")
        return {
            ("job", "logged", "mode 0750"): (logs.stat().st_mode, file.stat().st_mode),
            ("job", "signed-in", "masked"): "hunter2" in call("readonly", "GET", "/v1/jobs/signed-in").text,
            ("token", "readonly", "variables of runs"):
                "hunter2" in call("readonly", "GET", "/v1/jobs/logged/executions").text,
            ("job", "pinned", "no administrator saves it"):
                (self.results("pinned"), call("operator", "POST", "/v1/jobs", pinned).json.get("is_confined")),
            ("token", "operator", "a directory outside"):
                call("operator", "POST", "/v1/jobs", {**logged, "name": f"new-{self.is_upgraded}".lower()}).status,
            ("token", "default", "no policy by itself"): self.server.call("POST", "/v1/acl/tokens", {}).status,
            ("policy", "team", "without secrets is then refused"):
                self.server.call("PUT", "/v1/acl/policies/team", self.rules).status,
            "the team uses its secrets and processors":
                (call("team", "POST", "/v1/jobs", self.team_job).status, self.results("team-report")),
            "a writer sees credentials": "hunter2" in call("operator", "GET", "/v1/jobs/signed-in").text,
            "the default policy writes": call("default", "POST", "/v1/jobs", manual_job("tagless")).status}

    def test_only_what_the_check_lists_changes(self):
        cluster = self.cluster(servers=1)
        self.server = cluster.servers[0].start()
        cluster.wait_leader()
        self.server.wait_version()
        self.rules = {"job": {"team-*": {"capabilities": ["read", "write"]}}}
        self.ok("PUT", "/v1/acl/policies/team", self.rules)
        self.ok("PUT", "/v1/secrets/password", "correct horse")
        tokens = {name: bearer(self.ok("POST", "/v1/acl/tokens", {"name": name, "policies": [name]}).json["secret"])
                  for name in ("readonly", "operator", "default", "team")}
        self.team_job = {"name": "team-report", **shell("printenv PASSWORD", secrets={"env": {"PASSWORD": "password"}},
                                                        processors={"syslog": {}})}
        url = f"http://127.0.0.1:{open_web(self).port}"
        run_dkron("tls", "ca", "create", f"--dir={cluster.directory}")
        for name, settings in (("signed-in", {"username": "me", "password": "hunter2"}),
                               ("pinned", {"tlsRootCAsFile": f"{cluster.directory}/dkron-ca.pem"})):
            self.ok("POST", "/v1/jobs", {"name": name, **request("GET", url, **settings)})
        before = self.observe(tokens)

        self.check(0, "/v1/jobs", "/v1/acl/policies")
        self.upgrade(cluster)

        after = self.observe(tokens)
        for key in before:
            with self.subTest(key):
                if isinstance(key, str):
                    self.assertEqual(after[key], before[key])
                else:
                    kind, name, change = key
                    self.assertNotEqual(after[key], before[key])
                    self.assertIn(name, self.listed(kind, change))
