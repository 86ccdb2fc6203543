"""deploy/compose.yaml under Docker Compose, with the commands of docs/operations/container-image.md."""

import json
import re

import cases
from engine_host import BUSYBOX, boot_engine_host, from_conda_forge
from harness import ROOT
from host_disks import package
from hosts import HostTest

SOURCES = ["Containerfile", "packaging/image", "packaging/healthcheck", "deploy/compose.yaml"]
COMPOSE = "docker compose -f deploy/compose.yaml"
DKRON = f"{COMPOSE} exec -T server1 dkron"
JOB = {"name": "who", "schedule": "@manually", "tags": {"kind": "worker"}, "executor": "shell",
       "executor_config": {"shell": "true", "command": "test ! -e /dkron.setup/server/token && hostname"}}
CLUSTER_DEADLINE_S = 180


def commands_of_the_manual():
    page = (ROOT / "docs/operations/container-image.md").read_text()
    return re.findall(r"^docker compose .*", page, re.MULTILINE)


class Compose(HostTest):
    def setUp(self):
        super().setUp()
        self.node = boot_engine_host(self, from_conda_forge("compose", "docker-compose", "docker-compose"))
        self.node.run("""mkdir -p .docker/cli-plugins packaging deploy
            ln -s /usr/local/bin/docker-compose .docker/cli-plugins""")
        for path in SOURCES:
            self.node.upload(ROOT / path, f"/root/{path}")
        self.node.upload(package("DKRON_TAR"), "/tmp/dkron.tar.gz")
        self.node.run(f"""buildah pull docker-daemon:{BUSYBOX}
            packaging/image --base={BUSYBOX} --bundle=/tmp/dkron.tar.gz
            buildah push dkron docker-daemon:dkron:latest""", deadline_s=600)

    def wait_for_the_cluster(self):
        self.node.wait_until("test $(docker ps -q --filter health=healthy | wc -l) = 4", CLUSTER_DEADLINE_S)
        self.node.wait_until(f"test $({DKRON} raft list-peers | grep -c true) = 3 && "
                             f"test $({DKRON} members | grep -c alive) = 4 && {DKRON} status", CLUSTER_DEADLINE_S)

    def test_the_cluster_forms_runs_a_job_and_survives_new_containers(self):
        up, *others = commands_of_the_manual()
        self.node.run(f"cd deploy; {up}")
        self.wait_for_the_cluster()
        for command in others:
            self.node.run(f"cd deploy; {command}")
        for port in (8080, 8081, 8082):
            self.assertEqual(self.node.run("curl -sS -o /dev/null -w '%{http_code}' --cacert dkron-ca.pem "
                                           f"https://localhost:{port}/v1/jobs"), "401")
        self.node.run(f"{DKRON} job apply -", stdin=json.dumps(JOB))
        self.assertIn("agent1", self.node.run(f"{DKRON} job run who --wait"))

        self.node.run(f"{COMPOSE} down; {COMPOSE} up -d")
        self.wait_for_the_cluster()
        self.node.run(f"{DKRON} job run who --wait")
        self.assertEqual(json.loads(self.node.run(f"{DKRON} job get who"))["success_count"], 2)


if __name__ == "__main__":
    cases.main()
