"""What a release has left owed can be finished: fixtures/*/owed-work, from owed_work_fixture.py."""

import shutil
import subprocess
import unittest

import cases
from backups import build, snapshot
from cluster import ClusterTest
from fencing import wait_fenced
from harness import ROOT, eventually, parse_time
from hooks import Hook, wait_queue
from managed import succeed
from owed_jobs import Work, stamp
from owed_server import day
from owed_work_fixture import (OLD_SERVERS, add_servers, dkron, read_incidents, read_owed, read_owed_work,
                               unpack_owed_work, wait_owed)
from stored_state import FIXTURES, differences, load, without

TWENTY_YEARS_S = 20 * 365 * 86400
# The code and the number of times of each entry, and its state unless that is "owed".
ENTRIES = {
    "failed": [("failed", 1)], "muted": [("failed", 1)], "export": [("failed", 1), ("failed", 1)],
    "poller": [("failed", 3)], "held": [("missed", 3)], "canceled": [("canceled", 1)], "manual": [("missed", 1)],
    "stranded": [("failed", 1)], "dismissed": [("failed", 1)], "marked": [], "repaired": [],
    "stale": [("may_have_run", 1)], "unreported": [("may_have_run", 1)], "unlaunched": [("may_have_run", 1)],
    "requested": [("failed", 1, "requested"), ("failed", 1, "requested")],
    "launched": [("failed", 1, "running"), ("failed", 1, "requested")],
}


def clock_ahead_by(directory, seconds):
    """As clocks.clock_ahead(), with another offset."""
    source, offset = (ROOT / "tests/integration/support/clock_ahead.c").read_text(), "9 * 3600"
    assert source.count(offset) == 1
    library = directory / "clock_ahead.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, "-xc", "-"], input=source.replace(offset, str(seconds)),
                   text=True, check=True)
    return {"LD_PRELOAD": str(library)}


def summarize(entry):
    return (entry["code"], entry["count"], *([] if entry["state"] == "owed" else [entry["state"]]))


def times_of(entry):
    """Of an entry whose times are a second apart."""
    first, last = (int(parse_time(entry[end]).timestamp()) for end in ("first", "last"))
    return [stamp(second) for second in range(first, last + 1)]


class OwedWork130(ClusterTest):
    """The tests of a later release derive from this class and set `folder`."""

    folder = FIXTURES / "1.3.0/owed-work"
    maxDiff = None

    def setUp(self):
        self.recorded = load(self.folder / "state.json")
        self.owed = {job: owed["entries"] for job, owed in self.recorded["work"]["owed"].items()}
        self.hook = Hook(self)
        self.nodes = self.cluster(servers=0)
        self.server = add_servers(self.nodes, self.hook)
        self.backup = unpack_owed_work(self.folder, self.nodes)
        (self.server.directory / "done").touch()

    def start(self):
        eventually(self.server.start().leader, "the server leads")
        eventually(lambda: not any(entry.get("count_is_minimum") for entry in self.entries("unlisted")),
                   "the range is listed, now that its time zone is known")

    def entries(self, job):
        return read_owed(self.server, job)["entries"]

    def done(self):
        return sorted(tuple(line.split(",")) for line in (self.server.directory / "done").read_text().splitlines())

    def assert_kept(self, expected, actual):
        self.assertEqual(list(differences(expected, actual)), [])

    def test_the_fixture_has_every_kind_of_entry(self):
        self.assertEqual({job: list(map(summarize, self.owed[job])) for job in ENTRIES}, ENTRIES)
        self.assertEqual(self.owed["poller"][0]["must_succeed"], "latest")
        self.assertTrue(self.owed["manual"][0]["manual"])
        self.assertTrue(self.owed["stale"][0]["needs_consent"])
        for job in ("counted", "unlisted"):
            self.assertTrue(self.owed[job][-1]["count_is_minimum"], job)
        self.assertEqual({job: [one["action"] for one in owed["closed"]]
                          for job, owed in self.recorded["work"]["owed"].items() if owed["closed"]},
                         {"marked": ["marked"], "repaired": ["marked"], "dismissed": ["dismissed"]})

    def test_the_work_continues(self):
        self.check_work_continues()

    def test_the_work_continues_after_the_store_is_rebuilt_from_the_log(self):
        shutil.rmtree(self.server.directory / "data/store/db")
        self.check_work_continues()

    def test_the_work_continues_twenty_years_later(self):
        for node in self.nodes.servers:
            node.environment.update(clock_ahead_by(self.nodes.directory, TWENTY_YEARS_S))
        self.check_work_continues()

    def check_work_continues(self):
        self.start()
        work = self.recorded["work"]
        self.assert_kept({**work, "owed": without({"unlisted"}, work["owed"])}, read_owed_work(self.server))
        self.assert_kept(self.recorded["incidents"], read_incidents(self.server))
        self.check_the_silence_lasts_until_its_end()
        self.check_the_old_servers_report()
        self.check_the_requests_continue()
        self.check_the_rest_is_finished_once()
        self.check_the_incidents_are_resolved()

    def check_the_silence_lasts_until_its_end(self):
        (silence,) = self.recorded["silences"]
        listed = self.server.get("/v1/silences")
        self.server.set_job("clock")
        self.server.run("clock")
        if listed:
            self.assert_kept([silence], listed)
            self.assertEqual(self.hook.accepted("job/muted"), [])
            dkron(self.server, "notify", "unsilence", silence["id"])
        else:
            self.assertGreater(parse_time(self.server.executions("clock")[0]["started_at"]),
                               parse_time(silence["until"]))
        eventually(lambda: self.hook.accepted("job/muted"), "the muted incident is sent")

    def check_the_old_servers_report(self):
        """One after the other, because together they would elect a leader of their own."""
        for name in OLD_SERVERS:
            old = self.nodes[name].start()
            wait_fenced([old])
            old.wait_log("The cluster has recorded the runs of this server")
        wait_owed(self.server, "unreported", 0)
        self.assertEqual([(run["node_name"], run["success"]) for run in self.server.executions("unreported")],
                         [(OLD_SERVERS[0], True)])
        eventually(lambda: list(map(summarize, self.entries("unlaunched"))) == [("missed", 1)], "the doubt ends")

    def check_the_requests_continue(self):
        self.assertEqual(self.done(), [])
        dkron(self.server, "scheduler", "resume")
        dkron(self.server, "pool", "resume", "database")
        for job in ("launched", "requested"):
            wait_owed(self.server, job, 0)
        self.assertEqual(self.done(), Work.expected(["launched", "requested"], [day(0), day(1)]))

    def check_the_rest_is_finished_once(self):
        expected = self.done() + Work.expected(["failed-step", "send"], [day(0), day(1)])
        for job in ("failed", "muted", "held", "canceled", "unlaunched", "unlisted", "dismissed", "stale"):
            expected += Work.expected([job], [time for entry in self.owed[job] for time in times_of(entry)])
        expected += Work.expected(["poller"], [self.owed["poller"][0]["last"]])
        expected += Work.expected(["counted"], [self.owed["counted"][0]["last"]])
        expected += [*Work.expected(["stranded-step"], [day(0)]), ("held-step", "", "")]

        dkron(self.server, "owed", "finish", "--all", "--include-may-have-run", "--yes")
        eventually(lambda: [entry["job"] for entry in self.server.get("/v1/owed")["entries"]] == ["counted"],
                   "only the merged times are left")
        self.assertEqual(self.done(), sorted(expected))
        dkron(self.server, "owed", "dismiss", "counted")
        self.assertEqual(self.server.get("/v1/owed")["entries"], [])

    def check_the_incidents_are_resolved(self):
        """The receiver gets no second `open` for an incident that it knows."""
        def states(key):
            return [one["state"] for one in self.hook.accepted() if one["key"] == key and one["state"] != "update"]

        opened = [message["key"] for message in self.recorded["messages"]]
        self.assertEqual(len(opened), 2)
        eventually(lambda: all("resolved" in states(key) for key in opened), "the incidents are resolved")
        wait_queue(self.server)
        self.assertEqual([states(key) for key in opened], [["resolved"]] * 2)

    def test_the_archive_starts_a_new_cluster_that_owes_the_same(self):
        self.check_new_cluster_from(self.folder / "archive.snapshot")

    def test_the_backup_starts_a_new_cluster_that_owes_the_same(self):
        succeed(snapshot("verify", self.backup))
        self.check_new_cluster_from(build(self.backup))

    def check_new_cluster_from(self, archive):
        """A restore withdraws the requests, and puts all work in doubt."""
        data = self.server.directory / "data"
        shutil.rmtree(data)
        succeed(snapshot("restore", archive, "--as-new-cluster", "--data-dir", data, "--node-name", self.server.name,
                         "--paused=false"))
        self.start()
        work, restored = self.recorded["work"], read_owed_work(self.server)
        self.assert_kept(without({"owed"}, work), restored)
        for job, owed in without({"unlisted"}, work["owed"]).items():
            entries = [{key: entry[key] for key in ("first", "last", "count")} for entry in owed["entries"]]
            self.assert_kept({job: {**owed, "entries": entries}}, restored["owed"])
        self.assertEqual(sum(entry["count"] for entry in self.entries("unlisted")),
                         sum(len(times_of(entry)) for entry in self.owed["unlisted"]))


class Releases(unittest.TestCase):
    def test_each_recording_is_tested(self):
        tested = {case.folder for case in globals().values()
                  if isinstance(case, type) and issubclass(case, OwedWork130)}
        self.assertEqual(tested, set(FIXTURES.glob("*/owed-work")))


if __name__ == "__main__":
    cases.main()
