"""A host with a Docker engine and a BusyBox image, and programs that Debian lacks."""

import os
import pathlib
import shutil

from harness import ROOT
from hosts import ENGINE
from systems import run

PEERS = pathlib.Path(os.environ.get("DKRON_PEERS", ROOT / "build/peers"))
PACKAGES = ["docker.io", "buildah", "iptables", "containernetworking-plugins", "busybox-static", "openssl"]
BUSYBOX = "local.test/busybox:1"


def from_conda_forge(name, program, *packages):
    """Installs the packages once, where tests/peers/run does, and returns their prefix."""
    prefix = PEERS / name
    if not (prefix / "bin" / program).exists():
        assert shutil.which("micromamba"), f"this test needs micromamba, to install {program} from conda-forge"
        run("micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", *packages)
    return prefix.resolve()


def boot_engine_host(test, prefix):
    """The programs of `prefix` are on the host's path, and the image's files are in /root/busybox."""
    host = test.host("engine", packages=PACKAGES, environment=ENGINE["environment"],
                     flags=[*ENGINE["flags"], f"--bind-ro={prefix}:/opt/programs"])
    host.run(f"""ln -s /opt/programs/bin/* /usr/local/bin
        systemctl start docker
        mkdir -p busybox/{{bin,etc,tmp}}
        chmod 1777 busybox/tmp
        cp /bin/busybox busybox/bin
        chroot busybox /bin/busybox --install -s /bin
        echo root:x:0:0::/:/bin/sh >busybox/etc/passwd
        echo root:x:0: >busybox/etc/group
        tar -C busybox -c . | docker import - {BUSYBOX}""")
    return host
