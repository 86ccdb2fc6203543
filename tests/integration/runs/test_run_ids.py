"""Every command and route that takes a run also takes the value of DKRON_RUN_ID."""

import json
import urllib.parse

import cases
from harness import eventually
from traced_pipelines import PipelineTest


class RunIds(PipelineTest):
    def setUp(self):
        super().setUp()
        self.start()

    def add(self, name, parent=None, command="true"):
        self.step(name, parent, f"echo output of {name}; {command}", note="$DKRON_RUN_ID $DKRON_EXECUTION_GROUP")

    def started(self, name):
        """The DKRON_RUN_ID and the number of the job's first run."""
        return eventually(lambda: [line.split()[1:] for line in self.ran() if line.split()[0] == name], name)[0]

    def assert_routes_take(self, name, value, number):
        job = "/v1/jobs/" + urllib.parse.quote(name)
        for form in (value, urllib.parse.quote(value, safe="")):
            self.assertEqual(self.s.get(f"{job}/runs/{form}")["group_id"], number)
            self.assertEqual(self.s.get(f"{job}/executions/{form}")["group_id"], number)
            self.assertEqual(self.call("GET", f"{job}/executions/{form}/output").text, f"output of {name}\n")
            self.assertEqual(self.call("GET", f"{job}/executions/{form}/replay").status, 200)
            self.assertEqual([run["run_id"] for run in self.s.get(f"/v1/runs?run={form}")["runs"]], [number])

    def test_plain_encoded_and_hashed_values(self):
        self.add("other")
        for name, form in (("output", "^output/"), ("größe", "^gr%C3%B6"), ("é" * 60, "=$")):
            self.add(name)
            self.dkron(f"job run {name} --wait")
            value, number = self.started(name)
            self.assertRegex(value, form)
            self.assert_routes_take(name, value, number)
            self.assertEqual(self.dkron(f"job logs {name} {value}").stdout, f"output of {name}\n")
            self.assertEqual(self.dkron(f"runs --run {value} -o name").stdout, number + "\n")
            for line in (f"job logs other {value}", f"job cancel other {value}", f"runs other --run {value}"):
                self.assertRegex(self.dkron(line, 1).stderr, f"run {number} belongs to job .*, not to job other")
            self.dkron(f"job replay {name} {value} --wait --yes")
            if not value.endswith("="):
                self.assertIn(f"belongs to job {name}", self.dkron(f"job status {value}", 1).stderr)
        self.assertIn("put the job's name before it", self.dkron(f"job logs {value}", 1).stderr)
        self.assertIn("no stored run has", self.dkron(f"job logs other {'A' * 43}=", 1).stderr)
        self.assertEqual(self.dkron(f"job logs {self.started('größe')[0]}").stdout, "output of größe\n")
        for malformed in ("other/x/1", "other/1", "other/1/1/1", "other/-1/1"):
            self.assertEqual(self.call("GET", f"/v1/jobs/other/runs/{malformed}").status, 404)

    def test_the_value_of_a_step_selects_its_pipeline_run(self):
        self.add("root")
        self.add("load", "root", self.until_gate)
        self.add("send", "load")
        self.add("alone")
        self.dkron("job run alone --wait")
        self.dkron("job run root")
        (root, number), (load, _), (alone, _) = map(self.started, ("root", "load", "alone"))
        for operands in (load, f"root {load}", f"send {load}", f"load {root}"):
            self.assertEqual(json.loads(self.dkron(f"pipeline show {operands} -o json").stdout)["id"], number)
        self.assertIn("none of the stored pipeline runs of job root",
                      self.dkron(f"pipeline show root {alone}", 1).stderr)
        self.assertIn("not to job root", self.dkron(f"job cancel root {load}", 1).stderr)
        self.assertEqual(self.call("POST", f"/v1/jobs/root/pipeline-runs/{load}/cancel", {"dry_run": True}).json["id"],
                         number)

        self.dkron(f"job cancel {load}")
        self.dkron(f"pipeline show {load} --wait", 1)
        self.assertIn("output of load", self.dkron(f"job logs load {root}").stdout)
        self.dkron(f"pipeline mark {load} --done --reason=manually --dry-run")
        self.gate.touch()
        self.dkron(f"pipeline resume root {load} --wait")
        # The step has a new run now, but the value of its first one still belongs to the pipeline run.
        self.dkron(f"pipeline show send {load} --wait")


if __name__ == "__main__":
    cases.main()
