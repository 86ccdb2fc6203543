"""Counts the instructions, allocations and stored bytes of fixed work. See docs/benchmarks.md."""

import argparse
import json
import pathlib
import platform
import re
import subprocess
import sys

import harness
import managed
import workloads
from production_workload import count_production
from shell_workload import count_shell

RECORD = pathlib.Path(__file__).with_name("counts.json")
TOLERANCE = 0.03
SKIPPED = 77
# One function can give several counts.
WORKLOADS = {**dict.fromkeys(("create", "run", "request", "load"), workloads.count_basics),
             "https": workloads.count_https, "shell": count_shell, "production": count_production}
TOO_SLOW_FOR_THE_TEST = {"production"}


def find_toolchain(program):
    """Such as "x86_64 gcc 16". A program from clang also has objects from GCC."""
    comments = subprocess.run(["readelf", "-p", ".comment", program], capture_output=True, text=True, check=True).stdout
    clang = re.search(r"clang version (\d+)", comments)
    gcc = max(map(int, re.findall(r"GCC: \(.*\) (\d+)", comments)))
    return platform.machine() + (f" clang {clang.group(1)}" if clang else f" gcc {gcc}")


def find_increases(counts, recorded):
    return [f"{work}: {name} rose from {recorded[work][name]:,} to {value:,}"
            for work, values in counts.items() for name, value in values.items()
            if value > recorded[work][name] * (1 + TOLERANCE)]


def choose_counts(names, is_check, recorded):
    """The counts to take, and those among the wanted ones that have no recorded value. A check skips these."""
    wanted = names or [name for name in WORKLOADS if not (is_check and name in TOO_SLOW_FOR_THE_TEST)]
    return [name for name in wanted if name in recorded or not is_check], [n for n in wanted if n not in recorded]


def take_counts(names, profiles):
    """The counts for one unit of each kind of work. The profiles are kept in that directory."""
    profiles.mkdir(parents=True, exist_ok=True)
    counts = {}
    for workload in dict.fromkeys(WORKLOADS[name] for name in names):
        for old in profiles.iterdir():
            if (match := re.fullmatch(r"(\w+)(\.\w+)?\.\d+", old.name)) and WORKLOADS.get(match[1]) is workload:
                old.unlink()
        counts.update(workload(profiles))
    return {name: counts[name] for name in names}


def print_table(counts, recorded):
    print(f"{'for one':10}" + "".join(f"{name.replace('_', ' '):>14}{'':9}" for name in next(iter(counts.values()))))
    for work, values in counts.items():
        cells = []
        for name, value in values.items():
            before = recorded[work][name] if work in recorded else 0
            cells.append(f"{value:>14,} {f'{value / before - 1:+.1%}' if before else '':8}")
        print(f"{work:10}" + "".join(cells))


def parse_arguments():
    parser = argparse.ArgumentParser(prog="./dev bench count", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="COUNT",
                        help=", ".join(WORKLOADS) + "; by default all, but --check leaves out production")
    parser.add_argument("--server", type=pathlib.Path, default=harness.BINARY, help="another program to count")
    parser.add_argument("--profiles", type=pathlib.Path, default=harness.ROOT / "build/profiles",
                        help="where to keep callgrind's files, one for each kind of work and thread")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--check", action="store_true", help="fail if a count is over 3%% above the recorded one")
    action.add_argument("--update", metavar="REASON", help="record the counts, with the reason for the change")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - set(WORKLOADS):
        parser.error(f"unknown count {unknown.pop()}")
    if arguments.update is not None and not arguments.update.strip():
        parser.error("--update needs a reason")
    if not pathlib.Path(arguments.server).is_file():
        parser.error(f"there is no program {arguments.server}")
    return arguments


def main():
    arguments = parse_arguments()
    harness.BINARY = managed.BINARY = str(pathlib.Path(arguments.server).resolve())
    toolchain = find_toolchain(harness.BINARY)
    records = json.loads(RECORD.read_text())
    recorded = records.get(toolchain, {}).get("counts", {})
    names, missing = choose_counts(arguments.names, arguments.check, recorded)
    if missing:
        print(f"{'Skipping ' if arguments.check else ''}{', '.join(missing)}: no value is recorded for {toolchain}. "
              f"To record one, run ./dev bench count {' '.join(missing)} --update REASON.")
    if not names:
        return SKIPPED
    counts = take_counts(names, arguments.profiles)
    print_table(counts, recorded)
    print(f"The profiles for callgrind_annotate are in {arguments.profiles}.")
    if arguments.update:
        records[toolchain] = {"reason": arguments.update, "counts": {**recorded, **counts}}
        RECORD.write_text(json.dumps(records, indent=2) + "\n")
    if arguments.check and (increases := find_increases(counts, recorded)):
        print(*increases, "If this is intended, run ./dev bench count --update REASON and commit the result.", sep="\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
