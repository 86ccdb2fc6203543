"""Repairs around a step that runs after each of its parents."""

import cases
from owed_server import DAILY, OwedTest


class AnyParent(OwedTest):
    def setUp(self):
        """The step load gets the value `file` from eu, and later from us."""
        super().setUp()
        self.directory = self.node.directory
        self.add("root", **DAILY)
        self.step("eu", "test ! -e fails.eu && echo file=eu.csv >> $DKRON_OUTPUT", parent_job="root")
        self.step("us", "until test -e tried; do sleep 0.05; done; test ! -e fails.us && "
                        "echo file=us.csv >> $DKRON_OUTPUT", parent_job="root")
        self.step("load", "touch tried; test ! -e fails.$DKRON_VALUE_file && echo $DKRON_VALUE_file >> loaded",
                  parents=["eu", "us"], parents_needed="any")

    def step(self, name, command, **fields):
        self.node.set_job(name, executor_config={"shell": "true", "cwd": str(self.directory), "command": command},
                          **fields)

    def run_with_failure(self, name):
        (self.directory / f"fails.{name}").touch()
        self.backfill("root", 1, "--include-dependents")
        self.wait_owed(1)
        (self.directory / f"fails.{name}").unlink()

    def loaded(self):
        return sorted((self.directory / "loaded").read_text().split())

    def test_a_failed_run_is_finished_with_its_own_values(self):
        self.run_with_failure("eu.csv")
        self.follow_advice()
        self.wait_green()
        self.assertEqual(self.loaded(), ["eu.csv", "us.csv"])

    def test_the_step_follows_a_repaired_parent(self):
        self.run_with_failure("us")
        self.dkron("owed", "finish", "root", "--wait")
        self.assertEqual(self.loaded(), ["eu.csv", "us.csv"])

    def test_each_failed_run_can_be_replayed(self):
        (self.directory / "fails.us.csv").touch()
        self.run_with_failure("eu.csv")
        (self.directory / "fails.us.csv").unlink()
        for failed in self.node.executions("load"):
            self.dkron("job", "replay", "load", failed["id"])
        self.wait_green()
        self.assertEqual(self.loaded(), ["eu.csv", "us.csv"])


if __name__ == "__main__":
    cases.main()
