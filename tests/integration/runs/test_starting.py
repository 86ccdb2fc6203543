"""Whether and in which order runs start, where holds, pauses, pools and deadlines meet."""

import json

import cases
from harness import ServerTest, eventually, run_dkron, soon


class Starting(ServerTest):
    def setUp(self):
        self.s = self.server().start()
        self.marks, self.gate = self.s.directory / "marks", self.s.directory / "gate"
        self.marks.touch()
        eventually(lambda: self.s.call("PUT", "/v1/pools/db", {"max_running": 1}).status < 300, "the pool is saved")
        eventually(lambda: (v := self.s.get("/v1/cluster/version"))["cluster_version"] == v["max_cluster_version"],
                   "the highest cluster version")

    def dkron(self, *arguments):
        result = run_dkron(*arguments, "--api-addr", self.s.address)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def save(self, name, **fields):
        """Each run notes its start, and then lasts until the gate exists."""
        command = f"echo {name} >> {self.marks}; until test -e {self.gate}; do sleep 0.05; done"
        self.s.set_job(name, executor_config={"shell": "true", "command": command}, **fields)

    def wait_started(self, count):
        return eventually(lambda: len(names := self.marks.read_text().split()) >= count and names, f"{count} starts")

    def wait_waiting(self, count):
        eventually(lambda: len(self.s.get("/v1/waiting")) == count, f"{count} waiting runs")

    def start(self, name):
        self.s.run(name, wait=False)

    def test_an_urgent_child_goes_first_and_a_backfill_last(self):
        self.save("first", pool="db", priority=900)
        self.save("urgent", pool="db", priority=900, schedule="", parent_job="first")
        self.save("past", pool="db", priority=1000, schedule="@yearly")
        self.save("bulk", pool="db", schedule=soon(3))
        self.start("first")
        self.wait_started(1)
        self.dkron("job", "backfill", "past", "--from=2020-06-01", "--to=2021-06-01")
        self.wait_waiting(2)
        self.assertEqual([run["job_name"] for run in self.s.get("/v1/waiting")], ["bulk", "past"])
        self.gate.touch()
        self.assertEqual(self.wait_started(4), ["first", "urgent", "bulk", "past"])

    def test_a_waiting_backfill_run_does_not_start_during_a_hold(self):
        self.save("other", pool="db")
        self.save("past", pool="db", schedule="@yearly")
        self.start("other")
        self.wait_started(1)
        self.dkron("job", "backfill", "past", "--from=2020-06-01", "--to=2021-06-01")
        self.wait_waiting(1)
        self.dkron("job", "hold", "past", "--reason=migration")
        self.gate.touch()
        self.s.wait_finished("other")
        self.s.run("other")
        self.assertEqual([run["reason"] for run in self.s.get("/v1/waiting")], ["held"])
        self.dkron("job", "release", "past")
        self.assertEqual(self.wait_started(3), ["other", "other", "past"])

    def test_previews_say_that_a_held_job_will_not_run(self):
        self.dkron("scheduler", "pause")
        self.save("tick", schedule="* * * * * *")
        self.dkron("job", "hold", "tick", "--reason=migration")
        eventually(lambda: "tick:" in self.dkron("scheduler", "status"), "a time is due")
        self.assertIn("tick: will not run", self.dkron("scheduler", "status"))
        due = self.s.get("/v1/jobs/tick")["next"]
        self.assertIn("will not run, because it is on hold", self.dkron("job", "explain", "tick", due))
        (report,) = json.loads(self.dkron("simulate", "--to=+1h", "--format=json"))["jobs"]
        self.assertEqual(report["no_run"]["text"], "it is on hold")

    def test_jobs_that_share_a_key_start_oldest_first_after_a_pause(self):
        self.gate.touch()
        self.dkron("scheduler", "pause")
        for name, delay_s in (("c", 6), ("b", 4), ("a", 2)):
            self.save(name, schedule=soon(delay_s), concurrency="queue", concurrency_key="lock")
        eventually(lambda: self.s.ledger("c"), "all are due")
        self.dkron("scheduler", "resume")
        self.assertEqual(self.wait_started(3), ["a", "b", "c"])

    def test_a_run_is_missed_when_its_deadline_passes_in_a_pool(self):
        self.save("other", pool="db")
        self.start("other")
        self.wait_started(1)
        self.save("punctual", pool="db", schedule=soon(2), missed_runs={"policy": "skip"})
        eventually(lambda: [(r["outcome"], r["reason"]) for r in self.s.ledger("punctual")] ==
                   [("missed", "policy skip")], "the time is missed")
        self.assertIn("punctual", self.dkron("catch-up"))

    @cases.measured
    def test_waiting_runs_do_not_copy_their_job(self):
        self.save("other", pool="db")
        self.start("other")
        self.wait_started(1)
        self.save("large", pool="db", tags={"role": "dkron:1"}, prefer_tags={f"k{n}": "v" for n in range(15000)})
        for _ in range(5):
            self.start("large")
        before = self.s.resident_mb()
        for _ in range(25):
            self.start("large")
        self.wait_waiting(30)
        self.assertLess(self.s.resident_mb() - before, 20)  # Each copy would take 1.6 MB.


if __name__ == "__main__":
    cases.main()
