"""Whatever a release has stored opens whole: its data directory and its snapshot archive, in fixtures/."""

import copy
import json
import shutil
import time
import unittest

import cases
from harness import Server, ServerTest, eventually, parse_time, run_dkron
from managed import WORKER, ManagedTest, succeed
from managed_fixture import ADDRESS, DELETED_JOB, WITNESS, read_credentials, read_runs, start_managed, unpack_node
from releases import CLUSTER_VERSIONS
from secured_server import LOGIN, SecuredServer, bearer
from stored_state import (EXITED_CHILD, EXITED_JOB, FIXTURES, LOST_JOB, NODE_NAME, WAITING_JOB, differences, load,
                          read_pools_and_pipelines, read_restored_state, read_settled_state, read_subjects, unpack)

# A restore writes this output for each run that was open, so its wording is that of the program that restores.
RESTORED_OUTPUTS = {
    "the run was under way when the snapshot was taken, and nobody knows its end":
        "the run was in progress when the snapshot was taken; its result is unknown",
}


class Release010(ServerTest):
    """The tests of a later release derive from this class and set `fixture`."""

    fixture = FIXTURES / "0.1.0"
    server_class = Server
    environment = None
    maxDiff = None

    def setUp(self):
        self.node = self.server_class(name=NODE_NAME)
        self.addCleanup(self.node.close)
        self.data = self.node.directory / "data"

    def dkron(self, *arguments):
        result = run_dkron(*arguments, environment=self.environment)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def assert_state(self, expected, actual):
        self.assertEqual(sorted(actual["jobs"]), sorted(expected["jobs"]))
        expected = copy.deepcopy(expected)
        for name, entry in expected["jobs"].items():
            # Storing the defaults of cluster version 12 gives the current definition a later revision.
            if "revision" in (current := entry["history"][0]):
                revision = actual["jobs"][name]["history"][0]["revision"]
                self.assertGreaterEqual(int(revision), int(current.pop("revision")), name)
            for execution in entry["executions"]:
                if execution.get("lost"):
                    execution["output"] = RESTORED_OUTPUTS.get(execution["output"], execution["output"])
        for recovery in expected["recoveries"]:
            del recovery["text"]  # Generated from the other fields on each read, and free to change its wording.
        self.assertEqual(list(differences(expected, actual)), [])
        for recovery in actual["recoveries"]:
            for fact in (recovery["at"][:19], recovery["way"], recovery["node"], f"index {recovery['kept_index']}",
                         ", ".join(recovery["old_voters"])):
                self.assertIn(fact, recovery["text"])

    def test_the_fixture_has_a_snapshot_a_log_tail_open_runs_and_a_recovery(self):
        unpack(self.fixture, self.node.directory)
        report = json.loads(self.dkron("recover", "inspect", "--data-dir", self.data, "--format=json"))
        self.assertEqual([snapshot["problem"] for snapshot in report["snapshots"]], [""])
        self.assertGreater(report["last_index"], report["applied_index"])
        state = load(self.fixture / "data.json")
        self.assertEqual(len(state["recoveries"]), 1)
        self.assertEqual([(e["success"], e["output"]) for e in state["jobs"][EXITED_JOB]["executions"]],
                         [(True, "before the crash\nafter the crash\n")])
        self.assertEqual([e["lost"] for e in state["jobs"][LOST_JOB]["executions"]], [True])

    def test_a_server_opens_the_data_directory_and_keeps_working(self):
        unpack(self.fixture, self.node.directory)
        expected = load(self.fixture / "data.json")
        self.assert_state(expected, read_settled_state(self.node.start()))
        self.assertEqual(self.node.stop(), 0)
        self.assert_state(expected, read_settled_state(self.node.start()))
        self.node.run("parent")
        self.node.wait_finished("child", len(expected["jobs"]["child"]["executions"]) + 1)

    def test_a_server_rebuilds_its_store_from_the_raft_snapshot_and_the_log(self):
        unpack(self.fixture, self.node.directory)
        shutil.rmtree(self.data / "store/db")
        self.assert_state(load(self.fixture / "data.json"), read_settled_state(self.node.start()))

    def test_the_data_directory_can_be_recovered(self):
        unpack(self.fixture, self.node.directory)
        plan = self.node.directory / "plan.json"
        self.dkron("recover", "plan", self.data, "--force", "--out", plan)
        self.dkron("recover", "apply", "--plan", plan, "--data-dir", self.data)
        state = read_settled_state(self.node.start())
        self.assertEqual(len(state["recoveries"]), 2)
        del state["recoveries"][-1]
        self.assert_state(load(self.fixture / "data.json"), state)

    def test_the_data_directory_can_be_saved_as_an_archive(self):
        source = unpack(self.fixture, self.node.directory / "source")
        archive = self.node.directory / "saved.snapshot"
        self.dkron("snapshot", "save", archive, "--data-dir", source)
        self.check_new_cluster_from(archive)

    def test_the_archive_starts_a_new_cluster(self):
        self.check_new_cluster_from(self.fixture / "archive.snapshot")

    def test_the_archive_is_restored_into_a_running_cluster(self):
        archive = shutil.copy(self.fixture / "archive.snapshot", self.node.directory)
        self.node.start().set_job("replaced")
        self.dkron("snapshot", "restore", archive, "--yes", "--api-addr", self.node.address)
        self.assert_state(load(self.fixture / "archive.json"), read_restored_state(self.node))

    def check_new_cluster_from(self, archive):
        self.dkron("snapshot", "restore", archive, "--as-new-cluster", "--data-dir", self.data,
                   "--paused=false", "--node-name", NODE_NAME)
        self.assert_state(load(self.fixture / "archive.json"), read_restored_state(self.node.start()))


class ReadyServer(SecuredServer):
    """Restoring an archive needs the cluster version at which it was saved."""

    def start(self):
        return super().start().wait_version()


class Release100(Release010):
    fixture = FIXTURES / "1.0.0"
    server_class = ReadyServer
    environment = LOGIN

    def assert_state(self, expected, actual):
        super().assert_state(expected, actual)
        self.assertEqual(list(differences(load(self.fixture / "subjects.json"), read_subjects(self.node))), [])
        statuses = {name: [self.node.call("GET", path, headers=bearer(secret)).status
                           for path in ("/v1/jobs/report", "/v1/acl/tokens")]
                    for name, secret in load(self.fixture / "tokens.json").items()}
        self.assertEqual(statuses, {"management": [200, 200], "reader": [200, 403], "revoked": [401, 401]})

    def test_the_audit_log_is_kept(self):
        expected = load(self.fixture / "audit.json")
        self.assertLessEqual({"ok", "denied"}, {record["result"] for record in expected})
        unpack(self.fixture, self.node.directory)
        oldest = self.node.start().get("/v1/audit?limit=1000")[-len(expected):]
        self.assertEqual(list(differences(expected, oldest)), [])

    def test_a_job_receives_the_stored_secrets(self):
        unpack(self.fixture, self.node.directory)
        self.node.start().run("report")
        self.assertEqual([execution["success"] for execution in self.node.executions("report")], [True])

    def test_a_backfill_in_progress_continues(self):
        unpack(self.fixture, self.node.directory)
        self.node.arguments.append("--tag=kind=backfill")
        self.node.start().wait_backfill("backfill-waiting")
        self.assertEqual(sorted(execution["output"] for execution in self.node.executions("backfill-waiting")),
                         [f"2024-03-0{day}T00:00:00Z\n" for day in (1, 2, 3)])


class Release110(Release100):
    fixture = FIXTURES / "1.1.0"

    def assert_state(self, expected, actual):
        super().assert_state(expected, actual)
        recorded = load(self.fixture / "pools-and-pipelines.json")
        self.assertEqual(list(differences(recorded, read_pools_and_pipelines(self.node))), [])

    def outputs(self, job, count=1):
        return [execution["output"] for execution in self.node.wait_finished(job, count) if execution["success"]]

    def test_open_work_continues(self):
        unpack(self.fixture, self.node.directory)
        self.node.start()
        with self.subTest("a waiting run gets the slot of the run that has exited"):
            self.assertEqual(self.outputs(WAITING_JOB), ["got a slot\n"])
        with self.subTest("a child receives the values that its parent wrote while the server was down"):
            self.assertEqual(self.outputs(EXITED_CHILD), ["kept\n"])
        with self.subTest("a failed pipeline run resumes with the stored values"):
            (self.node.directory / "load.allowed").touch()
            self.dkron("pipeline", "resume", "extract", "--api-addr", self.node.address)
            self.assertEqual(self.outputs("load", 3), ["1200 orders.csv\n"])
            self.assertEqual([execution["success"] for execution in self.node.wait_finished("publish")], [True])
        with self.subTest("a hold stops its job and the job's backfill until it is released"):
            self.assertEqual(self.node.call("POST", "/v1/jobs/held/run").status, 409)
            self.assertEqual(self.node.executions("held"), [])
            self.dkron("job", "release", "held", "--api-addr", self.node.address)
            self.assertEqual(self.node.wait_backfill("held")["succeeded"], 3)


class Release120(Release110):
    fixture = FIXTURES / "1.2.0"


class Release130(Release120):
    fixture = FIXTURES / "1.3.0"


class ManagedRelease110(ManagedTest):
    """The tests of a later release derive from this class and set `folder`."""

    folder = FIXTURES / "1.1.0/managed"
    maxDiff = None

    def setUp(self):
        self.recorded = load(self.folder / "state.json")
        self.managed_cluster = self.cluster(servers=1, agents=1)

    def assert_runs_are_listed(self, server):
        self.assertEqual([(run["job"], run["outcome"]) for run in self.recorded["runs"]],
                         [(DELETED_JOB, "failed"), (DELETED_JOB, "success")])
        self.assertEqual(list(differences(self.recorded["runs"], read_runs(server))), [])

    def assert_agent_works(self, token):
        """A job with a secret needs the CA, the gossip key and the secrets key."""
        self.managed_cluster.wait_working([self.managed_cluster["agent1"].join(token).start()])

    def test_a_server_opens_its_credentials_and_honors_the_join_token(self):
        server = start_managed(self.folder, self.managed_cluster)
        self.assertEqual(list(differences(self.recorded["credentials"], read_credentials(server))), [])
        self.assert_runs_are_listed(server)
        token = (self.folder / "join-token").read_text().strip().replace(ADDRESS, server.ip)
        (listed,) = [one for one in self.recorded["credentials"]["join_tokens"] if one["role"] == "agent"]
        # No join token is valid for longer than a year.
        if parse_time(listed["expires_at"]).timestamp() < time.time():
            self.assert_refused(self.managed_cluster["agent1"], token, "has expired")
            token = server.join_token("--agent", WORKER)
        self.assert_agent_works(token)

    def test_the_recovery_kit_restores_the_archive_as_a_new_cluster(self):
        server = self.managed_cluster.servers[0]
        succeed(server.set_up("init", "--restore", self.folder / "archive.snapshot",
                              "--recovery-kit", self.folder / "recovery-kit"))
        self.managed_cluster.token = self.recorded["token"]
        eventually(server.start().leader, "the server leads")
        self.assertEqual(server.get("/v1/credentials")["keys"], self.recorded["credentials"]["keys"])
        self.assert_runs_are_listed(server)
        self.assert_agent_works(server.join_token("--agent", WORKER))


class ManagedRelease120(ManagedRelease110):
    folder = FIXTURES / "1.2.0/managed"

    def test_a_witness_starts_with_its_credentials_and_votes_without_the_secrets_key(self):
        cluster = self.managed_cluster
        server = start_managed(self.folder, cluster)
        witness = unpack_node(self.folder / "witness.tar.gz", cluster.add(WITNESS, True), server).start()
        cluster.wait_voters({server.name, WITNESS})
        self.assertIs(cluster.wait_leader(), server)
        self.assertRegex(server.cli("node", "list"), rf"(?m)^{WITNESS} .*witness ")
        for node, can_decrypt in ((server, True), (witness, False)):
            self.assertEqual([secret["decryptable"] for secret in node.get("/v1/secrets?consistent=true")],
                             [can_decrypt])


class ManagedRelease130(ManagedRelease120):
    folder = FIXTURES / "1.3.0/managed"


class Releases(unittest.TestCase):
    def test_each_release_has_a_tested_fixture(self):
        tested = {case.fixture.name for case in globals().values()
                  if isinstance(case, type) and issubclass(case, Release010)}
        self.assertEqual(tested, set(CLUSTER_VERSIONS))

    def test_each_managed_folder_is_tested(self):
        tested = {case.folder for case in globals().values()
                  if isinstance(case, type) and issubclass(case, ManagedRelease110)}
        self.assertEqual(tested, set(FIXTURES.glob("*/managed")))


if __name__ == "__main__":
    cases.main()
