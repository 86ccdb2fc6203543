"""The verdict on a run of the previous release's tests, given the intended breaks."""

import dataclasses
from collections.abc import Iterator

from failures import Failure, find_failures
from intended_breaks import FIELD, INTERFACE, LIST, SEPARATOR, SETTING, Break


@dataclasses.dataclass(frozen=True)
class Outcome:
    test: str
    verdict: str  # The runner's: "passed", "skipped", "FAILED" or "TIMEOUT". Or "not started".
    output: str


@dataclasses.dataclass
class Judgment:
    used: list[Break] = dataclasses.field(default_factory=list)
    problems: list[str] = dataclasses.field(default_factory=list)


def check_tests_exist(breaks: list[Break], tests: set[str]) -> None:
    """`tests` are all tests of the release, whether selected or not."""
    for one in breaks:
        for name in one.text.split() if one.subject == SETTING else {one.subject} - {INTERFACE, FIELD}:
            if name not in tests:
                raise ValueError(f"{LIST.name}: line {one.line} names {name}, which is not a test of the release")


def accepts(one: Break, failure: Failure) -> bool:
    if one.text:
        return one.item == failure.case and failure.has_started and one.text in failure.text
    return one.item in (failure.case, failure.case.partition(".")[0])


def judge(outcomes: list[Outcome], breaks: list[Break]) -> Judgment:
    """Each failure uses the first entry that accepts it, so a repeated entry is an unused one."""
    judgment = Judgment()
    for outcome in outcomes:
        if outcome.verdict != "skipped":
            own = [one for one in breaks if one.subject == outcome.test]
            judgment.problems += find_problems(outcome, own, judgment.used)
    return judgment


def find_problems(outcome: Outcome, breaks: list[Break], used: list[Break]) -> Iterator[str]:
    """Adds the breaks that accept a failure to `used`."""
    whole = next((one for one in breaks if not one.item), None)
    failures = find_failures(outcome.output) if outcome.verdict == "FAILED" else []
    if whole and outcome.verdict in ("FAILED", "TIMEOUT"):
        used.append(whole)
    elif outcome.verdict not in ("passed", "FAILED"):
        yield f"{outcome.test}: it did not finish ({outcome.verdict})"
        return
    elif failures is None:
        yield f"{outcome.test}: it failed in a way that only an entry for the whole test can accept; see its log"
        return
    else:
        for failure in failures:
            found = next((one for one in breaks if accepts(one, failure)), None)
            if found is None:
                yield f"{outcome.test}{SEPARATOR}{failure.case}: no entry accepts this failure\n{failure.text.rstrip()}"
            elif found not in used:
                used.append(found)
    yield from (f"{one}: line {one.line} is unused; remove it" for one in breaks if one not in used)
