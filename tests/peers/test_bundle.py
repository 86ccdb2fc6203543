"""The portable bundle in a root that holds only busybox."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from chroot_server import ChrootServer
from harness import BINARY, ROOT, eventually

PREFIX = "/any where/dkron"


class Bundle(unittest.TestCase):
    def make_root(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dkron-root-")))
        prefix = root / PREFIX.lstrip("/")
        for directory in (root / "bin", root / "proc", root / "dev", prefix.parent):
            directory.mkdir()
        shutil.copy(shutil.which("busybox"), root / "bin")
        for name in ("sh", "env", "sleep"):
            (root / "bin" / name).symlink_to("busybox")
        (root / "bin/dkron").symlink_to(f"{PREFIX}/bin/dkron")
        subprocess.run([ROOT / "packaging/bundle", BINARY, prefix], check=True,
                       env={**os.environ, "DKRON_LIBRDKAFKA": "system"})  # Compiling a newer one takes a minute.
        (prefix / "bin/dkron-executor-forgotten").touch(0o644)
        return root

    def test_a_librdkafka_that_kafka_4_refuses_is_not_shipped(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dkron-kafka-")))
        subprocess.run(["cc", "-shared", "-xc", "-o", directory / "librdkafka.so.1", "-"], check=True, text=True,
                       input="int rd_kafka_version(void) { return 0x020600ff; }")
        result = subprocess.run([ROOT / "packaging/bundle", BINARY, directory / "bundle"], capture_output=True,
                                text=True, env={**os.environ, "DKRON_LIBRDKAFKA": directory})
        self.assertIn("librdkafka is older than 2.6.1", result.stderr)
        self.assertEqual((result.returncode, (directory / "bundle").exists()), (1, False))

    def test_it_runs_jobs_without_anything_from_the_host(self):
        self.assertEqual(os.geteuid(), 0, "chroot needs root")
        root = self.make_root()
        server = ChrootServer(root, "/bin/dkron")  # A symbolic link.
        self.addCleanup(server.close)
        server.start()
        server.wait_log(f"{PREFIX}/bin/dkron-executor-forgotten")

        server.set_job("env", "/bin/env", timezone="Asia/Kathmandu")
        server.run("env")
        output = server.wait_finished("env")[0]["output"]
        self.assertIn(f"SSL_CERT_FILE={PREFIX}/share/dkron/ca-certificates.crt\n", output)
        self.assertNotRegex(output, r"(?m)^LD_")
        self.assertIn("BEGIN CERTIFICATE", (root / PREFIX[1:] / "share/dkron/ca-certificates.crt").read_text())

        # A node executes itself again when it loses its reaper.
        server.set_job("kill", "/bin/sh -c 'until [ -e /go ]; do sleep 0.1; done; kill -9 $PPID'")
        server.run("kill", wait=False)
        (root / "go").touch()
        server.wait_log("The reaper process was killed")
        eventually(lambda: sum("cluster leadership acquired" in line for line in server.lines) == 2, "it leads again")
        self.assertEqual(server.stop(), 0)


if __name__ == "__main__":
    unittest.main()
