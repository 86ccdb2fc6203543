"""Counts the instructions, allocations and stored bytes of fixed work. See docs/benchmarks.md."""

import argparse
import json
import pathlib
import platform
import re
import subprocess
import sys

import harness
import workloads

RECORD = pathlib.Path(__file__).with_name("counts.json")
TOLERANCE = 0.03
SKIPPED = 77


def find_toolchain(program):
    """Such as "x86_64 gcc 12". A program from clang also has objects from GCC."""
    comments = subprocess.run(["readelf", "-p", ".comment", program], capture_output=True, text=True, check=True).stdout
    clang = re.search(r"clang version (\d+)", comments)
    gcc = max(map(int, re.findall(r"GCC: \(.*\) (\d+)", comments)))
    return platform.machine() + (f" clang {clang.group(1)}" if clang else f" gcc {gcc}")


def find_increases(counts, recorded):
    return [f"{work}: {name} rose from {recorded[work][name]:,} to {value:,}"
            for work, values in counts.items() for name, value in values.items()
            if value > recorded[work][name] * (1 + TOLERANCE)]


def print_table(counts, recorded):
    print(f"{'for one':8}" + "".join(f"{name.replace('_', ' '):>14}{'':9}" for name in counts["run"]))
    for work, values in counts.items():
        cells = []
        for name, value in values.items():
            before = recorded[work][name] if recorded else 0
            cells.append(f"{value:>14,} {f'{value / before - 1:+.1%}' if before else '':8}")
        print(f"{work:8}" + "".join(cells))


def parse_arguments():
    parser = argparse.ArgumentParser(prog="./dev bench count", description=__doc__)
    parser.add_argument("--server", type=pathlib.Path, default=harness.BINARY, help="another program to count")
    parser.add_argument("--profiles", type=pathlib.Path, default=harness.ROOT / "build/profiles",
                        help="where to keep callgrind's files, one for each kind of work and thread")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--check", action="store_true", help="fail if a count is over 3%% above the recorded one")
    action.add_argument("--update", metavar="REASON", help="record the counts, with the reason for the change")
    arguments = parser.parse_args()
    if arguments.update is not None and not arguments.update.strip():
        parser.error("--update needs a reason")
    if not pathlib.Path(arguments.server).is_file():
        parser.error(f"there is no program {arguments.server}")
    return arguments


def main():
    arguments = parse_arguments()
    harness.BINARY = str(pathlib.Path(arguments.server).resolve())
    toolchain = find_toolchain(harness.BINARY)
    records = json.loads(RECORD.read_text())
    recorded = records.get(toolchain, {}).get("counts")
    if not recorded:
        print(f"No counts are recorded for {toolchain}. Add them with ./dev bench count --update REASON.")
        if arguments.check:
            return SKIPPED
    arguments.profiles.mkdir(parents=True, exist_ok=True)
    for old in arguments.profiles.iterdir():
        if re.fullmatch(r"(create|run|load)\.\d+", old.name):
            old.unlink()
    counts = workloads.count_all(arguments.profiles)
    print_table(counts, recorded)
    print(f"The profiles for callgrind_annotate are in {arguments.profiles}.")
    if arguments.update:
        records[toolchain] = {"reason": arguments.update, "counts": counts}
        RECORD.write_text(json.dumps(records, indent=2) + "\n")
    if arguments.check and (increases := find_increases(counts, recorded)):
        print(*increases, "If this is intended, run ./dev bench count --update REASON and commit the result.", sep="\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
