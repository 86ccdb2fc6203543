"""The Helm chart against a real control plane. soak_helm.py has the slow scenarios."""

import socket
import ssl
import subprocess
import unittest

import yaml

import cases
from harness import DEADLINE_S
from helm_release import CHART, NAMESPACE, SERVERS, ReleaseTest
from kubernetes_cluster import PROGRAMS

SECRETS = ["dkron-auth", "dkron-tls", "dkron-gossip-encryption", "dkron-job-secrets"]


def render(*arguments):
    return subprocess.run([PROGRAMS / "helm", "template", *arguments, CHART], env={}, capture_output=True, text=True,
                          timeout=DEADLINE_S)


class Values(unittest.TestCase):
    def test_each_release_is_its_own_prometheus_job(self):
        result = render("blue", "--set=serviceMonitor.enabled=true,serviceMonitor.tokenSecret=token")
        objects = {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout)}
        label = objects["ServiceMonitor", "blue-dkron-server"]["spec"]["jobLabel"]
        self.assertEqual(objects["Service", "blue-dkron-peers"]["metadata"]["labels"][label], "blue")

    def test_values_that_cannot_work_are_refused(self):
        for setting, error in (("server.replicas=2", "/server/replicas"),
                               ("server.replica=3", "'replica' not allowed"),
                               ("tls.enabled=false", "auth needs tls and gossipEncryption"),
                               ("agent.config.data-dir=/data", "agent.config cannot set data-dir"),
                               ("server.processors.mail.ops.host=h", "'mail'"),
                               ("plugins.image=own,agent.config.plugin-dir=/p", "agent.config cannot set plugin-dir"),
                               ("ingress.enabled=true", "ingress.host is empty"),
                               ("serviceMonitor.enabled=true", "serviceMonitor.tokenSecret is empty"),
                               ("kubernetesExecutor.enabled=true", "kubernetesExecutor.namespaces is empty")):
            with self.subTest(setting):
                result = render(f"--set={setting}")
                self.assertNotEqual(result.returncode, 0)
                self.assertIn(error, result.stderr)


class Release(ReleaseTest):
    def may(self, role, verb, resource, namespace=NAMESPACE):
        kind, _, subresource = resource.partition("/")
        return self.create("/apis/authorization.k8s.io/v1/subjectaccessreviews", {"spec": {
            "user": f"system:serviceaccount:{NAMESPACE}:dkron-{role}",
            "resourceAttributes": {"namespace": namespace, "verb": verb, "group": "batch" if kind == "jobs" else "",
                                   "resource": kind, "subresource": subresource}}})["status"]["allowed"]

    def make_extensions(self):
        """Returns the settings for a plugin and two processor files."""
        plugin = self.cluster.directory / "image/plugins/dkron-executor-own"
        plugin.parent.mkdir(parents=True)
        plugin.touch(0o755)
        self.kubelet.images["own"] = plugin.parent.parent
        self.kubelet.call("POST", "secrets", {"metadata": {"name": "files"},
                                              "stringData": {"dkron-processor-slack.yml": "ops: {bot_name: b}"}})
        return "plugins.image=own", "server.processorSecret=files", "server.processors.email.ops.host=mail"

    def test_the_defaults_form_a_secured_cluster_that_an_upgrade_keeps(self):
        self.deploy(*self.make_extensions())
        self.wait_healthy()
        first = self.pods[SERVERS[0]]
        check = first.execute("dkron", "agent", "--check-config", f"--advertise-addr={first.ip}")
        self.assertIn("authentication on, TLS on, gossip encryption on", self.output(check))
        for mistake in ("from is missing", "webhook_url is missing"):  # So both processor files were read.
            self.assertIn(mistake, check.stdout + check.stderr)
        for pod in (first, *self.agents()):  # An unknown executor in executors-allow is an error.
            self.output(pod.execute("dkron", "agent", "--check-config", f"--advertise-addr={pod.ip}",
                                    f"--node-name={pod.name}", "--executors-allow=own"))
        anonymous = first.execute("env", "-u", "DKRON_USERNAME", "-u", "DKRON_PASSWORD", "dkron", "job", "list",
                                  f"--api-addr=https://{first.ip}:8080")
        self.assertIn("authentication required", anonymous.stderr)
        # The manual and DKRON_API_ADDR use localhost, which these pods do not have to themselves.
        context = ssl.create_default_context(cadata=self.kubelet.secret("dkron-tls")["tls.crt"])
        context.wrap_socket(socket.create_connection((first.ip, 8080), DEADLINE_S), server_hostname="localhost").close()
        self.save_job()
        self.assert_job_runs()
        self.assertFalse(self.may("server", "get", "secrets") or self.may("agent", "create", "jobs", "default"))

        secrets = [self.kubelet.secret(name) for name in SECRETS]
        self.deploy("kubernetesExecutor.enabled=true", "kubernetesExecutor.namespaces={default}",
                    "ingress.enabled=true", "ingress.host=dkron.example.com", "ingress.tlsSecret=web")
        self.assertEqual([self.kubelet.secret(name) for name in SECRETS], secrets)
        self.kubelet.until(lambda: self.may("agent", "create", "jobs", "default"), "the agents may create Jobs")
        self.assertTrue(self.may("agent", "get", "pods/log", "default"))
        self.assertTrue(self.may("agent", "list", "events", "default"))
        self.assertFalse(self.may("agent", "list", "jobs", "default") or self.may("agent", "get", "pods", "default"))
        self.assertFalse(self.may("agent", "create", "jobs") or self.may("server", "create", "jobs", "default"))
        self.assertIn("would lose quorum", self.try_deploy("server.replicas=1").stderr)


if __name__ == "__main__":
    cases.main()
