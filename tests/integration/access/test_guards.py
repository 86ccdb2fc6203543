"""What a token with few permissions cannot reach or use up, and what the audit log says, on real nodes."""

import json
import os
import pathlib
import socket

import cases
from cluster import ClusterTest
from harness import DEADLINE_S, eventually, run_dkron
from secured import Secured
from test_access import AccessTest, job
from test_access_matrix import field

TEAM = {"job": {"team-*": {"capabilities": ["read", "logs", "run", "toggle", "write"],
                           "executors": ["http", "grpc", "rabbitmq"], "secrets": ["url"]}}}
HOUR = {"from": "2020-01-01T00:00:00Z", "to": "2020-01-01T01:00:00Z"}


def request_job(name, url, **config):
    return job(name, nodes="all", executor="http", executor_config={"url": url, "method": "GET", **config})


class ConfinedJobs(ClusterTest):
    def test_a_team_cannot_use_the_credentials_of_a_node(self):
        nodes = self.cluster(servers=1, agents=1)
        key_file = nodes.directory / "secrets.key"
        key_file.write_text(run_dkron("keygen").stdout)
        nodes["server1"].arguments.append(f"--secrets-key-file={key_file}")
        secured = Secured(nodes)
        server = secured.start()
        admin = secured.admin
        admin.ok(server, "POST", "/v1/acl/policies/team", TEAM)
        team = secured.client(server, policies=["team"])
        certificate, key = secured.certificate(server)
        url = f"https://{server.ip}:8080/health"

        def run(name):
            """The outputs on both nodes, and how many of them succeeded."""
            admin.ok(server, "DELETE", f"/v1/jobs/{name}/executions")
            admin.ok(server, "POST", f"/v1/jobs/{name}/run?wait=true")
            runs = admin.ok(server, "GET", f"/v1/jobs/{name}/executions")
            self.assertEqual(len(runs), 2)
            return [one["output"] for one in runs], sum(one["success"] for one in runs)

        def assert_refused(name):
            for output in run(name)[0]:
                self.assertRegex(output, "^not started: the setting .* a confined token")

        stolen = request_job("team-a", url, tlsRootCAsFile=secured.authority, tlsCertificateFile=certificate,
                             tlsCertificateKeyFile=key)
        self.assertTrue(team.ok(server, "POST", "/v1/jobs", {**stolen, "is_confined": False}).get("is_confined"))
        assert_refused("team-a")
        team.ok(server, "POST", "/v1/restore", [{**stolen, "name": "team-b"}])
        team.ok(server, "POST", "/v1/jobs/team-b/toggle")
        admin.ok(server, "POST", "/v1/restore", admin.ok(server, "GET", "/v1/backup"))
        archive = str(nodes.directory / "state.snap")
        for command in (("save", archive), ("restore", "--yes", archive)):
            done = secured.dkron(admin, "snapshot", *command, f"--api-addr=https://{server.ip}:8080")
            self.assertEqual(done.returncode, 0, done.stderr)
        assert_refused("team-b")

        run_dkron("secret", "set", "url", f"--api-addr=https://{server.ip}:8080",
                  f"--trusted-ca-file={secured.authority}", environment={"DKRON_TOKEN": admin.token},
                  stdin=f"amqps://{server.ip}:1/?certfile={certificate}&keyfile={key}")
        team.ok(server, "POST", "/v1/jobs", job("team-c", executor="rabbitmq", executor_config={"queue.name": "q"},
                                                nodes="all", secrets={"config": {"url": "url"}}))
        assert_refused("team-c")

        message = (field(1, "team-e") + field(3, "@manually") + field(17, "grpc")
                   + field(12, field(1, "role") + field(2, "dkron"))
                   + field(18, field(1, "protoset") + field(2, "/proc/self/environ")))
        self.assertEqual(team.grpc(server, "/types.v1.Dkron/SetJob", field(1, message))[0], "OK")
        assert_refused("team-e")

        team.ok(server, "POST", "/v1/jobs", request_job("team-d", url, tlsRootCAsFile=secured.authority))
        self.assertEqual(run("team-d")[1], 2)
        secured.client(server, policies=["operator"]).ok(server, "POST", "/v1/jobs", {**stolen, "name": "ops"})
        assert_refused("ops")
        self.assertNotIn("is_confined", admin.ok(server, "POST", "/v1/jobs", stolen))
        self.assertEqual(run("team-a")[1], 2)


class Limits(AccessTest):
    def test_trigger_and_import_allow_no_more_than_they_say(self):
        _, admin = self.secured()
        admin.ok("POST", "/v1/jobs", job("a", schedule="@hourly", disabled=True))
        writer = admin.grant("writer", {"job": {"a": {"capabilities": ["write"]}}})
        enabling = {"enable_after": "2020-01-01T00:00:00Z"}
        self.assert_denied(writer.call("POST", "/v1/jobs/a/import", enabling), '"toggle"')
        writer.ok("POST", "/v1/jobs/a/import", {"success_count": 3})
        ci = admin.grant("ci", {"job": {"a": {"capabilities": ["trigger"]}}})
        self.assertEqual(ci.dkron("job", "run", "a", "--wait").returncode, 0)
        self.assertEqual(ci.ok("GET", "/v1/acl/self?job=a")["jobs"], {"a": ["trigger"]})
        self.assert_denied(ci.call("POST", "/v1/jobs/a/dismiss", HOUR), '"run"')
        self.assert_denied(ci.call("POST", "/v1/jobs/a/backfill", HOUR), '"run"')
        self.assert_denied(ci.call("POST", "/v1/jobs/a/executions/1/replay"), '"run"')

    def test_one_token_cannot_use_up_the_streams_or_the_space_for_secrets(self):
        key_file = pathlib.Path(self.cluster(servers=0).directory, "secrets.key")
        key_file.write_text(run_dkron("keygen").stdout)
        _, admin = self.secured(arguments=[f"--secrets-key-file={key_file}"])
        rules = {**TEAM, "path": {"/v1/secrets/*": {"capabilities": ["update"]}}}
        greedy, other = admin.grant("greedy", rules), admin.grant("other", rules)

        def open_stream(caller):
            connection = socket.create_connection((admin.server.ip, 8080), DEADLINE_S)
            self.addCleanup(connection.close)
            connection.sendall(b"GET /v1/events HTTP/1.1\r\nHost: localhost\r\nX-Dkron-Token: %s\r\n\r\n"
                               % caller.token["secret"].encode())
            return int(connection.recv(4096).split()[1])

        self.assertEqual([open_stream(greedy) for _ in range(252)], [200] * 250 + [429] * 2)
        self.assertEqual(open_stream(other), 200)
        statuses = [greedy.call("PUT", f"/v1/secrets/s{i}", b"x" * 65_536).status for i in range(65)]
        self.assertEqual(statuses, [200] * 64 + [409])
        other.ok("PUT", "/v1/secrets/other", b"x" * 65_536)

    def test_the_largest_policies_do_not_stall_the_main_loop(self):
        _, admin = self.secured()
        rules = {"*" + "{a,b}" * 6 + "*a" * 40 + "*" * 390 + str(i): {"capabilities": ["read"]} for i in range(115)}
        names = [f"p{i}" for i in range(4)]
        for name in names:
            admin.ok("POST", f"/v1/acl/policies/{name}", {"job": rules})
        caller = type(admin)(admin.server, admin.ok("POST", "/v1/acl/tokens", {"policies": names}))

        def main_thread_seconds():
            pid = admin.server.process.pid
            fields = pathlib.Path(f"/proc/{pid}/task/{pid}/stat").read_text().rpartition(")")[2].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        before = main_thread_seconds()
        jobs = caller.ok("GET", "/v1/acl/self?" + "&".join(f"job={'a' * 50}-{i}" for i in range(1000)))["jobs"]
        self.assertLess(main_thread_seconds() - before, 0.2)  # With room for a build with sanitizers.
        self.assertEqual((len(jobs), jobs["a" * 50 + "-7"]), (1000, ["read"]))

    def test_causes_reveal_neither_other_jobs_nor_output_without_logs(self):
        _, admin = self.secured()
        for name in ("team-a", "other"):
            admin.ok("POST", "/v1/jobs", job(name, "sh -c 'echo private; exit 3'"))
            admin.ok("POST", f"/v1/jobs/{name}/run?wait=true")
        admin.ok("POST", "/v1/scheduler/pause?by=private")
        reader = admin.grant("reader", {"job": {"team-*": {"capabilities": ["read"]}}})
        attention = reader.ok("GET", "/v1/attention")
        self.assertEqual([entry["cause"] for entry in attention["entries"]], ["no scheduled runs start", "exit code 3"])
        self.assertEqual(attention["counts"]["any"], 1)
        self.assertEqual([run["cause"] for run in reader.ok("GET", "/v1/runs")["runs"]], ["exit code 3"])
        self.assertIn("Job team-a: exit code 3: private", admin.grant("team", TEAM).dkron("status").stdout)

    def test_status_shows_a_team_its_jobs_and_exits_with_2_only_without_a_leader(self):
        cluster, admin = self.secured(servers=2)
        for name in ("team-a", "other"):
            admin.ok("POST", "/v1/jobs", job(name, "false"))
            admin.ok("POST", f"/v1/jobs/{name}/run?wait=true")
        team = admin.grant("team", TEAM)
        for arguments in ((), ("-o", "json")):
            status = team.dkron("status", *arguments)
            self.assertEqual((status.returncode, "Error" in status.stderr), (0, False), status.stderr)
            self.assertEqual(("team-a" in status.stdout, "Job other" in status.stdout), (True, False), status.stdout)
        entries = json.loads(status.stdout)["attention"]["entries"]
        self.assertEqual([entry["job"] for entry in entries], ["team-a"])
        next(server for server in cluster.servers if server is not admin.server).kill()
        eventually(lambda: (status := team.dkron("status")).returncode == 2 and "Issue: " in status.stdout,
                   "the team learns that there is no leader")

    def test_status_tells_a_team_that_its_job_has_no_node(self):
        _, admin = self.secured()
        for name in ("team-a", *(f"other{number}" for number in range(11))):
            admin.ok("POST", "/v1/jobs", {**job(name), "schedule": "@hourly", "tags": {"kind": "absent"}})
        eventually(lambda: "no live node can run 12" in admin.dkron("status").stdout, "the jobs have no node")
        shown = admin.grant("team", TEAM).dkron("status").stdout
        self.assertIn("dkron job status team-a", shown)
        self.assertNotRegex(shown, "other|No jobs need attention")

    def test_status_tells_a_team_that_its_runs_wait_in_a_paused_pool(self):
        _, admin = self.secured()
        team = admin.grant("team", TEAM)
        admin.ok("PUT", "/v1/pools/db", {})
        admin.ok("POST", "/v1/pools/db/pause")
        for name, expected in (("other", "No jobs need attention"), ("team-a", "wait in a paused pool")):
            admin.ok("POST", "/v1/jobs", {**job(name), "pool": "db"})
            admin.ok("POST", f"/v1/jobs/{name}/run")
            shown = team.dkron("status").stdout
            self.assertIn(expected, shown)
            self.assertNotIn("other", shown)

    def test_a_team_is_not_advised_to_resume_the_step_of_another(self):
        _, admin = self.secured()
        admin.ok("POST", "/v1/jobs", {**job("other"), "executor_config": {"command": "false"}})
        admin.ok("POST", "/v1/jobs", {**job("team-a"), "parent_job": "other"})
        admin.ok("POST", "/v1/jobs/other/run")
        team = admin.grant("team", TEAM)
        entry, = eventually(lambda: team.ok("GET", "/v1/attention")["entries"], "its step is blocked")
        self.assertEqual((entry["code"], entry["next_step"]), ("blocked", "Ask the owner of its pipeline"))

    def test_user_input_creates_no_metric_label_and_no_line_of_the_status(self):
        _, admin = self.secured(arguments=["--enable-prometheus"])
        admin.ok("POST", "/v1/jobs", job("a", processors={"made-up": {}}))
        admin.ok("POST", "/v1/jobs/a/run?wait=true")
        metrics = admin.call("GET", "/metrics").text
        self.assertNotIn("made-up", metrics)
        self.assertIn('dkron_processor_failures_total{processor="unknown"} 1', metrics)
        admin.ok("POST", "/v1/scheduler/pause?by=x%0AIssue:%20forged")
        self.assertIn(r"x\nIssue: forged", admin.dkron("status").stdout)


class AuditDetails(AccessTest):
    def test_a_record_says_what_changed(self):
        _, admin = self.secured()

        def recorded(method, path, body=None, is_refused=False):
            self.assertEqual(admin.call(method, path, body).status >= 300, is_refused, path)
            record = admin.ok("GET", "/v1/audit?limit=1")[0]
            return record["result"], record.get("detail")

        jobs = [job("a", "tail -f /dev/null", schedule="0 0 0 1 1 *"), job("b", parent_job="a")]
        self.assertEqual(recorded("POST", "/v1/restore", jobs), ("ok", "stored 2 of 2: a, b"))
        self.assertEqual(len(admin.ok("GET", "/v1/audit?target=b")), 1)
        self.assertEqual(recorded("POST", "/v1/restore", [job("big", "x" * 300_000)], is_refused=True),
                         ("failed", "stored 0 of 1"))
        self.assertEqual(recorded("POST", "/v1/restore", []), ("unchanged", "stored 0 of 0"))
        self.assertEqual(recorded("POST", "/v1/jobs/b/toggle"), ("ok", "disabled"))
        self.assertEqual(recorded("POST", "/v1/jobs/b/toggle?disabled=true"), ("unchanged", "disabled"))
        self.assertEqual(recorded("POST", "/v1/busy/cancel?all=true"), ("unchanged", "runs canceled 0"))
        span = "from 2020-01-01T00:00:00Z to 2020-01-01T01:00:00Z"
        backfill = {**HOUR, "include_dependents": False}
        self.assertEqual(recorded("POST", "/v1/jobs/a/backfill", {**backfill, "dry_run": True}),
                         ("unchanged", "dry run " + span))
        self.assertEqual(recorded("POST", "/v1/jobs/a/dismiss", HOUR), ("unchanged", span))
        self.assertEqual(recorded("POST", "/v1/jobs/a/backfill", backfill), ("ok", span))
        eventually(lambda: admin.ok("GET", "/v1/busy"), "the backfill's run has started")
        self.assertEqual(recorded("POST", "/v1/busy/cancel?all=true"), ("ok", "runs canceled 1: a"))
        admin.call("DELETE", "/v1/members/gone?force=true")
        record = admin.ok("GET", "/v1/audit?limit=1")[0]
        self.assertEqual((record["target"], record["result"], record["detail"]), ("gone", "failed", "forced"))

    def test_a_refused_grpc_save_is_not_described_as_saved(self):
        secured = Secured(self.cluster(servers=1))
        server = secured.start()

        def recorded(name, schedule):
            message = field(1, name) + field(3, schedule) + field(17, "shell")
            secured.admin.grpc(server, "/types.v1.Dkron/SetJob", field(1, message))
            records = eventually(lambda: secured.admin.ok(server, "GET", f"/v1/audit?target={name}"), "it is audited")
            return records[0]["result"], records[0].get("detail")

        self.assertEqual(recorded("good", "@manually"), ("ok", "saved as enabled"))
        self.assertEqual(recorded("bad", "never"), ("failed", None))


if __name__ == "__main__":
    cases.main()
