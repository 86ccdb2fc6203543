"""The kubernetes executor against a real API server and Job controller."""

import json

import cases
from harness import eventually
from kubernetes_runs import JOBS, KubernetesTest, statuses

RUNNING = {"running": {}}


def exited(code):
    return {"terminated": {"exitCode": code}}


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

    def start_pod(self, config=None, **spec):
        name = self.start_run({"template": json.dumps({"spec": {"nodeName": "worker", **spec}}), **(config or {})})
        return name, self.pod_of(name)

    def check_every_container_counts(self):
        self.logs.lines = ["line\n"]
        name, pod = self.start_pod(initContainers=[{"name": "dump", "image": "app"}],
                                   containers=[{"name": "job"}, {"name": "other", "image": "app"}])
        self.set_status(pod, "Running", initContainerStatuses=statuses(dump=exited(0)),
                        containerStatuses=statuses(job=exited(0), other=RUNNING))
        eventually(lambda: any("/other?" in path for path in list(self.logs.streams)), "the second is followed")
        self.set_status(pod, "Failed", containerStatuses=statuses(job=exited(0), other=exited(4)))
        self.assertEqual(self.finish(name, False)["output"],
                         "exit status 4: the container other exited with status 4\n"
                         + "".join(f"==> {container} <==\nline\n" for container in ("dump", "job", "other")))

    def check_interrupted_and_rejected_pods_fail(self):
        self.api("POST", "/api/v1/namespaces", {"metadata": {
            "name": "strict", "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        eventually(lambda: self.api("GET", "/api/v1/namespaces/strict/serviceaccounts")["items"], "it has an account")
        insecure, unknown = self.start_run({"namespace": "strict"}), self.start_run({"serviceAccount": "nobody"})
        for state, reason, text in ((exited(0), "TerminationByKubelet", "^kubernetes: TerminationByKubelet"),
                                    (RUNNING, "DeletionByPodGC", "^kubernetes: the pod's machine disappeared")):
            name, pod = self.start_pod()
            self.set_status(pod, "Failed", state,
                            conditions=[{"type": "DisruptionTarget", "status": "True", "reason": reason}])
            self.assertRegex(self.finish(name, False)["output"], text)
        self.assertRegex(self.finish(insecure, False)["output"], "the pod was rejected: .*violates PodSecurity")
        self.assertRegex(self.finish(unknown, False)["output"], 'the pod was rejected: .*"nobody" not found')

    # One case, because the control plane is expensive to start.
    def test_runs_are_jobs(self):
        self.check_failures_name_their_reason()
        self.write_kubeconfig("expired")
        self.assertIn("status 401", self.output({}, False))
        self.write_kubeconfig(self.cluster.token)
        self.check_a_job_survives_restarts_of_the_node_and_the_api_server()
        self.check_every_container_counts()
        self.check_interrupted_and_rejected_pods_fail()
        eventually(lambda: not self.api("GET", JOBS)["items"], "no Job is left")


if __name__ == "__main__":
    cases.main()
