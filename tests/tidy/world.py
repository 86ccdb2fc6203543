"""The properties of the simulated world see only its history (docs/internals/testing.md)."""

import re

import structure

FOLDER = "tests/sim/world/properties"
ALLOWED = ("lib/base/", "world/properties/")
TABLE_ROW = re.compile(r'^    \{"([^"]+)", \w+\},$', re.MULTILINE)


def documented_exceptions(root):
    section = (root / "docs/concepts.md").read_text().partition("### Exceptions")[2].partition("\n#")[0]
    return [line.split("|")[1].strip() for line in section.splitlines() if line.startswith("|")][2:]


def find_problems(root):
    for path in sorted((root / FOLDER).iterdir()):
        for included in structure.INCLUDE.findall(path.read_text()):
            if not included.startswith(ALLOWED):
                yield f"{FOLDER}/{path.name}: a property must not include {included}"
    if TABLE_ROW.findall((root / FOLDER / "exceptions.cpp").read_text()) != documented_exceptions(root):
        yield f'{FOLDER}/exceptions.cpp: the table differs from "Exceptions" in docs/concepts.md'
