"""Servers and agents that find each other through the API of a cloud (clouds.py), and by nothing else."""

import tempfile

import cases
from clouds import Aws, Azure, Google
from cluster import ClusterTest
from harness import eventually

# What this machine has of its own must not count.
CLEAN = {"NO_PROXY": "*", "HOME": "/nowhere"} | dict.fromkeys(
    ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE", "AWS_REGION",
     "AWS_DEFAULT_REGION", "AWS_SHARED_CREDENTIALS_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
     "AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_EC2_METADATA_DISABLED", "AWS_WEB_IDENTITY_TOKEN_FILE"), "")


class CloudJoin(ClusterTest):
    def joined(self, cloud, text):
        """Two servers and an agent of a cluster that can only begin when they meet."""
        self.addCleanup(cloud.close)
        cluster = self.cluster(servers=2, agents=1)
        cluster.joinable = []
        for node in cluster.nodes.values():
            node.environment = CLEAN | cloud.environment()
            node.arguments.append(f"--retry-join={text}")
        addresses = [node.ip for node in cluster.nodes.values()]
        cloud.machines = [("127.0.0.1", "other", True), (addresses[0], "dkron", True), ("127.0.0.2", "web", False),
                          (addresses[1], "dkron", True), (addresses[2], "dkron", True)]
        cluster.start()
        eventually(lambda: cluster["server1"].members().get("agent1", {}).get("statusText") == "alive",
                   "the agent is a member")
        found = cluster["server1"].wait_log('Discovered LAN servers: ([^"]*)').group(1)
        self.assertEqual(found.split(), [f"{ip}:8946" for ip in addresses])
        self.assertEqual(cloud.refused, [])
        return cluster

    def test_on_aws_with_the_role_of_the_instance(self):
        cloud = Aws()
        cluster = self.joined(cloud, "provider=aws tag_key=role tag_value=dkron")
        # One with a wrong key is told so, and its log does not repeat the key.
        text = ("provider=aws tag_key=role tag_value=dkron region=eu-test-1 access_key_id=ASIATEST "
                'secret_access_key=mistyped-key session_token=""temporary==""')
        agent = cluster.add("agent2", False, arguments=[f'--retry-join="{text}"'])
        agent.environment = CLEAN | cloud.environment()
        agent.launch()
        agent.wait_log("discover-aws: error describing instances: 403 SignatureDoesNotMatch: signature")
        self.assertNotIn("mistyped-key", "\n".join(agent.lines))

    def test_on_google_cloud_with_a_service_account(self):
        with tempfile.TemporaryDirectory() as directory:
            self.joined(Google(directory), "provider=gce label_key=role label_value=dkron zone_pattern=eu-.*")

    def test_on_azure_with_an_application(self):
        cloud = Azure()
        self.joined(cloud, "provider=azure tag_name=role tag_value=dkron")


if __name__ == "__main__":
    cases.main()
