"""What the program under test supports."""

import contextlib
import functools

from harness import Server


@functools.cache
def highest_cluster_version():
    with contextlib.closing(Server()) as server:
        return server.start().get("/v1/cluster/version")["max_cluster_version"]
