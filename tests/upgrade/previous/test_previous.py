"""Tests of the tool that runs the previous release's tests. They need no dkron program."""

import pathlib
import runpy
import subprocess
import sys
import tempfile
import textwrap
import types
import unittest

import additions
import released_tree
from accepted import Outcome, check_tests_exist, judge
from failures import find_failures
from intended_breaks import parse_breaks
from run_previous import select

TESTS = {"jobs", "runs"}
LINE = "jobs | Jobs.test_a | 'old' != 'new'"
# What the settings need of support/harness.py.
HARNESS = """class Server:
    environment = {"DKRON_LOG_LEVEL": "debug"}
    arguments = []
    def command(self):
        return ["dkron", *self.arguments]
    def launch(self):
        return self.environment
"""
# What the fields need of support/cluster.py.
CLUSTER = """class Node:
    def set_job(self, name, **members):
        return members
"""
GIVEN = """setting | log-level=info
setting | acl.enabled=false
setting | ui=true | other
setting | job-dir=/jobs | previous other
field | retries=1
field | tags={"a": "b"}"""


def breaks(lines):
    return parse_breaks(f"changelog: The error names the job.\n{lines}")


def traceback(message):
    return f'Traceback (most recent call last):\n  File "test_jobs.py", line 7, in test\nAssertionError: {message}\n'


def failed_case(name, *messages):
    """In the words of support/cases.py in release 1.3.0."""
    return f"FAILED    0.3 s    0.1 s CPU  Jobs.{name}\n" + "".join(
        f"{name} (__main__.Jobs.{name})\n{traceback(message)}\n" for message in messages)


def failed_file(*cases):
    passed = "ok        0.2 s    0.1 s CPU  Jobs.test_ok\noutput of the case that passed\n"
    return "".join(cases) + passed + f"1 of {len(cases) + 1} cases passed\n"


class TemporaryTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, name, text):
        file = self.directory / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file


class Failures(TemporaryTest):
    def run_unittest(self, body):
        script = self.write("test_x.py", "import unittest\nclass Jobs(unittest.TestCase):\n"
                            + textwrap.indent(textwrap.dedent(body), "    ") + "unittest.main()\n")
        return subprocess.run([sys.executable, "-B", script], capture_output=True, text=True).stderr

    def test_each_failure_of_a_case_has_only_its_own_text(self):
        failures = find_failures(failed_file(failed_case("test_a", "first", "second"), failed_case("test_b", "third")))
        self.assertEqual([(failure.case, failure.text.split()[-1]) for failure in failures],
                         [("Jobs.test_a", "first"), ("Jobs.test_a", "second"), ("Jobs.test_b", "third")])

    def test_a_single_case_prints_its_failure_before_its_verdict(self):
        verdict, _, text = failed_case("test_a", "first").partition("\n")
        (failure,) = find_failures(f"{text}{verdict}\n0 of 1 cases passed\n")
        self.assertEqual((failure.case, failure.text.split()[-1]), ("Jobs.test_a", "first"))

    def test_a_file_that_did_not_account_for_its_failure_cannot_be_accepted(self):
        known = failed_case("test_a", "first")
        for name, output in {"no count": known, "a case did not start": known + "0 of 2 cases passed\n",
                             "no failure": failed_file(), "no output": ""}.items():
            with self.subTest(name):
                self.assertIsNone(find_failures(output))

    def test_failures_errors_and_subtests_of_unittest(self):
        failures = find_failures(self.run_unittest('''
            def test_a(self):
                """A description."""
                for word in ("one", "two"):
                    with self.subTest(word):
                        self.fail(word)
            def test_b(self):
                raise KeyError(3)
            def test_c(self):
                pass
            '''))
        self.assertCountEqual([(failure.case, failure.text.split()[-1]) for failure in failures],
                              [("Jobs.test_a", "one"), ("Jobs.test_a", "two"), ("Jobs.test_b", "3")])

    def test_a_failure_in_the_setup_of_a_class_belongs_to_the_class(self):
        output = self.run_unittest("""
            @classmethod
            def setUpClass(cls):
                raise KeyError(3)
            def test_a(self):
                pass
            """)
        (failure,) = find_failures(output)
        self.assertEqual((failure.case, failure.text.split()[-1], failure.has_started), ("Jobs", "3", False))

    def test_golden_entries(self):
        output = ("FAILED help: job\n    stdout differs\n    exit code 2\nFAILED version: plain\n    stderr differs\n"
                  "golden command line: 9 passed (8 as recorded, 1 different on purpose), 2 failed\n")
        self.assertEqual([(failure.case, failure.text.strip()) for failure in find_failures(output)],
                         [("help: job", "stdout differs"), ("help: job", "exit code 2"),
                          ("version: plain", "stderr differs")])
        self.assertIsNone(find_failures(output.replace("stderr differs", traceback("no leader"))))

    def test_golden_requests(self):
        (failure,) = find_failures("GET /v1/jobs/a: body\n    recorded old\n    ours     new\n    in missing-job\n"
                                   "9 recorded exchanges in 3 s: 8 answered alike, 0 different on purpose, 1 failed\n")
        self.assertEqual((failure.case, failure.text), ("GET /v1/jobs/a: body", "    recorded old\n    ours     new"))

    def test_a_golden_request_with_a_response_of_several_lines(self):
        (failure,) = find_failures("wait: entry\n    recorded played\n    ours     timed out\n\nThe log\n    in a\n"
                                   "9 recorded exchanges in 3 s: 8 answered alike, 0 different on purpose, 1 failed\n")
        self.assertEqual((failure.case, failure.text.split()[-1]), ("wait: entry", "log"))

    def test_a_script_without_cases(self):
        (failure,) = find_failures("SEED=1\n" + traceback("lost"))
        self.assertEqual((failure.case, failure.text), ("main", traceback("lost")))


class Names(unittest.TestCase):
    def test_an_entry_must_name_a_released_test(self):
        check_tests_exist(breaks("jobs\ninterface | flag *\nsetting | ui=true | runs\nfield | retries=1"), TESTS)
        self.assertRaisesRegex(ValueError, "names gone", check_tests_exist, breaks("setting | ui=true | gone"), TESTS)
        self.assertRaisesRegex(ValueError, "line 2 .*not a test", check_tests_exist, breaks("gone"), TESTS)

    def test_selection(self):
        self.assertEqual((select([], TESTS), select(["runs"], TESTS)), (["jobs", "runs"], ["runs"]))
        self.assertRaisesRegex(ValueError, "no test job\\.", select, ["job", "runs"], TESTS)
        self.assertRaisesRegex(ValueError, "no integration tests", select, [], set())


class Verdicts(unittest.TestCase):
    reworded = failed_case("test_a", "'old' != 'new'")

    def assert_problems(self, outcome, *expected, lines=LINE):
        problems = judge([outcome], breaks(lines)).problems
        self.assertEqual(len(problems), len(expected), problems)
        for problem, text in zip(problems, expected):
            self.assertIn(text, problem)

    def test_an_entry_accepts_its_failure(self):
        judgment = judge([Outcome("jobs", "FAILED", failed_file(self.reworded))], breaks(LINE))
        self.assertEqual((judgment.used, judgment.problems), (breaks(LINE), []))

    def test_it_accepts_no_other_text_case_or_test(self):
        self.assert_problems(Outcome("jobs", "FAILED", failed_file(failed_case("test_a", "'old' != 'new'", "lost"))),
                             "AssertionError: lost")
        other_case = failed_case("test_b", "'old' != 'new'")
        self.assert_problems(Outcome("jobs", "FAILED", failed_file(self.reworded, other_case)), "test_b: no entry")
        self.assert_problems(Outcome("runs", "FAILED", failed_file(self.reworded)), "runs | Jobs.test_a: no entry")

    def test_an_unused_or_repeated_entry_is_an_error(self):
        self.assert_problems(Outcome("jobs", "passed", ""), "line 2 is unused")
        self.assert_problems(Outcome("jobs", "FAILED", failed_file(self.reworded)), "line 3 is unused",
                             lines=f"{LINE}\n{LINE}")

    def test_the_entries_of_a_test_that_was_not_selected_or_was_skipped_are_not_judged(self):
        self.assert_problems(Outcome("runs", "passed", ""))
        self.assert_problems(Outcome("jobs", "skipped", ""))

    def test_only_an_entry_for_a_whole_case_or_class_accepts_a_case_that_died_or_never_started(self):
        in_setup = failed_case("test_a") + "setUpClass (__main__.Jobs)\n" + traceback("'old' != 'new'")
        for output in (failed_case("test_a"), in_setup):
            outcome = Outcome("jobs", "FAILED", failed_file(output))
            self.assert_problems(outcome, "Jobs.test_a: no entry", "is unused")
            self.assert_problems(outcome, "Jobs.test_a: no entry", "is unused", lines="jobs | Jobs.test_b")
            for lines in ("jobs | Jobs.test_a", "jobs | Jobs"):
                self.assert_problems(outcome, lines=lines)

    def test_only_an_entry_for_a_whole_test_accepts_one_that_did_not_finish(self):
        for outcome, problem in ((Outcome("jobs", "TIMEOUT", failed_file(self.reworded)), "did not finish"),
                                 (Outcome("jobs", "FAILED", self.reworded), "entry for the whole test")):
            self.assert_problems(outcome, problem)
            self.assert_problems(outcome, lines="jobs")
            self.assert_problems(outcome, "line 3 is unused", lines=f"jobs\n{LINE}")

    def test_an_entry_for_a_whole_test_needs_a_failure(self):
        self.assert_problems(Outcome("jobs", "passed", ""), "line 2 is unused", lines="jobs")
        self.assert_problems(Outcome("jobs", "not started", ""), "did not finish", lines="jobs")


class Additions(TemporaryTest):
    def test_a_new_route_is_expected_and_a_released_one_keeps_its_permissions(self):
        current = self.write("table.py", 'REST = {"..": "GET /a, GET /b,\\n GET /new", "ff": "PUT /new"}')
        self.assertEqual(additions.with_new_routes({"..": "GET /a", "u.": "GET /b, GET /removed"}, str(current)),
                         {"..": "GET /a, GET /new", "u.": "GET /b, GET /removed", "ff": "PUT /new"})

    def test_a_new_job_field_is_added_and_a_released_one_keeps_its_value(self):
        current = self.write("test.py", 'OTHER = 1\nEVERY_FIELD = [{"name": "a", "old": 2, "moved": 2, "new": 2}]')
        self.assertEqual(additions.with_new_fields([{"name": "a", "old": 1}, {"name": "b", "moved": 1}], str(current)),
                         [{"name": "a", "old": 1, "new": 2}, {"name": "b", "moved": 1}])

    def test_only_a_new_member_of_a_response_is_an_expected_difference(self):
        current = self.write("table.py", 'from types import SimpleNamespace\nABSENT = "-"\nTABLE = [SimpleNamespace('
                                         'place=p, recorded=r) for p, r in (("/a", "-"), ("/b", "-"), ("/c", "1"))]')
        lines = additions.with_new_members([types.SimpleNamespace(place="/a")], str(current))
        self.assertEqual([line.place for line in lines], ["/a", "/b"])

    def test_new_commands_and_flags_are_left_out_of_the_help(self):
        interface = self.write("interface.txt", "command dkron\ncommand dkron job\nflag dkron --help bool\n"
                                                "flag dkron job --all bool\n")
        pages = {"": types.SimpleNamespace(examples=[], flags={"--help": ""}),
                 "job": types.SimpleNamespace(examples=["dkron job", "dkron job new"], flags={"--all": "", "--x": ""}),
                 "job new": types.SimpleNamespace(examples=["dkron job new"], flags={})}
        released = additions.only_released_pages(lambda: pages, str(interface))()
        self.assertEqual({name: (page.examples, list(page.flags)) for name, page in released.items()},
                         {"": ([], ["--help"]), "job": (["dkron job"], ["--all"])})


class Tree(TemporaryTest):
    def commit(self, root):
        for command in ("init", "add .", "-c user.name=a -c user.email=a@example.com commit -m release"):
            subprocess.run(["git", "-C", root, *command.split()], capture_output=True, check=True)

    def test_the_tree_is_the_released_one_but_for_the_files_of_the_build_new_headings_and_settings(self):
        root, tree = self.directory / "root", self.directory / "tree"
        kept = ("tests/integration/jobs/test_jobs.py", "deploy/monitoring/alerts.yml")
        for name in (*kept, *released_tree.FILES_OF_THE_BUILD):
            self.write(f"root/{name}", "released")
        self.write("root/docs/guide.md", "# Guide\nreleased\n")
        self.write(f"root/{released_tree.SUPPORT}/access_table.py", "")
        self.write(f"root/{released_tree.SUPPORT}/harness.py", HARNESS)
        self.write(f"root/{released_tree.SUPPORT}/cluster.py", CLUSTER)
        self.write(f"root/{released_tree.TEST_OF_EVERY_FIELD}", "")
        self.commit(root)
        for name in (*kept, *released_tree.FILES_OF_THE_BUILD):
            self.write(f"root/{name}", "current")
        self.write("root/docs/guide.md", "# Guide\ncurrent\n## More\ncurrent\n")
        self.write("root/docs/new/page.md", "# Page\ncurrent\n")

        for _ in range(2):
            released_tree.extract(root, "HEAD", tree)
            released_tree.adapt(root, "1.3.0", tree, breaks(GIVEN))

        self.assertEqual({(tree / name).read_text() for name in kept}, {"released"})
        self.assertEqual({(tree / name).read_text() for name in released_tree.FILES_OF_THE_BUILD}, {"current"})
        self.assertEqual((tree / "docs/guide.md").read_text(), "# Guide\nreleased\n\n## More\n")
        self.assertEqual((tree / "docs/new/page.md").read_text(), "\n# Page\n")
        node = runpy.run_path(tree / released_tree.SUPPORT / "cluster.py")["Node"]()
        self.assertEqual(node.set_job("a", retries=2), {"retries": 2, "tags": {"a": "b"}})
        node = runpy.run_path(tree / released_tree.SUPPORT / "harness.py")["Server"]()
        self.assertEqual(node.launch(), {"DKRON_LOG_LEVEL": "debug", "DKRON_ACL_ENABLED": "false",
                                         "DKRON_JOB_DIR": "/jobs"})
        node.arguments = ["--config", self.write("dkron.yml", "job-dir: /own\n# acl.enabled: true\n")]
        self.assertEqual(node.launch(), {"DKRON_LOG_LEVEL": "debug", "DKRON_ACL_ENABLED": "false"})
        self.assertEqual(node.environment, {"DKRON_LOG_LEVEL": "debug"})
        self.assertRaisesRegex(ValueError, "Use a full clone", released_tree.extract, root, "0000000", tree)

    def test_the_previous_release_is_the_last_one_listed(self):
        self.write("tests/upgrade/releases.txt", "# Releases.\n1.0.0 aaa 8\n1.1.0 bbb 9\n")
        self.assertEqual(released_tree.find_previous_release(self.directory), ("1.1.0", "bbb"))


if __name__ == "__main__":
    unittest.main()
