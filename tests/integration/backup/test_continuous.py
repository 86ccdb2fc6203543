"""Continuous backup with real processes. With RECORD_CHAIN=DIRECTORY, the first test saves its backup as a fixture."""

import datetime
import json
import os
import pathlib
import shutil
import socket
import tarfile

import cases
from backups import back_up, build, changes, findings, jobs_in, ranges, snapshot, wait_uploaded
from cluster import ClusterTest
from harness import DEADLINE_S, ServerTest, eventually, run_dkron, soon
from managed import ManagedCluster, succeed
from sites import Sites, cli

CHAINS = pathlib.Path(__file__).parent / "chains"


def rows_in(file):
    with tarfile.open(file) as tar:
        return tar.extractfile("state.bin").read()


def use_pools_and_pipelines(server):
    """Adds entries for a pool, holds, a resumed pipeline run with values, and a backfill that waits for a slot."""
    def request(method, path, body=None):
        answer = server.call(method, path, body)
        assert answer.status < 300, f"{method} {path}: {answer.text}"

    def add(name, command, **fields):
        server.set_job(name, executor_config={"shell": "true", "command": command}, **fields)

    request("PUT", "/v1/pools/single", {"max_running": 1})
    # The path is relative to the job directory, so that a recorded chain holds no path of the machine.
    add("blocker", "until test -e ../gate; do sleep 0.1; done", pool="single")
    add("extract", 'echo rows=7 >> "$DKRON_OUTPUT"', schedule="@daily", timezone="UTC", disabled=True, pool="single")
    add("load", 'test "$DKRON_VALUE_rows" = 7', parent_job="extract", concurrency="queue")
    request("PUT", "/v1/jobs/load/hold", {"reason": "migration"})
    server.run("extract")
    eventually(lambda: any(row["reason"] == "held" for row in server.ledger("load")), "the step is skipped")
    request("DELETE", "/v1/jobs/load/hold")
    request("POST", "/v1/jobs/extract/pipeline-runs/latest/resume", {})
    server.wait_finished("load")

    server.run("blocker", wait=False)
    days = {"from": "2024-03-01T00:00:00Z", "to": "2024-03-02T00:00:00Z", "include_dependents": True}
    request("POST", "/v1/jobs/extract/backfill", days)
    eventually(lambda: any(run["job_name"] == "extract" for run in server.get("/v1/waiting")), "the backfill waits")
    request("PUT", "/v1/jobs/extract/hold", {"reason": "migration"})
    (server.directory / "gate").touch()
    server.run("blocker")
    request("DELETE", "/v1/jobs/extract/hold")
    eventually(lambda: server.get("/v1/jobs/extract/backfill")["succeeded"] == 2, "the backfill succeeds")
    request("PUT", "/v1/jobs/blocker/hold", {"reason": "not needed"})


def use_owed_work_and_alerts(server):
    """Adds entries for owed times that are marked, dismissed and finished, a destination and a silence."""
    server.set_job("owing", "test -e ../repaired", schedule="@daily", timezone="UTC", starts_at="2100-01-01T00:00:00Z")
    server.cli("job", "backfill", "owing", "--from=2024-03-01", "--to=2024-03-04")
    eventually(lambda: server.get("/v1/jobs/owing/backfill")["failed"] == 4, "the backfill fails")
    server.cli("owed", "mark", "owing", "2024-03-01", "--reason=done manually")
    server.cli("owed", "dismiss", "owing", "--until=2024-03-02", "--reason=a holiday")
    (server.directory / "repaired").touch()
    server.cli("owed", "finish", "owing", "--until=2024-03-03", "--wait")
    server.cli("notify", "silence", "owing", "--for=1h", "--reason=maintenance")
    answer = server.call("PUT", "/v1/destinations/ops", {"url": "http://alerts.test/ops", "disabled": True})
    assert answer.status < 300, answer.text


class Managed(ClusterTest):
    cluster_class = ManagedCluster

    def test_a_mistake_is_found_and_undone_and_a_new_cluster_is_restored(self):
        cluster = self.cluster(servers=1)
        s = cluster["server1"]
        location = back_up(cluster, s)
        s.arguments.append("--executors-allow=shell")
        cluster.create(3600)
        eventually(lambda: ranges(s), "a base")
        kit, saved = cluster.directory / "kit", location / "expected.snapshot"
        succeed(run_dkron("recovery-kit", "save", kit, "--config", s.config_dir / "dkron.yml",
                          environment=s.environment))
        s.cli("secret", "set", "password", stdin="correct horse")
        s.cli("calendar", "set", "holidays", "-", stdin='{"dates": ["2030-01-01"]}')
        s.cli("acl", "token", "create", "--name=ci", "--policy=readonly")
        s.join_token("--agent")
        s.set_job("report")
        s.set_job("child", parent_job="report")
        s.run("report")
        s.wait_finished("child")
        s.call("POST", "/v1/jobs/child/toggle")
        self.assertNotEqual(s.call("DELETE", "/v1/jobs/report").status, 200)
        before = datetime.datetime.now(datetime.timezone.utc).isoformat()
        s.call("DELETE", "/v1/jobs/child")
        wait_uploaded(s)

        (mistake,) = changes(location, '--match="child" deleted')
        self.assertNotIn("child", jobs_in(build(location, "--until", mistake["time"])))
        self.assertIn("child", jobs_in(build(location, "--until", before)))
        s.cli("snapshot", "restore", build(location, "--until", mistake["index"] - 1), "--yes")
        self.assertEqual(len(s.executions("child")), 1)
        # After the restore, whose entries contain all rows and would hide a wrong replay of earlier entries.
        use_pools_and_pipelines(s)
        use_owed_work_and_alerts(s)
        s.cli("snapshot", "save", saved)
        self.assertEqual(s.stop(), 0)

        log = changes(location)
        self.assertEqual([change for change in log if " from 127." not in change["who"]], [])
        for text in ("secret", "calendar", "token", "join token", "state replaced"):
            self.assertTrue(any(change["what"].startswith(text) for change in log), text)
        self.assertNotRegex(str(log), 'correct horse|"report" deleted')
        self.assertEqual(changes(location, "--limit=1"), log[-1:])
        self.assertEqual(changes(location, "--since", mistake["index"], "--until", mistake["index"]), [mistake])
        self.assertEqual({file.stat().st_mode & 0o777 for file in location.glob("continuous/*/*")}, {0o600})
        self.assertIn("decrypts all", succeed(snapshot("verify", location, "--secrets-key-file", kit)))
        self.assertEqual(rows_in(build(location)), rows_in(saved))
        if "RECORD_CHAIN" in os.environ:
            shutil.copytree(location, os.environ["RECORD_CHAIN"], ignore=shutil.ignore_patterns("dkron-*"))

        new = cluster.add("new1", True)
        succeed(new.set_up("init", "--restore", build(location), "--recovery-kit", kit, "--paused=false"))
        back_up(cluster, new)
        new.start()
        eventually(lambda: new.leader() and ranges(new), "a base of the new cluster")
        self.assertTrue(new.get("/v1/jobs/child")["disabled"])
        self.assertIn("--timeline", snapshot("build", location, saved).stderr)


class OneServer(ServerTest):
    def test_the_chains_of_all_releases_replay_to_the_same_rows(self):
        file = self.server().directory / "built.snapshot"
        for chain in CHAINS.iterdir():
            succeed(snapshot("verify", chain))
            succeed(snapshot("build", chain, file))
            self.assertEqual(rows_in(file), rows_in(chain / "expected.snapshot"))
            self.assertIn("--until must be", snapshot("build", chain, file, "--until=noon").stderr)
            self.assertIn("backup ends with index", snapshot("log", chain).stderr)
            self.assertIn("later than --until", snapshot("log", chain, "--since=9", "--until=8").stderr)
        file.write_text("notes")
        self.assertIn("is not a snapshot", snapshot("build", chain, file).stderr)

    def test_a_crash_leaves_no_gap_and_a_restart_during_an_outage_reports_one(self):
        s = self.server(arguments=["--enable-prometheus"])
        location = back_up(s)
        s.start()
        eventually(lambda: ranges(s), "a base")
        s.set_job("before-crash")
        s.kill()
        s.start()
        self.assertEqual(len(eventually(lambda: ranges(s), "a listing")), 1)
        self.assertNotIn("backup_off", findings(s))

        aside = location.rename(s.directory / "aside")
        location.touch()
        s.set_job("in-gap")
        eventually(lambda: "continuous_backup_failing" in findings(s), "the finding")
        self.assertRegex(s.call("GET", "/metrics").text, r"\ndkron_backup_lag_seconds [1-9]")
        s.stop()
        location.unlink()
        aside.rename(location)
        s.start()
        eventually(lambda: "backup_gap" in findings(s), "the gap")
        self.assertRegex(succeed(snapshot("list", location)), r"restorable.*\n.* gap .*\n.*restorable")
        self.assertEqual(jobs_in(build(location, "--until", ranges(s)[0]["last_index"])), {"before-crash"})
        self.assertEqual(jobs_in(build(location)), {"before-crash", "in-gap"})

    def test_old_chains_expire(self):
        s = self.server(arguments=["--snapshot-continuous", "--snapshot-retention=10s"]).start()
        first = eventually(lambda: ranges(s), "a base")[0]["first_index"]
        s.set_job("report")
        eventually(lambda: ranges(s)[0]["first_index"] > first, "the first chain is deleted")
        self.assertIn("backup_only_local", findings(s))
        s.stop()
        succeed(snapshot("verify", s.directory / "data/snapshots"))

    def test_a_damaged_base_does_not_replace_the_chain_before_it(self):
        s = self.server(arguments=["--snapshot-retention=10s"])
        location = back_up(s)
        s.start()
        eventually(lambda: ranges(s), "a base")
        s.set_job("report")
        bases = eventually(lambda: (found := sorted(location.glob("continuous/*/*.base")))[1:] and found, "another")
        bases[1].write_bytes(bases[1].read_bytes()[:-1])
        eventually(lambda: bases[1].name in str(s.get("/v1/cluster/health")["issues"]), "the finding")
        self.assertTrue(bases[0].exists())
        self.assertRegex(run_dkron("drill", location).stdout, f"history +FAILED .*{bases[1].name}")
        bases[1].unlink()
        eventually(lambda: "continuous_backup_failing" not in findings(s), "the finding ends")

    def test_a_backup_that_disappears_is_reported_and_starts_again(self):
        s = self.server()
        location = back_up(s)
        s.start()
        (lost,) = wait_uploaded(s)
        location.rename(s.directory / "aside")
        s.set_job("report")
        eventually(lambda: "backup_gap" in findings(s), "the finding")
        s.wait_log("backup has disappeared")
        self.assertGreater(eventually(lambda: ranges(s), "a new base")[0]["first_index"], lost["first_index"])
        self.assertIn("backup_gap", findings(s))
        s.stop()
        self.assertEqual(jobs_in(build(location)), {"report"})

    def test_a_store_that_hangs_holds_up_nothing(self):
        s = self.server(arguments=["--snapshot-continuous", "--snapshot-dir=s3://backups/prod"])
        store = self.enterContext(socket.create_server((s.ip, 9000)))
        store.settimeout(DEADLINE_S)
        s.environment = {"AWS_ENDPOINT_URL_S3": f"http://{s.ip}:9000", "AWS_ACCESS_KEY_ID": "a", "no_proxy": "*",
                         "AWS_SECRET_ACCESS_KEY": "b", "AWS_EC2_METADATA_DISABLED": "true"}
        s.start()
        self.enterContext(store.accept()[0])
        s.set_job("report")
        s.run("report")
        self.assertEqual(s.stop(), 0)

    def test_nothing_that_may_have_run_starts_again(self):
        s = self.server()
        location, marks, gate = back_up(s), s.directory / "marks", s.directory / "gate"
        s.start()
        eventually(lambda: ranges(s), "a base")

        def add(name, then="true", **fields):
            s.set_job(name, executor_config={
                "shell": "true", "command": f"echo {name} $DKRON_SCHEDULED_AT >> {marks}; {then}"}, **fields)

        add("once", schedule=soon(5))
        add("tick", schedule="@every 1s", missed_runs={"policy": "all", "window": "1h"})
        add("queued", f"until test -e {gate}; do sleep 0.1; done", schedule="@every 1s", concurrency="queue")
        add("retried", "false", retries=1, retry={"delay": "3s"})
        add("parent")
        add("child", parent_job="parent")
        eventually(lambda: any(row.get("reason") == "queued" for row in s.ledger("queued")), "a queued run")
        s.run("retried", wait=False)
        s.wait_finished("retried")
        s.run("parent")
        gate.touch()
        for name, count in {"once": 1, "child": 1, "retried": 2, "queued": 2}.items():
            s.wait_finished(name, count)
        wait_uploaded(s)

        # At this index, the parent has finished and its child has not started.
        index = changes(location, '--match="parent" run')[0]["index"]
        while b"\x05child" not in self.follow_ups(file := build(location, "--until", index)):
            index += 1
        succeed(snapshot("restore", file, "--yes", "--api-addr", s.address))
        for name in ("tick", "queued"):
            s.wait_finished(name, len(s.finished(name)) + 4)
        lines = marks.read_text().splitlines()
        self.assertEqual([line.split()[0] for line in lines if lines.count(line) > 1], ["retried"] * 2)
        self.assertTrue(any(row.get("may_have_run") for row in s.ledger("tick")))

    @staticmethod
    def follow_ups(file):
        rows, found = rows_in(file), b""
        while rows:
            end = 8 + int.from_bytes(rows[:4]) + int.from_bytes(rows[4:8])
            found += rows[:end] if rows[8:10] == b"f/" else b""
            rows = rows[end:]
        return found


class ThreeServers(ClusterTest):
    def test_a_failover_continues_the_chain_and_a_recovery_starts_a_timeline(self):
        cluster = self.cluster()
        location = back_up(cluster, *cluster.servers)
        old, follower = cluster.start().wait_leader(), cluster.followers()[0]
        eventually(lambda: ranges(follower), "a follower shows the range")
        follower.set_job("first")
        old.kill()
        leader = cluster.wait_successor(old)
        (follower,) = cluster.followers()
        self.assertEqual(len(wait_uploaded(follower)), 1)
        succeed(snapshot("restore", build(location), "--yes", "--api-addr", follower.address))
        wait_uploaded(follower)
        self.assertEqual([change for change in changes(location) if "127." not in change["who"]], [])
        self.assertEqual(len(list(location.glob("continuous/*/*.base"))), 1)

        leader.kill()
        follower.kill()
        peers = [{"id": follower.name, "address": follower.rpc}]
        (follower.directory / "data/raft/peers.json").write_text(json.dumps(peers))
        follower.start()
        eventually(lambda: follower.leader() and ranges(follower), "a base of the new epoch")
        follower.set_job("second")
        wait_uploaded(follower)
        earlier, later = json.loads(succeed(snapshot("list", location, "--format=json")))
        self.assertEqual(jobs_in(build(location)), {"first", "second"})
        self.assertEqual(jobs_in(build(location, "--timeline", earlier["timeline"])), {"first"})
        self.assertRegex(succeed(snapshot("log", location, "--since=1h")),
                         f'\n{earlier["timeline"]} .*"first"(?s:.*)\n{later["timeline"]} .*"second"')
        self.assertEqual(changes(location, '--match="first"', "--timeline", later["timeline"]), [])
        succeed(snapshot("verify", location))
        (base,) = location.glob(f"continuous/{earlier['timeline']}/*.base")
        base.write_text("damaged")
        verified = snapshot("verify", location)
        self.assertEqual(verified.returncode, 1)
        self.assertIn(base.name, verified.stderr)
        self.assertRegex(run_dkron("drill", location).stdout, f"history +FAILED .*{base.name}")
        succeed(snapshot("verify", location, "--timeline", later["timeline"]))


class TwoRegions(ClusterTest):
    cluster_class = Sites

    def test_standbys_that_lack_the_setting_or_the_secrets_key(self):
        cluster = self.cluster(west=3, agents=False)
        east, keyless, *others = cluster.servers
        back_up(cluster, east, keyless)
        key = cluster.directory / "key"
        key.touch(0o600)
        key.write_text(run_dkron("keygen").stdout)
        for server in (east, *others):
            server.arguments.append(f"--secrets-key-file={key}")
        cluster.start()
        cli(east, "secret", "set", "password", stdin="a long password")

        def lacking(server):
            return [(finding["code"], finding["node"]) for finding in server.get("/v1/cluster/health")["findings"]
                    if "lacks snapshot-continuous" in finding["cause"]]

        eventually(lambda: lacking(east) == [("backup_off", server.name) for server in others], "the warnings")
        eventually(lambda: "secrets_undecryptable" in findings(east), "the key is missed")
        west = cluster.switch_to("west")
        self.assertNotIn("leadership acquired", keyless.log())
        eventually(lambda: lacking(west) == [("continuous_backup_failing", west.name)], "the failure")


if __name__ == "__main__":
    cases.main()
