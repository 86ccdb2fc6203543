"""No command ignores an argument or a flag, and destructive commands name their target."""

import pathlib
import tempfile
import time

import cases
from cluster import ClusterTest
from harness import eventually, run_dkron


class Arguments(ClusterTest):
    def start_and_save(self):
        server = self.cluster(servers=1).start()["server1"]
        eventually(lambda: server.get("/v1/cluster/version")["cluster_version"] >= 3, "restores are supported")
        file = server.directory / "saved.snap"
        self.assertEqual(run_dkron("snapshot", "save", str(file), "--api-addr", server.address).returncode, 0)
        return server, file

    def assert_refused(self, result, message):
        self.assertEqual((result.returncode, result.stdout), (1, ""), result.stderr)
        self.assertIn(message, result.stderr)

    def test_what_would_be_ignored_is_refused(self):
        server, file = self.start_and_save()
        server.set_job("kept")
        data = str(server.directory / "other")
        restore = ("snapshot", "restore", str(file), "--yes")
        for arguments, message in (
            ((*restore, "--data-dir", data), "--data-dir requires --as-new-cluster"),
            ((*restore, "--disable-jobs", "--as-new-cluster=false"), "--disable-jobs requires --as-new-cluster"),
            ((*restore, "--as-new-cluster"), "--api-addr cannot be used with --as-new-cluster"),
            (("snapshot", "save", str(file), "--data-dir", data), "--api-addr cannot be used with --data-dir"),
            (("recover", "inspect", "--data-dir", data), "--data-dir cannot be used with --api-addr"),
            (("job", "cancel", "--all", "--where", "owner=ops"), "--all cannot be used with --where"),
            (("job", "list", "kept"), 'unexpected argument "kept"'),
            (("job", "get", "kept", "more"), 'unexpected argument "more"'),
            (("keys", "list", "--format", "xml"), "--format must be table, json or yaml"),
        ):
            with self.subTest(arguments=arguments):
                self.assert_refused(run_dkron(*arguments, "--api-addr", server.address), message)
        self.assert_refused(server.dkron("leave", "s5"), "use --node NAME")
        self.assertEqual(server.get("/v1/jobs/kept")["name"], "kept")

    def test_a_boolean_flag_takes_any_spelling_and_warns_of_a_value_after_a_space(self):
        with tempfile.TemporaryDirectory() as directory:
            config = pathlib.Path(directory, "dkron.yml")
            config.write_text("advertise-addr: 127.0.0.1\n")

            def check(*arguments):
                result = run_dkron("agent", f"--config={config}", f"--data-dir={directory}", "--check-config=True",
                                   *arguments)
                self.assertEqual(result.returncode, 0, result.stderr)
                return result

            self.assertEqual(check("--server=Yes").stdout, check("--server").stdout)
            self.assertIn('warning: --server is on, because "false" after a space is not its value. '
                          "To turn it off, write --server=false", check("--server", "false").stderr)
            for arguments in (("--server", "true"), ("--server=off",), ("--datacenter", "--server", "no")):
                self.assertNotIn("is on", check(*arguments).stderr)
        self.assert_refused(run_dkron("demo", "--empty", "No"), "write --empty=No")

    def test_help_topics_and_config_are_not_ignored(self):
        self.assert_refused(run_dkron("help", "raft", "nope"), 'unknown command "nope" for "dkron raft"')
        self.assert_refused(run_dkron("help", "nope"), "Unknown help topic")
        result = run_dkron("keygen", "--config", "dkron.yml")
        self.assertEqual(result.returncode, 0)
        self.assertIn("ignoring --config", result.stderr)
        server = self.cluster(servers=1).start()["server1"]
        result = run_dkron("job", "list", "--api-addr", server.address, "--config", str(server.directory / "typo.yml"))
        self.assertEqual(result.returncode, 0)
        self.assertIn("typo.yml", result.stderr)

    def test_a_restore_names_its_target_and_keeps_earlier_safety_copies(self):
        server, file = self.start_and_save()
        now = time.time()
        earlier = [file.with_name(file.name + time.strftime(".before-%Y%m%dT%H%M%SZ", time.gmtime(now + second)))
                   for second in range(60)]
        for copy in earlier:
            copy.write_bytes(b"earlier")
        result = run_dkron("snapshot", "restore", str(file), "--yes", "--api-addr", server.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertEqual({copy.read_bytes() for copy in earlier}, {b"earlier"})
        self.assertEqual(result.stderr.count(server.address), 2, result.stderr)

    def test_lost_and_found_counts_as_empty(self):
        server, file = self.start_and_save()
        data = server.directory / "volume"
        (data / "lost+found").mkdir(parents=True)
        made = run_dkron("snapshot", "restore", str(file), "--as-new-cluster", "--data-dir", str(data),
                         "--node-name", "new")
        self.assertEqual(made.returncode, 0, made.stderr)
        self.assertTrue((data / "lost+found").is_dir())
        plan = run_dkron("recover", "plan", str(data), "--force", "--out", str(server.directory / "plan.json"))
        self.assertIn(f"--data-dir {data}\n", plan.stdout, plan.stderr)


if __name__ == "__main__":
    cases.main()
