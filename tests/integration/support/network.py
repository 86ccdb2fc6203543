"""Clusters whose nodes live in network namespaces of their own, joined by bridges that a test can take apart.

The test process has a network namespace to itself (`own_namespace`), the switch: each node's link ends at one of
its bridges, and to split the network is to move links to other bridges, so that packets vanish as behind a
dead switch. A second link, which no partition touches, leads from each node's API to the test.
"""

import contextlib
import ctypes
import os
import subprocess
import sys

from cluster import Cluster, Node
from harness import DEADLINE_S

CANNOT = 77  # The exit status that ctest shows as skipped.
SIDES = 4
CLONE_NEWNET = 0x40000000


def ip(*arguments):
    subprocess.run(["ip", *arguments], check=True)


def own_namespace():
    """Puts the whole process into namespaces of its own; ends it as skipped where that is forbidden."""
    if os.environ.get("DKRON_TEST_NETWORK"):
        return
    # Where the user is not root, he is within a user namespace.
    for flags in (["--net", "--mount"], ["--user", "--map-root-user", "--net", "--mount"]):
        if subprocess.run(["unshare", *flags, "true"], stderr=subprocess.DEVNULL).returncode == 0:
            os.environ["DKRON_TEST_NETWORK"] = "1"
            os.execvp("unshare", ["unshare", *flags, sys.executable, "-B", *sys.argv])
    print("network namespaces cannot be made here")
    sys.exit(CANNOT)


def enter_new_network():
    """Moves this process to an empty network namespace, so that concurrent cases have separate switches."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")


class Switch:
    def __init__(self):
        ip("link", "set", "lo", "up")
        for side in range(SIDES):
            ip("link", "add", f"side{side}", "type", "bridge")
            ip("link", "set", f"side{side}", "up")

    def close(self):
        for side in range(SIDES):
            ip("link", "del", f"side{side}")


class Namespace:
    """A network namespace with an address on the switch and, with `has_api`, one for the test; a process holds it."""

    def __init__(self, number, has_api=True):
        self.number = number
        self.address = f"10.77.0.{number}"
        self.api_address = f"10.78.{number}.1"
        # It ends with its input, so also when the test is killed.
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo up; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self._link(f"port{number}", "eth0", f"{self.address}/24")
        ip("link", "set", f"port{number}", "master", "side0", "up")
        self.links = [f"port{number}"]
        if has_api:
            self.links.append(f"api{number}")
            self._link(f"api{number}", "api0", f"{self.api_address}/30")
            ip("address", "add", f"10.78.{number}.2/30", "dev", f"api{number}")
            ip("link", "set", f"api{number}", "up")
        self.inside("ip", "link", "set", "lo", "up")

    def _link(self, here, there, address):
        ip("link", "add", here, "type", "veth", "peer", "name", there, "netns", str(self.holder.pid))
        self.inside("ip", "address", "add", address, "dev", there)
        self.inside("ip", "link", "set", there, "up")

    @property
    def prefix(self):
        return ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net"]

    def inside(self, *command):
        subprocess.run([*self.prefix, *command], check=True)

    @contextlib.contextmanager
    def entered(self):
        """The sockets and processes that this thread creates meanwhile are in the namespace."""
        def switch_to(namespace):
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "cannot enter a network namespace")

        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.holder.pid}/ns/net") as other:
            switch_to(other)
            try:
                yield
            finally:
                switch_to(own)

    def move(self, side):
        ip("link", "set", f"port{self.number}", "master", f"side{side}")

    def close(self):
        # The kernel takes its time to take a namespace down; the links' names must be free at once.
        for link in self.links:
            ip("link", "del", link)
        self.holder.stdin.close()
        self.holder.wait(DEADLINE_S)
        self.holder.stdout.close()


class SwitchedNode(Node):
    def __init__(self, cluster, name, address, is_server, expect, arguments):
        super().__init__(cluster, name, address, is_server, expect, arguments)
        self.namespace = Namespace(int(address.rsplit(".", 1)[1]))
        self.prefix = self.namespace.prefix
        self.api_address = self.namespace.api_address

    def close(self):
        super().close()
        self.namespace.close()


class SwitchedCluster(Cluster):
    node_class = SwitchedNode

    def __init__(self, *args, **kwargs):
        self.switch = Switch()
        super().__init__(*args, **kwargs)

    def take_prefix(self):
        return "10.77.0."

    def split(self, *groups):
        """Each group of nodes hears only itself; who is named in none stays with the first."""
        for side, group in enumerate(groups):
            for node in group:
                node.namespace.move(side)

    def heal(self):
        for node in self.nodes.values():
            node.namespace.move(0)

    def close(self):
        super().close()
        self.switch.close()
