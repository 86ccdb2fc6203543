"""What `./dev check` and `./dev test` select, build and remember, in a small repository with a real build."""

import contextlib
import io
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
import unittest.mock

import run
from catalog import ROOT
from check import check, parse_arguments
from suites import Suite, is_in_check

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(sample C)
enable_testing()
include(dkron_test_inputs)
foreach(name base cron state)
  add_subdirectory(src/${name})
endforeach()
add_library(dkron_commit STATIC build/commit.c)
add_executable(dkron src/base/main.c)
target_link_libraries(dkron state cron dkron_commit)
function(script name labels)
  add_test(NAME ${name} COMMAND sh ${PROJECT_SOURCE_DIR}/tests/${name}.py)
  set_tests_properties(${name} PROPERTIES LABELS "integration;${labels}" ENVIRONMENT DKRON_BINARY=dkron)
  dkron_test_inputs(${name} SOURCES ${ARGN})
endfunction()
script(runs "" state)
script(schedules "" cron docs)
script(life smoke state/jobs)
script(stalls measured state)
script(links "")
"""
LIBRARY = """
add_library({0} STATIC {0}.c)
add_executable({0}_test ../base/main.c)
target_link_libraries({0}_test {0} {1})
add_test(NAME unit.{0} COMMAND {0}_test)
set_tests_properties(unit.{0} PROPERTIES LABELS unit)
dkron_test_inputs(unit.{0} NEEDS {0}_test)
"""
FILES = {
    ".gitignore": "/build/\n", "CMakeLists.txt": PROJECT, "docs/a.md": "", "src/state/jobs/job.h": "",
    "src/base/main.c": "int main(void) { return 0; }\n", "build/commit.c": "int commit = 1;\n",
    "src/base/CMakeLists.txt": "add_library(base STATIC base.c)\n",
    "src/cron/CMakeLists.txt": LIBRARY.format("cron", "base"),
    "src/state/CMakeLists.txt": LIBRARY.format("state", "base cron"),
    **{f"src/{name}/{name}.c": f"int {name} = 1;\n" for name in ("base", "cron", "state")},
    # The shell runs these scripts, and the runner reads their imports.
    **{f"tests/{name}.py": "true\n" for name in ("schedules", "life", "stalls", "links")},
    "tests/runs.py": ": <<END\nimport cluster\nEND\n",
    "tests/integration/support/cluster.py": "from harness import Server\n", "tests/integration/support/harness.py": "",
}
ALWAYS = {"life", "links"}
EVERYTHING = ALWAYS | {"runs", "schedules", "unit.cron", "unit.state"}


class Repository(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.build = self.root / "build"
        for name, text in FILES.items():
            self.write(name, text)
        self.git("init", "--initial-branch=main")
        self.commit()
        subprocess.run(["cmake", "-G", "Ninja", "-S", self.root, "-B", self.build, "-DCMAKE_BUILD_TYPE=Release",
                        f"-DCMAKE_MODULE_PATH={ROOT / 'cmake'}"], check=True, capture_output=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *arguments):
        subprocess.run(["git", "-C", self.root, "-c", "user.name=test", "-c", "user.email=test@example.com",
                        "-c", "commit.gpgsign=false", *arguments], check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--message=change")


def find_started(output):
    return set(re.findall(r"^(?:passed|FAILED) +(?!build)(\S+) .* CPU$", output, re.MULTILINE))


class Check(Repository):
    def check(self, *words, passes=True):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            has_passed = check(self.root, Suite(self.build, is_in_check), parse_arguments(list(words)))
        self.assertEqual(has_passed, passes, output.getvalue())
        return output.getvalue()

    def selected(self, *words):
        return set(re.findall(r"^([a-z.]+)  ", self.check("--list", *words), re.MULTILINE))

    def started(self, *words, passes=True):
        return find_started(self.check(*words, passes=passes))

    def test_each_kind_of_file_selects_its_tests(self):
        self.assertEqual(self.selected(), {"life"})
        self.assertEqual(self.selected("--all"), EVERYTHING)
        for name, expected in (("src/state/new.h", ALWAYS | {"runs", "unit.state"}),
                               ("src/cron/new.h", ALWAYS | {"schedules", "unit.cron", "unit.state"}),
                               ("src/cron/cron_test.cpp", ALWAYS | {"unit.cron"}),
                               ("src/cron/test_clock.h", ALWAYS | {"unit.cron", "unit.state"}),
                               ("docs/b.md", ALWAYS | {"schedules"}),
                               ("deploy/values.yaml", ALWAYS),
                               ("src/base/new.h", EVERYTHING),
                               ("src/statement/new.h", EVERYTHING),
                               ("cmake/flags.cmake", EVERYTHING)):
            with self.subTest(name):
                self.write(name, "")
                self.assertEqual(self.selected(), expected)
                (self.root / name).unlink()
        self.write("tests/integration/support/harness.py", "edited")
        self.assertEqual(self.selected(), ALWAYS | {"runs"})

    def test_a_new_build_directory_compares_a_branch_with_main(self):
        self.git("checkout", "-b", "work")
        (self.root / "docs/a.md").rename(self.root / "src/state/a.md")
        self.write("docs/.keep", "")
        self.commit()
        self.assertEqual(self.selected(), EVERYTHING - {"unit.cron"})
        self.assertEqual(self.selected("--since=HEAD"), {"life"})

    def test_a_comparison_with_a_commit_is_no_full_pass(self):
        self.selected()
        self.write("docs/a.md", "edited")
        self.commit()
        self.assertEqual(self.started("--since=HEAD"), {"life"})
        self.assertEqual(self.selected(), ALWAYS | {"schedules"})

    def test_a_changed_declaration_selects_its_test(self):
        self.write("tests/CMakeLists.txt", "")
        self.write("CMakeLists.txt", PROJECT + "include(tests/CMakeLists.txt)\n")
        self.started()
        self.write("tests/CMakeLists.txt", "set_property(TEST runs APPEND PROPERTY ENVIRONMENT A=1)\n")
        self.assertEqual(self.selected(), ALWAYS | {"runs"})

    def test_a_failed_run_continues_with_what_has_not_passed(self):
        self.write("src/state/state.c", "int state = 2;\n")
        self.write("tests/runs.py", "test -e repaired\n")
        self.assertEqual(self.started(passes=False), ALWAYS | {"runs", "unit.state"})
        self.assertFalse((self.build / "src/cron/cron_test").exists())
        self.commit()
        self.write("build/commit.c", "int commit = 2;\n")
        self.assertEqual(self.started(passes=False), {"runs"})
        self.write("build/repaired", "")
        self.assertEqual(self.started(), {"runs"})
        self.assertEqual(self.selected(), {"life"})
        self.assertEqual(self.started(), set())

    def test_a_pass_ends_with_a_change_of_the_objects_or_of_the_tests_files(self):
        self.assertEqual(self.started("--all"), EVERYTHING)
        self.write("docs/a.md", "edited")
        self.assertEqual(self.started("--all"), {"links", "schedules"})
        self.write("src/state/state.c", "int state = 2;\n")
        self.assertEqual(self.started("--all"), EVERYTHING - {"unit.cron"})

    def test_a_pattern_builds_only_its_tests_repeats_them_and_is_no_full_pass(self):
        self.write("docs/a.md", "edited")
        for _ in range(2):
            self.assertEqual(self.started("-R", "unit.cron"), {"unit.cron"})
        self.assertFalse((self.build / "dkron").exists())
        self.assertEqual(self.selected(), ALWAYS | {"schedules"})
        self.check("-R", "nothing", passes=False)


class Test(Repository):
    SCRIPTS = ALWAYS | {"runs", "schedules", "stalls"}
    ALL = EVERYTHING | SCRIPTS

    def started(self, *words, passes=True):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            has_passed = run.run_suite(self.root, Suite(self.build, lambda _: True),
                                       run.parse_arguments(["release", *words]))
        self.output = output.getvalue()
        self.assertEqual(has_passed, passes, self.output)
        return find_started(self.output)

    def test_a_second_run_skips_what_cannot_have_changed(self):
        self.assertEqual(self.started(), self.ALL)
        self.assertEqual(self.started(), set())
        self.assertTrue(self.output.endswith("\n0 passed, 0 failed, 7 skipped\n"), self.output)
        self.assertEqual(self.started("--all"), self.ALL)
        self.assertEqual(self.started("-R", "runs"), {"runs"})
        for name, text, expected in (("src/state/state.c", "int state = 2;\n", self.ALL),
                                     ("src/cron/cron_test.cpp", "", {"links", "unit.cron"}),
                                     ("tests/integration/support/harness.py", "edited", self.SCRIPTS),
                                     ("docs/a.md", "Only one test declares that it reads this.", self.ALL)):
            with self.subTest(name):
                self.write(name, text)
                self.assertEqual(self.started(), expected)
        with unittest.mock.patch.dict("os.environ", SEED="another"):
            self.assertEqual(self.started(), self.ALL)

    def test_an_edit_during_the_run_is_no_pass_of_the_earlier_text(self):
        self.write("tests/runs.py", f"echo edited >{self.root}/docs/a.md\n")
        self.started()
        self.write("docs/a.md", "")
        self.assertIn("runs", self.started())

    def test_a_failure_ends_an_earlier_pass(self):
        self.write("tests/runs.py", "test ! -e broken\n")
        self.started()
        self.write("build/broken", "")
        self.started("-R", "runs", passes=False)
        self.assertEqual(self.started(passes=False), {"runs"})

    def test_outside_a_checkout_everything_runs(self):
        shutil.rmtree(self.root / ".git")
        for _ in range(2):
            self.assertEqual(self.started(), self.ALL)


if __name__ == "__main__":
    unittest.main()
