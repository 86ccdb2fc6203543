"""The .tar.gz and the .rpm of packaging/portable, each in a bare Debian 13.

DKRON_TEST_BASE names such a system that exists already.
"""

import os
import pathlib
import shutil
import ssl
import sys
import tempfile
import unittest

from chroot_server import ChrootServer
from harness import BINARY, ROOT
from network import CANNOT
from receivers import Receiver, Web, WebServer
from systems import INSIDE, own_mirror, run


class Portable(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="dkron-portable-")))
        cls.archive, cls.rpm = run(ROOT / "packaging/portable", BINARY, cls.directory).splitlines()[-2:]
        cls.base = os.environ.get("DKRON_TEST_BASE")
        if cls.base is None:
            cls.base = cls.directory / "base"
            run("debootstrap", "--variant=minbase", "trixie", cls.base, own_mirror()[0])

    def setUp(self):
        self.root = self.directory / self._testMethodName
        run("cp", "-a", self.base, self.root)

    def start(self, *program):
        server = ChrootServer(self.root, *program)
        self.addCleanup(server.close)
        return server.start()

    def result(self, server, name, command="true", **members):
        server.set_job(name, command, **members)
        server.run(name)
        return server.wait_finished(name)[0]

    def serve_https(self, certificate):
        key = self.directory / "key.pem"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
            "-subj", "/CN=web", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        web = WebServer(("127.0.0.1", 0), Web)
        web.socket, web.statuses = context.wrap_socket(web.socket, server_side=True), {}
        return f"https://127.0.0.1:{Receiver(self, web).port}/"

    def test_the_archive_runs_jobs_and_trusts_its_own_ca_file(self):
        # debootstrap adds CA roots if the mirror uses HTTPS.
        shutil.rmtree(self.root / "etc/ssl", ignore_errors=True)
        run("tar", "-C", self.root / "opt", "--strip-components=1", "-xf", self.archive)
        self.assertTrue((self.root / "opt/share/doc/dkron/html/index.html").is_file())
        certificate = self.directory / "web.pem"
        request = {"executor": "http", "executor_config": {"method": "GET", "url": self.serve_https(certificate)}}

        server = self.start("/opt/bin/dkron")
        self.assertRegex(self.result(server, "shell", "cat /etc/debian_version")["output"], r"\A13\.")
        self.assertIn("Manual: file:///opt/share/doc/dkron/html/",
                      self.result(server, "help", "env -i /opt/bin/dkron job --help")["output"])
        untrusted = self.result(server, "untrusted", **request)
        self.assertFalse(untrusted["success"])
        self.assertIn("certificate signed by unknown authority", untrusted["output"])
        self.assertEqual(server.stop(), 0)

        with (self.root / "opt/share/dkron/ca-certificates.crt").open("a") as roots:
            roots.write(certificate.read_text())
        trusted = self.result(server.start(), "trusted", **request)
        self.assertTrue(trusted["success"], trusted)

    def test_the_rpm_installs_a_server_that_runs_as_its_own_user(self):
        # The RPM database does not know that Debian's packages provide the shell and useradd.
        self.assertIn("systemctl enable --now dkron", run("rpm", "--root", self.root, "-i", "--nodeps", self.rpm))
        self.assertEqual(run("chroot", self.root, "stat", "-c", "%U:%G %a", "/etc/dkron/dkron.yml", "/var/lib/dkron",
                             "/usr/lib/systemd/system/dkron.service", env=INSIDE).splitlines(),
                         ["root:dkron 640", "dkron:dkron 750", "root:root 644"])

        server = self.start("setpriv", "--reuid=dkron", "--regid=dkron", "--clear-groups", "/usr/bin/dkron")
        self.assertEqual(self.result(server, "who", "id -un")["output"], "dkron\n")
        self.assertEqual(server.stop(), 0)

        run("rpm", "--root", self.root, "-e", "dkron")
        self.assertFalse((self.root / "usr/lib/dkron").exists())
        self.assertTrue(any((self.root / "var/lib/dkron").iterdir()), "removing the package keeps the data")


if __name__ == "__main__":
    if os.geteuid() != 0 or not all(map(shutil.which, ("debootstrap", "rpm"))):
        print("this test needs root and the programs of packaging/install-deps --peers")
        sys.exit(CANNOT)
    unittest.main(verbosity=2)
