"""Time limits and sanitizer reports, in small test files that run a faulty C program in place of dkron."""

import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

SUPPORT = pathlib.Path(__file__).resolve().parent
PROGRAM = r"""
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
volatile int number = 2147483647;
char* volatile memory;
void* write_number(void* unused) { number = 0; return unused; }
int main(int count, char** words) {
  pthread_t thread;
  if (!strcmp(words[1], "overrun")) { memory = malloc(1); memory[count] = 1; }
  if (!strcmp(words[1], "leak")) for (int i = 0; i < 9; ++i) memory = malloc(1);
  if (!strcmp(words[1], "overflow")) number += count;
  if (!strcmp(words[1], "abort")) abort();
  if (!strcmp(words[1], "race")) {
    pthread_create(&thread, 0, write_number, 0);
    while (number) {}
    pause();
  }
}
"""
HEADER = """
import signal, subprocess, threading, unittest
import cases, sanitizers
from harness import BINARY, eventually, run_dkron
"""
RUNNERS = ("cases.main()", "unittest.main(verbosity=2)")


class Supervision(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for name, flags in (("plain", []), ("asan", ["-fsanitize=address,undefined"]), ("tsan", ["-fsanitize=thread"])):
            subprocess.run(["gcc", *flags, "-xc", "-", "-o", cls.directory / name], input=PROGRAM, text=True,
                           check=True)

    def start(self, text, program, **variables):
        script = self.directory / "sample.py"
        script.write_text(HEADER + text)
        environment = {"PYTHONPATH": str(SUPPORT), "DKRON_BINARY": str(self.directory / program),
                       "PATH": os.environ["PATH"], "TMPDIR": str(self.directory), **variables}
        return self.enterContext(subprocess.Popen([sys.executable, "-B", script], env=environment, text=True,
                                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def run_file(self, text, program, status, **variables):
        process = self.start(text, program, **variables)
        output = process.communicate()[0]
        self.assertEqual(process.returncode, status, output)
        self.assertEqual(list(self.directory.glob("dkron-reports-*")), [])
        return output

    def assert_verdicts(self, output, **verdicts):
        for name, verdict in verdicts.items():
            self.assertRegex(output, rf"(?m)^{verdict}.* CPU  T.{name}$|^{name} .* \.\.\. {verdict}")

    def test_a_report_fails_only_its_case_even_with_an_empty_environment(self):
        text = "class T(unittest.TestCase):\n" + "".join(
            f"    def test_{fault}(self): subprocess.run([BINARY, '{fault}'], env={{}}, stderr=subprocess.DEVNULL)\n"
            for fault in ("abort", "leak", "none", "overflow", "overrun"))
        for runner in RUNNERS:
            output = self.run_file(text + runner, "asan", 1)
            self.assert_verdicts(output, test_abort="FAIL", test_leak="FAIL", test_none="ok", test_overflow="FAIL",
                                 test_overrun="FAIL")
            for report in ("AddressSanitizer: ABRT", "detected memory leaks", "__ubsan_handle_add", "buffer-overflow"):
                self.assertIn(report, output)

    def test_the_report_of_a_process_that_is_killed_later_counts(self):
        text = """
with subprocess.Popen([BINARY, "race"]) as node:
    try:
        eventually(lambda: any("SUMMARY" in path.read_text() for path in sanitizers._directory.iterdir()), "a report")
    finally:
        node.kill()
"""
        self.assertIn("ThreadSanitizer: data race", self.run_file(text, "tsan", 1))

    def test_a_report_from_a_class_fixture_fails_the_file(self):
        text = """
class T(unittest.TestCase):
    tearDownClass = classmethod(lambda cls: run_dkron("overrun"))
    def test_nothing_wrong(self): self.assertEqual(run_dkron("none").returncode, 0)
"""
        for runner in RUNNERS:
            self.assertIn("buffer-overflow", self.run_file(text + runner, "asan", 1))

    def test_a_wrapped_command_fails_on_a_report_and_otherwise_keeps_its_status(self):
        for script, status in (('"$0" none', 0), ('"$0" none; exit 77', 77), ('"$0" overrun; true', 1)):
            command = [sys.executable, "-B", SUPPORT / "sanitizers.py", "sh", "-c", script, self.directory / "asan"]
            self.assertEqual(subprocess.run(command, capture_output=True).returncode, status)

    def test_a_measured_case_runs_only_without_a_sanitizer(self):
        text = "class T(unittest.TestCase):\n    @cases.measured\n    def test_a(self): self.fail('ran')\ncases.main()"
        self.assertIn("AssertionError: ran", self.run_file(text, "plain", 1))
        self.assertIn("skipped", self.run_file(text, "asan", 0))

    def test_a_case_that_hangs_leaves_the_next_one_its_full_time(self):
        text = """
class T(unittest.TestCase):
    def test_a(self): threading.Event().wait()
    def test_b(self): self.assertTrue(0 < signal.getitimer(signal.ITIMER_REAL)[0] <= 3)
"""
        for runner in RUNNERS:
            output = self.run_file(text + runner, "plain", 1, TEST_TIMEOUT_S="3", TEST_WORKERS="1")
            self.assert_verdicts(output, test_a="FAIL", test_b="ok")
            self.assertIn("exceeded its time limit of 3 s", output)

    def test_a_script_without_cases_is_one_case(self):
        self.assertIn("time limit", self.run_file("threading.Event().wait()", "plain", 1, TEST_TIMEOUT_S="1"))

    def test_a_terminated_file_cleans_up_and_starts_no_further_case(self):
        process = self.start("""
class T(unittest.TestCase):
    def test_a(self):
        self.addCleanup(print, "cleaned up")
        print("waiting", flush=True)
        while True: threading.Event().wait(0.1)
    def test_b(self): print("second case")
unittest.main()
""", "plain", TEST_TIMEOUT_S="300")
        self.assertEqual(process.stdout.readline(), "waiting\n")
        process.send_signal(signal.SIGTERM)
        output = process.stdout.read()
        self.assertEqual((process.wait(), "cleaned up" in output, "second case" in output), (1, True, False), output)


if __name__ == "__main__":
    unittest.main()
