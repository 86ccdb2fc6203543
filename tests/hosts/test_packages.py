"""Upgrades, rollbacks, reinstallations and removals of the packages."""

import cases
from host_disks import package, released_package
from hosts import HostTest
from manual import UPGRADE, apt_install, change_user, output_of, save_job
from systems import run

CONFIG = "/etc/dkron/dkron.yml"
DESCRIBE = f"stat -c '%U:%G %a' {CONFIG} /var/lib/dkron; cat {CONFIG}"
# A package with only a conffile, which differs from every later one, as those of 0.1.0 and Dkron 4 do.
OLD_PACKAGE = f"""mkdir -p old/DEBIAN old/etc/dkron; echo 'server: true' >old{CONFIG}
    echo {CONFIG} >old/DEBIAN/conffiles
    printf 'Package: dkron\\nVersion: %s\\nArchitecture: all\\nMaintainer: -\\nDescription: -\\n' $version \\
      >old/DEBIAN/control
    dpkg-deb -b old old.deb; dpkg --purge dkron; dpkg -i old.deb"""
# The files of the .rpm of 1.1.0 that an upgrade must not touch.
OLD_SPEC = f"""Name: dkron\nEpoch: 1\nVersion: 1.1.0\nRelease: 1\nSummary: -\nLicense: -\n%description
%install
cd %buildroot; mkdir -p etc/dkron var/lib/dkron; echo 'server: true' >.{CONFIG}
%files
%config(noreplace) %attr(640, root, dkron) {CONFIG}
%dir %attr(750, dkron, dkron) /var/lib/dkron
"""


class Packages(HostTest):
    @cases.takes(40)
    def test_an_upgrade_during_a_job_of_another_user_and_a_rollback(self):
        host, released = self.host(), released_package("1.3.0")
        host.install(released)
        change_user(host)
        host.run(f"printf 'drain-timeout: 1s\\nmax-cluster-version: 11\\n' >>{CONFIG}; systemctl enable --now dkron")
        host.wait_ready()
        save_job(host, "long", "echo once >>started; until [ -e go ]; do sleep 0.2; done")
        host.run("dkron job run long")
        host.wait_until("test -e /var/lib/dkron/started")
        before, pid = host.run(DESCRIBE), host.unit("MainPID")

        apt_install(host, package(), UPGRADE)
        self.assertEqual(host.run(DESCRIBE), before)
        self.assertEqual(host.unit("MainPID"), pid)  # The new version would not start without authentication.
        host.run(f"echo allow-insecure-cluster: true >>{CONFIG}; /usr/share/dkron/package-hook upgrade")
        self.assertNotIn(host.unit("MainPID"), ("0", pid))
        host.run("touch /var/lib/dkron/go")
        host.wait_until("curl -s localhost:8080/v1/jobs/long | jq -e '.success_count == 1 and .error_count == 0'")
        self.assertEqual(output_of(host, "echo $(id -un) $PWD $STATE_DIRECTORY $(cat started)"),
                         "batch /var/lib/dkron /var/lib/dkron once")

        host.install(released)
        host.wait_ready()
        self.assertEqual(host.run(DESCRIBE), before)

    @cases.takes(30)
    def test_an_upgrade_after_init_a_reinstallation_and_a_purge(self):
        host = self.host()
        host.install(released_package("1.3.0"))
        host.run("dkron init")
        before = host.run(DESCRIBE)
        apt_install(host, package(), UPGRADE)
        host.run("apt-get remove -y dkron")
        self.assertEqual(host.unit("ActiveState"), "inactive")
        self.assertIn("started again", host.install())
        self.assertEqual((host.unit("UnitFileState"), host.run(DESCRIBE)), ("enabled", before))
        host.wait_until("dkron job list")
        host.run("apt-get purge -y dkron")
        self.assertEqual(host.run("find /etc/dkron /var/lib -maxdepth 1 -path '*dkron*'").split(),
                         ["/etc/dkron", "/etc/dkron/recovery-kit"])

    def test_an_older_configuration_is_kept_whether_or_not_it_was_edited(self):
        host = self.host()
        for version, edit, message in (("1:0.1.0", "", "is disabled"), ("1:0.1.0", "ui: false", "is disabled"),
                                       ("4.1.2", "ui: false", "replaces Dkron 4")):
            host.run(f"version={version}; {OLD_PACKAGE}; printf '{edit}' >>{CONFIG}")
            self.assertIn(message, host.install())
            self.assertEqual(host.run(f"cat {CONFIG}"), f"server: true\n{edit}".strip())

    def test_the_rpm(self):
        host = self.host(packages=["rpm"])
        host.upload(package("DKRON_RPM"), "/root/dkron.rpm")
        # The RPM database does not know that Debian's packages provide the shell and useradd.
        self.assertIn("dkron init", host.run("rpm -U --nodeps dkron.rpm"))
        change_user(host)
        host.run(f"echo allow-insecure-cluster: true >>{CONFIG}; systemctl enable --now dkron")
        before = host.run(DESCRIBE)
        for command in ("rpm --reinstall --nodeps dkron.rpm", "rpm -e dkron; rpm -U --nodeps dkron.rpm"):
            pid = host.unit("MainPID")
            host.run(command)
            self.assertEqual(host.run(DESCRIBE), before)
            self.assertNotIn(host.unit("MainPID"), ("0", pid))
        host.wait_ready()
        self.assertEqual(output_of(host, "echo $(id -un) $PWD"), "batch /var/lib/dkron-jobs")

        host.write("old.spec", OLD_SPEC)
        host.run(f"rpm -e dkron; rm {CONFIG}; rpmbuild -bb old.spec; rpm -i rpmbuild/RPMS/*/*.rpm; "
                 f"chgrp batch {CONFIG} /var/lib/dkron")
        before = host.run(DESCRIBE)
        host.run("rpm -U --nodeps dkron.rpm")
        self.assertEqual(host.run(DESCRIBE), before)

    def test_lintian(self):
        run("lintian", "--fail-on=error", package())


if __name__ == "__main__":
    cases.main()
