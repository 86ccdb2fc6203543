"""The procedures of docs/operations/kubernetes*.md, on the chart's pods. `./dev soak -R soak.helm` runs them."""

import json
import re

import cases
from harness import eventually
from helm_release import NAMESPACE, SERVERS, WITHOUT_AUTH, ReleaseTest
from kubernetes_pods import MERGE


class Running(ReleaseTest):
    def setUp(self):
        super().setUp()
        self.deploy()
        self.wait_healthy()
        self.save_job()

    def addresses(self):
        return {pod.ip for pod in self.pods.values()}

    def test_all_addresses_change_at_once(self):
        before = self.addresses()
        self.kubelet.crash(*self.pods)
        self.wait_healthy()
        self.assertFalse(before & self.addresses())
        self.assert_job_runs()

    def test_the_agent_finds_servers_that_have_all_moved(self):
        self.kubelet.crash(*SERVERS[:3])
        self.wait_healthy()
        self.assert_job_runs()

    def test_a_rolling_update_stops_one_server_at_a_time(self):
        before = self.addresses()
        have_served = {self.pods[name] for name in SERVERS[:3]}
        self.deploy("server.config.log-format=json", "agent.config.log-format=json")

        def is_replaced():
            # Readiness can lapse during an election, so a server counts from when it was ready until it is stopped.
            have_served.update(self.pods[name] for name in self.ready_servers())
            self.assertGreaterEqual(sum(not pod.is_stopping for pod in have_served), 2)
            return not before & self.addresses()

        self.kubelet.until(is_replaced, "every pod is replaced")
        self.wait_healthy()
        self.assert_job_runs()

    def test_an_upgrade_is_refused_while_a_server_is_down(self):
        self.kubelet.pending.add(SERVERS[0])
        self.kubelet.crash(SERVERS[0])
        self.kubelet.until(lambda: self.counted_ready() == 2, "two servers are ready")
        self.assertRegex(self.try_deploy("server.config.log-format=json").stderr,
                         r"only 2 of 3 servers are ready.* --set server.repairRevision=2 ")
        self.deploy("server.repairRevision=2")
        self.assertIn("server.repairRevision=3", self.try_deploy("server.repairRevision=2").stderr)

    def test_a_killed_agent_is_cleared_from_the_members(self):
        name = self.agents()[0].name

        def is_failed():
            return any(name in line and "failed" in line for line in self.dkron("members").splitlines())

        self.kubelet.crash(name)
        self.kubelet.until(is_failed, "the agent has failed")
        self.dkron("leave", f"--node={name}")
        self.kubelet.until(lambda: not is_failed(), "the agent is cleared")

    def test_the_budget_allows_one_eviction(self):
        def evict(name, query=""):
            return self.cluster.request(
                "POST", f"/api/v1/namespaces/{self.kubelet.namespace}/pods/{name}/eviction{query}",
                {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}).status

        self.kubelet.until(lambda: evict(SERVERS[0], "?dryRun=All") == 201, "the budget has seen three ready servers")
        self.assertEqual([evict(name) for name in SERVERS[:2]], [201, 429])

    def test_scaling_from_three_to_five_and_back(self):
        before = self.addresses()
        self.deploy("server.replicas=5")
        self.wait_healthy(5)
        self.deploy_with_hook("server.replicas=3")
        self.assertNotRegex(self.dkron("raft", "list-peers"), "|".join(SERVERS[3:]))
        self.wait_healthy()
        self.assertEqual(self.addresses(), before)
        self.assert_job_runs()
        self.kubelet.call("DELETE", f"persistentvolumeclaims/data-{SERVERS[4]}")  # The other keeps its volume.
        self.deploy("server.replicas=5")
        self.wait_healthy(5)

    def test_scaling_and_a_new_agent_after_every_key_was_rotated(self):
        for kind in ("gossip-key", "secrets-key", "ca"):
            self.dkron("rotate", kind)
        trusted = self.output(self.pods[SERVERS[0]].execute("cat", "/dkron.data/credentials/ca.pem"))
        self.kubelet.call("POST", "secrets", {"metadata": {"name": "trusted"}, "stringData": {"tls.crt": trusted}})
        self.deploy("server.replicas=5")
        self.kubelet.crash(self.agents()[0].name, SERVERS[1])
        self.wait_healthy(5)
        self.deploy_with_hook("tls.trustedSecret=trusted")
        self.wait_healthy()
        self.assert_job_runs()

    def test_two_lost_volumes_are_recovered_from_the_third(self):
        self.assert_job_runs()
        for name in SERVERS[1:3]:
            self.kubelet.call("DELETE", f"persistentvolumeclaims/data-{name}")
        self.kubelet.crash(*SERVERS[1:3])
        self.kubelet.until(lambda: all(name in self.pods and self.pods[name].probe("livenessProbe")
                                       for name in SERVERS[:3]) and not self.ready_servers(), "no server is ready")
        self.kubelet.until(lambda: self.pods[SERVERS[0]].dkron("recover", "--dry-run").returncode == 0, "a plan")
        self.assertIn(f"Recovered the cluster from {SERVERS[0]}", self.dkron("recover", "--yes"))
        self.wait_healthy()
        self.assert_job_runs()


class Variants(ReleaseTest):
    def replace_all_pods(self, *settings):
        before = set(self.pods.values())
        self.deploy(*settings)
        self.kubelet.until(lambda: not before & set(self.pods.values()), "every pod is replaced", 240)
        self.wait_healthy()
        self.assert_job_runs()

    def check_adoption(self, *settings):
        """Without join tokens, the pods are those of chart 1.0.0."""
        self.deploy("joinTokens.enabled=false", *settings)
        self.wait_healthy()
        self.save_job()
        self.replace_all_pods(*settings)
        self.assertCountEqual(self.registered(), self.pods)

    def test_a_release_adopts_join_tokens_and_can_go_back(self):
        self.check_adoption()
        self.replace_all_pods("joinTokens.enabled=false")

    def test_a_persistent_agent_adopts_join_tokens(self):
        self.check_adoption("agent.persistence.enabled=true")

    def test_a_persistent_agent_gets_changed_tags(self):
        for tags in ({"team": "a"}, {"team": "b", "size": "large"}, {"team": "b"}):
            self.deploy("server.replicas=1", "agent.persistence.enabled=true",
                        *(f"agent.config.tags.{key}={value}" for key, value in tags.items()))
            self.wait_healthy(1)
            self.pods[SERVERS[0]].refresh_secrets()
            self.kubelet.until(lambda: self.registered()["dkron-agent-0"] == tags, f"the agent has {tags}")

    def test_an_open_cluster_scales_down(self):
        self.kubelet.scheme = "http"
        settings = f"{WITHOUT_AUTH},tls.enabled=false,gossipEncryption.enabled=false"
        self.deploy(settings, "server.replicas=5")
        self.wait_healthy(5)
        self.deploy_with_hook(settings)
        self.wait_healthy()

    def test_join_tokens_work_without_authentication(self):
        self.deploy("server.replicas=1", WITHOUT_AUTH)
        self.wait_healthy(1)
        self.assertIn(self.agents()[0].name, self.registered())

    def test_one_server_grows_to_three(self):
        self.deploy("server.replicas=1")
        self.wait_healthy(1)
        self.save_job()
        first = self.pods[SERVERS[0]]
        self.deploy()
        self.wait_healthy()
        self.assertIs(self.pods[SERVERS[0]], first)
        self.assert_job_runs()

    def test_three_empty_servers_of_five_wait_for_the_survivors(self):
        self.deploy("server.replicas=5")
        self.wait_healthy(5)
        self.save_job()
        survivors, lost = SERVERS[:2], SERVERS[2:]
        self.kubelet.pending.update(survivors)
        for name in lost:
            self.kubelet.call("DELETE", f"persistentvolumeclaims/data-{name}")
        self.kubelet.crash(*self.pods)
        self.kubelet.until(lambda: all(name in self.pods and "found 3 of 5" in self.pods[name].log() for name in lost),
                           "the empty servers wait")
        self.kubelet.pending.clear()
        self.kubelet.until(lambda: all(name in self.pods for name in survivors) and
                           self.pods[SERVERS[0]].dkron("recover", "--dry-run").returncode == 0, "a plan")
        self.dkron("recover", "--yes")
        self.wait_healthy(5)
        self.assert_job_runs()

    def test_a_persistent_agent_finds_its_kubernetes_job_after_a_rollout(self):
        def items(path):
            return self.cluster.request("GET", path).json["items"]

        pods, jobs = "/api/v1/namespaces/default/pods", "/apis/batch/v1/namespaces/default/jobs"
        settings = ["server.replicas=1", "agent.persistence.enabled=true", "agent.drainSeconds=1",
                    "kubernetesExecutor.enabled=true", "kubernetesExecutor.namespaces={default}"]
        self.deploy(*settings)
        self.wait_healthy(1)
        self.pipe(json.dumps({"name": "batch", "schedule": "@manually", "executor": "kubernetes",
                              "executor_config": {"image": "app", "namespace": "default"}}), "job apply -")
        self.dkron("job", "run", "batch")
        pod = self.kubelet.until(lambda: items(pods), "the Job has a pod")[0]["metadata"]["name"]

        old = self.pods["dkron-agent-0"]
        self.deploy(*settings, "agent.config.log-format=json")
        self.kubelet.until(lambda: self.pods.get(old.name, old) is not old, "the agent is replaced")
        self.wait_healthy(1)
        ended = {"name": "job", "image": "app", "imageID": "", "ready": False, "restartCount": 0,
                 "state": {"terminated": {"exitCode": 0}}}
        self.cluster.request("PATCH", f"{pods}/{pod}/status",
                             {"status": {"phase": "Succeeded", "containerStatuses": [ended]}}, MERGE)
        self.kubelet.until(lambda: not items(jobs), "the new agent has deleted the Job")

        def counts():
            job = json.loads(self.dkron("job", "get", "batch"))
            return job["success_count"], job["error_count"]

        self.kubelet.until(lambda: counts() == (1, 0), "one success and no lost run")

    def test_existing_secrets_are_used(self):
        self.deploy()
        sections = {"auth": "auth", "tls": "tls", "gossipEncryption": "gossip-encryption", "jobSecrets": "job-secrets"}
        self.output(self.helm("uninstall", "dkron"))
        for suffix in sections.values():
            kept = self.kubelet.secret(f"dkron-{suffix}")
            self.kubelet.call("POST", "secrets", {"metadata": {"name": f"own-{suffix}"}, "stringData": kept})
            self.kubelet.call("DELETE", f"secrets/dkron-{suffix}")
        eventually(lambda: not self.kubelet.get("pods")["items"], "the pods of the first release are gone")
        self.deploy(*(f"{section}.existingSecret=own-{suffix}" for section, suffix in sections.items()))
        self.wait_healthy()
        self.save_job()
        self.assert_job_runs()
        names = [secret["metadata"]["name"] for secret in self.kubelet.get("secrets")["items"]]
        self.assertEqual([name for name in names if name.startswith("dkron")],
                         ["dkron-agent-join", "dkron-server-join"])


class Regions(ReleaseTest):
    """Both releases share a namespace, because the stand-in kubelet runs only one."""

    WEST = "west-dkron-server-0"

    def joining(self, other, region):
        token = self.kubelet.secret(f"{other}-server-join")["token"].replace(",", r"\,")
        return (f"region={region},tls.trustedSecret=dkron-tls,federation.token={token},"
                f"federation.servers={{{other}-peers.{NAMESPACE}.svc}}")

    def west(self, *arguments):
        return self.pods[self.WEST].dkron(*arguments)

    def wait_standby(self, servers):
        def is_ready():
            if self.WEST not in self.pods or not all(pod.is_ready for pod in self.pods.values()):
                return False
            sets = self.cluster.request("GET", f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets").json["items"]
            status = self.west("region", "status")
            return (sum(item["status"].get("readyReplicas", 0) for item in sets) == servers
                    and status.returncode == 0 and len(re.findall(r" current .* yes", status.stdout)) == servers)
        self.kubelet.until(is_ready, f"a ready standby, and {servers} current servers")

    def test_a_standby_takes_over_and_the_lost_release_is_installed_again(self):
        small = "server.replicas=1,server.config.snapshot-continuous=true"
        self.deploy(small)
        self.wait_healthy(1)
        self.save_job()
        self.dkron("rotate", "gossip-key")
        self.deploy(small, self.joining("dkron", "west"), release="west")
        self.wait_standby(2)
        self.assert_job_runs()
        self.assertIn("Restorable:", self.dkron("status"))

        first, before = self.joining("west-dkron", "global"), {self.pods[SERVERS[0]], *self.agents()}
        self.deploy(small, first)
        self.kubelet.until(lambda: not before & set(self.pods.values()), "the first release's pods are replaced")
        self.wait_standby(2)

        self.output(self.helm("uninstall", "dkron"))
        self.kubelet.until(lambda: all(name.startswith("west") for name in self.pods), "the first site is gone")
        self.kubelet.call("DELETE", f"persistentvolumeclaims/data-{SERVERS[0]}")
        self.kubelet.until(lambda: self.west("recover", "--dry-run").returncode == 0, "a plan")
        self.output(self.west("recover", "--yes", "--paused=false"))
        self.kubelet.until(lambda: re.search("west-dkron-agent.* alive", self.west("members").stdout), "the agent")
        self.output(self.west("job", "run", "report", "--wait"))
        self.assertIn("on west-dkron-agent", self.output(self.west("job", "logs", "report")))

        self.assertIn("could form a second cluster", self.try_deploy(small).stderr)
        self.deploy(small, first)
        self.wait_standby(2)
        self.dkron("region", "switch", "global", "--yes")
        self.assert_job_runs()

    def test_a_standby_scales_down_although_its_names_are_part_of_the_others(self):
        self.deploy("server.replicas=5")
        self.wait_healthy(5)
        self.deploy("server.replicas=5", self.joining("dkron", "west"), release="west")
        self.wait_standby(10)
        self.dkron("region", "switch", "west", "--yes")
        self.wait_standby(10)
        self.deploy_with_hook("server.replicas=3")
        self.wait_standby(8)


if __name__ == "__main__":
    cases.main()
