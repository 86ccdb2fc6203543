"""Continuous backup in a real MinIO. soak_backup.py adds load, failovers and outages."""

import base64
import hashlib
import json
import re
import subprocess
import urllib.parse

import cases
import test_s3
from backups import findings, ranges
from harness import DEADLINE_S, ServerTest, eventually, run_dkron
from managed import succeed

LOCK = ("<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
        "<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


class Continuous(ServerTest):
    setUp = test_s3.S3.setUp
    start_minio = test_s3.S3.start_minio
    snapshot = test_s3.S3.snapshot

    def request(self, method, path, body="", header="Accept: */*", service="s3"):
        headers = [header, f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}",
                   f"Content-MD5: {base64.b64encode(hashlib.md5(body.encode()).digest()).decode()}"]
        return subprocess.check_output(
            ["curl", "-s", "--noproxy", "*", "--aws-sigv4", f"aws:amz:us-east-1:{service}", "-uoperator:very-secret",
             "-X", method, *(f"-H{line}" for line in headers), "--data-binary", body, self.url + path],
            text=True, timeout=DEADLINE_S)

    def start(self, prefix, *arguments):
        self.node.arguments += ["--snapshot-continuous", f"--snapshot-dir={prefix}", "--snapshot-retention=10s",
                                *arguments]
        self.node.start()
        first = eventually(lambda: ranges(self.node), "a base")[0]["first_index"]
        self.node.set_job("report")
        return first

    def check_chains(self, prefix, *arguments):
        first = self.start(prefix, *arguments)
        eventually(lambda: ranges(self.node)[0]["first_index"] > first, "the first chain is deleted")
        self.assertEqual(self.node.get("/v1/cluster/health")["status"], "healthy")
        self.node.kill()
        self.node.start()
        self.assertEqual(len(eventually(lambda: ranges(self.node), "the next leader continues")), 1)
        self.node.kill()
        self.assertIn("restorable", self.snapshot("list", prefix))
        self.assertIn("is valid", self.snapshot("verify", prefix))
        self.snapshot("build", prefix, prefix + "/built.snapshot")
        self.assertIn("1 job,", self.snapshot("verify", prefix + "/built.snapshot"))
        for location in (prefix, prefix + "/built.snapshot"):
            self.assertIn("1 job ", succeed(run_dkron("drill", location, environment=self.variables)))

    def test_chains_are_uploaded_deleted_and_replayed(self):
        self.check_chains(test_s3.PREFIX)

    def test_a_locked_bucket_gets_one_version_of_each_file(self):
        self.assertEqual(self.request("PUT", "/locked", header="x-amz-bucket-object-lock-enabled: true"), "")
        self.assertEqual(self.request("PUT", "/locked?object-lock=", LOCK), "")
        self.check_chains("s3://locked/prod", "--snapshot-interval=2s", "--snapshot-keep=2")
        versions = re.findall("<Version>.*?<Key>(.*?)<.*?<VersionId>(.*?)<", self.request("GET", "/locked?versions="))
        self.assertEqual(len(dict(versions)), len(versions))
        self.assertIn("WORM", self.request("DELETE", "/locked/{}?versionId={}".format(*versions[0])))

    def test_a_key_that_cannot_delete_is_a_warning(self):
        policy = {"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Action": ["s3:PutObject", "s3:GetObject", "s3:ListBucket"],
            "Resource": ["arn:aws:s3:::*"]}]}
        form = urllib.parse.urlencode({"Action": "AssumeRole", "Version": "2011-06-15", "Policy": json.dumps(policy)})
        role = dict(re.findall(r"<(\w+)>([^<]+)", self.request("POST", "/", form, service="sts")))
        self.variables.update(AWS_ACCESS_KEY_ID=role["AccessKeyId"], AWS_SECRET_ACCESS_KEY=role["SecretAccessKey"],
                              AWS_SESSION_TOKEN=role["SessionToken"])
        self.start("s3://backups/prod")
        eventually(lambda: "backup_deletions_failing" in findings(self.node), "the finding about chains")
        self.assertEqual(self.node.get("/v1/cluster/health")["status"], "healthy")
        self.node.stop()
        self.node.arguments = ["--snapshot-dir=s3://backups/prod", "--snapshot-interval=1s", "--snapshot-keep=1"]
        self.node.start()
        eventually(lambda: "backup_deletions_failing" in findings(self.node), "the finding about snapshots")


if __name__ == "__main__":
    cases.main()
