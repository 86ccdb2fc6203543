"""What holds for every case that uses the harness: it has its own time limit, and a sanitizer's report fails it.

TEST_TIMEOUT_S is the limit, and without it there is none. Class fixtures between two cases get the same time. A script
without unittest cases counts as one case.
"""

import atexit
import functools
import os
import signal
import unittest

import sanitizers

LIMIT_S = float(os.environ.get("TEST_TIMEOUT_S", 0))
# A subtest or a cleanup continues after a failure, and may hang as well.
REPEAT_S = 20


def install(is_sanitized):
    """The harness calls this once, when it is imported."""
    if LIMIT_S:
        unittest.installHandler()
        signal.signal(signal.SIGTERM, _stop_file)
        signal.signal(signal.SIGALRM, _fail_slow_case)
        restart_clock()
    unittest.TestCase.run = _supervised(unittest.TestCase.run)
    if is_sanitized:
        sanitizers.start_collecting()
        atexit.register(_exit_on_reports)


def restart_clock():
    signal.setitimer(signal.ITIMER_REAL, LIMIT_S, REPEAT_S)


def stop_clock():
    signal.setitimer(signal.ITIMER_REAL, 0)


def _supervised(run):
    @functools.wraps(run)
    def run_supervised(case, result=None):
        # The first cleanup runs last, when the case's servers have exited.
        case.addCleanup(sanitizers.assert_no_reports)
        restart_clock()
        try:
            return run(case, result)
        finally:
            restart_clock()
    return run_supervised


def _fail_slow_case(*_):
    raise AssertionError(f"the case has exceeded its time limit of {LIMIT_S:g} s (TEST_TIMEOUT_S)")


def _stop_file(*_):
    """Fails the case instead of ending the process, so that its cleanups stop the servers."""
    signal.raise_signal(signal.SIGINT)  # unittest then starts no further case.
    raise AssertionError("interrupted")


def _exit_on_reports():
    if not sanitizers.finish_collecting():
        os._exit(1)  # An exit handler has no other way to change the status.
