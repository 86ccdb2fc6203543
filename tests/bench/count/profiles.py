"""Reads callgrind's profiles."""

import collections
import dataclasses
import re

ALLOCATOR = re.compile(r"(malloc|calloc|realloc|posix_memalign|aligned_alloc)$|operator new")
COST = re.compile(r"[-+*\d]+ (\d+)")
# The search for the place of a new row in RocksDB's skip list, and the polling in manual_clock.c.
RANDOM_CALLS = re.compile(r"::RecomputeSpliceLevels\(|poll_until_manual_time")
# Abseil spins here while another thread holds a lock of gRPC.
SPINNING = re.compile(r"absl::\w+::(Mutex::\w+Slow|synchronization_internal::MutexDelay)")
# Compactions, and the thread of manual_clock.c.
CLUSTER_BACKGROUND_WORK = ("rocksdb::DBImpl::BGWorkCompaction(", "ring_manual_alarms")
# With a single server, gRPC only polls.
BACKGROUND_WORK = ("pollset_work(", *CLUSTER_BACKGROUND_WORK)
MAIN_THREAD = 1
RECEIVING_CALLS = ("recv", "recvmsg", "recvfrom")


@dataclasses.dataclass
class Thread:
    number: int = 0
    instructions: int = 0
    allocations: int = 0
    receives: int = 0  # Reads from sockets.


def read_thread(path, left_out=BACKGROUND_WORK):
    """Leaves out what depends on chance: threads in `left_out`, RANDOM_CALLS, SPINNING, and libuv, which spins."""
    thread = Thread()
    names = {}
    current = {"ob": ""}
    calls = collections.Counter()
    lines = iter(path.read_text().splitlines())
    for line in lines:
        role, _, reference = line.partition("=")
        number, _, name = reference.partition(" ")
        if role in ("fn", "cfn", "ob", "cob"):
            # A name is given once, and can end with the depth of a recursion.
            current[role] = names.setdefault((role[-2:], number), re.sub(r"'\d+$", "", name))
        elif role == "calls":
            call_cost = COST.match(next(lines))
            if call_cost and RANDOM_CALLS.search(current["cfn"]):
                thread.instructions -= int(call_cost.group(1))
            if not ALLOCATOR.match(current["fn"]):
                calls[current["cfn"]] += int(number)
        elif (cost := COST.match(line)) and "/libuv." not in current["ob"] and not SPINNING.match(current["fn"]):
            thread.instructions += int(cost.group(1))
        elif line.startswith("thread:"):
            thread.number = int(line.split()[1])
    if thread.number != MAIN_THREAD and any(name.startswith(left_out) for name in names.values()):
        return Thread(thread.number)
    thread.allocations = sum(count for name, count in calls.items() if ALLOCATOR.match(name))
    thread.receives = sum(calls[name] for name in RECEIVING_CALLS)
    return thread
