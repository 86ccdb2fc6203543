"""The packages under test, and the Debian systems from which hosts get their disks.

A system is built once from this machine's own mirror, and kept in DKRON_HOSTS_CACHE (default: build/hosts).
"""

import fcntl
import hashlib
import os
import pathlib
import re
import shutil
import subprocess

from harness import ROOT
from systems import own_mirror, run

CACHE = pathlib.Path(os.environ.get("DKRON_HOSTS_CACHE", ROOT / "build/hosts")).resolve()
ESSENTIALS = ("systemd systemd-sysv systemd-container libpam-systemd dbus sudo procps iproute2 curl ca-certificates "
              "jq adduser tzdata").split()
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"


def package(variable="DKRON_DEB"):
    """The file that tests/hosts/run has named in this environment variable."""
    assert os.environ.get(variable), f"{variable} is not set: run these tests with ./dev test hosts"
    return pathlib.Path(os.environ[variable]).resolve(strict=True)


def released_package(version):
    """Builds it once, unless a variable such as DKRON_DEB_1_3_0 names it."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / "released.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return subprocess.check_output([ROOT / "tests/upgrade/released", "--deb", version], text=True).strip()


def minimal_system():
    def build(directory):
        mirror, suite = own_mirror()
        run("debootstrap", "--variant=minbase", "--include=" + ",".join(ESSENTIALS), suite, directory, mirror)
    return _cached("minimal", ESSENTIALS, build)


def system_with(packages=()):
    """A system with these Debian packages and the dependencies of dkron, because a host cannot reach a mirror."""
    dependencies = re.sub(r" \(.*?\)", "", run("dpkg-deb", "--field", package(), "Depends")).strip().split(", ")
    wanted = sorted({*ESSENTIALS, *dependencies, *packages})

    def build(directory):
        run("cp", "-a", minimal_system(), directory)
        policy = directory / "usr/sbin/policy-rc.d"
        policy.write_text("#!/bin/sh\nexit 101\n")  # No service may start on this machine.
        policy.chmod(0o755)
        for command in (["update"], ["satisfy", "-y", "--no-install-recommends", ", ".join(wanted)], ["clean"]):
            run("chroot", directory, "apt-get", "-q", *command,
                env={**os.environ, "PATH": PATH, "DEBIAN_FRONTEND": "noninteractive"})
        policy.unlink()
        # Without the package lists, a disk is copied faster and apt starts faster.
        shutil.rmtree(directory / "var/lib/apt/lists")
        (directory / "etc/apt/sources.list").write_text("")
        (directory / "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
    return _cached("system", wanted, build)


def _cached(kind, packages, build):
    directory = CACHE / f"{kind}-{hashlib.sha256(' '.join(packages).encode()).hexdigest()[:12]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with directory.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not directory.exists():
            print(f"Building {directory}", flush=True)
            partial = directory.with_suffix(".partial")
            run("rm", "-rf", "--one-file-system", partial)
            build(partial)
            partial.rename(directory)
    return directory
