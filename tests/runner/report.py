"""What the test runner prints: a line per job, then the output of failures and a summary."""

import collections
import re

from process import Result

MAX_LINES_PER_FAILURE = 400


def print_result(result: Result) -> None:
    print(f"{result.verdict:8}{result.job.name:36}{result.wall_s:7.1f} s{result.cpu_s:7.1f} s CPU", flush=True)


def print_summary(results: list[Result], wall_s: float) -> None:
    """Builds are listed with their CPU time, but only count in the last line when they fail."""
    failed = [result for result in results if result.has_failed]
    for result in failed:
        print_failure(result)
    cpu_s: dict[str, float] = collections.defaultdict(float)
    for result in results:
        cpu_s[result.job.name.partition(".")[0]] += result.cpu_s
    parts = ", ".join(f"{kind} {s:.0f} s" for kind, s in sorted(cpu_s.items()))
    print(f"\nFinished in {wall_s:.0f} s. CPU: {sum(cpu_s.values()):.0f} s in total ({parts})")
    skipped = [result for result in results if result.verdict == "skipped"]
    for result in skipped + failed:
        print(f"{result.verdict:8}{result.job.name}  {result.log}{find_cause(result)}")
    passed = sum(result.verdict == "passed" and "build" not in result.job.labels for result in results)
    recorded = sum(result.verdict == "recorded" for result in results)
    if recorded:
        print(f"Tests that were skipped because nothing has changed since they passed: {recorded}")
    not_run = len(skipped) + recorded
    print(f"{passed} passed, {len(failed)} failed" + (f", {not_run} skipped" if not_run else ""), flush=True)


def find_cause(result: Result) -> str:
    """The first failed case, for CI systems that show only the last lines of the output."""
    pattern = r"^(?:FAIL: \w+|ERROR: \w+|\w*Error: .*|\[  FAILED  \] .*)|test_\w+\.py\", line \d+"
    return "".join(f"  {line[:200]}" for line in re.findall(pattern, result.log.read_text(errors="replace"), re.M)[:4])


def print_failure(result: Result) -> None:
    lines = result.log.read_text(errors="replace").splitlines()
    seed = result.job.environment.get("SEED")
    print(f"\n==== {result.verdict} {result.job.name}" + (f" with SEED={seed}" if seed else ""))
    if len(lines) > MAX_LINES_PER_FAILURE:
        half = MAX_LINES_PER_FAILURE // 2
        lines[half:-half] = [f"[{len(lines) - 2 * half} more lines are in {result.log}]"]
    print("\n".join(lines))
