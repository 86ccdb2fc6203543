"""The scheduling rules, and whole runs of a small CMake project."""

import contextlib
import io
import os
import pathlib
import queue
import select
import subprocess
import tempfile
import unittest
import unittest.mock

import report
from catalog import Job
from process import Process, Result
from run import Run
from schedule import find_next
from suites import SUITES, Stage, Suite, is_in_check, plan_stages
from timings import Timings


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


class MeasuredTimes(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "test-times.json"

    def schedule_after(self, *runs, **fields):
        """The cores and the seconds of a test that starts with 0.7 and 5, after runs with these wall and CPU times."""
        test = job("test", cores=0.7, expected_s=5, **fields)
        for wall_s, cpu_s in runs:
            Timings(self.file).save(Result(test, "passed", wall_s, cpu_s, self.file))
        Timings(self.file).apply(test)
        return round(test.cores, 2), test.expected_s

    def test_the_earlier_values_count_until_there_is_a_measurement(self):
        self.assertEqual(self.schedule_after(), (0.7, 5))
        self.assertEqual(self.schedule_after((100, 40)), (0.5, 100))

    def test_a_damaged_file_is_ignored(self):
        self.file.write_text('{"test": ')
        self.assertEqual(self.schedule_after(), (0.7, 5))

    def test_a_run_on_a_busy_machine_barely_lowers_the_reservation(self):
        self.assertEqual(self.schedule_after((100, 40), (400, 40)), (0.45, 110))

    def test_a_test_that_has_grown_gets_its_new_duration(self):
        self.assertEqual(self.schedule_after((100, 40), (200, 80)), (0.5, 200))

    def test_one_busy_thread_reserves_one_core(self):
        self.assertEqual(self.schedule_after((10, 9.9)), (1, 10))

    def test_a_batch_test_is_ordered_by_its_cpu_time(self):
        self.assertEqual(self.schedule_after((900, 30), labels={"batch"}), (0.7, 30))


class Suites(unittest.TestCase):
    RUNS = job("runs", labels={"integration", "subject=runs"}, environment={"DKRON_BINARY": "dkron"})
    STATE = job("unit.state", labels={"unit", "needs=state_test"})

    def test_only_the_targets_of_the_selected_tests_are_built(self):
        self.assertEqual(plan_stages([self.STATE]), [Stage("tests", ["state_test"], {"unit.state"})])
        self.assertEqual(plan_stages([self.RUNS]), [Stage("program", ["dkron"], {"runs"})])

    def test_the_whole_suite_builds_the_program_and_then_the_unit_tests(self):
        stages = plan_stages([self.STATE, self.RUNS])
        self.assertEqual([stage.targets for stage in stages], [["dkron"], ["state_test"]])

    def test_measured_tests_run_only_on_the_release_build(self):
        measured = job("stalls", labels={"integration", "subject=runs", "measured"})
        self.assertEqual([name for name, suite in SUITES.items() if suite.includes(measured)], ["release"])
        self.assertEqual((is_in_check(measured), is_in_check(self.RUNS)), (False, True))

    def test_tsan_runs_some_subjects_of_the_integration_tests(self):
        tests = [self.RUNS, self.STATE, job("jobs", labels={"integration", "subject=jobs"})]
        self.assertEqual(list(filter(SUITES["tsan"].includes, tests)), [self.RUNS, self.STATE])


class Stopping(unittest.TestCase):
    def test_a_stopped_job_leaves_no_process_in_another_session(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.mkfifo(directory / "pipe")
        command = ["sh", "-c", "setsid sh -c 'echo started; exec sleep 300' >pipe & wait"]
        exits = queue.SimpleQueue()
        process = Process(Job("test", command, directory), directory / "log", exits.put)
        with (directory / "pipe").open("rb", buffering=0) as pipe:
            self.assertEqual(pipe.readline(), b"started\n")
            process.stop()
            self.assertEqual(exits.get(timeout=60).verdict, "FAILED")
            self.assertTrue(select.select([pipe], [], [], 60)[0], "the process still holds the pipe")
            self.assertEqual(pipe.read(), b"")


PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(sample NONE)
enable_testing()
add_custom_target(good COMMAND touch built)
add_custom_target(broken COMMAND false)
add_test(NAME passes COMMAND sh -c "test -e built && test $WORD = a=b")
add_test(NAME fails COMMAND sh -c "echo the reason | tee -a attempts; exit 1")
add_test(NAME skips COMMAND sh -c "exit 77")
add_test(NAME hangs COMMAND tail -f /dev/null)
add_test(NAME chatters COMMAND sh -c "while echo more; do timeout 0.1 tail -f /dev/null; done")
add_test(NAME missing COMMAND no-such-program)
set_tests_properties(passes PROPERTIES ENVIRONMENT WORD=a=b)
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
set_tests_properties(hangs chatters PROPERTIES TIMEOUT 2)
"""


class WholeRuns(unittest.TestCase):
    def configure(self):
        source = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (source / "CMakeLists.txt").write_text(PROJECT)
        self.build = source / "build"
        subprocess.run(["cmake", "-G", "Ninja", "-S", source, "-B", self.build], check=True, capture_output=True)

    def run_project(self, target):
        self.configure()
        with contextlib.redirect_stdout(io.StringIO()) as output:
            suite = Suite(self.build, lambda _: True)
            results = Run(suite, [Stage("sample", [target], {test.name for test in suite.list_tests()})]).run()
            report.print_summary(results, 0)
        self.wall_s = {result.job.name: result.wall_s for result in results}
        return {result.job.name: result.verdict for result in results}, output.getvalue()

    def test_every_test_runs_once_and_failures_are_shown(self):
        verdicts, output = self.run_project("good")
        self.assertEqual(verdicts, {"build.sample": "passed", "passes": "passed", "fails": "FAILED",
                                    "skips": "skipped", "hangs": "TIMEOUT", "chatters": "TIMEOUT", "missing": "FAILED"})
        self.assertGreater(self.wall_s["chatters"], 3, "output restarts the timeout")
        self.assertEqual(list(Timings(self.build / "test-times.json").times), ["passes"])
        self.assertRegex(output, r"CPU: \d+ s in total")
        self.assertEqual((self.build / "attempts").read_text(), "the reason\n")
        self.assertIn("==== FAILED fails\nthe reason\n", output)
        self.assertTrue(output.endswith("\n1 passed, 4 failed, 1 skipped\n"), output)

    def test_the_committed_times_schedule_a_new_build_and_the_soak_asks_for_full_sizes(self):
        self.configure()
        times = self.build / "committed.json"
        times.write_text('{"passes": {"wall_s": 100, "cpu_s": 20}}')
        with unittest.mock.patch("suites.COMMITTED_TIMES", times):
            for is_soak in (False, True):
                [test] = Suite(self.build, lambda _: True, is_soak=is_soak).load_tests({"passes"})
                self.assertEqual((test.cores, test.expected_s, "DKRON_SOAK" in test.environment), (0.25, 100, is_soak))

    def test_a_failed_build_is_a_failure_and_starts_no_test(self):
        verdicts, output = self.run_project("broken")
        self.assertEqual(verdicts, {"build.sample": "FAILED"})
        self.assertTrue(output.endswith("\n0 passed, 1 failed\n"), output)


if __name__ == "__main__":
    unittest.main()
