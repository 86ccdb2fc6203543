"""The chart as the release `dkron` on a real control plane, with its pods running."""

import concurrent.futures
import json
import subprocess
import unittest

from addresses import take_address
from harness import DEADLINE_S, ROOT
from kubernetes_cluster import PROGRAMS, Cluster
from kubernetes_pods import Kubelet

CHART = ROOT / "deploy/helm"
NAMESPACE = "scheduler"
SERVERS = [f"dkron-server-{number}" for number in range(5)]
WITHOUT_AUTH = "auth.enabled=false,server.config.allow-insecure-cluster=true,agent.config.allow-insecure-cluster=true"
# The pods share the host's network, so a server cannot listen on all addresses.
VALUES = {"server": {"minReadySeconds": 0, "env": [{"name": "DKRON_HTTP_ADDR", "value": "$(POD_IP):8080"}]},
          "agent": {"replicas": 1}}


class ReleaseTest(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(self, take_address())
        self.create("/api/v1/namespaces", {"metadata": {
            "name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.kubelet = Kubelet(self, self.cluster, NAMESPACE)
        self.pods = self.kubelet.pods

    def create(self, path, body):
        answer = self.cluster.request("POST", path, body)
        self.assertEqual(answer.status, 201, answer.text)
        return answer.json

    def helm(self, *arguments):
        return subprocess.run([PROGRAMS / "helm", *arguments, f"--namespace={NAMESPACE}"], input=json.dumps(VALUES),
                              env={"KUBECONFIG": self.cluster.kubeconfig, "HOME": self.cluster.directory},
                              capture_output=True, text=True, timeout=2 * DEADLINE_S)

    def try_deploy(self, *settings, release="dkron"):
        return self.helm("upgrade", "--install", release, CHART, "--values=-", *(f"--set={s}" for s in settings))

    def deploy(self, *settings, release="dkron"):
        return self.output(self.try_deploy(*settings, release=release))

    def deploy_with_hook(self, *settings):
        """Helm waits for the hook's pod, so the kubelet has to act meanwhile."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            upgrade = pool.submit(self.deploy, *settings)
            self.kubelet.until(upgrade.done, "the upgrade has ended")
        return upgrade.result()

    def output(self, result):
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def dkron(self, *arguments):
        return self.output(self.pods[SERVERS[0]].dkron(*arguments))

    def pipe(self, text, command):
        script = f'echo "$0" | dkron {command} --api-addr=https://$POD_IP:8080'
        self.output(self.pods[SERVERS[0]].execute("sh", "-c", script, text))

    def agents(self):
        return [pod for name, pod in self.pods.items() if name.startswith("dkron-agent-")]

    def registered(self):
        """The bound tags of each node."""
        return {node["name"]: node["tags"] for node in json.loads(self.dkron("node", "list", "--format=json"))}

    def ready_servers(self):
        return [name for name in SERVERS if name in self.pods and self.pods[name].is_ready]

    def counted_ready(self):
        """The number of ready servers that the chart sees."""
        servers = self.cluster.request("GET", f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/dkron-server").json
        return servers["status"].get("readyReplicas", 0)

    def wait_healthy(self, count=3):
        """Until so many servers are ready and are the only voters, and the agent has joined them."""
        def is_healthy():
            if self.ready_servers() != SERVERS[:count] or [agent.is_ready for agent in self.agents()] != [True]:
                return False
            if self.counted_ready() != count:
                return False
            first = self.pods[SERVERS[0]]
            status = first.dkron("status", "--format=json")
            if status.returncode != 0 or json.loads(status.stdout)["failure_tolerance"] != count // 2:
                return False
            return any(self.agents()[0].name in line and "alive" in line for line in self.dkron("members").splitlines())
        self.kubelet.until(is_healthy, f"{count} healthy servers and an agent")

    def save_job(self):
        """A shell job that needs the key of the job secrets, and fails if it can see the CA's key."""
        job = {"name": "report", "schedule": "@manually", "executor": "shell", "secrets": {"env": {"WORD": "word"}},
               "executor_config": {"shell": "true", "command":
                                   'test "$WORD" = swordfish && test ! -e /run/dkron/issuer && echo "on $POD_NAME"'}}
        self.pipe("swordfish", "secret set word")
        self.pipe(json.dumps(job), "job apply -")

    def assert_job_runs(self):
        self.dkron("job", "run", "report", "--wait")
        self.assertIn(f"on {self.agents()[0].name}", self.dkron("job", "logs", "report"))
