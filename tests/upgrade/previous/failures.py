"""Finds the failures in the output of one of the previous release's integration tests.

A test reports in one of the forms below. Each form ends with a count, which shows that the test ran to its end and
that no failure was overlooked.
"""

import dataclasses
import re

SCRIPT_CASE = "main"
# The heading of a failed case or subtest. unittest prefixes it with the verdict, and support/cases.py does not.
CASE_HEADING = re.compile(r"^(?:FAIL: |ERROR: )?\w+ \(__main__\.([\w.]+)\).*\n(?:.*\n){0,2}?(?=Traceback )", re.M)
CASE_END = re.compile(r"^(?:(?:ok|FAILED) +[\d.]+ s |\d+ of \d+ cases passed$|={70}$|-{70}\nRan \d+ test)", re.M)
TRACEBACK = "Traceback (most recent call last):\n"


@dataclasses.dataclass(frozen=True)
class Failure:
    case: str
    text: str


def find_failures(output: str) -> list[Failure] | None:
    """Returns None if the failures that were found do not account for the test's failure."""
    for read in (read_cases, read_unittest, read_golden_entries, read_golden_requests, read_script):
        found = read(output)
        if found is not None:
            failures, is_complete = found
            return failures if failures and is_complete else None
    return None


# The failures and whether they agree with the test's own count, or None if the output has another form.
Reading = tuple[list[Failure], bool] | None


def find_tracebacks(output: str) -> list[Failure]:
    headings = list(CASE_HEADING.finditer(output))
    ends = [heading.start() for heading in headings[1:]] + [len(output)]
    return [Failure(heading[1], CASE_END.split(output[heading.start():end], maxsplit=1)[0])
            for heading, end in zip(headings, ends)]


def read_cases(output: str) -> Reading:
    count = re.search(r"^(\d+) of (\d+) cases passed$", output, re.M)
    if not count:
        return None
    failures = find_tracebacks(output)
    failed = set(re.findall(r"^FAILED .* s CPU  (\S+)$", output, re.M))
    return failures, failed == {failure.case for failure in failures} and len(failed) == int(count[2]) - int(count[1])


def read_unittest(output: str) -> Reading:
    count = re.search(r"^Ran \d+ tests? in .*\n\n(?:OK|FAILED)(.*)$", output, re.M)
    if not count:
        return None
    failures = find_tracebacks(output)
    expected = sum(map(int, re.findall(r"(?:\(|, )(?:failures|errors|unexpected successes)=(\d+)", count[1])))
    # A failure in setUpClass, or the alarm for the file's time limit, keeps other cases from running.
    has_run_all = all("." in failure.case and "still here after" not in failure.text for failure in failures)
    return failures, len(failures) == expected and has_run_all


def read_golden_entries(output: str) -> Reading:
    """The report of support/golden.py. Each problem of an entry is a failure."""
    count = re.search(r"^golden .* different on purpose\), (\d+) failed$", output, re.M)
    if not count:
        return None
    entries = re.split(r"^FAILED ", output[:count.start()], flags=re.M)[1:]
    failures = []
    for entry in entries:
        name, *problems = re.split(r"\n    (?=\S)", entry)
        failures += [Failure(name.strip(), problem) for problem in problems or [""]]
    # A traceback ends a whole series of entries.
    return failures, len(entries) == int(count[1]) and TRACEBACK not in output


def read_golden_requests(output: str) -> Reading:
    """The report of test_golden_rest.py. A case is a request and the place in its response."""
    if not re.search(r"^\d+ recorded exchanges in .* \d+ failed$", output, re.M):
        return None
    found = re.findall(r"^(\S.*)\n(    recorded .*\n    ours .*)\n    in ", output, re.M)
    idle = re.findall(r"^(listed as a difference, but nothing differs): (.*)", output, re.M)
    is_complete = len(found) == len(re.findall(r"^    recorded ", output, re.M))
    return [Failure(case, text) for case, text in found + idle], is_complete


def read_script(output: str) -> Reading:
    """A test without cases, which its first failure ends."""
    if TRACEBACK not in output or CASE_HEADING.search(output) or CASE_END.search(output):
        return None
    return [Failure(SCRIPT_CASE, output[output.index(TRACEBACK):])], True
