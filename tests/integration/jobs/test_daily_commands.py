"""The commands that answer "what will run?" and "what happened?", against a real server."""

import json
import os
import subprocess

import yaml

import cases
from harness import BINARY, ServerTest, eventually, run_dkron


class DailyCommands(ServerTest):
    def setUp(self):
        self.s = self.server().start()
        eventually(lambda: self.s.get("/v1/cluster/version")["cluster_version"] >= 7, "cluster version 7")

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, environment={"DKRON_API_ADDR": self.s.address})
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stdout if status == 0 else result.stdout + result.stderr

    def stream(self, *arguments):
        process = subprocess.Popen([BINARY, *arguments, "--api-addr", self.s.address], stdout=subprocess.PIPE,
                                   text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_a_run_is_streamed_and_shown_as_running(self):
        gate = self.s.directory / "gate"
        os.mkfifo(gate)
        self.s.set_job("slow", executor_config={"shell": "true", "command": f"seq 3; cat {gate}; exit 7"})
        self.s.set_job("idle")
        run = self.stream("job", "run", "slow", "--wait")
        self.assertEqual([run.stdout.readline() for _ in range(4)][1:], ["1\n", "2\n", "3\n"])
        logs = self.stream("job", "logs", "-f", "slow", "--tail", "1")
        self.assertEqual(logs.stdout.readline(), "3\n")
        self.assertEqual([line.split()[:3] for line in self.dkron("job", "ls", "--status=running").splitlines()[1:]],
                         [["slow", "@manually", "running"]])
        self.assertRegex(self.dkron("job", "status", "slow"), r"State: +running\n(.*\n)*Now: +running on node1 for")

        gate.write_text("last")
        self.assertRegex(run.stdout.read(), r"\Alast\n(.*\n)*job slow: failed\n\Z")
        self.assertTrue(logs.stdout.read().startswith("last"))
        self.assertEqual((run.wait(), logs.wait()), (1, 1))
        self.assertEqual(self.dkron("job", "logs", "slow", "-n", "0"), "")
        self.assertRegex(self.dkron("job", "executions", "slow"),
                         r":\d\dZ +node1 +1 +failed +[\d.]+m?s +7 +exit code 7: last\n")
        self.assertIn("slow", self.dkron("job", "list", "--status", "failed"))
        self.assertIn("use running, disabled", self.dkron("job", "list", "--status", "broken", status=1))

    def test_backfill_ledger_explain_history_and_next(self):
        job = {"schedule": "0 30 6 * * *", "timezone": "Asia/Tokyo", "command": "printenv DKRON_SCHEDULED_AT"}
        self.s.set_job("daily", **job)
        self.s.set_job("daily", owner="no", **job)
        days = ("job", "backfill", "daily", "--from", "2024-03-01", "--to", "2024-03-02")
        times = ["2024-02-29T21:30:00Z", "2024-03-01T21:30:00Z"]
        self.assertEqual(self.dkron(*days, "--dry-run").splitlines()[:-1], times)
        self.assertIn("completed, 2 times", self.dkron(*days, "--wait"))
        self.assertEqual(self.dkron("job", "logs", "daily"), times[1] + "\n")
        self.assertIn("no backfill in progress", self.dkron("job", "backfill", "daily", "--cancel", status=1))
        self.assertIn("--from requires --to", self.dkron(*days[:5], status=1))
        self.assertRegex(self.dkron("job", "ledger", "daily"), times[0] + " +- +1 +backfilled +success")
        self.assertRegex(self.dkron("job", "explain", "daily", "2024-03-01"),
                         r"A backfill launched it.*Result: success")
        self.assertRegex(self.dkron("job", "history", "daily"), r" owner\n.*oldest revision")
        self.assertRegex(self.dkron("job", "next", "daily", "--count=2"),
                         r"\n(daily +\S+T06:30:00\+09:00 .*\n){2}\Z")
        self.assertRegex(self.dkron("job", "next"), r"\ndaily +\S+T21:30:00Z")

        for command in ("job ls", "job get daily", "job status daily", "job ledger daily", "job history daily",
                        "job next", "job explain daily", "job executions daily", "job backfill daily", "members",
                        "calendar ls", "scheduler status", "version"):
            with self.subTest(command):
                self.assertEqual(yaml.safe_load(self.dkron(*command.split(), "-o", "yaml")),
                                 json.loads(self.dkron(*command.split(), "-o=json")))
        self.assertIn("must be table, json or yaml", self.dkron("job", "ls", "-oxml", status=1))


if __name__ == "__main__":
    cases.main()
