"""Reads callgrind's profiles."""

import collections
import dataclasses
import re

ALLOCATOR = re.compile(r"(malloc|calloc|realloc|posix_memalign|aligned_alloc)$|operator new")
RECEIVING_CALLS = ("recv", "recvmsg", "recvfrom")


@dataclasses.dataclass
class Thread:
    number: int = 0
    instructions: int = 0
    allocations: int = 0
    receives: int = 0  # Reads from sockets.


def read_thread(path):
    thread = Thread()
    names = {}
    current = {}
    calls = collections.Counter()
    for line in path.read_text().splitlines():
        if line.startswith(("fn=", "cfn=")):
            role, _, reference = line.partition("=")
            number, _, name = reference.partition(" ")
            current[role] = names.setdefault(number, re.sub(r"'\d+$", "", name))  # Without the recursion depth.
        elif line.startswith("calls=") and not ALLOCATOR.match(current["fn"]):
            calls[current["cfn"]] += int(line.removeprefix("calls=").split()[0])
        elif line.startswith("totals:"):
            thread.instructions = int(line.split()[1])
        elif line.startswith("thread:"):
            thread.number = int(line.split()[1])
    thread.allocations = sum(count for name, count in calls.items() if ALLOCATOR.match(name))
    thread.receives = sum(calls[name] for name in RECEIVING_CALLS)
    return thread
