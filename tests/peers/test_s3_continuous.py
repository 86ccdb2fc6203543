"""Continuous backup in a real MinIO. soak_backup.py adds load, failovers and outages."""

import cases
import test_s3
from harness import ServerTest, eventually


class Continuous(ServerTest):
    setUp = test_s3.S3.setUp
    start_minio = test_s3.S3.start_minio
    snapshot = test_s3.S3.snapshot

    def test_chains_are_uploaded_deleted_and_replayed(self):
        s, prefix = self.node, test_s3.PREFIX
        s.arguments += ["--snapshot-continuous", f"--snapshot-dir={prefix}", "--snapshot-retention=10s"]
        s.start()

        def first_indexes():
            return [part["first_index"] for part in s.get("/v1/cluster/health")["backup"]["ranges"]]

        first = eventually(first_indexes, "a base")
        s.set_job("report")
        eventually(lambda: first_indexes() > first, "the first chain is deleted")
        s.kill()
        self.assertIn("restorable", self.snapshot("list", prefix))
        self.assertIn("is valid", self.snapshot("verify", prefix))
        self.snapshot("build", prefix, prefix + "/built.snapshot")
        self.assertIn("1 job,", self.snapshot("verify", prefix + "/built.snapshot"))


if __name__ == "__main__":
    cases.main()
