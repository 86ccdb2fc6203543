"""Recorded behaviour of the original, replayed: which differences are wanted, and whether each still is one.

A recording is compared as it is unless rows of a table of Differences match it; each row then changes what is
expected. A row that is not needed for a recording that it matches is an error, so the table holds nothing stale.
"""

import concurrent.futures
import copy
import dataclasses
import json
import pathlib
import re
import sys
import traceback
import typing

GOLDEN = pathlib.Path(__file__).resolve().parents[2] / "golden"
WORKERS = 6


@dataclasses.dataclass
class Difference:
    reason: str
    matches: typing.Callable  # Takes the recording; is it one of those that this row is about?
    change: typing.Callable   # Takes a copy of the recording and makes it what we do.
    is_whole: bool = False    # Nothing is left of the recording, so no other row has anything to change.
    used: bool = False


def load(corpus, name):
    """The entries of one file, each of which knows where it comes from."""
    entries = json.loads((GOLDEN / corpus / f"{name}.json").read_text())["entries"]
    for entry in entries:
        entry["file"] = name
    return entries


def named(file, *names):
    """Matches the entries of these names, or all of the file."""
    return lambda entry: entry["file"] == file and (not names or entry["name"] in names)


def apply(entry, rows):
    expected = copy.deepcopy(entry)
    for row in rows:
        row.change(expected)
    return expected


def rows_for(entry, table):
    rows = [row for row in table if row.matches(entry)]
    return [row for row in rows if row.is_whole] or rows


def judge(entry, table, compare):
    """What is wrong with an entry; `compare` takes what is expected and gives a list of problems."""
    rows = rows_for(entry, table)
    problems = compare(apply(entry, rows))
    for row in rows:
        row.used = True
        if not problems and not compare(apply(entry, [r for r in rows if r is not row])):
            problems = [f"it is as recorded without the difference {row.reason!r}"]
    return problems, bool(rows)


def fill(text, known):
    for name, value in known.items():
        text = text.replace(f"<{name}>", value)
    return text


def pattern(text):
    """An expression for a recorded text with placeholders."""
    return re.sub(r"<[a-zA-Z0-9+:-]+>", ".+?", re.escape(text).replace(r"\-", "-"))


def fits(text, actual):
    """A hint may follow the recorded text."""
    return re.fullmatch(pattern(text) + r"( \(hint: [^\n]*\))?", actual, re.DOTALL) is not None


class Report:
    """Collects what became of each entry, from any thread."""

    def __init__(self, title, table):
        self.title = title
        self.table = table
        self.same = self.differ = 0
        self.failures = []

    def add(self, entry, compare):
        problems, has_rows = judge(entry, self.table, compare)
        if problems:
            self.failures.append((f"{entry['file']}: {entry['name']}", problems))
        elif has_rows:
            self.differ += 1
        else:
            self.same += 1

    def run(self, tasks, is_whole=True):
        """Runs the tasks side by side; each calls add(). Gives the exit status."""
        with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
            for future in [pool.submit(self.guard, task) for task in tasks]:
                future.result()
        for row in self.table:
            if is_whole and not row.used:
                self.failures.append(("table", [f"no entry is left for {row.reason!r}"]))
        for name, problems in sorted(self.failures):
            print(f"FAILED {name}", *problems, sep="\n    ")
        print(f"{self.title}: {self.same + self.differ} passed ({self.same} as recorded, "
              f"{self.differ} different on purpose), {len(self.failures)} failed")
        return 1 if self.failures or not self.same else 0

    def guard(self, task):
        try:
            task()
        except Exception:  # A failure of one entry must not hide the others.
            self.failures.append((getattr(task, "__name__", "task"), [traceback.format_exc()]))


def selected(entries):
    """Those whose name holds the first argument of the command line."""
    return [e for e in entries if len(sys.argv) < 2 or sys.argv[1] in f"{e['file']}: {e['name']}"]
