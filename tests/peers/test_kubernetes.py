"""The kubernetes executor against a real API server and Job controller."""

import json

import cases
from harness import eventually
from kubernetes_runs import JOBS, KubernetesTest


class Kubernetes(KubernetesTest):
    def check_a_job_survives_restarts_of_the_node_and_the_api_server(self):
        self.set_secret("token", "very-$$ecret")
        template = {"spec": {"nodeName": "worker", "containers": [{"name": "job"}]}}
        name = self.start_run({"command": "echo '$(A)'", "memory": "64Mi", "template": json.dumps(template)},
                              secrets={"env": {"TOKEN": "token"}})
        container = self.pod_of(name)["spec"]["containers"][0]
        self.assertEqual(container["command"], ["echo", "$$(A)"])
        self.assertEqual(container["resources"]["limits"], {"memory": "64Mi"})
        self.logs.lines = ["one\n"]
        self.set_status(self.pod_of(name), "Running", {"running": {}})
        live = f"/v1/jobs/{name}/executions/{eventually(lambda: self.node.executions(name), 'it runs')[0]['id']}/output"
        eventually(lambda: self.node.call("GET", live).text == "one\n", "the output is live")
        self.node.kill()
        self.node.start()
        self.cluster.restart_apiserver()
        self.logs.streams_end.set()
        self.logs.lines = ["one\n", "very-$$ecret\n", "last"]
        self.set_status(self.pod_of(name), "Failed", {"terminated": {"exitCode": 137, "reason": "OOMKilled"}})
        self.assertEqual(self.finish(name, False)["output"], "exit status 137: OOMKilled\none\n***\nlast")

    def check_failures_name_their_reason(self):
        unschedulable, unpullable = (self.start_run({"start_timeout": "5s"}) for _ in range(2))
        self.set_status(self.pod_of(unschedulable), "Pending", conditions=[
            {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no memory"}])
        self.set_status(self.pod_of(unpullable), "Pending",
                        {"waiting": {"reason": "ErrImagePull", "message": "not found"}})
        self.assertEqual(self.finish(unpullable, False)["output"],
                         "kubernetes: the pod cannot start: ErrImagePull: not found\n")
        canceled = self.start_run({})
        self.pod_of(canceled)
        self.assertLess(self.node.call("POST", f"/v1/jobs/{canceled}/cancel").status, 300)
        self.assertRegex(self.finish(canceled, False)["output"], "^canceled: ")
        self.assertRegex(self.output({"timeout": "1s"}, False), "^kubernetes: timed out after 1s")
        self.assertIn('namespaces "other" not found', self.output({"namespace": "other"}, False))
        self.assertIn("spec.template.spec.nodeSelecter", self.output(
            {"template": json.dumps({"spec": {"nodeSelecter": {}}})}, False))
        self.assertEqual(self.finish(unschedulable, False)["output"],
                         "kubernetes: the pod did not start within 5s: Unschedulable: no memory\n")

    # One case, because the control plane is expensive to start.
    def test_runs_are_jobs(self):
        self.check_failures_name_their_reason()
        self.write_kubeconfig("expired")
        self.assertIn("status 401", self.output({}, False))
        self.write_kubeconfig(self.cluster.token)
        self.check_a_job_survives_restarts_of_the_node_and_the_api_server()
        eventually(lambda: not self.api("GET", JOBS)["items"], "no Job is left")


if __name__ == "__main__":
    cases.main()
