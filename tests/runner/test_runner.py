"""The scheduling rules, and whole runs of a small CMake project."""

import contextlib
import io
import pathlib
import subprocess
import tempfile
import unittest

import report
from catalog import Job
from run import Run, Stage
from schedule import find_next


def job(name, **fields):
    return Job(name, [], pathlib.Path(), **fields)


class Schedule(unittest.TestCase):
    def test_the_longest_job_that_fits_is_next(self):
        short, long, heavy = job("short", cores=0.2), job("long", cores=0.5, expected_s=9), job("heavy", expected_s=99)
        self.assertIs(find_next([short, long, heavy], [job("busy", cores=1.5)], 2), long)
        self.assertIsNone(find_next([short, long, heavy], [job("busy", cores=2)], 2))

    def test_a_job_larger_than_the_machine_still_runs(self):
        large = job("large", cores=4)
        self.assertIs(find_next([large], [], 2), large)

    def test_batch_jobs_have_their_own_budget(self):
        batch, ordinary = job("batch", labels={"batch"}), job("ordinary")
        self.assertIs(find_next([batch], [ordinary], 1), batch)
        self.assertIs(find_next([ordinary], [batch], 1), ordinary)
        self.assertIsNone(find_next([batch], [batch], 1))

    def test_a_job_that_runs_alone_comes_last_and_has_the_machine(self):
        alone, other = job("alone", runs_alone=True, expected_s=99), job("other")
        self.assertIs(find_next([alone, other], [], 2), other)
        self.assertIsNone(find_next([alone], [job("batch", labels={"batch"})], 2))
        self.assertIsNone(find_next([other], [alone], 2))


PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(sample NONE)
enable_testing()
add_custom_target(good COMMAND touch built)
add_custom_target(broken COMMAND false)
add_test(NAME passes COMMAND sh -c "test -e built && test $WORD = a=b")
add_test(NAME fails COMMAND sh -c "echo the reason | tee -a attempts; exit 1")
add_test(NAME skips COMMAND sh -c "exit 77")
add_test(NAME hangs COMMAND tail -f /dev/null)
add_test(NAME missing COMMAND no-such-program)
set_tests_properties(passes PROPERTIES ENVIRONMENT WORD=a=b)
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(hangs PROPERTIES TIMEOUT 1)
"""


class WholeRuns(unittest.TestCase):
    def run_project(self, target):
        source = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (source / "CMakeLists.txt").write_text(PROJECT)
        self.build = source / "build"
        subprocess.run(["cmake", "-G", "Ninja", "-S", source, "-B", self.build], check=True, capture_output=True)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            results = Run([Stage("sample", self.build, [target], [])], 2, [], draws_seeds=False).run()
            report.print_summary(results, 0)
        return {result.job.name: result.verdict for result in results}, output.getvalue()

    def test_every_test_runs_once_and_failures_are_shown(self):
        verdicts, output = self.run_project("good")
        self.assertEqual(verdicts, {"build.sample": "passed", "passes": "passed", "fails": "FAILED",
                                    "skips": "skipped", "hangs": "TIMEOUT", "missing": "FAILED"})
        self.assertEqual((self.build / "attempts").read_text(), "the reason\n")
        self.assertIn("==== FAILED fails\nthe reason\n", output)
        self.assertTrue(output.endswith("\n1 passed, 3 failed, 1 skipped\n"), output)

    def test_a_failed_build_is_a_failure_and_starts_no_test(self):
        verdicts, output = self.run_project("broken")
        self.assertEqual(verdicts, {"build.sample": "FAILED"})
        self.assertTrue(output.endswith("\n0 passed, 1 failed\n"), output)


if __name__ == "__main__":
    unittest.main()
