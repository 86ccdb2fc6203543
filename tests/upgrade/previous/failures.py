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
    has_started: bool = True  # False if the case has died, or the set-up of its class has failed.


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
    return [Failure(heading[1], CASE_END.split(output[heading.start():end], maxsplit=1)[0],
                    has_started="." in heading[1])
            for heading, end in zip(headings, ends)]


def read_cases(output: str) -> Reading:
    count = re.search(r"^(\d+) of (\d+) cases passed$", output, re.M)
    if not count:
        return None
    tracebacks = find_tracebacks(output)
    failed = re.findall(r"^FAILED .* s CPU  (\S+)$", output, re.M)
    failures = [failure for failure in tracebacks if failure.has_started]
    # Each case sets up its class itself, so a failure of the class belongs to the cases that report no other.
    silent = [case for case in failed if case not in {failure.case for failure in failures}]
    for case in silent:
        texts = [failure.text for failure in tracebacks if failure.case == case.partition(".")[0]]
        failures.append(Failure(case, texts[0] if texts else "The case has died.", has_started=False))
    failures += [failure for failure in tracebacks
                 if not failure.has_started and not any(case.startswith(failure.case + ".") for case in silent)]
    is_complete = {failure.case for failure in failures if "." in failure.case} == set(failed)
    return failures, is_complete and len(failed) == int(count[2]) - int(count[1])


def read_unittest(output: str) -> Reading:
    count = re.search(r"^Ran \d+ tests? in .*\n\n(?:OK|FAILED)(.*)$", output, re.M)
    if not count:
        return None
    failures = find_tracebacks(output)
    expected = sum(map(int, re.findall(r"(?:\(|, )(?:failures|errors|unexpected successes)=(\d+)", count[1])))
    # The alarm for the file's time limit keeps other cases from running.
    has_run_all = all("still here after" not in failure.text for failure in failures)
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
    found = re.findall(r"^(\S.*)\n(    recorded .*\n    ours (?s:.*?))\n    in ", output, re.M)
    idle = re.findall(r"^(listed as a difference, but nothing differs): (.*)", output, re.M)
    is_complete = len(found) == len(re.findall(r"^    recorded ", output, re.M))
    return [Failure(case, text) for case, text in found + idle], is_complete


def read_script(output: str) -> Reading:
    """A test without cases, which its first failure ends."""
    if TRACEBACK not in output or CASE_HEADING.search(output) or CASE_END.search(output):
        return None
    return [Failure(SCRIPT_CASE, output[output.index(TRACEBACK):])], True
