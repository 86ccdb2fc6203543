"""Whole Debian systems, each with its own systemd as process 1 and its own network, on one machine.

All share one base, made by debootstrap from the machine's own mirror, and write into a layer of their own. Needs
root; `namespace` (network.py) joins them, so the process has to be in namespaces of its own.
"""

import os
import pathlib
import platform
import shutil
import subprocess

from harness import DEADLINE_S, eventually
from network import Namespace

INSIDE = {"container": "dkron-test", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"}
DEVICES = ["null", "zero", "full", "random", "urandom", "tty"]
# Becomes process 1 of new namespaces. What a system finds at its start, and nothing of the machine's.
BOOT = """
set -e
mount -t proc proc proc
mount -t sysfs -o ro sys sys
mount -t cgroup2 cgroup sys/fs/cgroup
mount -t tmpfs -o mode=755 dev dev
for d in %s; do : > dev/$d; mount --bind /dev/$d dev/$d; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 pts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs -o mode=755 run run
exec chroot . /lib/systemd/systemd --log-target=console --unit=multi-user.target
""" % " ".join(DEVICES)


def run(*command, **options):
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    assert result.returncode == 0, f"{command}: {result.stdout}"
    return result.stdout


def own_mirror():
    """Debian's address and suite, as this machine has them."""
    rows = run("apt-get", "indextargets", "--format", "$(REPO_URI) $(CODENAME) $(COMPONENT) $(ORIGIN)",
               "Identifier: Packages").splitlines()
    suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
    for row in rows:
        address, codename, component, origin = row.split(" ", 3)
        if (codename, component, origin) == (suite, "main", "Debian"):
            return address, suite
    raise AssertionError(f"no mirror of {suite} among {rows}")


def make_base(directory, package):
    """A minimal system with systemd. It has the archives of what `package` needs and nothing of it installed."""
    address, suite = own_mirror()
    run("debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus", suite, str(directory), address)
    shutil.copy(package, directory / "srv/dkron.deb")
    run("chroot", str(directory), "apt-get", "install", "-y", "--download-only", "/srv/dkron.deb", env=INSIDE)


def cgroups():
    """Where the machine has its unified hierarchy."""
    for line in pathlib.Path("/proc/mounts").read_text().splitlines():
        _, place, kind, _ = line.split(" ", 3)
        if kind == "cgroup2":
            return pathlib.Path(place)
    raise AssertionError("no cgroup2 hierarchy is mounted")


class System:
    """One that runs, from its making to close()."""

    def __init__(self, base, directory, number):
        self.name = f"system{number}"
        self.directory = directory / self.name
        self.root = self.directory / "root"
        layers = [self.directory / "changes", self.directory / "work"]
        for path in [self.root, *layers]:
            path.mkdir(parents=True)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={base},upperdir={layers[0]},workdir={layers[1]}",
            str(self.root))
        (self.root / "etc/hostname").write_text(self.name + "\n")
        self.namespace = Namespace(number, has_api=False)
        self.address = self.namespace.address
        self.group = cgroups() / f"dkron-test-{os.getpid()}-{number}"
        self.group.mkdir()
        self.console = open(self.directory / "console", "w")
        self.holder = subprocess.Popen(
            [*self.namespace.prefix, "sh", "-c", 'echo $$ > "$0/cgroup.procs"; exec "$@"', str(self.group),
             "unshare", "--mount", "--uts", "--ipc", "--pid", "--cgroup", "--fork", "--kill-child",
             "sh", "-c", BOOT],
            cwd=self.root, env=INSIDE, stdin=subprocess.DEVNULL, stdout=self.console, stderr=self.console)
        self.first = eventually(self._find_first, "process 1 is there")
        eventually(lambda: self.ask("systemctl", "is-system-running").strip() == "running", f"{self.name} is up", 60)

    def _find_first(self):
        children = pathlib.Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().split()
        return int(children[0]) if children else None

    def command(self, *command):
        return ["nsenter", f"--target={self.first}", "--all", "--root", "--wd", "env", "-i",
                *(f"{k}={v}" for k, v in INSIDE.items()), *command]

    def ask(self, *command):
        """Its output, whatever its exit status."""
        return subprocess.run(self.command(*command), capture_output=True, text=True, timeout=DEADLINE_S).stdout

    def run(self, *command):
        """What root types into it; must succeed."""
        return run(*self.command(*command))

    def close(self):
        os.kill(self.first, 9)  # The kernel ends the others with it.
        self.holder.wait(DEADLINE_S)
        self.console.close()
        run("umount", str(self.root))
        for path, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(path)
        self.namespace.close()
