"""Runs the previous release's own integration tests against today's program. `./dev test upgrade` calls it."""

import argparse
import os
import pathlib
import sys

import released_tree
from accepted import Judgment, Outcome, check_tests_exist, judge
from intended_breaks import read_breaks
from released_runner import ReleasedRunner

ROOT = pathlib.Path(__file__).resolve().parents[3]


def select(names: list[str], tests: set[str]) -> list[str]:
    if unknown := sorted(set(names) - tests):
        raise ValueError(f"the release has no test {', '.join(unknown)}. It has: {', '.join(sorted(tests))}")
    if not tests:
        raise ValueError("the release declares no integration tests")
    return sorted(set(names) or tests)


def print_judgment(outcomes: list[Outcome], judgment: Judgment) -> None:
    for one in judgment.used:
        print(f"intended {one}")
    for problem in judgment.problems:
        print(f"\n==== {problem}")
    skipped = sum(outcome.verdict == "skipped" for outcome in outcomes)
    print(f"\nTests: {len(outcomes)}, skipped: {skipped}, intended breaks: {len(judgment.used)}, "
          f"problems: {len(judgment.problems)}")


def run(names: list[str]) -> bool:
    program = pathlib.Path(os.environ.get("DKRON_BINARY", ROOT / "build/release/dkron"))
    peer = pathlib.Path(os.environ.get("DKRON_GOSSIP_PEER", ROOT / "build/release/tests/serf_peer/dkron_gossip_peer"))
    if not program.is_file():
        raise ValueError(f"{program} does not exist. Run ./dev build, or set DKRON_BINARY")
    breaks = read_breaks()
    version, commit = released_tree.find_previous_release(ROOT)
    print(f"== The integration tests of {version}", flush=True)
    tree = ROOT / f"build/released-{commit}/tests"
    released_tree.extract(ROOT, commit, tree)
    released_tree.adapt(ROOT, version, tree, breaks)
    build = released_tree.configure(tree)
    released_tree.install_programs(build, program, peer)

    runner = ReleasedRunner(tree, build)
    check_tests_exist(breaks, set(runner.tests))
    outcomes = runner.run(select(names, set(runner.tests)))
    judgment = judge(outcomes, breaks)
    print_judgment(outcomes, judgment)
    return not judgment.problems


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="TEST", help="run only these, such as jobs for integration.jobs")
    names = parser.parse_args().names
    os.environ.pop("PYTHONPATH", None)  # The release's tests must not find today's harness.
    try:
        return 0 if run(names) else 1
    except ValueError as error:
        print(f"Error: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
