"""The list of intended breaks is valid, and the changelog announces each of them. It needs no dkron program."""

import unittest

from previous.intended_breaks import CHANGELOG, Break, find_unannounced, parse_breaks, read_breaks, settings_of
from releases import PREVIOUS_RELEASE


class TheList(unittest.TestCase):
    def test_each_break_names_its_line_in_the_changelog(self):
        unannounced = find_unannounced(read_breaks(), CHANGELOG.read_text(), PREVIOUS_RELEASE)
        self.assertEqual({one.changelog for one in unannounced}, set(), "Each must be a part of exactly one new line")


class Entries(unittest.TestCase):
    def test_an_entry_belongs_to_the_heading_above_it(self):
        breaks = parse_breaks("# A comment.\n\nchangelog: first\n  jobs | Jobs.test_a | a | b\n  runs\n"
                              "changelog: second\n  setting | log-level=a=b\n")
        self.assertEqual(breaks, [Break(4, "first", "jobs", "Jobs.test_a", "a | b"), Break(5, "first", "runs"),
                                  Break(7, "second", "setting", "log-level=a=b")])
        self.assertEqual(settings_of(breaks), {"log-level": ("a=b", [])})

    def test_invalid_lines_are_refused(self):
        for text, error in (("\njobs", "must follow"), ("changelog:\njobs", "must follow"),
                            ("changelog: a\njobs |  | text", "empty field"),
                            ("changelog: a\njobs | Jobs.test_a | ", "empty field"),
                            ("changelog: a\ninterface", "PATTERN"), ("changelog: a\nsetting | --flag", "NAME=VALUE"),
                            ("changelog: a\nfield | nodes=all", "NAME=JSON"),
                            ("\nchangelog: a", "no entries"), ("\nchangelog: a\nchangelog: b\njobs", "no entries")):
            with self.subTest(text), self.assertRaisesRegex(ValueError, f"line 2 .*{error}"):
                parse_breaks(text)

    def test_a_pattern_covers_whole_facts(self):
        fields, test = parse_breaks("changelog: a\ninterface | GET /v1/jobs * $[].id\njobs | *")
        facts = ["GET /v1/jobs response 200 $[].id", "GET /v1/jobs response 200 $[].identity", "GET /v1/jobs"]
        self.assertEqual(list(filter(fields.covers_fact, facts)), facts[:1])
        self.assertEqual(list(filter(test.covers_fact, facts)), [])

    def test_a_line_that_is_missing_ambiguous_or_already_released_announces_nothing(self):
        breaks = parse_breaks("".join(f"changelog: {text}\njobs\n" for text in ("new", "absent", "flag", "old")))
        changelog = "## 2.0.0\n* A new flag.\n* Another flag.\n## 1.3.0\n* An old change.\n"
        self.assertEqual([one.changelog for one in find_unannounced(breaks, changelog, "1.3.0")],
                         ["absent", "flag", "old"])


if __name__ == "__main__":
    unittest.main()
