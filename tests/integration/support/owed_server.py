"""A test case with one server, whose jobs note their work in a file and can be made to owe it."""

import datetime

from harness import ServerTest, eventually, run_dkron
from owed_jobs import Work

DAILY = {"schedule": "0 0 2 * * *", "timezone": "UTC", "starts_at": "2100-01-01T00:00:00Z"}


def day(number):
    return (datetime.date(2020, 1, 1) + datetime.timedelta(number)).isoformat() + "T02:00:00Z"


class OwedTest(ServerTest):
    def setUp(self):
        self.node = self.server(arguments=["--enable-prometheus"]).start()
        self.work = Work(self.node.directory)

    def dkron(self, *arguments, status=0):
        result = run_dkron(*arguments, "--api-addr", self.node.address, stdin="")
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def add(self, name, **fields):
        self.work.add(self.node, name, **fields)

    def add_pipeline(self, **fields):
        self.add("export", **fields)
        self.add("pdf", parent_job="export")
        self.add("send", parent_job="pdf")

    def attention(self):
        return self.node.get("/v1/attention")

    def wait_owed(self, times):
        eventually(lambda: self.attention()["owed"]["times"] == times, f"{times} times are owed")

    def wait_green(self):
        eventually(lambda: self.attention()["headline"] == "No jobs need attention", "nothing needs attention")

    def follow_advice(self):
        for group in self.attention()["owed"]["groups"]:
            for command in group["commands"]:
                self.assertIn(f"`dkron {' '.join(command)}`", group["next_step"])
                self.dkron(*command)

    def backfill(self, name, days, *flags):
        self.dkron("job", "backfill", name, "--from", day(0), "--to", day(days - 1), *flags)
        eventually(lambda: self.node.get(f"/v1/jobs/{name}/backfill")["status"] != "running", "the backfill ends", 90)
