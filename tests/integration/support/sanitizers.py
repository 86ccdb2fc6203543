"""Collects the reports of a program that was built with a sanitizer.

Each process writes its report to a file, so the report is found even if nothing reads the process's standard error or
exit status. A test in another language runs as `sanitizers.py COMMAND ...`, which fails if there is a report.
"""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

SUPPRESSIONS = pathlib.Path(__file__).resolve().parents[2] / "tsan/tsan.supp"
# With handle_abort, a failed assertion of dkron or of the standard library also leaves a report.
OPTIONS = {
    # Some tests preload a library, which then comes before the sanitizer's own.
    "ASAN_OPTIONS": "handle_abort=1:verify_asan_link_order=0",
    # Alongside ASan, GCC's UBSan prints only to standard error. If it aborts, ASan writes the stack to the file.
    "UBSAN_OPTIONS": "abort_on_error=1:halt_on_error=1:print_stacktrace=1",
    # With a short history, a report often lacks the stack of the earlier access.
    "TSAN_OPTIONS": f"handle_abort=1:history_size=7:suppressions='{SUPPRESSIONS}'",
}
# For a process under strace. The leak check uses ptrace itself, and a process can have only one tracer.
NO_LEAK_CHECK = "LSAN_OPTIONS=detect_leaks=0"
DYNAMIC_SYMBOLS_BYTES = 4 << 20  # Linkers put their names at the start of a program. Those of dkron end below 1 MiB.
USER_OPTIONS = {name: os.environ.get(name, "") for name in OPTIONS}

_directory = None  # Set while this process collects reports.


def is_sanitized(program):
    with contextlib.suppress(OSError), open(program, "rb") as file:
        head = file.read(DYNAMIC_SYMBOLS_BYTES)
        return b"__asan_init\0" in head or b"__tsan_init\0" in head
    return False


def start_collecting():
    """Directs the reports of all programs that this process starts from now on to a directory of its own."""
    global _directory
    if _directory is None:
        _pass_options_to_every_child()
    # Named by the process ID, so that a test that re-executes itself in a namespace leaves no second directory.
    _directory = pathlib.Path(tempfile.gettempdir()) / f"dkron-reports-{os.getpid()}"
    shutil.rmtree(_directory, ignore_errors=True)
    _directory.mkdir()
    _directory.chmod(0o1777)  # Some processes run as another user.
    for name, options in OPTIONS.items():
        os.environ[name] = f"{options}:{USER_OPTIONS[name]}:log_path='{_directory}/report'"


def _pass_options_to_every_child():
    """Many tests give a command an environment of their own, which would lack the options."""
    original = subprocess.Popen.__init__

    @functools.wraps(original)
    def start(self, *arguments, env=None, **options):
        if env is not None:
            env = {**env, **{name: os.environ[name] for name in OPTIONS}}
        original(self, *arguments, env=env, **options)

    subprocess.Popen.__init__ = start


def take_reports():
    """Returns the text of the reports since the last call."""
    text = ""
    for path in sorted(_directory.glob("report.*")) if _directory else []:
        text += f"Sanitizer report of process {path.suffix[1:]}:\n{path.read_text(errors='replace')}\n"
        path.unlink()
    return text


def assert_no_reports():
    if reports := take_reports():
        raise AssertionError(reports)


def finish_collecting():
    """Prints the remaining reports, and returns whether there were none."""
    reports = take_reports()
    print(reports, end="", flush=True)
    if _directory:
        shutil.rmtree(_directory, ignore_errors=True)
    return not reports


if __name__ == "__main__":
    start_collecting()
    status = subprocess.call(sys.argv[1:])
    sys.exit(status if finish_collecting() else 1)
