"""What the tests of online recovery and fencing share."""

import os

from harness import DEADLINE_S, eventually, run_dkron


def recover(node, *arguments):
    """`dkron recover ...` against the API of a running server."""
    return run_dkron("recover", *arguments, "--api-addr", node.address, prefix=node.prefix, deadline_s=90)


def is_fenced(node):
    return (node.ready() or {}).get("raft_state") == "fenced"


def wait_fenced(nodes, deadline_s=DEADLINE_S):
    for node in nodes:
        eventually(lambda node=node: is_fenced(node), f"{node.name} is fenced", deadline_s)


def wait_no_leader(nodes):
    for node in nodes:
        eventually(lambda node=node: (node.ready() or {}).get("leader") == "", f"{node.name} has no leader")


def job_names(node, consistent=True):
    return {job["name"] for job in node.get("/v1/jobs" + "?consistent=true" * consistent)}


def restart_empty(node):
    """As a replacement on the same machine."""
    if node.is_running():
        node.kill()
    os.rename(node.directory / "data", node.directory / "old-data")
    node.start()
