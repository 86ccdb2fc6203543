"""Server-sent events, read by a thread of their own."""

import contextlib
import json
import socket
import threading
import urllib.request

from harness import DEADLINE_S, OPENER


class EventStream:
    """`events` holds what has come: (id, type, data)."""

    def __init__(self, url, last_id=None, headers=None):
        headers = {**(headers or {}), **({"Last-Event-ID": last_id} if last_id else {})}
        self.response = OPENER.open(urllib.request.Request(url, headers=headers), timeout=DEADLINE_S)
        self.socket = self.response.fp.raw._sock  # Nothing public ends a read of another thread.
        self.events = []
        self.is_over = False
        self.changed = threading.Condition()
        self.thread = threading.Thread(target=self._read, daemon=True)
        self.thread.start()

    def _read(self):
        fields = {}
        try:
            for raw in self.response:
                line = raw.decode().rstrip("\n")
                if line:
                    name, _, value = line.partition(": ")
                    fields[name] = value
                elif fields:
                    if "event" in fields:
                        with self.changed:
                            self.events.append((fields.get("id"), fields["event"], json.loads(fields["data"])))
                            self.changed.notify_all()
                    fields = {}
        except (OSError, ValueError, AttributeError):
            pass  # Closed, by either side.
        with self.changed:
            self.is_over = True
            self.changed.notify_all()

    def wait(self, condition, what, deadline_s=DEADLINE_S):
        """The first event of which `condition(type, data)` is true."""
        def find():
            return next((e for e in self.events if condition(e[1], e[2])), None)
        with self.changed:
            if not self.changed.wait_for(lambda: find() or self.is_over, deadline_s) or not find():
                raise AssertionError(f"no event: {what}; there were {self.events}")
            return find()

    def wait_over(self):
        with self.changed:
            if not self.changed.wait_for(lambda: self.is_over, DEADLINE_S):
                raise AssertionError("the stream did not end")

    def close(self):
        """At once: the reader holds the response until something comes, be it the next sign of life."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.thread.join(DEADLINE_S)
        self.response.close()
