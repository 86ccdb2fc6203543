"""One server, with steps that record their runs in a file and can wait for a gate."""

from cluster import ClusterTest
from harness import eventually, run_dkron


class PipelineTest(ClusterTest):
    token = None

    def start(self, *arguments):
        self.nodes = self.cluster(servers=1, arguments=list(arguments))
        self.s = self.nodes["server1"]
        self.s.start()
        if "--acl-enabled" in arguments:
            self.token = eventually(
                lambda: (a := self.s.call("POST", "/v1/acl/bootstrap")).status < 300 and a.json["secret"], "a token")
        self.gate = self.s.directory / "gate"
        self.trace = self.s.directory / "trace"
        self.trace.touch()
        self.until_gate = f"until test -e {self.gate}; do sleep 0.05; done"

    def call(self, method, path, body=None):
        return self.s.call(method, path, body, {"Authorization": "Bearer " + self.token} if self.token else {})

    def step(self, name, parent=None, command="true", note="", **fields):
        """Saves a job that first appends its name and `note` to the trace."""
        job = {"name": name, "executor": "shell",
               "executor_config": {"shell": "true", "command": f"echo {name} {note} >> {self.trace}; {command}"},
               **({"parent_job": parent} if parent else {"schedule": "@manually"}), **fields}
        answer = self.call("POST", "/v1/jobs", job)
        self.assertEqual(answer.status, 201, answer.text)

    def dkron(self, line, status=0, **variables):
        result = run_dkron(*line.split(), "--api-addr", self.s.address,
                           environment={"DKRON_TOKEN": self.token, **variables} if self.token else variables)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result

    def ran(self):
        return self.trace.read_text().splitlines()

    def latest(self, job):
        return self.call("GET", f"/v1/jobs/{job}/pipeline-runs/latest").json

    def texts(self, job):
        return {step["job"]: step["text"] for step in self.latest(job)["steps"]}
