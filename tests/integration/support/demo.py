"""Drives `dkron demo` through its prompt, on a loopback address and in a TMPDIR of its own."""

import os
import pathlib
import re
import select
import subprocess
import tempfile
import time

from addresses import take_address
from harness import BINARY, DEADLINE_S

PROMPT = b"demo> "


class Demo:
    """`environment` and `directory` are for commands from another terminal. `urls` are those of the servers."""

    def __init__(self, *arguments, address=None, environment=None):
        self.address = address or take_address()
        self._scratch = tempfile.TemporaryDirectory()
        self.parent = pathlib.Path(self._scratch.name)
        self.process = subprocess.Popen(
            [BINARY, "demo", f"--address={self.address}", *arguments], bufsize=0, start_new_session=True,
            env={**os.environ, "TMPDIR": str(self.parent), "TZ": "UTC", **(environment or {})},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self.parent)
        try:
            self.banner = self._read_until_prompt()
            self.environment = dict(entry.split("=", 1) for entry in self.type("env -0").split("\0") if entry)
        except BaseException:
            self.close()
            raise
        self.directory = pathlib.Path(re.search(r"Directory: +(.*)", self.banner)[1])
        self.ui_url = re.search(r"Web UI: +(.*)/ui/", self.banner)[1]
        del self.environment["DKRON_DEMO_PROMPT"]
        self.urls = sorted(self.environment["DKRON_API_ADDR"].split(","))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.process.terminate()
        with self.process:
            self.process.wait(DEADLINE_S)
        self._scratch.cleanup()

    def quit(self):
        return self.process.communicate(b"quit\n", DEADLINE_S)[0].decode()

    def send(self, line):
        self.process.stdin.write(line.encode() + b"\n")

    def type(self, line):
        """Returns what is printed before the next prompt."""
        self.send(line)
        return self._read_until_prompt().removeprefix("> " * line.count("\\\n"))

    def shell(self, line):
        """Returns the exit status and the output of a shell command, which gets no input."""
        output, _, status = self.type(f"exec </dev/null; trap 'echo \" $?\"; exit 0' EXIT; {line}").rpartition(" ")
        return int(status), output

    def _read_until_prompt(self):
        output, end = b"", time.monotonic() + 2 * DEADLINE_S
        while not output.endswith(PROMPT):
            ready, _, _ = select.select([self.process.stdout], [], [], max(0, end - time.monotonic()))
            if not (more := ready and self.process.stdout.read(65536)):
                raise AssertionError(f"the demo shows no prompt:\n{output.decode(errors='replace')}")
            output += more
        return output.removesuffix(PROMPT).decode(errors="replace")


def processes_under(directory):
    """Returns the IDs of the live processes that work in the directory, even if it is deleted."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if os.readlink(process / "cwd").startswith(str(directory)):
                found.append(int(process.name))
        except OSError:
            continue  # It has ended, or belongs to another user.
    return found
