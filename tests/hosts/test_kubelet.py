"""The kubernetes executor against a real kubelet, with the permissions that the manual lists."""

import json

import cases
from engine_host import BUSYBOX
from hosts import HostTest
from kubernetes_node import boot_kubernetes_node, write_kubeconfig

RULES = [{"apiGroups": ["batch"], "resources": ["jobs"], "verbs": ["create", "get", "delete"]},
         {"apiGroups": [""], "resources": ["pods"], "verbs": ["list", "watch"]},
         {"apiGroups": [""], "resources": ["pods/log"], "verbs": ["get"]}]
EVENTS_RULE = {"apiGroups": [""], "resources": ["events"], "verbs": ["list"]}
EXITS_CLEANLY = ["sh", "-c", "trap 'echo interrupted; exit 0' TERM; touch /tmp/up; echo working; sleep 600 & wait"]
FAILING_PROBE = {"exec": {"command": ["sh", "-c", "until test -e /tmp/up; do sleep 1; done; echo stuck; false"]},
                 "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 60}
MISSING_SECRET = {"secret": {"secretName": "absent"}}
RUN_DEADLINE_S = 180


class Kubelet(HostTest):
    def start_dkron(self):
        self.node.run("kubectl create namespace no-events; kubectl create serviceaccount dkron")
        for namespace, rules in (("default", [*RULES, EVENTS_RULE]), ("no-events", RULES)):
            role = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "dkron"},
                    "rules": rules}
            self.node.run(f"""kubectl -n {namespace} create -f -
                kubectl -n {namespace} create rolebinding dkron --role=dkron --serviceaccount=default:dkron
                kubectl -n {namespace} wait --timeout=2m --for=create serviceaccount/default""", stdin=json.dumps(role))
        write_kubeconfig(self.node, "/etc/kubeconfig", self.node.run("kubectl create token dkron"))
        self.node.write("/etc/systemd/system/dkron.service.d/kubernetes.conf",
                        "[Service]\nEnvironment=KUBECONFIG=/etc/kubeconfig DKRON_ALLOW_INSECURE_CLUSTER=true\n")
        self.node.install()
        self.node.run("systemctl enable --now dkron")
        self.node.wait_ready()

    def start(self, name, container, spec=None, **config):
        template = {"spec": {"containers": [{"name": "job", **container}], **(spec or {})}}
        self.node.api("POST", "/v1/jobs?runoncreate", {
            "name": name, "schedule": "@manually", "executor": "kubernetes",
            "executor_config": {"image": BUSYBOX, "template": json.dumps(template), **config}})

    def start_with_volume(self, name, volume, **config):
        self.start(name, {"command": ["true"], "volumeMounts": [{"name": "files", "mountPath": "/files"}]},
                   {"volumes": [{"name": "files", **volume}]}, **config)

    def expect(self, name, success, pattern):
        with self.subTest(name):
            self.node.wait_until(f"curl -sSf localhost:8080/v1/jobs/{name} | grep -E '_count\":1'", RUN_DEADLINE_S)
            (execution,) = self.node.api("GET", f"/v1/jobs/{name}/executions")
            self.assertEqual(execution["success"], success, execution)
            self.assertRegex(execution.get("output", ""), pattern)

    def check_exits(self):
        self.start("healthy", {"command": ["echo", "done"], "livenessProbe": {"exec": {"command": ["true"]}}})
        self.start("own-code", {"command": ["sh", "-c", "echo done; exit 128"]}, success_codes="0,128")
        self.start("no-program", {"command": ["/absent"]}, success_codes="0,128")
        self.start("tolerated", {"command": ["sh", "-c", "until test -e /tmp/probed; do sleep 1; done; echo done"],
                                 "livenessProbe": {"exec": {"command": ["sh", "-c", "touch /tmp/probed; false"]},
                                                   "periodSeconds": 1, "failureThreshold": 1000}},
                   {"initContainers": [{"name": "sidecar", "image": BUSYBOX, "restartPolicy": "Always",
                                        "command": EXITS_CLEANLY}]})
        self.expect("tolerated", True, "done")
        self.expect("healthy", True, r"\Adone\n\Z")
        self.expect("own-code", True, r"\Adone\n\Z")
        self.expect("no-program", False, "^kubernetes: the container job could not start: .*/absent")

    def check_probes_and_hooks(self):
        for kind in ("liveness", "startup"):
            self.start(kind, {"command": EXITS_CLEANLY, f"{kind}Probe": FAILING_PROBE})
        self.start("hook", {"command": EXITS_CLEANLY, "lifecycle": {"postStart": {"exec": FAILING_PROBE["exec"]}}})
        self.start("unseen-probe", {"command": EXITS_CLEANLY, "livenessProbe": FAILING_PROBE}, namespace="no-events")
        for kind in ("liveness", "startup"):
            self.expect(kind, False, f"stopped because its {kind} probe failed: stuck\nworking\ninterrupted\n")
        self.expect("hook", False, "stopped because its postStart hook failed")
        self.expect("unseen-probe", True, "Warning: it is unknown whether a probe .* status 403")

    def check_volumes(self):
        self.start_with_volume("secret", MISSING_SECRET, start_timeout="15s")
        self.start_with_volume("map", {"configMap": {"name": "absent"}}, start_timeout="15s")
        self.start_with_volume("claim", {"persistentVolumeClaim": {"claimName": "absent"}}, start_timeout="15s")
        self.start_with_volume("unseen-secret", MISSING_SECRET, start_timeout="15s", namespace="no-events")
        self.start_with_volume("timeout", MISSING_SECRET, timeout="15s")
        self.expect("secret", False, 'did not start within 15s: FailedMount: .*secret "absent" not found')
        self.expect("map", False, 'FailedMount: .*configmap "absent" not found')
        self.expect("claim", False, 'Unschedulable: .*persistentvolumeclaim "absent" not found')
        self.expect("unseen-secret", False, "ContainerCreating; a volume may be missing .*status 403")
        self.expect("timeout", False, '(?s)timed out after 15s.*secret "absent" not found')

    def check_deletion(self):
        self.start("deleted", {"command": EXITS_CLEANLY})
        pod = "$(kubectl get pods -o name | grep dkron-deleted-)"
        self.node.wait_until(f"kubectl logs {pod} | grep working", RUN_DEADLINE_S)
        self.node.run(f"kubectl delete --wait=false {pod}")
        self.expect("deleted", False, "the pod was deleted while it ran")

    # One case, because Kubernetes is expensive to start.
    def test_a_run_names_what_the_kubelet_did(self):
        self.node = boot_kubernetes_node(self)
        self.start_dkron()
        self.check_exits()
        self.check_probes_and_hooks()
        self.check_volumes()
        self.check_deletion()
        self.node.wait_until("kubectl get jobs --all-namespaces 2>&1 | grep 'No resources'")


if __name__ == "__main__":
    cases.main()
