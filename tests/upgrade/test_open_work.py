"""The work that a release has left unfinished continues: fixtures/*/open-work, from open_work_fixture.py."""

import shutil
import unittest

import cases
from backups import build, jobs_in, snapshot, wait_uploaded
from cluster import ClusterTest
from harness import Server, eventually
from hooks import Hook, wait_queue
from managed import succeed
from open_work_fixture import (add_nodes, read_history, read_open_work, read_outages, request, unpack_open_work,
                               wait_pipeline)
from stored_state import FIXTURES, differences, load


def read_files(directory):
    return {file.relative_to(directory): file.read_bytes() for file in directory.rglob("*") if file.is_file()}


class OpenWork120(ClusterTest):
    """The tests of a later release derive from this class and set `folder`."""

    folder = FIXTURES / "1.2.0/open-work"
    maxDiff = None

    def setUp(self):
        self.recorded = load(self.folder / "state.json")
        self.hook = Hook(self)
        self.nodes = self.cluster(servers=0)
        self.server, self.witness = add_nodes(self.nodes, self.hook)
        self.backup = unpack_open_work(self.folder, self.nodes)

    def assert_kept(self, part, actual):
        self.assertEqual(list(differences(self.recorded[part], actual)), [])

    def outputs(self, job):
        return [(run["node_name"], run["success"], run.get("output", "")) for run in self.server.wait_finished(job)]

    def test_the_work_continues(self):
        self.check_work_continues()

    def test_the_work_continues_after_the_stores_are_rebuilt_from_the_logs(self):
        for node in self.nodes.servers:
            shutil.rmtree(node.directory / "data/store/db")
        self.check_work_continues()

    def check_work_continues(self):
        self.assertIs(self.nodes.start().wait_leader(), self.server)
        for node in (self.server, self.witness):
            node.get("/v1/jobs?consistent=true")
            self.assert_kept("history", read_history(node))
        self.assert_kept("open", read_open_work(self.server))
        self.check_alerts_are_delivered()
        self.check_the_downtime_is_the_next_outage()
        self.check_the_deadline_is_missed_once()
        self.check_the_waiting_time_runs()
        self.check_the_pipeline_run_finishes()
        wait_queue(self.server)
        self.assertCountEqual([message["news"] for message in self.hook.accepted()],
                              ["failure", "deadline_at_risk", "deadline_missed"])

    def check_alerts_are_delivered(self):
        alerts = self.recorded["alerts"]
        self.assertCountEqual([message["news"] for message in alerts.values()], ["failure", "deadline_at_risk"])
        eventually(lambda: alerts.keys() <= {received.id for received in self.hook.requests[:]}, "the alerts arrive")
        self.assert_kept("alerts", {received.id: received.message for received in self.hook.requests[:]})

    def check_the_downtime_is_the_next_outage(self):
        recorded, downtime = eventually(lambda: (found := read_outages(self.server))[1:] and found, "another outage")
        self.assertEqual((recorded["code"], downtime["code"]), ("quorum_lost", "stopped"))

    def check_the_deadline_is_missed_once(self):
        """The edit moves the open deadline into the past, unless the date has already done that."""
        request(self.server, "POST", "/v1/jobs", {**self.server.get("/v1/jobs/report"), "finish_by": "1s"})
        (deadline,) = self.recorded["open"]["deadlines"]
        self.assertIn(deadline["scheduled_at"][:10], self.hook.wait("deadline_missed")["output"])

    def check_the_waiting_time_runs(self):
        (waiting,) = self.recorded["open"]["waiting_times"]
        (self.server.directory / "export.allowed").touch()
        request(self.server, "POST", "/v1/jobs/export/pipeline-runs/latest/resume", {})
        self.assertEqual(self.outputs("report"), [(self.server.name, True, "")])
        eventually(lambda: [row["status"] for row in self.server.get("/v1/jobs/report/deadlines")]
                   == ["late"], "the deadline is decided")
        self.assertEqual(self.server.executions("summary"), [])
        request(self.server, "POST", "/v1/scheduler/resume")
        self.assertEqual(self.outputs("summary"), [(self.server.name, True, waiting["scheduled_at"] + "\n")])

    def check_the_pipeline_run_finishes(self):
        self.assertEqual(self.server.executions("after-pool"), [])
        request(self.server, "POST", "/v1/pools/database/resume")
        self.assertEqual(self.outputs("after-pool"), [(self.server.name, True, "7\n")])
        wait_pipeline(self.server, "pooled", "success")

    def test_the_backup_continues_without_a_gap_or_a_changed_file(self):
        recorded_files, recorded_jobs = read_files(self.backup), jobs_in(build(self.backup))
        self.nodes.start()
        self.server.set_job("after-upgrade")
        self.assertEqual([one["first_index"] for one in wait_uploaded(self.server)],
                         [self.recorded["first_backup_index"]])
        self.assertEqual(self.server.stop(), 0)
        files = read_files(self.backup)
        self.assertEqual([name for name, content in recorded_files.items() if files.get(name) != content], [])
        succeed(snapshot("verify", self.backup))
        self.assertEqual(jobs_in(build(self.backup)), recorded_jobs - {"marker"} | {"after-upgrade"})

    def test_the_backup_starts_a_new_cluster_with_the_outage_and_the_pipeline_runs(self):
        restored = Server()
        self.addCleanup(restored.close)
        succeed(snapshot("restore", build(self.backup), "--as-new-cluster", "--data-dir", restored.directory / "data",
                         "--paused=false", "--node-name", restored.name))
        self.assert_kept("history", read_history(restored.start()))


class OpenWork130(OpenWork120):
    folder = FIXTURES / "1.3.0/open-work"


class Releases(unittest.TestCase):
    def test_each_recording_is_tested(self):
        tested = {case.folder for case in globals().values()
                  if isinstance(case, type) and issubclass(case, OpenWork120)}
        self.assertEqual(tested, set(FIXTURES.glob("*/open-work")))


if __name__ == "__main__":
    cases.main()
