"""What the tests that build a Debian system with debootstrap share."""

import platform
import subprocess

INSIDE = {"container": "dkron-test", "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"}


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
