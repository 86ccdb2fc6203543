"""A thousand clients that read slowly, say half of what they want, or too much: runs start in time all the same."""

import contextlib
import os
import pathlib
import resource
import socket
import sys
import threading
import time

import cases
from harness import ServerTest, eventually, parse_time

JOBS = 2000
TICKING = 40  # Jobs that are due each second.
IDLE, SLOW, HALF, LARGE = 400, 300, 200, 100
WATCHED_S = 8
QUIET_S = 3
UNSENT_MB = 128  # What the server keeps of answers that nobody reads.
SHARE = 90  # Percent of the starts that must be in time; other tests may hold up the machine for a moment.


def lags_s(server, since):
    """How late runs started, the least first."""
    runs = (e for i in range(TICKING) for e in server.executions(f"tick{i}"))
    return sorted((parse_time(e["started_at"]) - parse_time(e["scheduled_at"])).total_seconds()
                  for e in runs if parse_time(e["scheduled_at"]).timestamp() > since)


def percentile(values, percent):
    return values[len(values) * percent // 100]


def queued_mb(server):
    """What the kernel holds of the server's answers."""
    port = int(server.address.rpartition(":")[2])
    ip = int.from_bytes(socket.inet_aton(server.ip), sys.byteorder)
    sockets = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(int(queues.split(":")[0], 16) for _, local, _, _, queues, *_ in sockets
               if local == f"{ip:08X}:{port:04X}") / 2**20


class SlowClients(ServerTest):
    def connect(self, stack, count, request):
        host, port = self.server_.address.removeprefix("http://").split(":")
        clients = [stack.enter_context(socket.create_connection((host, int(port)), timeout=30)) for _ in range(count)]
        for client in clients:
            client.sendall(request)
        return clients

    def test_a_thousand_of_them_hold_up_nobody(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4096), hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        os.sync()  # Every start waits for the disk, which must not still be writing the files of the build.
        self.server_ = s = self.server().start()
        for i in range(JOBS):
            s.set_job(f"job{i}")
        for i in range(TICKING):
            s.set_job(f"tick{i}", schedule="@every 1s")
        since = time.time()
        eventually(lambda: time.time() > since + QUIET_S, "a moment without them")
        quiet = percentile(lags_s(s, since), SHARE)
        before = s.resident_mb()
        with contextlib.ExitStack() as stack:
            idle = self.connect(stack, IDLE, b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
            slow = self.connect(stack, SLOW, b"GET /v1/jobs HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.connect(stack, HALF, b"POST /v1/jobs HTTP/1.1\r\nHost: localhost\r\nContent-Le")
            for client in idle:
                self.assertTrue(client.recv(4096).startswith(b"HTTP/1.1 200"))
            large = self.connect(stack, LARGE, b"GET / HTTP/1.1\r\nX: " + b"x" * 70_000)
            for client in large:
                self.assertTrue(client.recv(4096).startswith(b"HTTP/1.1 431"))
            since = time.time()
            while time.time() < since + WATCHED_S:
                for client in slow:
                    with contextlib.suppress(ConnectionResetError):  # Their answers are too much together.
                        client.recv(100)
                threading.Event().wait(0.2)
            grown, queued = s.resident_mb() - before, queued_mb(s)
            lags = lags_s(s, since)
            for client in idle:
                client.sendall(b"GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n")
                self.assertTrue(client.recv(4096).startswith(b"HTTP/1.1 200"))
        late = percentile(lags, SHARE)
        print(f"{len(lags)} starts, {SHARE} % within {late * 1000:.0f} ms ({quiet * 1000:.0f} ms before); {grown:.0f} MB more,",
              f"{queued:.0f} MB in the kernel", flush=True)
        self.assertGreater(len(lags), TICKING * (WATCHED_S - 3))
        # What a machine that is full with other tests adds was seen before.
        self.assertLess(late, 0.05 + 3 * quiet)
        self.assertLess(grown, UNSENT_MB + 100)
        self.assertLess(queued, SLOW / 4)
        eventually(lambda: s.get("/health"), "it answers")


if __name__ == "__main__":
    cases.main()
