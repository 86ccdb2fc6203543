"""Checks the manual's rules: docs/index.md lists every page, a task page begins with an example and its output, and
only the upgrade page and its notes say what older versions do."""

import pathlib
import re
import unittest

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
COMMAND_WITH_OUTPUT = re.compile(r"^\$ .*[^\\\n]\n(?:\.\.\.\n)?(?!\$ |```|\.\.\.\n)", re.MULTILINE)
RELEASE = r"[01]\.\d+(?:\.\w+)?"
ABOUT_VERSIONS = re.compile(
    r"cluster version (?:is )?(?:below )?\d|(?:needs?|requires?) (?:version \d|a (?:newer|higher) cluster version)"
    r"|\bolder (?:node|server|agent|leader)s?\b|\b(?:older|earlier) releases?\b"
    rf"|\b(?:before|since|from|of|runs|and|because|that) release {RELEASE}|\b{RELEASE} or earlier", re.IGNORECASE)


def listed(*parts):
    """The pages that docs/index.md lists in these parts."""
    texts = dict(text.split("\n", 1) for text in (DOCS / "index.md").read_text().split("\n## ")[1:])
    return [page for part in parts or texts for page in re.findall(r"^\* \[.*?\]\((.*?)\)", texts[part], re.MULTILINE)]


def version_notes(text):
    plain = re.sub(r"\[([^]]*)\]\([^)]*\)", r"\1", " ".join(text.split()))
    return ABOUT_VERSIONS.findall(plain)


class Structure(unittest.TestCase):
    maxDiff = None

    def test_the_index_lists_every_page_once(self):
        pages = [str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md")]
        self.assertCountEqual([*listed(), "index.md"], [*pages, "../CHANGELOG.md"])

    def test_a_task_page_shows_a_command_and_its_output_before_its_second_section(self):
        def opening(page):
            return "\n".join((DOCS / page).read_text().split("\n## ")[:2])

        self.assertEqual([page for page in listed("Tasks") if not COMMAND_WITH_OUTPUT.search(opening(page))], [])

    def test_only_the_upgrade_page_says_what_needs_which_version(self):
        # The changelog and the benchmarks compare releases.
        pages = set(listed()) - {*listed("Development"), "operations/upgrade.md", "reference/upgrade-notes.md",
                                 "../CHANGELOG.md", "benchmarks.md"}
        found = {page: notes for page in pages if (notes := version_notes((DOCS / page).read_text()))}
        self.assertEqual(found, {}, "Move these to docs/reference/upgrade-notes.md")

    def test_version_notes_are_recognized_across_links_and_lines(self):
        for text in ("It requires\n[cluster\nversion](upgrade.md) 10.", "never on an [older node](x.md)",
                     "Nodes before release 1.1 send none", "The rest needs version 10", "1.0.0 or earlier"):
            self.assertTrue(version_notes(text), text)


if __name__ == "__main__":
    unittest.main(verbosity=2)
