"""Checks the links, anchors and repository paths in the README, the changelog, docs/ and the alert rules, and
the sections of the manual that the program and the web UI name."""

import functools
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
LINK = re.compile(r'\]\(([^)\s]+)\)|\bsrc(?:set)?="([^"]+)"')
RUNBOOK = re.compile(r"^ +runbook: (.*)$", re.MULTILINE)
PATH = re.compile(r"(?<![\w/.<>-])(?:src|tests|docs|ui|proto|packaging|cmake)/[\w./*-]*(?![\w./*<{-])")
SECTION = re.compile(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")
BUILD_PRODUCTS = ("ui/node_modules", "ui/dist")


@functools.cache
def anchors(page):
    headings = re.findall(r"^#+ (.*)$", FENCED.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def problems_of_link(page, target):
    name, _, anchor = target.partition("#")
    file = page.parent / name if name else page
    if not file.exists():
        yield f"broken link: {target}"
    elif anchor and anchor not in anchors(file):
        yield f"no such heading: {target}"


def problems_of_alerts():
    for rule in (ROOT / "deploy/monitoring/alerts.yml").read_text().split("- alert: ")[1:]:
        link = RUNBOOK.search(rule)
        found = problems_of_link(ROOT / "README.md", link[1]) if link and "#" in link[1] else ["no link to a section"]
        yield from (f"alert {rule.split()[0]}: {problem}" for problem in found)


def problems_of_sources():
    for file in sorted([*(ROOT / "src").rglob("*"), *(ROOT / "ui/src").rglob("*")]):
        if file.suffix in (".h", ".cpp", ".inc", ".ts", ".tsx"):
            for section in SECTION.findall(file.read_text()):
                for problem in problems_of_link(ROOT / "README.md", section):
                    yield f"{file.relative_to(ROOT)}: {problem}"


def problems_of_releases():
    """A released CLI links to these sections in the manual of whichever server it talks to."""
    for section in (ROOT / "tests/docs/released_sections.txt").read_text().split():
        for problem in problems_of_link(ROOT / "README.md", section):
            yield f"a released CLI needs it: {problem}"


def problems_of(page):
    text = page.read_text()
    for link in LINK.finditer(FENCED.sub("", text)):
        target = link[1] or link[2]
        if not re.match(r"\w+:", target):
            yield from problems_of_link(page, target)
    for path in PATH.findall(LINK.sub("", text)):
        path = path.rstrip("./")
        is_placeholder = re.search(r"\b(?:[A-Z]{4,}|.*_[A-Z]{4,})\b", path) and not (ROOT / path).exists()
        if not is_placeholder and not path.startswith(BUILD_PRODUCTS) and not any(ROOT.glob(path)):
            yield f"no such path: {path}"


def main():
    pages = [ROOT / "README.md", ROOT / "CHANGELOG.md", *sorted((ROOT / "docs").rglob("*.md"))]
    problems = [f"{page.relative_to(ROOT)}: {problem}" for page in pages for problem in problems_of(page)]
    problems += problems_of_alerts()
    problems += problems_of_sources()
    problems += problems_of_releases()
    print(*problems, f"{len(pages)} pages, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
