"""Service account tokens of a real Kubernetes API server, as JWTs for the API."""

import unittest

from harness import ServerTest
from kubernetes_cluster import Cluster

RBAC = "rbac.authorization.k8s.io"


class ServiceAccountTokens(ServerTest):
    def test_a_token_gets_the_policy_of_its_account(self):
        server = self.server()
        cluster = Cluster(self, server.ip)
        binding = cluster.request("POST", f"/apis/{RBAC}/v1/clusterrolebindings", {
            "metadata": {"name": "public-keys"},
            "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "system:service-account-issuer-discovery"},
            "subjects": [{"apiGroup": RBAC, "kind": "Group", "name": "system:unauthenticated"}]})
        self.assertEqual(binding.status, 201, binding.text)
        server.arguments = [
            "--acl-enabled", f"--jwt-issuer={cluster.url}", f"--jwt-ca-file={cluster.ca_file}", "--jwt-audience=dkron",
            "--jwt-groups-claim=sub", "--jwt-policy-groups=readonly:system:serviceaccount:default:default"]
        server.start()

        def list_jobs(audience):
            issued = cluster.request("POST", "/api/v1/namespaces/default/serviceaccounts/default/token",
                                     {"spec": {"audiences": [audience]}})
            return server.call("GET", "/v1/jobs", headers={"Authorization": "Bearer " + issued.json["status"]["token"]})

        accepted = list_jobs("dkron")
        self.assertEqual(accepted.status, 200, accepted.text)
        self.assertEqual(list_jobs("other").status, 401)


if __name__ == "__main__":
    unittest.main()
