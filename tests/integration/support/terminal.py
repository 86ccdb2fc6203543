"""The program on a terminal of its own, as a person sits before it."""

import contextlib
import os
import pty
import re
import select
import subprocess
import time

from harness import BINARY, DEADLINE_S


class Terminal:
    def __init__(self, *arguments, cwd):
        self.master, slave = pty.openpty()
        variables = {k: v for k, v in os.environ.items() if not k.startswith("DKRON_")}
        self.process = subprocess.Popen([BINARY, *arguments], stdin=slave, stdout=slave, stderr=slave, cwd=cwd,
                                        env=variables, start_new_session=True)
        os.close(slave)
        self.unread = ""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        os.close(self.master)

    def expect(self, pattern):
        """Reads until `pattern` is there; gives the text up to its end."""
        end = time.monotonic() + DEADLINE_S
        while not (match := re.search(pattern, self.unread)):
            ready, _, _ = select.select([self.master], [], [], max(0, end - time.monotonic()))
            if not ready:
                raise AssertionError(f"no {pattern!r} on the terminal:\n{self.unread}")
            try:
                self.unread += os.read(self.master, 65536).decode(errors="replace")
            except OSError:  # The program has ended.
                raise AssertionError(f"it ended without {pattern!r}:\n{self.unread}") from None
        text, self.unread = self.unread[:match.end()], self.unread[match.end():]
        return text

    def read_to_end(self):
        data = b""
        with contextlib.suppress(OSError):  # The program has ended.
            while select.select([self.master], [], [], DEADLINE_S)[0] and (part := os.read(self.master, 65536)):
                data += part
        text, self.unread = self.unread + data.decode(errors="replace"), ""
        return text

    def send(self, line):
        os.write(self.master, (line + "\n").encode())

    def answer(self, question, line):
        self.expect(re.escape(question))
        self.send(line)

    def wait(self):
        return self.process.wait(DEADLINE_S)
