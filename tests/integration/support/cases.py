"""Runs the unittest cases of a file concurrently, each in its own process.

A case spends most of its time waiting for the timers of real servers. Because it has a process to itself, it also has
its own loopback addresses, resource limits and class fixtures. TEST_WORKERS sets how many cases run at a time.
"""

import collections
import os
import signal
import sys
import tempfile
import threading
import time
import traceback
import unittest

import sanitizers
import supervision
from harness import IS_SANITIZED, IS_SOAK, describe_logs

DEFAULT_WORKERS = 4
# Starting servers is the expensive part of a case, so cases do not start at the same moment.
START_INTERVAL_S = 0.2

Running = collections.namedtuple("Running", "case output started_at")


def takes(seconds):
    """Marks a slow case with its approximate duration. The slowest cases start first."""
    def mark(function):
        function.takes_s = seconds
        return function
    return mark


def measured(case):
    """Marks a case that measures or limits time or memory, which is meaningless under a sanitizer."""
    return unittest.skipIf(IS_SANITIZED, "it measures the release build")(case)


def soak_only(case):
    """Marks a case that needs its full size, or whose result depends on the machine's speed or on chance."""
    return unittest.skipUnless(IS_SOAK, "./dev soak runs it")(case)


def main(names=None, prepare=None):
    """Runs the named classes or cases (default: the command line, or all) and exits.

    `prepare` is called in the process of each case before the case starts.
    """
    names = sys.argv[1:] if names is None else names
    loader, module = unittest.defaultTestLoader, sys.modules["__main__"]
    suite = loader.loadTestsFromNames(names, module) if names else loader.loadTestsFromModule(module)
    cases = sorted(_flatten(suite), key=_expected_s, reverse=True)
    passed = _run_all(cases, prepare)
    print(f"{passed} of {len(cases)} cases passed")
    sys.exit(0 if cases and passed == len(cases) else 1)


def _flatten(suite):
    for item in suite:
        yield from _flatten(item) if isinstance(item, unittest.TestSuite) else [item]


def _expected_s(case):
    return getattr(getattr(case, case._testMethodName), "takes_s", 0)


def _run_all(cases, prepare):
    """Returns the number of cases that passed."""
    workers = int(os.environ.get("TEST_WORKERS", DEFAULT_WORKERS))
    supervision.stop_clock()
    waiting, running, passed = collections.deque(cases), {}, 0
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: waiting.clear())
    while waiting or running:
        can_start = waiting and len(running) < workers
        if can_start:
            case, output = waiting.popleft(), tempfile.TemporaryFile() if len(cases) > 1 else None
            running[_start(case, output, prepare)] = Running(case, output, time.monotonic())
            # This wait only spreads the CPU load. No case depends on it, so there is no event to wait for.
            threading.Event().wait(START_INTERVAL_S)
        pid, status, usage = os.wait4(-1, os.WNOHANG if can_start else 0)
        if pid in running:
            _report(running.pop(pid), status, usage)
            passed += status == 0
    return passed


def _start(case, output, prepare):
    sys.stdout.flush()
    pid = os.fork()
    if pid:
        return pid
    status = 1
    try:
        if output:
            os.dup2(output.fileno(), sys.stdout.fileno())
            os.dup2(output.fileno(), sys.stderr.fileno())
        sys.stdout.reconfigure(line_buffering=True)
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, _fail_case)
        supervision.restart_clock()
        if IS_SANITIZED:
            sanitizers.start_collecting()
        if prepare:
            prepare()
        status = 0 if _run(case) else 1
    except BaseException:
        traceback.print_exc()
    finally:
        _exit_case(status)


def _exit_case(status):
    """Never returns into the parent's code. The servers of a class fixture may have left a report after the case."""
    try:
        supervision.stop_clock()
        sys.stdout.flush()
        os._exit(status if sanitizers.finish_collecting() else 1)
    finally:
        os._exit(1)


def _fail_case(*_):
    """Fails the case instead of ending the process, so that its cleanups stop the servers."""
    raise AssertionError("interrupted")


class _ResultWithLogs(unittest.TestResult):
    """Adds the servers' logs to a failure, before the cleanups close the servers."""

    def addError(self, test, err):
        super().addError(test, err)
        _add_logs(self.errors)

    def addFailure(self, test, err):
        super().addFailure(test, err)
        _add_logs(self.failures)


def _add_logs(reports):
    test, text = reports[-1]
    if "\nThe log of " not in text:
        reports[-1] = (test, text + describe_logs())


def _run(case):
    result = _ResultWithLogs()
    unittest.TestSuite([case]).run(result)
    for test, text in result.errors + result.failures:
        print(f"{test}\n{text}")
    for test, reason in result.skipped:
        print(f"skipped {test}: {reason}")
    return result.wasSuccessful()


def _report(finished, status, usage):
    wall_s, cpu_s = time.monotonic() - finished.started_at, usage.ru_utime + usage.ru_stime
    name = finished.case.id().removeprefix("__main__.")
    print(f"{'FAILED' if status else 'ok':6} {wall_s:6.1f} s {cpu_s:6.1f} s CPU  {name}", flush=True)
    if finished.output:
        with finished.output as output:
            output.seek(0)
            print(output.read().decode(errors="replace"), end="", flush=True)
