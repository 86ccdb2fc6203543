"""What the scripts in packaging/ do with their input. Nothing is installed or built."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness import BINARY, DEADLINE_S, ROOT
from network import own_namespace

# Without a PATH to any program, the script could not install anything even if it accepted the system.
WITH_OWN_ETC = 'mount --bind "$0" /etc && PATH=$0 exec "$1"'
# Runs the package's hook with the directories below $0 in place of the system's.
WITH_OWN_SYSTEM = 'for d in etc var/lib run usr/share; do mount -n --bind "$0/$d" "/$d" || exit; done; exec "$@"'
SYSTEMCTL = """#!/bin/sh
case $* in
  *MainPID*) cat /run/pid 2>/dev/null || echo 0 ;;
  *Environment*) echo 'DKRON_REQUIRE_AUTH=true "NOTE=two words"' ;;
  show*) echo batch ;;
  try-restart*) echo restarted ;;
  enable*) touch /run/enabled ;;
  disable*) rm -f /run/enabled ;;
  *is-*) test -e /run/enabled ;;
esac
"""


class Scripts(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dkron-scripts-")))

    def execute(self, *command):
        return subprocess.run(command, env={"PATH": f"{self.directory}:{os.environ['PATH']}"}, capture_output=True,
                              text=True, timeout=DEADLINE_S)

    def test_another_system_is_told_what_to_do_instead(self):
        for name, release in (("an unknown system", None),
                              ("Other 12", "ID=other\nID_LIKE=debian\nVERSION_ID=12"),
                              ("Debian 11", "ID=debian\nVERSION_ID=11"),
                              ("Debian sid", "ID=debian")):
            with self.subTest(name):
                if release:
                    (self.directory / "os-release").write_text(f'PRETTY_NAME="{name}"\n{release}\n')
                result = self.execute("unshare", "--mount", "sh", "-c", WITH_OWN_ETC, self.directory,
                                      ROOT / "packaging/install-deps")
                self.assertEqual(result.returncode, 1, result.stderr)
                self.assertIn(f"needs Debian 12 or 13, and this is {name}.", result.stderr)
                self.assertIn("./dev image", result.stderr)

    def prepare_system(self):
        root = self.directory
        for directory in ("etc", "var/lib", "run/systemd/system", "usr/share/dkron"):
            (root / directory).mkdir(parents=True)
        # There is no user dkron. A user namespace has only the ID 0.
        for name, text in {"etc/passwd": "batch:x:0:0::/:\n", "etc/group": "batch:x:0:\n", "systemctl": SYSTEMCTL,
                           "usr/share/dkron/dkron.yml": (ROOT / "packaging/dkron.yml").read_text()}.items():
            (root / name).write_text(text)
        (root / "systemctl").chmod(0o755)

    def test_an_upgrade_keeps_a_node_running_that_would_not_start_again(self):
        self.prepare_system()
        root = self.directory
        hook, config = shutil.copy(ROOT / "packaging/package-hook", root / "usr/share/dkron"), root / "dkron.yml"
        (root / "usr/bin").mkdir()
        (root / "usr/bin/dkron").symlink_to(BINARY)
        # A user namespace does not allow setting groups.
        (root / "setpriv").write_text('#!/bin/sh\nshift 3\nexec "$@"\n')
        (root / "setpriv").chmod(0o755)

        def upgrade(settings, **environment):
            config.write_text("server: true\n" + settings)
            with subprocess.Popen(["/bin/sh", "-c", "read line", "agent", "--config", "dkron.yml"], cwd=root,
                                  env=environment, stdin=subprocess.PIPE) as node:
                (root / "run/pid").write_text(str(node.pid))
                result = self.execute("unshare", "--mount", "sh", "-c", WITH_OWN_SYSTEM, root, hook, "upgrade")
            self.assertEqual(result.returncode, 0, result.stderr)
            return result

        refused = upgrade("")
        self.assertRegex(refused.stderr, "(?s)allow-insecure-cluster.*the old one keeps running")
        self.assertNotIn("restarted", refused.stdout)
        self.assertIn("restarted", upgrade("allow-insecure-cluster: true").stdout)
        self.assertIn("restarted", upgrade("", DKRON_ALLOW_INSECURE_CLUSTER="true").stdout)

    def test_the_package_keeps_the_configuration_the_user_and_the_service(self):
        self.prepare_system()
        root = self.directory
        config, enabled = root / "etc/dkron/dkron.yml", root / "run/enabled"

        def hook(verb):
            result = self.execute("unshare", "--mount", "sh", "-c", WITH_OWN_SYSTEM, root,
                                  ROOT / "packaging/package-hook", verb)
            self.assertEqual(result.returncode, 0, result.stderr)
            return result.stdout

        self.assertIn("dkron init", hook("install"))
        self.assertIn("job-dir: /var/lib/dkron-jobs\n", config.read_text())
        self.assertTrue((root / "var/lib/dkron-jobs").is_dir())
        config.write_text("server: true\n")
        config.chmod(0o600)
        self.assertIn("The service is disabled", hook("upgrade"))
        self.assertEqual((config.read_text(), config.stat().st_mode & 0o777), ("server: true\n", 0o600))
        enabled.touch()
        hook("remove")
        self.assertFalse(enabled.exists())
        self.assertIn("started again", hook("upgrade"))
        self.assertTrue(enabled.exists())

    def test_the_image_has_separate_bases_for_building_and_running(self):
        (self.directory / "buildah").symlink_to("/bin/echo")
        arguments = self.execute(ROOT / "dev", "image", "--base=alpine", "--build-base=debian:13").stdout.split()
        self.assertIn("--build-arg=BASE=alpine", arguments)
        self.assertIn("--build-arg=BUILD_BASE=debian:13", arguments)
        refused = self.execute(ROOT / "dev", "image", "--bundle=dkron.tar.gz", "--build-base=debian:13")
        self.assertEqual(refused.returncode, 2)
        self.assertIn("--build-base has no effect with --bundle", refused.stderr)


if __name__ == "__main__":
    own_namespace()
    unittest.main()
