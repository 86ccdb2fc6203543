"""Debian hosts with a real systemd as process 1, booted by systemd-nspawn. They need root.

The hosts of one test share a bridge in a namespace of its own, as 10.0.0.1, 10.0.0.2 and so on. They have no route to
anything else, and the test reaches them only by running commands on them.
"""

import base64
import json
import os
import pathlib
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest

from harness import DEADLINE_S, eventually
from host_disks import CACHE, PATH, package, system_with
from systems import run

COMMAND_DEADLINE_S = 180
WITHOUT_AUTHENTICATION = "echo allow-insecure-cluster: true >>/etc/dkron/dkron.yml"
MASKED_UNITS = ["apt-daily.timer", "apt-daily-upgrade.timer", "console-getty.service", "e2scrub_reap.service"]
CGROUP_ROOTS = [path for path in map(pathlib.Path("/sys/fs/cgroup").joinpath, ("", "unified", "systemd"))
                if (path / "cgroup.procs").exists()]
# What a container engine needs. Of the kernel's settings, only those of the host's own network become writable.
ENGINE = {"flags": ["--capability=CAP_NET_ADMIN", "--system-call-filter=bpf", "--system-call-filter=@keyring"],
          "environment": {"SYSTEMD_NSPAWN_API_VFS_WRITABLE": "network"}}


class Host:
    """`packages` come from Debian. `flags` and `environment` are for systemd-nspawn."""

    def __init__(self, network, name, number, packages=(), flags=(), environment=None):
        self.name, self.address = name, f"10.0.0.{number}"
        self._directory = network.directory / name
        self.root = self._directory / "root"  # The disk without /usr. It is readable while the host is off.
        self._network, self._number, self._id = network, number, f"{network.name}-{name}"
        self._flags, self._environment = flags, environment or {}
        self._system = system_with(packages)
        self._nspawn = None
        self._make_disk()

    def boot(self):
        assert self._nspawn is None, f"{self.name} is already running"
        self._network.connect(self._id, self._number)
        # Only /usr is shared with other hosts, because servers and container engines need a real file system.
        layers = f"lowerdir={self._system}/usr,upperdir={self._directory}/usr,workdir={self._directory}/work"
        steps = [shlex.join(["mount", "-t", "overlay", "overlay", "-o", layers, f"{self.root}/usr"])]
        for root in CGROUP_ROOTS:
            (root / self._id).mkdir()
            steps.append(f"echo $$ >{root / self._id}/cgroup.procs")
        libraries = next(self._system.glob("usr/lib/*/systemd/libsystemd-shared-*")).parent
        with open(self._directory / "console", "a") as console:
            self._nspawn = subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", "; ".join([*steps, 'exec "$@"']), "sh",
                 self._system / "usr/bin/systemd-nspawn", "--quiet", "--boot", f"--directory={self.root}",
                 f"--machine={self._id}", f"--hostname={self.name}", "--register=no", "--keep-unit",
                 "--link-journal=no", "--resolv-conf=off", "--timezone=off", "--console=passive",
                 f"--network-namespace-path=/run/netns/{self._id}", *self._flags],
                env={"PATH": PATH, "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1", "SYSTEMD_NSPAWN_LOCK": "0",
                     "LD_LIBRARY_PATH": str(libraries), **self._environment},
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)
        eventually(self._has_booted, f"{self.name} has booted")
        self.attempt("systemctl is-system-running --wait")

    def power_off(self):
        """An orderly shutdown."""
        self._end(signal.SIGRTMIN + 4)

    def cut_power(self):
        """Kills every process at once. Unlike a real power cut, it keeps the writes that were not synced."""
        self._end(signal.SIGKILL)

    def reboot(self):
        self.power_off()
        self.boot()

    def remove(self):
        if self._nspawn:
            self.cut_power()
        run("rm", "-rf", "--one-file-system", self._directory)

    def attempt(self, script, stdin="", deadline_s=COMMAND_DEADLINE_S):
        """Runs a bash script as root in /root. The result has `returncode`, and all output in `stdout`."""
        init = self._init()
        assert init, f"{self.name} is not running"
        # The script is encoded because systemd expands variables in a command line.
        return subprocess.run(
            ["nsenter", f"--target={init}", "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
             "systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--uid=0", "--property=KillMode=process",
             "--property=IgnoreSIGPIPE=no", "--working-directory=/root", "--setenv=DEBIAN_FRONTEND=noninteractive",
             "bash", "-ec", 'eval "$(echo "$1" | base64 -d)"', "bash", base64.b64encode(script.encode())],
            env={"PATH": PATH}, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            errors="replace", timeout=deadline_s)

    def run(self, script, **options):
        """Like attempt(), but every command must succeed. Returns the stripped output."""
        result = self.attempt(script, **options)
        assert result.returncode == 0, f"{self.name}$ {script}\nstatus {result.returncode}: {result.stdout}"
        return result.stdout.strip()

    def wait_until(self, script, deadline_s=DEADLINE_S):
        """Waits until the script succeeds."""
        loop = shlex.quote(f"until {script}; do sleep 0.3; done >/dev/null 2>&1")
        self.run(f"timeout {deadline_s} bash -c {loop} || {{ {script}; }}", deadline_s=deadline_s + DEADLINE_S)

    def write(self, path, text):
        self.run(f"mkdir -p $(dirname {path}); cat >{path}", stdin=text)

    def upload(self, source, path):
        """Copies a file of this machine to an absolute path of the running host."""
        shutil.copy(source, f"/proc/{self._init()}/root{path}")

    def install(self, deb=None):
        """Installs a package, by default the one under test, and returns what apt printed."""
        self.upload(deb or package(), "/tmp/dkron.deb")
        return self.run("apt-get install -y -q --reinstall --allow-downgrades /tmp/dkron.deb")

    def api(self, method, path, body=None):
        """Calls the API of a server that has the packaged configuration, and returns the decoded response."""
        data = "" if body is None else "--json @-"
        text = self.run(f"curl -sS --fail-with-body -X {method} {data} {shlex.quote('localhost:8080' + path)}",
                        stdin=json.dumps(body))
        return json.loads(text) if text else None

    def wait_ready(self):
        self.wait_until("curl -sSf localhost:8080/health/ready")

    def unit(self, name):
        """A property of dkron.service, such as ActiveState."""
        return self.run(f"systemctl show --value --property={name} dkron")

    def journal(self, flags=""):
        return self.run(f"journalctl --sync; journalctl --quiet --no-pager --output=cat --unit=dkron {flags}")

    def _make_disk(self):
        for path in (self.root / "usr", self._directory / "usr", self._directory / "work"):
            path.mkdir(parents=True)
        run("cp", "-a", *(path for path in self._system.iterdir() if path.name != "usr"), self.root)
        files = {"hostname": f"{self.name}\n", "machine-id": os.urandom(16).hex() + "\n", "resolv.conf": "",
                 "hosts": f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n"}
        for name, text in files.items():
            (self.root / "etc" / name).unlink(missing_ok=True)
            (self.root / "etc" / name).write_text(text)
        for unit in MASKED_UNITS:
            (self.root / "etc/systemd/system" / unit).symlink_to("/dev/null")

    def _init(self):
        """The ID of the host's process 1 on this machine, or None."""
        if self._nspawn is None or self._nspawn.poll() is not None:
            return None
        found = subprocess.run(["pgrep", f"--parent={self._nspawn.pid}", "^systemd(-shutdow)?$"], capture_output=True)
        return int(found.stdout) if found.stdout else None

    def _has_booted(self):
        if self._nspawn.poll() is not None:
            raise RuntimeError(f"{self.name} did not boot: {(self._directory / 'console').read_text()}")
        return self._init() and self.attempt("true").returncode == 0

    def _end(self, number):
        if init := self._init():
            os.kill(init, number)
        else:
            self._nspawn.terminate()
        self._nspawn.wait(COMMAND_DEADLINE_S)
        self._nspawn = None
        self._network.disconnect(self._id, self._number)
        for root in CGROUP_ROOTS:
            for path, _, _ in os.walk(root / self._id, topdown=False):
                os.rmdir(path)


class Network:
    """A bridge and a directory for disks. Its name is unique, and starts the name of each namespace and cgroup."""

    def __init__(self):
        CACHE.mkdir(parents=True, exist_ok=True)
        self.name = f"dkron-{os.getpid()}-{os.urandom(2).hex()}"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix=self.name + "-", dir=CACHE))
        run("ip", "netns", "add", self.name)
        run("ip", "-n", self.name, "link", "add", "br0", "up", "type", "bridge")

    def connect(self, namespace, number):
        run("ip", "netns", "add", namespace)
        # A host keeps its hardware address across a reboot, because the others have cached it.
        run("ip", "-n", self.name, "link", "add", f"port{number}", "up", "master", "br0", "type", "veth",
            "peer", "name", "eth0", "address", f"02:00:00:00:00:{number:02x}", "netns", namespace)
        run("ip", "-n", namespace, "-batch", "-",
            input=f"address add 10.0.0.{number}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")

    def disconnect(self, namespace, number):
        run("ip", "-n", self.name, "link", "delete", f"port{number}")
        run("ip", "netns", "delete", namespace)

    def remove(self):
        run("ip", "netns", "delete", self.name)
        run("rm", "-rf", "--one-file-system", self.directory)


class HostTest(unittest.TestCase):
    def setUp(self):
        self.network = Network()
        self.addCleanup(self.network.remove)
        self.hosts = {}

    def host(self, name="server1", **options):
        """Boots a new host without dkron, at the next address. It is removed when the test ends."""
        host = self.hosts[name] = Host(self.network, name, len(self.hosts) + 1, **options)
        self.addCleanup(host.remove)
        host.boot()
        return host

    def single_server(self, deb=None, **options):
        """A new host with a ready server that has the packaged configuration, without authentication."""
        host = self.host(**options)
        host.install(deb)
        host.run(f"{WITHOUT_AUTHENTICATION}; systemctl enable --now dkron")
        host.wait_ready()
        return host
