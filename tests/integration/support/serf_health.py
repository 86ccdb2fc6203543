"""Follows the health score of a Serf agent through its StatsD metrics.

`serf info` shows only the current score, and the next successful probe lowers a raised score within milliseconds.
"""

import socket
import time

from addresses import take_address
from harness import DEADLINE_S

# A failed probe lasts the whole probe interval of the lan and local profiles.
PROBE_INTERVAL_MS = 1000


class HealthMetrics:
    """Receives the metrics of one agent that was started with `config`."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((take_address(), 0))
        self.config = {"statsd_addr": "%s:%d" % self.socket.getsockname()}

    def close(self):
        self.socket.close()

    def score_after_failed_probe(self):
        """Waits for the first failed probe and returns the score that resulted from it."""
        score, deadline = 0, time.monotonic() + DEADLINE_S
        while (left_s := deadline - time.monotonic()) > 0:
            self.socket.settimeout(left_s)
            for line in self.socket.recv(65536).decode().splitlines():
                name, _, value = line.partition("|")[0].rpartition(":")
                if name.endswith("memberlist.health.score"):
                    score = float(value)
                elif name.endswith("memberlist.probeNode") and float(value) >= PROBE_INTERVAL_MS:
                    return score
        raise AssertionError(f"the agent reported no failed probe in {DEADLINE_S} s")
