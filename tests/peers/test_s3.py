"""Snapshots in S3, against a real MinIO."""

import base64
import json
import os
import pathlib
import subprocess

import cases
from harness import DEADLINE_S, ServerTest, eventually, http, run_dkron, take_address

MINIO = pathlib.Path(os.environ["DKRON_PEERS"]) / "minio/bin/minio"
PREFIX = "s3://backups/a b+c:ü"


class S3(ServerTest):
    def setUp(self):
        ip = take_address()
        self.url = f"http://{ip}:9000"
        self.variables = {"AWS_ENDPOINT_URL_S3": self.url, "AWS_ACCESS_KEY_ID": "operator", "no_proxy": "*",
                          "AWS_SECRET_ACCESS_KEY": "very-secret", "AWS_EC2_METADATA_DISABLED": "true"}
        self.node = self.server(ip=ip, environment=self.variables)
        (self.node.directory / "minio/backups").mkdir(parents=True)
        self.start_minio()

    def start_minio(self):
        log = self.node.directory / "minio.log"
        self.minio = self.enterContext(subprocess.Popen(
            [MINIO, "server", self.node.directory / "minio", "--address", f"{self.node.ip}:9000"],
            env={"HOME": str(self.node.directory), "MINIO_ROOT_USER": "operator", "MINIO_ROOT_PASSWORD": "very-secret",
                 "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"},
            stdout=self.enterContext(log.open("w")), stderr=subprocess.STDOUT))
        self.addCleanup(self.minio.kill)

        def is_ready():
            self.assertIsNone(self.minio.poll(), log.read_text())
            try:
                return http("GET", self.url + "/minio/health/cluster").status == 200
            except OSError:
                return False

        eventually(is_ready, "MinIO is ready", 2 * DEADLINE_S)

    def snapshot(self, *arguments, status=0, **variables):
        result = run_dkron("snapshot", *arguments, environment={**self.variables, **variables})
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stderr if status else result.stdout

    def files(self):
        return json.loads(self.snapshot("list", PREFIX, "--format=json"))

    def test_a_snapshot_of_several_parts_is_saved_verified_and_restored(self):
        s = self.node.start()
        for number in range(60):
            s.set_job(f"job{number}", base64.b64encode(os.urandom(150_000)).decode())
        api, file = f"--api-addr={s.address}", PREFIX + "/monday.snapshot"
        self.assertIn("saved and verified " + file, self.snapshot("save", file, api))
        self.assertGreater(self.files()[0]["bytes"], 8 << 20)
        self.assertIn(file + " is valid", self.snapshot("verify", file))
        s.call("DELETE", "/v1/jobs/job7")
        self.snapshot("restore", file, "--yes", api)
        self.assertEqual(s.get("/v1/jobs/job7")["name"], "job7")
        self.assertIn("59 jobs", self.snapshot("verify", self.files()[1]["file"]))

        self.assertIn("NoSuchKey", self.snapshot("verify", PREFIX + "/missing", status=1))
        self.assertIn("NoSuchBucket", self.snapshot("save", "s3://other/file", api, status=1))
        self.assertIn("does not name a file", self.snapshot("save", PREFIX + "/", api, status=1))
        self.assertIn("is a directory", self.snapshot("save", PREFIX, api, status=1))
        self.assertIn("SignatureDoesNotMatch", self.snapshot("list", PREFIX, status=1, AWS_SECRET_ACCESS_KEY="wrong"))

    def test_automatic_snapshots_are_uploaded_and_old_ones_deleted(self):
        s = self.node.start()
        for name in ("dkron-20200101T000000Z-1.snapshot", "dkron-20200102T000000Z-2.snapshot", "dkron-old.snapshot"):
            self.snapshot("save", f"{PREFIX}/{name}", f"--api-addr={s.address}")
        s.stop()
        self.minio.kill()
        self.minio.wait()
        s.arguments += [f"--snapshot-dir={PREFIX}", "--snapshot-interval=1s", "--snapshot-keep=2"]
        s.start().wait_log("Could not save the automatic snapshot.*cannot upload.*connection refused")
        health = s.get("/v1/cluster/health")
        self.assertEqual((health["status"], health.get("last_snapshot_at")), ("degraded", None))

        self.start_minio()
        eventually(lambda: s.get("/v1/cluster/health")["status"] == "healthy", "an upload succeeds")
        self.assertIn("last_snapshot_at", s.get("/v1/cluster/health"))

        def has_only_new_ones():
            names = [file["file"].rpartition("/")[2] for file in self.files()]
            return len(names) == 3 and names[0] > "dkron-2021" and names[2] == "dkron-old.snapshot"

        eventually(has_only_new_ones, "the old automatic snapshots are deleted")


if __name__ == "__main__":
    cases.main()
