"""A recovery takes what the survivor lacks from the continuous backup, and does not depend on it."""

import json
import socket
import time
import unittest

import cases
from fencing import job_names, wait_fenced
from golden_schema import call_described
from harness import eventually, run_dkron
from managed import succeed
from sites import Sites, cli


def offline(*arguments):
    return run_dkron("recover", *map(str, arguments), deadline_s=90)


class NewerBackup(unittest.TestCase):
    def setUp(self):
        """Stops the standby, makes changes that reach only the backup, and stops the active site."""
        self.sites = Sites(agents=False)
        self.addCleanup(self.sites.close)
        self.location = self.sites.directory / "backup"
        for server in self.sites.servers:
            server.arguments += ["--snapshot-continuous", f"--snapshot-dir={self.location}"]
        self.east, self.west = self.sites.start().servers
        self.data = self.west.directory / "data"
        self.east.set_job("early")
        self.west.get("/v1/jobs?consistent=true")
        self.west.kill()
        self.east.run("early")
        cli(self.east, "job", "hold", "early", "--reason=incident")
        self.east.set_job("late")
        eventually(lambda: "late" in run_dkron("snapshot", "log", str(self.location)).stdout, "the upload")
        self.east.kill()

    def assert_nothing_lost(self):
        self.sites.wait_leader([self.west])
        self.assertEqual(job_names(self.west), {"early", "late"})
        job = self.west.get("/v1/jobs/early")
        self.assertEqual((job["held_reason"], job["success_count"]), ("incident", 1))
        self.assertTrue(self.west.get("/v1/scheduler")["paused"])

    def test_a_takeover_reads_it_and_the_plan_says_what_it_adds(self):
        self.west.start()
        self.assertRegex(cli(self.west, "recover", "--dry-run", "--ignore-backup"), r"(?s)jobs: 1,.*as requested")
        self.assertGreater(call_described(self.west, "GET", "/v1/recovery/report")["continuous_backup"]["entries"], 0)
        self.assertRegex(cli(self.west, "recover", "--yes"),
                         r'(?s)Backup: .* adds .*jobs: 2,.*job "early" held\s+job "late" created')
        self.assert_nothing_lost()
        wait_fenced([self.east.start()])
        self.assertNotRegex(cli(self.west, "recover", "diff"), "only on east|differs")

    def test_an_unreadable_backup_needs_a_new_plan_but_blocks_nothing(self):
        plan = call_described(self.west.start(), "POST", "/v1/recovery/plan")
        self.location.rename(self.location.with_name("gone"))
        self.assertEqual(self.west.call("POST", "/v1/recovery/apply", {"id": plan["id"]}).status, 409)
        self.assertIn("WARNING: The continuous backup is not used: it could not be read",
                      cli(self.west, "recover", "--yes"))
        self.assertEqual(job_names(self.west), {"early"})

    def test_an_offline_recovery_reads_it(self):
        plan, report, moved = (self.sites.directory / name for name in ("plan", "report", "moved"))
        apply = ("apply", "--plan", plan, "--data-dir", self.data)
        self.assertIn('job "late" created', succeed(offline("plan", self.data, "--out", plan)))
        self.location.rename(moved)
        self.assertIn("no longer provides", offline(*apply).stderr)
        report.write_text(succeed(offline("inspect", "--data-dir", self.data, "--backup", moved, "--format=json")))
        succeed(offline("plan", report, "--out", plan))
        succeed(offline(*apply))
        self.west.start()
        self.assert_nothing_lost()

    def test_a_recovery_with_peers_json_reads_it(self):
        peers = [{"id": self.west.name, "address": f"{self.west.ip}:6868"}]
        (self.data / "raft" / "peers.json").write_text(json.dumps(peers))
        self.west.start()
        self.assert_nothing_lost()

    @cases.soak_only  # It waits for the timeout.
    def test_a_store_that_never_responds_delays_only_the_first_plan(self):
        with socket.create_server((self.west.ip, 9000)):
            self.west.arguments[-1] = "--snapshot-dir=s3://bucket/backup"
            self.west.environment = {"AWS_ENDPOINT_URL_S3": f"http://{self.west.ip}:9000", "no_proxy": "*",
                                     "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b",
                                     "AWS_EC2_METADATA_DISABLED": "true"}
            self.assertIn("timed out after 30s", cli(self.west.start(), "recover", "--dry-run"))
            start = time.monotonic()
            self.assertIn("not tried again", cli(self.west, "recover", "--yes"))
            self.assertLess(time.monotonic() - start, 30)


if __name__ == "__main__":
    cases.main()
