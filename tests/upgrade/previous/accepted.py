"""The accepted differences from the previous release's tests, and the verdict on a run of those tests."""

import dataclasses
from collections.abc import Iterator

from failures import Failure, find_failures

SEPARATOR = " | "
KINDS = ("reworded", "corrected", "replaced")


@dataclasses.dataclass(frozen=True)
class Difference:
    line: int
    test: str
    case: str
    text: str
    reason: str

    def accepts(self, test: str, failure: Failure) -> bool:
        return (self.test, self.case) == (test, failure.case) and self.text in failure.text


@dataclasses.dataclass(frozen=True)
class Outcome:
    test: str
    verdict: str  # The runner's: "passed", "skipped", "FAILED" or "TIMEOUT".
    output: str


@dataclasses.dataclass
class Judgment:
    used: list[Difference] = dataclasses.field(default_factory=list)
    problems: list[str] = dataclasses.field(default_factory=list)


def parse_differences(text: str, tests: set[str]) -> list[Difference]:
    """Raises ValueError for an invalid line. `tests` are all tests of the release, whether selected or not."""
    differences = []
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        fields = [field.strip() for field in line.split(SEPARATOR)]
        if len(fields) < 4 or not all(fields):
            raise ValueError(f"line {number} must have the form TEST | CASE | TEXT | KIND: REASON")
        test, case, *parts, reason = fields
        kind, _, explanation = reason.partition(":")
        if kind not in KINDS or not explanation.strip():
            raise ValueError(f'line {number} must end with "KIND: REASON", where KIND is one of {", ".join(KINDS)}')
        if test not in tests:
            raise ValueError(f"line {number} names {test}, which is not a test of the previous release")
        differences.append(Difference(number, test, case, SEPARATOR.join(parts), reason))
    return differences


def judge(outcomes: list[Outcome], differences: list[Difference]) -> Judgment:
    """Each failure uses the first line that accepts it, so a repeated line is an unused one."""
    judgment = Judgment()
    for outcome in outcomes:
        if outcome.verdict != "skipped":
            own = [difference for difference in differences if difference.test == outcome.test]
            judgment.problems += find_problems(outcome, own, judgment.used)
    return judgment


def find_problems(outcome: Outcome, differences: list[Difference], used: list[Difference]) -> Iterator[str]:
    """Adds the differences that accept a failure to `used`."""
    if outcome.verdict not in ("passed", "FAILED"):
        yield f"{outcome.test}: it did not finish ({outcome.verdict})"
        return
    failures = [] if outcome.verdict == "passed" else find_failures(outcome.output)
    if failures is None:
        yield f"{outcome.test}: it failed in a way that no line can accept; see its log"
        return
    for failure in failures:
        found = next((difference for difference in differences if difference.accepts(outcome.test, failure)), None)
        if found is None:
            yield f"{outcome.test}{SEPARATOR}{failure.case}: no line accepts this failure\n{failure.text.rstrip()}"
        elif found not in used:
            used.append(found)
    for difference in differences:
        if difference not in used:
            yield f"{outcome.test}{SEPARATOR}{difference.case}: line {difference.line} is unused; remove it"
