"""The Helm chart against a real control plane. soak_helm.py has the slow scenarios."""

import base64
import http.client
import json
import socket
import ssl
import subprocess
import unittest

import yaml

import cases
import golden_grpc
from harness import DEADLINE_S
from helm_release import CHART, NAMESPACE, SERVERS, WITHOUT_AUTH, ReleaseTest
from kubernetes_cluster import PROGRAMS

SECRETS = ["dkron-auth", "dkron-tls", "dkron-gossip-encryption", "dkron-job-secrets", "dkron-server-join",
           "dkron-agent-join"]
FINGERPRINT = "cd" * 32
OWN_SECRETS = ("auth.existingSecret=dkron-auth,tls.existingSecret=dkron-tls,"
               "jobSecrets.existingSecret=dkron-job-secrets,"
               f"gossipEncryption.existingSecret=dkron-gossip-encryption,tls.fingerprint={FINGERPRINT}")


def render(*arguments):
    return subprocess.run([PROGRAMS / "helm", "template", f"--set={OWN_SECRETS}", *arguments, CHART], env={},
                          capture_output=True, text=True, timeout=DEADLINE_S)


def render_objects(*arguments):
    result = render(*arguments)
    assert result.returncode == 0, result.stderr
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout)}


def secret_text(objects, name, key):
    return base64.b64decode(objects["Secret", name]["data"][key]).decode()


class Values(unittest.TestCase):
    def test_agents_get_only_a_token_to_which_the_servers_bind_their_tags(self):
        for tags in ({"tags": {"team": "a", "size": 2000000, "dc": "x"}}, {"tag": ["size=2000000", "team=a"]}):
            objects = render_objects("dkron", f"--set-json=agent.config={json.dumps(tags)}")
            agents = json.dumps(objects["Deployment", "dkron-agent"])
            self.assertEqual([name for name in SECRETS if name in agents], ["dkron-agent-join"])
            token = secret_text(objects, "dkron-agent-join", "token")
            self.assertIn(f"dkron1.agent.{FINGERPRINT}.", token)
            self.assertIn(f"\n{token} size=2000000 team=a\n", secret_text(objects, "dkron-server-join", "accepted"))

    def test_a_fingerprint_stands_in_for_a_ca_that_cannot_be_read(self):
        objects = render_objects("dkron", "--set=tls.existingSecret=own,tls.fingerprint=" + ":".join(["AB"] * 32))
        self.assertIn(f".{'ab' * 32}.", secret_text(objects, "dkron-agent-join", "token"))

    def test_values_that_rule_out_join_tokens_keep_the_init_container(self):
        for setting in ("joinTokens.enabled=false", "jobSecrets.enabled=false", "tls.fingerprint=",
                        f"{WITHOUT_AUTH},gossipEncryption.enabled=false", "agent.config.tags.team=a b",
                        "agent.config.tags.team=" + "a" * 175, "agent.env[0].name=DKRON_TAGS"):
            with self.subTest(setting):
                objects = render_objects("dkron", f"--set={setting}")
                pod = objects["Deployment", "dkron-agent"]["spec"]["template"]["spec"]
                self.assertEqual(pod["initContainers"][0]["name"], "certificate")
                self.assertNotIn(("Secret", "dkron-agent-join"), objects)

    def test_each_release_is_its_own_prometheus_job(self):
        objects = render_objects("blue", "--set=serviceMonitor.enabled=true,serviceMonitor.tokenSecret=token")
        label = objects["ServiceMonitor", "blue-dkron-server"]["spec"]["jobLabel"]
        self.assertEqual(objects["Service", "blue-dkron-peers"]["metadata"]["labels"][label], "blue")

    def test_a_standby_has_nothing_to_form_a_cluster_with(self):
        token = f"dkron1.server.{'a' * 64}.{'b' * 64}"
        standby = (f"--set=region=west,tls.trustedSecret=ca,federation.token={token}@dkron-peers.x.svc:6868,"
                   "federation.servers={east.test,::1}")
        objects = render_objects("dkron-west", standby)
        self.assertNotRegex(json.dumps(list(objects.values())), "issuer|dkron-tls|gossip-encryption")
        self.assertEqual(secret_text(objects, "dkron-west-server-join", "token"),
                         f"{token}@dkron-west-peers.default.svc:6868,east.test:6868,[::1]:6868")
        self.assertIn("a release of the same name", render("dkron", standby).stderr)
        for setting, error in (("region=", "set all of"), ("federation.token=", "set all of"),
                               ("federation.token=dkron1", "not a server's join token"),
                               ("federation.servers={east.test:8946}", "/federation/servers"),
                               ("joinTokens.enabled=false", "federation needs join tokens")):
            with self.subTest(setting):
                self.assertIn(error, render("dkron-west", standby, f"--set={setting}").stderr)

    def test_values_that_cannot_work_are_refused(self):
        for setting, error in (("server.replicas=2", "/server/replicas"),
                               ("server.replica=3", "'replica' not allowed"),
                               ("tls.enabled=false", "auth needs tls and gossipEncryption"),
                               ("agent.config.data-dir=/data", "agent.config cannot set data-dir"),
                               ("server.processors.mail.ops.host=h", "'mail'"),
                               ("plugins.image=own,agent.config.plugin-dir=/p", "agent.config cannot set plugin-dir"),
                               ("auth.enabled=false", "set server.config.allow-insecure-cluster"),
                               ("auth.existingSecret=,jobSecrets.existingSecret=",
                                "name them in auth.existingSecret, jobSecrets.existingSecret"),
                               ("kubernetesExecutor.enabled=true,kubernetesExecutor.namespaces={batch}",
                                "needs agent.persistence.enabled"),
                               ("tls.fingerprint=abc", "/tls/fingerprint"),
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

    def assert_closed(self, server, context):
        """To a foreign web page, a foreign host name and an RPC client, all without credentials."""
        for headers, status in (({"Origin": "https://page.example"}, 403), ({"Host": "page.example"}, 401)):
            connection = http.client.HTTPSConnection(server.ip, 8080, context=context, timeout=DEADLINE_S)
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/jobs", "{}", headers)
            self.assertEqual(connection.getresponse().status, status)
        authority = self.cluster.directory / "dkron-ca.pem"
        authority.write_text(self.kubelet.secret("dkron-tls")["tls.crt"])
        response = golden_grpc.call(f"{server.ip}:6868", "/types.v1.Dkron/SetJob", b"",
                                    ["--http2", "--cacert", str(authority)], "https")
        self.assertEqual(response[0], "Unauthenticated")

    def make_extensions(self):
        """Returns the settings for a plugin and two processor files."""
        plugin = self.cluster.directory / "image/plugins/dkron-executor-own"
        plugin.parent.mkdir(parents=True)
        plugin.touch(0o755)
        self.kubelet.images["own"] = plugin.parent.parent
        self.kubelet.call("POST", "secrets", {"metadata": {"name": "files"},
                                              "stringData": {"dkron-processor-slack.yml": "ops: {bot_name: b}"}})
        return "plugins.image=own", "server.processorSecret=files", "server.processors.email.ops.host=mail"

    def test_only_a_new_release_gets_a_directory_for_jobs(self):
        def job_directories(*settings):
            self.deploy(*settings)
            path = f"/api/v1/namespaces/{NAMESPACE}/configmaps/dkron-"
            return [json.loads(self.cluster.request("GET", path + role).json["data"]["dkron.json"]).get("job-dir")
                    for role in ("server", "agent")]

        self.assertEqual(job_directories("agent.config.job-dir="), ["/tmp/jobs", ""])
        self.assertEqual(job_directories("server.repairRevision=2"), ["/tmp/jobs", None])

    def test_the_defaults_form_a_secured_cluster_that_an_upgrade_keeps(self):
        tags = "agent.config.tags.Team=a"
        self.deploy(tags, *self.make_extensions())
        self.wait_healthy()
        self.assertEqual(self.registered()[self.agents()[0].name], {"Team": "a"})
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
        for host in ("localhost", "dkron-api", f"{first.name}.dkron-peers.{NAMESPACE}.svc"):
            context.wrap_socket(socket.create_connection((first.ip, 8080), DEADLINE_S), server_hostname=host).close()
        self.assert_closed(first, context)
        kit = first.execute("dkron", "recovery-kit", "save", "-", "--config=/etc/dkron/dkron.json")
        self.assertIn("BEGIN DKRON RECOVERY KIT", self.output(kit))
        self.dkron("recovery-kit", "confirm")
        self.save_job()
        self.assert_job_runs()
        self.assertFalse(self.may("server", "get", "secrets") or self.may("agent", "create", "jobs", "default"))

        secrets = [self.kubelet.secret(name) for name in SECRETS]
        self.assertIn("this release uses join tokens", self.try_deploy("jobSecrets.enabled=false").stderr)
        self.deploy(tags, "kubernetesExecutor.enabled=true", "kubernetesExecutor.namespaces={default}",
                    "agent.persistence.enabled=true", "ingress.enabled=true", "ingress.host=dkron.example.com",
                    "ingress.tlsSecret=web")
        self.assertEqual([self.kubelet.secret(name) for name in SECRETS], secrets)
        self.kubelet.until(lambda: self.may("agent", "create", "jobs", "default"), "the agents may create Jobs")
        self.assertTrue(self.may("agent", "get", "pods/log", "default"))
        self.assertTrue(self.may("agent", "list", "events", "default"))
        self.assertFalse(self.may("agent", "list", "jobs", "default") or self.may("agent", "get", "pods", "default"))
        self.assertFalse(self.may("agent", "create", "jobs") or self.may("server", "create", "jobs", "default"))
        self.assertIn("would lose quorum", self.try_deploy("server.replicas=1").stderr)


if __name__ == "__main__":
    cases.main()
