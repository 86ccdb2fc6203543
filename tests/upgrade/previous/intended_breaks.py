"""Reads intended-breaks.txt: where this build differs from the previous release on purpose."""

import dataclasses
import json
import pathlib
import re
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
LIST = HERE / "intended-breaks.txt"
CHANGELOG = HERE.parents[2] / "CHANGELOG.md"
HEADING, SEPARATOR = "changelog:", " | "
# The subjects that are not a test of the release.
INTERFACE, SETTING, FIELD = "interface", "setting", "field"


@dataclasses.dataclass(frozen=True)
class Break:
    line: int
    changelog: str  # A part of its line in the changelog.
    subject: str  # INTERFACE, SETTING, FIELD or the name of a released test.
    item: str = ""  # A pattern of facts, NAME=VALUE, or a case or class. Empty for a whole test.
    text: str = ""  # What the failure of the case contains, or the tests that get the setting. Empty for any.

    def __str__(self) -> str:
        return SEPARATOR.join(filter(None, (self.subject, self.item, self.text)))

    def covers_fact(self, fact: str) -> bool:
        """Only `*` is special, because facts contain brackets."""
        return self.subject == INTERFACE and bool(re.fullmatch(".*".join(map(re.escape, self.item.split("*"))), fact))


def parse_breaks(text: str) -> list[Break]:
    """Raises ValueError for an invalid line."""
    breaks: list[Break] = []
    changelog, empty_heading = "", 0
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if line.startswith(HEADING):
            if empty_heading:
                break
            changelog, empty_heading = line.removeprefix(HEADING).strip(), number
        elif line and not line.startswith("#"):
            breaks.append(parse_entry(number, changelog, line))
            empty_heading = 0
    if empty_heading:
        raise ValueError(f"line {empty_heading} has no entries below it")
    return breaks


def parse_entry(number: int, changelog: str, line: str) -> Break:
    fields = [field.strip() for field in line.split(SEPARATOR, 2)]
    if not changelog:
        raise ValueError(f'line {number} must follow a line "{HEADING} TEXT"')
    if not all(fields) or line.endswith(SEPARATOR.rstrip()):
        raise ValueError(f"line {number} has an empty field")
    if fields[0] == INTERFACE and len(fields) != 2:
        raise ValueError(f"line {number} must have the form {INTERFACE} | PATTERN")
    if fields[0] == SETTING and not (len(fields) > 1 and re.match(r"[a-z][a-z0-9.-]*=", fields[1])):
        raise ValueError(f"line {number} must have the form {SETTING} | NAME=VALUE")
    if fields[0] == FIELD and not (len(fields) == 2 and is_json(fields[1].partition("=")[2])):
        raise ValueError(f"line {number} must have the form {FIELD} | NAME=JSON")
    return Break(number, changelog, *fields)


def is_json(text: str) -> bool:
    try:
        json.loads(text)
    except ValueError:
        return False
    return True


def read_breaks() -> list[Break]:
    try:
        return parse_breaks(LIST.read_text())
    except ValueError as error:
        raise ValueError(f"{LIST.name}: {error}") from None


def settings_of(breaks: list[Break]) -> dict[str, tuple[str, list[str]]]:
    """The value of each setting, and the tests that get it. All tests do if none is named."""
    return {one.item.partition("=")[0]: (one.item.partition("=")[2], one.text.split())
            for one in breaks if one.subject == SETTING}


def fields_of(breaks: list[Break]) -> dict[str, Any]:
    return {name: json.loads(value)
            for name, _, value in (one.item.partition("=") for one in breaks if one.subject == FIELD)}


def find_unannounced(breaks: list[Break], changelog: str, previous_release: str) -> list[Break]:
    """The breaks that do not name exactly one line above the section of the previous release."""
    lines = changelog.splitlines()
    newer = lines[:lines.index(f"## {previous_release}")]
    return [one for one in breaks if sum(one.changelog in line for line in newer) != 1]
