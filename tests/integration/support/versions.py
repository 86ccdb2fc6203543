"""What the program under test supports."""

import contextlib
import functools

from harness import ROOT, Server

# The highest cluster version of the previous release. A node with HOLD advertises what that release does.
FLOOR = int((ROOT / "tests/upgrade/releases.txt").read_text().split()[-1])
HOLD = f"--max-cluster-version={FLOOR}"


@functools.cache
def highest_cluster_version():
    with contextlib.closing(Server()) as server:
        return server.start().get("/v1/cluster/version")["max_cluster_version"]
