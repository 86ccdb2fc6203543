"""Two sites in network namespaces, joined by one slow link that a test can cut.

The delay comes from VDE's wirefilter, because not every kernel has netem.
"""

import subprocess

from harness import DEADLINE_S, eventually
from network import SwitchedCluster, ip
from sites import Sites

ROUND_TRIP_MS = 80


class DistantSites(Sites, SwitchedCluster):
    def __init__(self, east=3, west=3, arguments=()):
        # The other tests use a gossip profile for loopback. This one is the default.
        super().__init__(east, west, arguments=["--profile=lan", *arguments])
        self.relays = []
        self.split(self.site("east"), self.site("west"))
        for side in range(2):
            ip("tuntap", "add", f"wan{side}", "mode", "tap")
            ip("link", "set", f"wan{side}", "master", f"side{side}", "up")
        hub = self.directory / "hub"
        self._start_relay("vde_switch", "--hub", "--tap", "wan0", "--sock", hub)
        eventually((hub / "ctl").exists, "the hub listens")
        self._start_relay("wirefilter", "-v", f"{hub}:tap://wan1", "-d", str(ROUND_TRIP_MS // 2))

    def _start_relay(self, *command):
        """A relay ends when its input closes, so it does not outlive the test."""
        self.relays.append(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))

    def round_trip_ms(self):
        """The time to open a TCP connection to the other site."""
        result = subprocess.run([*self["east-1"].prefix, "curl", "-s", "--noproxy", "*", "-m", "5", "-o", "/dev/null",
                                 "-w", "%{time_connect}", f"http://{self['west-1'].rpc}"], capture_output=True)
        return float(result.stdout) * 1000

    def cut(self):
        ip("link", "set", "wan1", "nomaster")

    def heal(self):
        ip("link", "set", "wan1", "master", "side1")

    def close(self):
        for relay in reversed(self.relays):
            relay.kill()
            relay.communicate(timeout=DEADLINE_S)
        for side in range(2):
            ip("link", "del", f"wan{side}")
        super().close()
