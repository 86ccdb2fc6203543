"""Sites in network namespaces, joined by slow links that a test can cut.

The delay comes from VDE's wirefilter, because not every kernel has netem.
"""

import itertools
import subprocess

from harness import DEADLINE_S, eventually
from managed import WORKER
from network import SwitchedCluster, ip
from sites import Sites, region_of

ROUND_TRIP_MS = 80


class SlowLink:
    """Joins two sides of the switch, and delays each direction."""

    def __init__(self, directory, near, far, delay_ms):
        self.far = far
        self.taps = [f"wan{near}-{far}", f"wan{far}-{near}"]
        self.relays = []
        for tap, side in zip(self.taps, (near, far)):
            ip("tuntap", "add", tap, "mode", "tap")
            ip("link", "set", tap, "master", f"side{side}", "up")
        hub = directory / self.taps[0]
        self._start_relay("vde_switch", "--hub", "--tap", self.taps[0], "--sock", hub)
        eventually((hub / "ctl").exists, "the hub listens")
        self._start_relay("wirefilter", "-v", f"{hub}:tap://{self.taps[1]}", "-d", str(delay_ms))

    def _start_relay(self, *command):
        """A relay ends when its input closes, so it does not outlive the test."""
        self.relays.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))

    def cut(self):
        ip("link", "set", self.taps[1], "nomaster")

    def heal(self):
        ip("link", "set", self.taps[1], "master", f"side{self.far}")

    def close(self):
        for relay in reversed(self.relays):
            relay.kill()
            relay.communicate(timeout=DEADLINE_S)
        for tap in self.taps:
            ip("link", "del", tap)


class DistantSites(Sites, SwitchedCluster):
    def __init__(self, east=3, west=3, arguments=()):
        # The other tests use a gossip profile for loopback. This one is the default.
        super().__init__(east, west, arguments=["--profile=lan", *arguments])
        self.split(self.site("east"), self.site("west"))
        self.link = SlowLink(self.directory, 0, 1, ROUND_TRIP_MS // 2)

    def round_trip_ms(self):
        """The time to open a TCP connection to the other site."""
        result = subprocess.run([*self["east-1"].prefix, "curl", "-s", "--noproxy", "*", "-m", "5", "-o", "/dev/null",
                                 "-w", "%{time_connect}", f"http://{self['west-1'].rpc}"], capture_output=True)
        return float(result.stdout) * 1000

    def cut(self):
        self.link.cut()

    def heal(self):
        self.link.heal()

    def close(self):
        self.link.close()
        super().close()


class ThreeSites(SwitchedCluster):
    """East, which is preferred, and west have two servers and an agent each. North has a witness."""
    NAMES = ("east", "west", "north")

    def __init__(self):
        super().__init__(servers=0, arguments=["--profile=lan"])
        for site, priority in (("east", 10), ("west", 0)):
            for number in (1, 2):
                self.add(f"{site}-{number}", True, 5, [f"--datacenter={site}", f"--leader-priority={priority}"])
            self.add(f"{site}-agent", False, arguments=[f"--datacenter={site}", WORKER])
        self.add("north-1", True, 5, ["--datacenter=north", "--witness"])
        self.joinable = self.servers
        self.split(*map(self.site, self.NAMES))
        # The links meet on the fourth side, so a round trip crosses four.
        self.links = {site: SlowLink(self.directory, side, 3, ROUND_TRIP_MS // 4)
                      for side, site in enumerate(self.NAMES)}
        self.dropped = []

    def site(self, name):
        return [node for node in self.nodes.values() if region_of(node.name) == name]

    def isolate(self, site):
        self.links[site].cut()

    def drop(self, from_site, to_site):
        """The packets go to a hardware address that nobody has, so their sender gets no error."""
        for sender, receiver in itertools.product(self.site(from_site), self.site(to_site)):
            sender.namespace.inside("ip", "neighbour", "replace", receiver.ip, "lladdr", "02:00:00:00:00:01",
                                    "dev", "eth0", "nud", "permanent")
            self.dropped.append((sender, receiver))

    def heal(self):
        for link in self.links.values():
            link.heal()
        for sender, receiver in self.dropped:
            sender.namespace.inside("ip", "neighbour", "del", receiver.ip, "dev", "eth0")
        self.dropped = []

    def close(self):
        for link in self.links.values():
            link.close()
        super().close()
