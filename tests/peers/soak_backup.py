"""Continuous backup under load, with failovers and outages of MinIO: built states equal real snapshots."""

import json
import os
import random
import tarfile
import time

import cases
import test_s3
from cluster import ClusterTest
from harness import SEED, eventually
from managed import wait_until

ROUNDS = int(os.environ.get("ROUNDS", 100))


def read_snapshot(file):
    with tarfile.open(file) as tar:
        return json.load(tar.extractfile("meta.json"))["index"], tar.extractfile("state.bin").read()


class Backup(ClusterTest):
    start_minio = test_s3.S3.start_minio
    snapshot = test_s3.S3.snapshot

    def test_random_indexes_have_the_rows_of_a_snapshot(self):
        chance = random.Random(SEED)
        cluster = self.cluster(arguments=["--snapshot-continuous", f"--snapshot-dir={test_s3.PREFIX}"])
        self.node = cluster["server1"]
        self.url = f"http://{self.node.ip}:9000"
        self.variables = {"AWS_ENDPOINT_URL_S3": self.url, "AWS_ACCESS_KEY_ID": "operator", "no_proxy": "*",
                          "AWS_SECRET_ACCESS_KEY": "very-secret", "AWS_EC2_METADATA_DISABLED": "true"}
        (self.node.directory / "minio/backups").mkdir(parents=True)
        self.start_minio()
        for server in cluster.servers:
            server.environment = self.variables
        leader = cluster.start().wait_leader()

        def wait_uploaded(index):
            def ranges():
                return cluster.wait_leader().get("/v1/cluster/health")["backup"]["ranges"]
            return eventually(lambda: (found := ranges()) and found[-1]["last_index"] >= index and found, "an upload")

        wait_uploaded(0)
        for number in range(20):
            leader.set_job(f"tick{number}", "date", schedule="@every 1s")
        files = [cluster.directory / f"{number}.snapshot" for number in range(ROUNDS)]
        for number, file in enumerate(files):
            if number % 20 == 2:
                self.minio.kill()
                self.minio.wait()
            if number % 20 in (8, 18):
                leader.kill()
                cluster.wait_successor(leader)
                leader.start()
            leader = cluster.wait_leader()
            leader.set_job(f"edited{chance.randrange(10)}", f"echo {number}", metadata={"a": "1", "b": "2"})
            leader.call("DELETE", f"/v1/jobs/edited{chance.randrange(10)}")
            wait_until(time.time() + chance.random())
            self.snapshot("save", file, "--api-addr", chance.choice(cluster.servers).address)
            if number % 20 == 14:
                self.start_minio()
                wait_uploaded(read_snapshot(file)[0])
        (whole,) = wait_uploaded(read_snapshot(files[-1])[0])
        for server in cluster.servers:
            server.kill()

        began, built = time.monotonic(), cluster.directory / "built.snapshot"
        for index, rows in map(read_snapshot, files):
            self.snapshot("build", test_s3.PREFIX, built, f"--until={index}")
            self.assertTrue(read_snapshot(built) == (index, rows), f"index {index} differs")
        print(f"{ROUNDS} states are identical, built in {time.monotonic() - began:.0f} s from {whole}")
        self.assertIn("is valid", self.snapshot("verify", test_s3.PREFIX))


if __name__ == "__main__":
    cases.main()
