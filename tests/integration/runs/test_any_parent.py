"""Repairs around a step that runs after each of its parents."""

import re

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

    def test_a_failed_run_is_not_finished_with_the_values_of_another(self):
        self.run_with_failure("eu.csv")
        self.assertIn("only once", self.dkron("pipeline", "resume", "root", "--dry-run"))
        self.assertIn("left out", self.dkron("owed", "finish", "root", status=1))
        (group,) = self.attention()["owed"]["groups"]
        self.assertIn("`dkron job replay load RUN`", group["next_step"])
        (failed,) = [one for one in self.node.executions("load") if not one["success"]]
        self.dkron("job", "replay", "load", failed["id"], "--wait")
        self.wait_green()
        self.assertEqual(self.loaded(), ["eu.csv", "us.csv"])

    def test_that_also_holds_if_another_parent_is_repaired_or_marked_with_it(self):
        self.step("asia", "test ! -e fails.eu.csv", parent_job="root")
        self.step("load", self.node.get("/v1/jobs/load")["executor_config"]["command"],
                  parents=["eu", "us", "asia"], parents_needed="any")
        self.run_with_failure("eu.csv")
        self.assertIn("only once", self.dkron("owed", "finish", "root", status=1))
        self.assertIn("only once", self.dkron("owed", "finish", "root", "--include-may-have-run", "--dry-run"))
        self.assertIn("only once", self.dkron("owed", "mark", "asia", "--reason=x", "--dry-run"))

    def test_the_repair_of_a_parent_says_that_the_step_does_not_follow_it(self):
        self.run_with_failure("us")
        self.assertIn("does not run again", self.dkron("pipeline", "resume", "root", "--dry-run"))
        self.assertIn("does not run again", self.attention()["owed"]["groups"][0]["next_step"])
        plan = self.dkron("owed", "finish", "root", "--wait")
        self.dkron(*re.search(r"`dkron (pipeline resume .*?)`", plan).group(1).split(), "--wait")
        self.assertEqual(self.loaded(), ["eu.csv", "us.csv"])


if __name__ == "__main__":
    cases.main()
