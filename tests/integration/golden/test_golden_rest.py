"""The recorded exchanges of Dkron v4.1 (tests/golden/rest, tests/golden/executions), played on servers of ours.

What we do otherwise on purpose stands in golden_differences.py, each with its reason; anything else is a failure, and so is
a line of that table that nothing needs any more. Arguments are parts of names: only entries that contain one are played.
EXPLAIN=1 shows what the table explains.
"""

import collections
import concurrent.futures
import json
import os
import sys
import time

from golden_compare import Difference
from golden_differences import TABLE, VARIES, find_line
from golden_player import Play, Stage
from harness import ROOT

CORPORA = ["rest", "executions"]
LANES = 5  # Servers that share the bulk of the entries.


def load(wanted):
    for corpus in CORPORA:
        for path in sorted((ROOT / "tests/golden" / corpus).glob("*.json")):
            for entry in json.loads(path.read_text())["entries"]:
                if not wanted or any(part in entry["name"] for part in wanted):
                    yield entry


def make_lanes(entries):
    """Lists of entries that are played one after the other on one stage."""
    lanes = collections.defaultdict(list)
    for number, entry in enumerate(entries):
        setup = entry["setup"]
        key = (setup["cluster"], tuple(setup.get("flags", [])))
        if setup.get("fresh") or setup.get("dirty"):
            key += (entry["name"],)
        elif key == ("single", ()):
            key += (number % LANES,)
        lanes[key].append(entry)
    # Clusters take the longest to start.
    return sorted(lanes.items(), key=lambda lane: (lane[0][0] != "three", -len(lane[1])))


def play_lane(lane):
    """Pairs of an entry and its differences."""
    (kind, flags, *_), entries = lane
    results = []
    stage = None
    for entry in entries:
        try:
            if stage is None:
                stage = Stage(kind, list(flags))
            play = Play(entry, stage)
            results.append((entry, play.play()))
            if entry is not entries[-1] and kind != "unbootstrapped":
                stage.empty()
        except (AssertionError, OSError, ValueError) as error:
            # What was waited for did not come. The others go on with a stage of their own.
            results.append((entry, [("wait", Difference("entry", "played", str(error)))]))
            stage.close()
            stage = None
    if stage is not None:
        stage.close()
    return results


def main():
    os.environ["TZ"] = "UTC"  # As it was recorded.
    began = time.monotonic()
    wanted = sys.argv[1:]
    with concurrent.futures.ThreadPoolExecutor(LANES + 2) as pool:
        results = [r for lane in pool.map(play_lane, make_lanes(load(wanted))) for r in lane]
    used, equal = set(), 0
    explained = collections.defaultdict(collections.Counter)
    unexplained = collections.defaultdict(list)
    for entry, differences in results:
        equal += not differences
        for request, difference in differences:
            line = find_line(entry["name"], request, difference)
            if line is None:
                unexplained[(request, *difference)].append(entry["name"])
            used.add(line)
            if line is not None:
                explained[line][(request, *difference)] += 1
    for (request, place, recorded, ours), names in sorted(unexplained.items(), key=lambda item: -len(item[1])):
        print(f"{request}: {place}\n    recorded {recorded[:400]}\n    ours     {ours[:400]}\n    in {', '.join(names[:8])}"
              f"{f' and {len(names) - 8} more' if len(names) > 8 else ''}")
    if "EXPLAIN" in os.environ:
        for (line, entries), differences in explained.items():
            print(f"{entries}: {line.reason}")
            for (request, place, recorded, ours), count in differences.most_common(40):
                print(f"    {count} {request[:40]} {place}: {recorded[:60]} -> {ours[:100]}")
    listed = {(line, entries) for line in TABLE for entries in line.entries.split()
              if not line.reason.startswith(VARIES)}
    idle = set() if wanted else listed - used
    for line, entries in sorted(idle):
        print(f"listed as a difference, but nothing differs: {entries}: {line.request} {line.place}: {line.reason}")
    failed = {name for names in unexplained.values() for name in names}
    print(f"{len(results)} recorded exchanges in {time.monotonic() - began:.0f} s: {equal} answered alike, "
          f"{len(results) - equal - len(failed)} different on purpose, {len(failed)} failed")
    return 1 if failed or idle else 0


if __name__ == "__main__":
    sys.exit(main())
