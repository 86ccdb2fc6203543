"""Snapshots: the state of a cluster as a file, and back, while it works and while its leader is killed."""

import hashlib
import io
import json
import os
import random
import shutil
import subprocess
import tarfile
import tempfile
import threading
import unittest

import cases
from cluster import ClusterTest
from harness import BINARY, SEED, ServerTest, eventually, run_dkron
from ticking import Ticking


def snapshot(*arguments, deadline_s=60):
    return run_dkron("snapshot", *[str(a) for a in arguments], deadline_s=deadline_s)


def members_of(content):
    with tarfile.open(fileobj=io.BytesIO(content), mode="r:gz") as tar:
        return {m.name: tar.extractfile(m).read() for m in tar.getmembers()}


def archive_of(members):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as tar:
        for name, text in members.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text))
    return content.getvalue()


def names(node):
    return {j["name"] for j in node.get("/v1/jobs")}


class OneServer(ServerTest):
    def started(self, *arguments):
        s = self.server(arguments=arguments)
        s.start()
        s.set_job("a")
        s.set_job("b", parent_job="a")
        s.run("a")
        return s

    def save(self, s, name="one.snapshot"):
        file = s.directory / name
        result = snapshot("save", file, "--api-addr", s.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertRegex(result.stdout, r"^saved and verified .*: index \d+, 2 jobs, \d+ executions?, \d+ bytes\n$")
        return file

    def test_a_snapshot_is_saved_shown_and_verified(self):
        s = self.started()
        file = self.save(s)
        found = json.loads(snapshot("inspect", file, "--jobs", "--format", "json").stdout)
        self.assertEqual(found["meta"]["jobs"], 2)
        self.assertEqual([server["id"] for server in found["meta"]["servers"]], [s.name])
        self.assertEqual([j["name"] for j in found["jobs"]], ["a", "b"])
        text = snapshot("inspect", file, "--jobs").stdout
        self.assertIn("2 jobs, ", text)
        self.assertIn("  b: after a\n", text)
        good = snapshot("verify", file)
        self.assertEqual(good.returncode, 0, good.stderr)
        self.assertIn("is valid: index", good.stdout)
        # The same over HTTP, for other tools.
        content = members_of(s.call("GET", "/v1/snapshot").body)
        self.assertEqual(list(content), ["meta.json", "state.bin", "SHA256SUMS"])
        self.assertEqual(content["SHA256SUMS"].decode(),
                         "".join(f"{hashlib.sha256(content[n]).hexdigest()}  {n}\n" for n in list(content)[:2]))
        self.assertEqual(s.call("HEAD", "/v1/snapshot").body, b"")

    def test_single_jobs_are_taken_from_a_snapshot(self):
        s = self.started()
        file = self.save(s)
        before = s.get("/v1/jobs/b")
        self.assertEqual(s.call("DELETE", "/v1/jobs/b").status, 200)
        jobs = snapshot("jobs", file, "b")
        self.assertEqual([j["name"] for j in json.loads(jobs.stdout)], ["b"])
        (s.directory / "b.json").write_text(jobs.stdout)
        applied = run_dkron("job", "apply", str(s.directory / "b.json"), f"--api-addr={s.address}")
        self.assertEqual(applied.returncode, 0, applied.stderr)
        after = s.get("/v1/jobs/b")
        self.assertEqual([after[m] for m in ("parent_job", "executor_config")],
                         [before[m] for m in ("parent_job", "executor_config")])
        self.assertIn('job "nope" is not in the snapshot', snapshot("jobs", file, "nope").stderr)

    def test_what_is_damaged_or_foreign_is_refused_with_the_reason(self):
        s = self.started()
        file = self.save(s)
        content = file.read_bytes()
        members = members_of(content)
        flipped = bytearray(content)
        flipped[len(flipped) // 2] ^= 0x10
        state = bytearray(members["state.bin"])
        state[-1] ^= 1
        cases = (("a flipped bit", bytes(flipped), "damaged"),
                 ("a cut", content[:len(content) * 2 // 3], "damaged"),
                 ("a missing member", archive_of({k: v for k, v in members.items() if k != "state.bin"}),
                  "the snapshot is damaged: state.bin is missing"),
                 ("missing sums", archive_of({k: v for k, v in members.items() if k != "SHA256SUMS"}),
                  "the snapshot is damaged: SHA256SUMS is missing"),
                 ("another content", archive_of({**members, "state.bin": bytes(state)}), "the snapshot is damaged"),
                 ("a foreign file", b"hello", "not a dkron snapshot"),
                 ("a foreign archive", archive_of({"etc/passwd": b"x"}), "not a dkron snapshot"))
        before = names(s)
        for what, damaged, reason in cases:
            with self.subTest(what):
                file.write_bytes(damaged)
                for command in (("verify", file), ("inspect", file),
                                ("restore", file, "--yes", "--api-addr", s.address)):
                    result = snapshot(*command)
                    self.assertEqual(result.returncode, 1)
                    self.assertIn(reason, result.stderr)
                    self.assertIn(str(file), result.stderr)
                drilled = run_dkron("drill", file)
                self.assertEqual(drilled.returncode, 1)
                self.assertIn(reason, drilled.stdout)
        self.assertEqual(names(s), before)

    def test_an_inconsistent_state_with_valid_checksums_fails_verify_and_a_drill(self):
        file = self.save(self.started())
        members = members_of(file.read_bytes())
        rest, members["state.bin"] = members["state.bin"], b""
        while rest:
            end = 8 + int.from_bytes(rest[:4]) + int.from_bytes(rest[4:8])
            members["state.bin"] += b"" if rest[8:10] == b"u/" else rest[:end]
            rest = rest[end:]
        members["SHA256SUMS"] = "".join(f"{hashlib.sha256(members[name]).hexdigest()}  {name}\n"
                                        for name in ("meta.json", "state.bin")).encode()
        file.write_bytes(archive_of(members))
        self.assertIn("problem: ", snapshot("verify", file).stdout)
        self.assertRegex(run_dkron("drill", file).stdout, "check +FAILED")

    def test_a_restore_asks_keeps_the_present_state_and_ends_who_waits(self):
        s = self.started()
        file = self.save(s)
        s.set_job("late", command="sleep 3")
        s.call("DELETE", "/v1/jobs/b")
        s.set_job("a", command="false")
        refused = snapshot("restore", file, "--api-addr", s.address)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("without a terminal, so nothing was changed. Use --yes to confirm", refused.stderr)
        for line in ("  1 added: b\n", "  1 changed: a\n", "  1 removed: late\n"):
            self.assertIn(line, refused.stdout)
        self.assertEqual(sorted(os.listdir(s.directory)), ["data", "one.snapshot", "rescue"])

        answers = []
        waiter = threading.Thread(target=lambda: answers.append(s.call("POST", "/v1/jobs/late/run?wait=true")))
        waiter.start()
        eventually(lambda: s.get("/v1/busy"), "the run has begun")
        restored = snapshot("restore", file, "--yes", "--api-addr", s.address)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        waiter.join(20)
        self.assertIn("the state was replaced by a snapshot; the run continues", answers[0].text)
        self.assertEqual(names(s), {"a", "b"})
        s.run("a")
        # Its result comes to a job that nobody knows, and is settled all the same.
        eventually(lambda: not s.get("/v1/busy"), "the run of a job that is gone ends")
        s.stop()
        s.start()
        self.assertEqual(names(s), {"a", "b"})
        kept = [f for f in os.listdir(s.directory) if ".before-" in f]
        self.assertEqual(len(kept), 1)
        again = snapshot("restore", s.directory / kept[0], "--yes", "--api-addr", s.address)
        self.assertEqual(again.returncode, 0, again.stderr)
        self.assertEqual(names(s), {"a", "late"})

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_new_cluster_is_started_as_the_owner_of_its_directory(self):
        s = self.started()
        file = s.directory / "one.snapshot"
        self.assertEqual(snapshot("save", file, "--api-addr", s.address).returncode, 0)
        with tempfile.TemporaryDirectory() as data:
            shutil.chown(data, "daemon")
            made = snapshot("restore", file, "--as-new-cluster", "--data-dir", data, "--node-name", "other")
        self.assertIn("start it with: runuser -u daemon -- dkron agent", made.stdout, made.stderr)

    def test_a_new_cluster_begins_with_a_snapshot(self):
        s = self.started()
        s.set_job("every", schedule="@every 1s")
        s.wait_finished("every", 2)
        s.set_job("slow", command="sleep 60")
        s.run("slow", wait=False)
        eventually(lambda: s.get("/v1/busy"), "the run has begun")
        file = s.directory / "one.snapshot"
        self.assertEqual(snapshot("save", file, "--api-addr", s.address).returncode, 0)
        s.wait_finished("every", len(s.finished("every")) + 2)
        s.kill()
        other = self.server(name="other")
        data = other.directory / "data"
        arguments = ("restore", file, "--as-new-cluster", "--paused=false", "--data-dir", data, "--node-name", "other")
        made = snapshot(*arguments)
        self.assertEqual(made.returncode, 0, made.stderr)
        self.assertIn("start it with: dkron agent --server --node-name=other", made.stdout)
        refused = snapshot(*arguments)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("is not empty: a new cluster requires a new or empty data directory", refused.stderr)
        other.start()
        self.assertEqual(names(other), {"a", "b", "every", "slow"})
        self.assertEqual([e.get("lost") for e in other.executions("slow")], [True])
        other.run("a")
        count = len(other.finished("every"))
        other.wait_finished("every", count + 2)
        self.assertIn("restored", {r.get("reason") for r in other.ledger("every")})
        identity = json.loads((data / "identity.json").read_text())
        self.assertNotEqual(identity["cluster_id"], json.loads(
            (s.directory / "data/identity.json").read_text())["cluster_id"])
        other.kill()
        other.start()
        self.assertEqual(names(other), {"a", "b", "every", "slow"})

    def test_a_backup_is_looked_at_beside_the_cluster_without_running_its_jobs(self):
        s = self.server().start()
        s.set_job("every", schedule="@every 1s")
        s.set_job("parent")
        s.set_job("child", parent_job="parent", schedule="")
        file = s.directory / "one.snapshot"
        self.assertEqual(snapshot("save", file, "--api-addr", s.address).returncode, 0)
        other = self.server(name="other")
        made = snapshot("restore", file, "--as-new-cluster", "--disable-jobs", "--data-dir", other.directory / "data",
                        "--node-name", "other")
        self.assertEqual(made.returncode, 0, made.stderr)
        other.start()
        jobs = other.get("/v1/jobs")
        self.assertEqual([(j["name"], j["disabled"]) for j in jobs],
                         [("child", True), ("every", True), ("parent", True)])
        before = other.executions("every")
        s.wait_finished("every", len(s.finished("every")) + 3)  # It goes on there, and only there.
        self.assertEqual(other.executions("every"), before)

    def test_the_leader_saves_snapshots_by_itself_and_keeps_the_newest(self):
        s = self.server(arguments=("--snapshot-interval=500ms", "--snapshot-keep=2", "--enable-prometheus",
                                   "--snapshot-command=echo >> told"))
        s.start()
        s.set_job("a")
        saved = s.directory / "data/snapshots"
        # What a server leaves that is killed while it writes; another one may still be at it.
        saved.mkdir(exist_ok=True)
        left, fresh = saved / "being-written-1", saved / "being-written-2"
        for file in (left, fresh):
            file.write_text("half")
        os.utime(left, (0, 0))
        seen = set()

        def enough():
            seen.update(f for f in os.listdir(saved) if f.endswith(".snapshot")) if saved.exists() else None
            return len(seen) >= 4
        eventually(enough, "four snapshots")
        eventually(lambda: len([f for f in os.listdir(saved) if f.endswith(".snapshot")]) == 2, "two are kept")
        self.assertFalse(left.exists())
        self.assertTrue(fresh.exists())
        fresh.unlink()
        metrics = s.call("GET", "/metrics").text
        self.assertIn("dkron_snapshot_good 1", metrics)
        self.assertRegex(metrics, r"dkron_snapshot_age_seconds [0-9.e-]+\n")
        self.assertIn(".snapshot", (s.directory / "told").read_text())
        s.stop()
        newest = saved / sorted(os.listdir(saved))[-1]
        self.assertEqual(snapshot("verify", newest).returncode, 0)
        # Where nothing can be written the log says so.
        bad = self.server(arguments=("--snapshot-interval=1s", "--snapshot-dir=/proc/nowhere"))
        bad.start()
        bad.wait_log(r"level=warning msg=\"agent: Could not save the automatic snapshot\"")


# Each download of a snapshot is audited, which adds an entry to the log, so the servers could not be compared.
WITHOUT_AUDIT = ["--audit-enabled=false"]


class ThreeServers(ClusterTest):
    def settled_states(self, cluster):
        """The rows of every server, once all hold the same entry of the log."""
        def equal():
            found = [members_of(n.call("GET", "/v1/snapshot?stale").body) for n in cluster.servers]
            indexes = {json.loads(m["meta.json"])["index"] for m in found}
            return found if len(indexes) == 1 else None
        return eventually(equal, "all servers hold the same entry", 30)

    def check_equal(self, cluster):
        states = self.settled_states(cluster)
        self.assertEqual(len({hashlib.sha256(m["state.bin"]).hexdigest() for m in states}), 1)

    def test_a_restore_under_running_jobs_runs_nothing_twice_and_goes_on(self):
        cluster = self.cluster_with_worker(servers=3, arguments=WITHOUT_AUDIT)
        ticking = Ticking(self, cluster, 3)
        ticking.wait_new(3)
        follower = cluster.followers()[0]
        file = cluster.directory / "one.snapshot"
        saved = snapshot("save", file, "--api-addr", follower.address)
        self.assertEqual(saved.returncode, 0, saved.stderr)
        follower.set_job("later")
        follower.call("DELETE", "/v1/jobs/tick2")
        ticking.wait_new(3)
        voters = {n: p["voter"] for n, p in follower.peers().items()}

        restored = snapshot("restore", file, "--yes", "--api-addr", follower.address)
        self.assertEqual(restored.returncode, 0, restored.stderr)
        for name in ticking.names:
            ticking.wait_new(3, name)
        leader = cluster.wait_leader()
        self.assertEqual({n: p["voter"] for n, p in follower.peers().items()}, voters)
        for node in cluster.servers:
            eventually(lambda: names(node) == set(ticking.names), f"the jobs of before on {node.name}")
        for name in ticking.names:
            rows = leader.ledger(name)
            self.assertEqual(len([r for r in rows if r.get("reason") == "restored"]), 1, rows)
            leader.call("POST", f"/v1/jobs/{name}/toggle")
        eventually(lambda: not leader.get("/v1/busy"), "all runs end")
        self.assertEqual([f for f in os.listdir(ticking.files) if f.startswith("DOUBLE")], [])
        self.check_equal(cluster)

        # A server that is left alone cannot say whether it holds everything, but gives what it has.
        for node in cluster.servers:
            if node is not follower:
                node.kill()
        eventually(lambda: "no leader" in snapshot("save", file, "--api-addr", follower.address).stderr,
                   "without a leader no snapshot is taken for complete")
        stale = snapshot("save", file, "--stale", "--api-addr", follower.address)
        self.assertEqual(stale.returncode, 0, stale.stderr)

    def test_a_leader_killed_during_a_restore_leaves_the_old_or_the_new_state_everywhere(self):
        print(f"SEED={SEED}")
        chance = random.Random(SEED)
        cluster = self.cluster(servers=3, arguments=WITHOUT_AUDIT).start()
        leader = cluster.wait_leader()
        for i in range(60):
            leader.set_job(f"old{i}", metadata={"ballast": "x" * 60_000})
        file = cluster.directory / "one.snapshot"
        self.assertEqual(snapshot("save", file, "--api-addr", leader.address).returncode, 0)
        old = names(leader)
        for name in old:
            leader.call("DELETE", f"/v1/jobs/{name}")
        leader.set_job("new")
        interrupted = 0
        for turn in range(3):
            leader = cluster.wait_leader()
            before = names(leader)
            asked = cluster.followers()[0]
            restore = subprocess.Popen([BINARY, "snapshot", "restore", str(file), "--yes", "--api-addr",
                                        asked.address], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            self.addCleanup(restore.stdout.close)
            self.addCleanup(restore.stderr.close)
            restore.stdout.readline()  # It has begun when the difference is shown.
            threading.Event().wait(chance.uniform(0, 0.3) if turn else 0)
            leader.kill()
            interrupted += restore.poll() is None
            if turn == 1:
                restore.kill()  # Nobody goes on with it.
            status = restore.wait(60)
            leader.start()
            found = cluster.wait_leader()
            eventually(lambda: all(names(n) == names(found) for n in cluster.servers), "all have the same jobs")
            now = names(found)
            print(f"status {status}, {len(now)} jobs")
            self.assertIn(now, (before, old))
            if status == 0:
                self.assertEqual(now, old)
            self.check_equal(cluster)
            found.set_job("new")
        self.assertGreater(interrupted, 0)
        result = snapshot("restore", file, "--yes", "--api-addr", cluster.wait_leader().address)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual(names(cluster.wait_leader()), old)
        self.check_equal(cluster)


if __name__ == "__main__":
    cases.main()
