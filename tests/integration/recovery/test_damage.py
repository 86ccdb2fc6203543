"""Servers whose disk has lost something: what is whole goes on, and what is not is told with the way out."""

import gzip
import itertools
import json
import os
import re
import shutil
import threading

import cases
from cluster import ClusterTest, start_together
from harness import ServerTest, eventually, run_dkron, sized


def flip_a_bit(file):
    """The file becomes one of its own, as a bad sector hits one copy only."""
    damaged = bytearray(file.read_bytes())
    damaged[len(damaged) // 2] ^= 1
    file.unlink()
    file.write_bytes(damaged)


def damage_state(data):
    tables = list((data / "store/db").glob("*.sst"))
    assert tables
    for table in tables:
        flip_a_bit(table)


def closed_segments(data):
    return sorted(f for f in (data / "raft").iterdir() if f.name[0].isdigit())


def inspect(data):
    return json.loads(run_dkron("recover", "inspect", "--data-dir", str(data), "--format", "json").stdout)


class OneServer(ServerTest):
    def run_recover(self, s, *arguments):
        result = run_dkron("recover", *map(str, arguments))
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def refused(self, s):
        s.launch()
        self.assertEqual(s.wait_exit(), 1, s.log())
        self.assertIn("The data directory is damaged", s.log())

    def with_snapshot(self):
        """A stopped server whose log begins behind a snapshot of raft."""
        s = self.server().start()
        data = s.directory / "data"
        payload = "x" * 250_000
        names = []
        while not list((data / "raft").glob("snapshot-*.meta")):
            names.append(f"large{len(names):02}")
            s.set_job(names[-1], metadata={"payload": payload})
            self.assertLess(len(names), 100)
        s.set_job("later")
        self.assertEqual(s.stop(), 0)
        return s, data, [*names, "later"]

    def names(self, s):
        return sorted(j["name"] for j in s.get("/v1/jobs"))

    def test_a_damaged_snapshot_of_the_log_costs_nothing(self):
        s, data, names = self.with_snapshot()
        newest = max((f for f in (data / "raft").glob("snapshot-*") if f.suffix != ".meta"),
                     key=lambda f: int(f.name.split("-")[2]))
        flip_a_bit(newest)
        self.refused(s)
        told = self.run_recover(s, "inspect", "--data-dir", data)
        self.assertIn(f"the newest snapshot is damaged: raft/{newest.name}", told)
        plan = s.directory / "plan.json"
        told = self.run_recover(s, "plan", data, "--out", plan)
        self.assertIn("Repairs:       the newest snapshot is damaged", told)
        self.assertRegex(told, r"What will be lost:\n  nothing")
        self.run_recover(s, "apply", "--plan", plan, "--data-dir", data)
        s.start()
        self.assertEqual(self.names(s), names)
        s.run("later")

    def recover(self, s, data, *arguments):
        """By a plan, which it gives."""
        plan = s.directory / "plan.json"
        told = self.run_recover(s, "plan", data, "--out", plan, *arguments)
        self.run_recover(s, "apply", "--plan", plan, "--data-dir", data)
        s.start()
        return told

    def mend(self, s, data, names, *arguments):
        self.refused(s)
        told = self.recover(s, data, *arguments)
        self.assertIn("Repairs: ", told)
        self.assertEqual(self.names(s), names)
        return told

    def what_is_left(self, data):
        """The options with which a plan goes on without entries that were committed; it refuses at first."""
        refused = run_dkron("recover", "plan", str(data))
        self.assertEqual(refused.returncode, 1)
        up_to = re.search(r"accept the loss of those entries with --up-to (\d+)", refused.stderr)
        self.assertTrue(up_to, refused.stderr)
        return "--up-to", up_to[1]

    def begin_anew(self, s, data, names):
        """The way out that inspect tells for a server alone."""
        file = s.directory / "rescued"
        saved = run_dkron("snapshot", "save", str(file), "--data-dir", str(data))
        self.assertEqual(saved.returncode, 0, saved.stderr)
        os.rename(data, s.directory / "damaged")
        made = run_dkron("snapshot", "restore", str(file), "--as-new-cluster", "--data-dir", str(data),
                         "--paused=false", "--node-name", s.name)
        self.assertEqual(made.returncode, 0, made.stderr)
        s.start()
        self.assertEqual(self.names(s), names)

    def test_a_hole_in_the_log_costs_nothing_while_the_state_is_whole(self):
        s = self.server()
        data = s.directory / "data"
        for name in ("a", "b", "c", "d"):
            s.start()
            s.set_job(name)
            self.assertEqual(s.stop(), 0)  # Closes a segment.
        segments = closed_segments(data)
        self.assertGreater(len(segments), 3)
        segments[len(segments) // 2].unlink()
        self.mend(s, data, ["a", "b", "c", "d"])

    def test_damage_of_the_log_costs_what_lies_behind_it(self):
        """After a crash the log alone has the last changes."""
        s = self.server()
        data = s.directory / "data"
        s.start()
        for i in range(6):
            s.set_job(f"job{i}")
        s.kill()
        s.start()  # Closes the segment.
        s.kill()
        segment = max(closed_segments(data), key=lambda f: f.stat().st_size)
        content = segment.read_bytes()
        at = content.index(b"job3")
        segment.write_bytes(content[:at] + b"x" + content[at + 1:])
        self.refused(s)
        left = self.what_is_left(data)
        file = s.directory / "rescued"
        saved = run_dkron("snapshot", "save", str(file), "--data-dir", str(data))
        self.assertIn(" 3 jobs", saved.stdout, saved.stderr)
        self.assertIn("warning: the latest changes may be missing: ", saved.stdout)
        self.mend(s, data, ["job0", "job1", "job2"], *left)

    def after_a_crash(self):
        """A server that was killed; its log alone has the jobs, in a segment that was being written."""
        s = self.server().start()
        for i in range(6):
            s.set_job(f"job{i}")
        data = s.directory / "data"
        mark = data / "raft/committed"
        last = inspect(data)["last_index"]
        eventually(lambda: int(mark.read_text().split()[2]) >= last, "it is noted that they are committed")
        s.kill()
        segment, = (f for f in (data / "raft").glob("open-*") if f.read_bytes().strip(b"\0"))
        return s, data, segment

    def go_on_without(self, s, data):
        """The end of the log is told to be gone, and is given up only when the operator says so."""
        self.refused(s)
        report = inspect(data)
        self.assertGreater(report["missing_up_to"], report["last_index"])
        self.recover(s, data, *self.what_is_left(data))
        return self.names(s)

    def test_an_end_of_the_log_that_is_gone_is_noticed(self):
        s, data, segment = self.after_a_crash()
        segment.unlink()
        self.assertEqual(self.go_on_without(s, data), [])

    def test_an_end_of_the_log_that_became_zeros_is_noticed(self):
        s, data, segment = self.after_a_crash()
        content = segment.read_bytes()
        at = content.index(b"job3") & ~4095
        segment.write_bytes(content[:at] + bytes(len(content) - at))
        self.assertLess(len(self.go_on_without(s, data)), 4)

    def test_a_log_that_was_cut_off_anywhere_is_read_up_to_there(self):
        s, data, segment = self.after_a_crash()
        whole = segment.read_bytes()
        used = len(whole.rstrip(b"\0"))
        for size in (4, 12, used // 3, used // 2):
            with self.subTest(size=size):
                segment.write_bytes(whole[:size])
                self.assertGreater(inspect(data)["missing_up_to"], inspect(data)["last_index"])
        segment.write_bytes(whole[:whole.index(b"job3")])
        self.assertEqual(self.go_on_without(s, data), ["job0", "job1", "job2"])

    def test_a_closed_part_of_the_log_that_was_cut_off_costs_what_lies_behind(self):
        s, data, _ = self.after_a_crash()
        s.start()  # Closes it.
        s.kill()
        segment = max(closed_segments(data), key=lambda f: f.stat().st_size)
        content = segment.read_bytes()
        segment.write_bytes(content[:content.index(b"job3")])
        self.assertEqual(self.go_on_without(s, data), ["job0", "job1", "job2"])

    def test_the_only_server_keeps_a_state_that_is_newer_than_its_log(self):
        s = self.server().start()
        data = s.directory / "data"
        self.assertEqual(s.stop(), 0)
        shutil.copytree(data / "raft", s.directory / "old")
        s.start().set_job("a")
        self.assertEqual(s.stop(), 0)
        shutil.rmtree(data / "raft")
        os.rename(s.directory / "old", data / "raft")
        self.refused(s)
        self.begin_anew(s, data, ["a"])

    def test_a_server_at_work_reports_no_damage(self):
        s = self.server().start()
        done = threading.Event()

        def write():
            for i in itertools.takewhile(lambda _: not done.is_set(), itertools.count()):
                s.set_job(f"job{i % 10}")

        writer = threading.Thread(target=write)
        writer.start()
        try:
            # Each report reads the whole log, which keeps growing.
            for _ in range(sized(8, 30)):
                report = s.get("/v1/recovery/report")
                self.assertEqual((report["missing_up_to"], report["start_problem"]), (0, ""))
        finally:
            done.set()
            writer.join()

    def test_a_damaged_identity_leaves_a_way_out(self):
        s = self.server().start()
        s.set_job("a")
        self.assertEqual(s.stop(), 0)
        data = s.directory / "data"
        (data / "identity.json").write_text("")
        self.refused(s)
        told = run_dkron("recover", "inspect", "--data-dir", str(data)).stdout
        self.assertIn("`dkron snapshot save FILE --data-dir", told)
        self.begin_anew(s, data, ["a"])

    def test_snapshots_that_are_gone_are_told_with_the_way_out(self):
        s, data, names = self.with_snapshot()
        for file in (data / "raft").glob("snapshot-*"):
            file.unlink()
        self.refused(s)
        self.assertFalse(inspect(data)["usable"])
        self.begin_anew(s, data, names)

    def test_a_damaged_state_is_made_anew_from_snapshot_and_log(self):
        s, data, names = self.with_snapshot()
        damage_state(data)
        self.assertIn("the state on disk is damaged", self.mend(s, data, names))


class Survivors(ClusterTest):
    def plan(self, *reports, arguments=()):
        file = self.nodes[0].directory / "plan.json"
        result = run_dkron("recover", "plan", *map(str, reports), "--out", str(file), *arguments)
        self.assertEqual(result.returncode, 0, result.stderr)
        return file, result.stdout

    def apply(self, node, plan):
        result = run_dkron("recover", "apply", "--plan", str(plan), "--data-dir", str(node.directory / "data"))
        self.assertEqual(result.returncode, 0, result.stderr)

    def start(self, servers, *arguments):
        cluster = self.cluster(servers=servers, arguments=arguments).start()
        self.nodes = cluster.servers
        cluster.wait_leader().set_job("a")
        for node in self.nodes:
            eventually(lambda: node.call("GET", "/v1/jobs/a").status == 200, "it has the job")
        return cluster

    def test_a_plan_made_while_the_survivor_ran_holds_after_its_stop(self):
        cluster = self.start(3)
        survivor = cluster.followers()[0]
        for node in self.nodes:
            if node is not survivor:
                node.kill()
        survivor.wait_log(r"no leader: ")
        plan, _ = self.plan(survivor.address.removeprefix("http://"))
        self.assertEqual(survivor.stop(), 0)
        self.apply(survivor, plan)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        self.assertEqual([j["name"] for j in survivor.get("/v1/jobs")], ["a"])

    def test_a_survivor_whose_state_is_damaged_makes_it_anew_from_its_log(self):
        cluster = self.start(5)
        for node in self.nodes:
            self.assertEqual(node.stop(), 0)
        survivors = self.nodes[:2]
        directories = [n.directory / "data" for n in survivors]
        for data in directories:
            self.assertGreater(inspect(data)["applied_index"], 0)
            damage_state(data)
        plan, told = self.plan(*directories)
        self.assertIn("Repairs:       the state on disk is damaged: ", told)
        for node in survivors:
            self.apply(node, plan)
            node.launch()
        for node in survivors:
            node.wait_up()
        cluster.wait_voters({n.name for n in survivors})
        for node in survivors:
            self.assertEqual([j["name"] for j in node.get("/v1/jobs?consistent=true")], ["a"])

    def test_entries_that_nobody_knows_to_be_committed_can_be_dropped(self):
        cluster = self.start(3, "--audit-enabled=false")
        leader = cluster.wait_leader()
        # One entry is in flight at a time, so the new leader's own must not take the job's place.
        eventually(lambda: b'"tenure"' in gzip.decompress(leader.call("GET", "/v1/snapshot").body),
                   "the leadership is recorded")
        for node in cluster.followers():
            node.kill()
        # Written down by the leader alone; nobody was told that it holds.
        doubtful = leader.call("POST", "/v1/jobs", {"name": "doubtful", "schedule": "@manually"}, timeout=30)
        self.assertEqual(doubtful.status, 503)
        leader.kill()
        data = leader.directory / "data"
        _, told = self.plan(data)
        self.assertIn('job "doubtful" created', told)
        plan, told = self.plan(data, arguments=["--drop-uncertain"])
        self.assertRegex(told,
                         r'the entries after index \d+ \(discarded as requested\):\n(.*\n)*.*job "doubtful" created')
        self.apply(leader, plan)
        leader.start()
        leader.wait_log(r"cluster leadership acquired")
        self.assertEqual([j["name"] for j in leader.get("/v1/jobs")], ["a"])


class Copies(ClusterTest):
    def test_old_copies_of_data_directories_are_noticed(self):
        """Copies made one after the other are brought back: two of them elect a leader that lacks what the third has."""
        cluster = self.cluster(servers=3).start()
        for node in cluster.servers:
            self.assertEqual(node.stop(), 0)
            shutil.copytree(node.directory / "data", node.directory / "copy")
            node.start()
            leader = cluster.wait_leader()
            cluster.wait_voters({n.name for n in cluster.servers})
            for i in range(3):
                leader.set_job(f"behind-{node.name}-{i}")
        for node in cluster.servers:
            node.kill()
            shutil.rmtree(node.directory / "data")
            os.rename(node.directory / "copy", node.directory / "data")
        *two, newest = cluster.servers
        start_together(two)
        leader = cluster.wait_leader(two)
        for i in range(3):
            leader.set_job(f"anew{i}")
        newest.launch()
        # Each write shows it, at the latest.
        eventually(lambda: leader.call("POST", "/v1/jobs", {"name": "more", "schedule": "@manually"}).status and
                   not newest.is_running(), "the third stops")
        self.assertIn("this server and the leader have different data", newest.log())
        self.assertTrue(all(n.is_running() for n in two))

    def test_a_server_that_comes_back_alone_shows_what_was_committed(self):
        cluster = self.cluster(servers=3).start()
        leader = cluster.wait_leader()
        for i in range(5):
            leader.set_job(f"job{i}")
        node = cluster.followers()[0]
        eventually(lambda: node.call("GET", "/v1/jobs/job4").status == 200, "it has them all")
        for n in cluster.servers:
            n.kill()
        node.start()
        # Whether the last one was committed its log may not know.
        self.assertLessEqual({f"job{i}" for i in range(4)}, {j["name"] for j in node.get("/v1/jobs")})


if __name__ == "__main__":
    cases.main()
