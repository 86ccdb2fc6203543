"""The Debian package on three bare systems, installed and started as the README says, under their own systemd."""

import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from harness import eventually, http
from network import CANNOT, Switch, ip, own_namespace
from systems import System, make_base, run

BUILD = pathlib.Path(os.environ.get("DKRON_BUILD", "build/release")).resolve()
SYSTEMS = 3
CONFIGURATION = "/etc/dkron/dkron.yml"
HERE = "10.77.0.254/24"  # The test's own place on the switch.


def make_package(directory):
    run("cpack", "-B", str(directory), cwd=BUILD)
    package = next(directory.glob("dkron_*.deb"))
    run("lintian", "--fail-on=error", str(package))
    return package


class Package(unittest.TestCase):
    def setUp(self):
        switch = Switch()
        self.addCleanup(switch.close)
        ip("address", "add", HERE, "dev", "side0")
        directory = pathlib.Path(os.environ["DKRON_TEST_SYSTEMS"])
        layers = pathlib.Path(tempfile.mkdtemp(dir=directory))
        self.systems = []
        for number in range(1, SYSTEMS + 1):
            self.systems.append(System(directory / "base", layers, number))
            self.addCleanup(self.systems[-1].close)

    def get(self, system, path):
        answer = http("GET", f"http://{system.address}:8080{path}")
        self.assertEqual(answer.status, 200, answer.text)
        return answer.json

    def peers(self, system):
        """The names of those that vote, as the command tells them there."""
        lines = system.ask("dkron", "raft", "list-peers").splitlines()[1:]
        return {line.split()[0] for line in lines if line.split()[-1] == "true"}

    def set_up(self, system):
        """What the README tells to do on each machine."""
        told = system.run("apt-get", "install", "-y", "/srv/dkron.deb")
        self.assertIn("systemctl enable --now dkron", told)
        self.assertEqual(system.ask("systemctl", "is-active", "dkron").strip(), "inactive")
        edited = self.edit(system.run("cat", CONFIGURATION))
        (system.root / CONFIGURATION.lstrip("/")).write_text(edited)
        system.run("systemctl", "enable", "--now", "dkron")

    def edit(self, text):
        """For a cluster of all systems: a number, and the list that stands there as a comment."""
        text = text.replace("bootstrap-expect: 1", f"bootstrap-expect: {SYSTEMS}")
        text = re.sub(r"(?m)^(bind-addr|advertise-addr|http-addr): .*$", "", text)
        text = text.replace("# retry-join:", "retry-join:")
        for i, system in enumerate(self.systems, 1):
            text = text.replace(f"#   - 10.0.0.{i}", f"  - {system.address}")
        return text

    def main_pid(self, system):
        return system.ask("systemctl", "show", "--value", "--property=MainPID", "dkron").strip()

    def wait_up(self, system):
        def answers():
            try:
                return http("GET", f"http://{system.address}:8080/health/ready").status == 200
            except OSError:
                return False  # It has just been started.
        eventually(answers, f"{system.name} is ready", 60)

    def wait_runs(self, system, count):
        """Until so many more runs of the ticking job have succeeded, told by `system`."""
        def runs():
            return self.get(system, "/v1/jobs/tick")["success_count"]
        before = runs()
        eventually(lambda: runs() >= before + count, f"{count} more runs", 60)

    def test_an_upgrade_keeps_a_configuration_from_before_the_loopback_defaults(self):
        system = self.systems[0]
        system.run("sh", "-ec", f"""dpkg-deb -R /srv/dkron.deb /srv/old
            sed -i -E '/^(bind|advertise|http)-addr:/d' /srv/old{CONFIGURATION}
            dpkg-deb -Znone -b /srv/old /srv/old.deb
            apt-get install -y /srv/old.deb""")
        before = system.run("cat", CONFIGURATION)
        system.run("dpkg", "-i", "/srv/dkron.deb")
        self.assertEqual(system.run("cat", CONFIGURATION), before)

        # An edit between the two steps of an installation is kept too.
        system.run("sh", "-ec", f"""dpkg --purge dkron; dpkg -i /srv/old.deb; dpkg --unpack /srv/dkron.deb
            echo 'log-level: debug' >> {CONFIGURATION}; dpkg --force-confold --configure dkron""")
        self.assertEqual(system.run("cat", CONFIGURATION), before + "log-level: debug\n")

    def test_a_cluster_is_installed_restarted_upgraded_and_removed(self):
        for system in self.systems:
            self.set_up(system)
        names = {s.name for s in self.systems}
        first, second, third = self.systems
        eventually(lambda: all(self.peers(s) == names for s in self.systems), "all vote", 60)

        job = {"name": "tick", "schedule": "@every 1s", "executor": "shell",
               "executor_config": {"command": "id -un", "shell": "true"}}
        self.assertEqual(http("POST", f"http://{first.address}:8080/v1/jobs", job).status, 201)
        self.wait_runs(second, 3)
        self.assertEqual(self.get(third, "/v1/jobs/tick/executions")[0]["output"].strip(), "dkron")

        # A process that dies is started again.
        killed = self.main_pid(first)
        first.run("systemctl", "kill", "--kill-who=main", "--signal=KILL", "dkron")
        eventually(lambda: self.main_pid(first) not in ("0", killed), "systemd has started another", 30)
        self.wait_up(first)
        self.wait_runs(first, 3)

        # A new version takes the place of the running one, and a long run goes on meanwhile.
        long_run = {"name": "long", "schedule": "@manually", "executor": "shell",
                    "executor_config": {"command": "until [ -e /var/lib/dkron/go ]; do sleep 0.1; done", "shell": "true"}}
        self.assertEqual(http("POST", f"http://{second.address}:8080/v1/jobs", long_run).status, 201)
        self.assertEqual(http("POST", f"http://{second.address}:8080/v1/jobs/long/run").status, 200)
        node = eventually(lambda: [e["node_name"] for e in self.get(second, "/v1/jobs/long/executions")], "it runs")[0]
        runner = next(s for s in self.systems if s.name == node)
        configuration = runner.root / CONFIGURATION.lstrip("/")
        configuration.write_text(configuration.read_text() + "drain-timeout: 1s\n")
        before = self.main_pid(runner)
        runner.run("apt-get", "install", "-y", "--reinstall", "/srv/dkron.deb")
        self.assertNotIn(self.main_pid(runner), ("0", before))
        self.wait_up(runner)
        runner.run("touch", "/var/lib/dkron/go")
        eventually(lambda: self.get(runner, "/v1/jobs/long")["success_count"] == 1, "the run ends with success", 60)
        self.assertIn("drain-timeout: 1s", configuration.read_text(), "the settings were overwritten")

        # Who leaves stays out; removal keeps the data, purging does not.
        third.run("dkron", "leave")
        eventually(lambda: third.ask("systemctl", "is-active", "dkron").strip() == "inactive", "it has ended", 60)
        eventually(lambda: self.peers(first) == names - {third.name}, "the others go on without it", 30)
        self.wait_runs(first, 3)
        third.run("apt-get", "remove", "-y", "dkron")
        self.assertTrue((third.root / "var/lib/dkron").is_dir())
        third.run("apt-get", "purge", "-y", "dkron")
        self.assertFalse((third.root / "var/lib/dkron").exists())


def main():
    if "DKRON_TEST_SYSTEMS" in os.environ:
        own_namespace()
        unittest.main(verbosity=2)
    if os.geteuid() != 0 or shutil.which("debootstrap") is None or shutil.which("lintian") is None:
        print("whole systems need root, debootstrap and lintian")
        sys.exit(CANNOT)
    with tempfile.TemporaryDirectory(prefix="dkron-systems-") as name:
        directory = pathlib.Path(name)
        make_base(directory / "base", make_package(directory / "package"))
        # A process of its own: its mounts end with it, and the directory can go.
        status = os.spawnve(os.P_WAIT, sys.executable, [sys.executable, "-B", *sys.argv],
                            {**os.environ, "DKRON_TEST_SYSTEMS": name})
    sys.exit(status)


if __name__ == "__main__":
    main()
