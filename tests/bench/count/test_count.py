"""Reading a profile, and judging the counts."""

import pathlib
import tempfile
import unittest

import count
import profiles

PROFILE = """thread: 7
fn=(1) work
0 100
cfn=(2) operator new(unsigned long)
calls=5 0
0 50
cfn=(3) malloc
calls=2 0
0 20
cfn=(4) malloc_usable_size
calls=9 0
0 9
fn=(2)
+1 10
cfn=(3)
calls=5 0
0 40
ob=(1) /lib/libuv.so.1
fn=(5) spin
0 1000
ob=(2) dkron
fn=(6) absl::debian3::Mutex::UnlockSlow(absl::debian3::SynchWaitParams*)
0 2000
"""


class Counts(unittest.TestCase):
    def test_an_allocation_through_two_functions_counts_once(self):
        with tempfile.TemporaryDirectory() as directory:
            path = pathlib.Path(directory, "profile")
            path.write_text(PROFILE)
            self.assertEqual(profiles.read_thread(path), profiles.Thread(number=7, instructions=110, allocations=7))

    def test_only_an_increase_of_over_three_percent_fails(self):
        recorded = {"run": {"instructions": 1000, "allocations": 100, "stored_bytes": 100}}
        counts = {"run": {"instructions": 1031, "allocations": 103, "stored_bytes": 50}}
        self.assertEqual(count.find_increases(counts, recorded), ["run: instructions rose from 1,000 to 1,031"])

    def test_a_check_skips_a_count_without_a_recorded_value(self):
        recorded = dict.fromkeys(("create", "run", "request", "load", "shell"))
        self.assertEqual(count.choose_counts([], True, recorded), (list(recorded), ["https"]))
        self.assertEqual(count.choose_counts(["https"], False, recorded), (["https"], ["https"]))

    def test_a_check_counts_production_only_on_request(self):
        self.assertNotIn("production", count.choose_counts([], True, count.WORKLOADS)[0])
        self.assertIn("production", count.choose_counts([], False, count.WORKLOADS)[0])
        self.assertEqual(count.choose_counts(["production"], True, count.WORKLOADS), (["production"], []))


if __name__ == "__main__":
    unittest.main()
