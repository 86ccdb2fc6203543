"""The fixed work that is counted. It uses only the API of release 1.0.0."""

import contextlib
import http.client
import io
import json
import pathlib
import selectors
import socket
import tarfile
import tempfile
import time

import harness
from counted_server import START, TIMEOUT_S, CountedServer

FEW_STORED_JOBS = 1_000
LOADED_JOBS = 6_000
CREATED_JOBS = 250
RUNNING_JOBS = 500
# In seconds on the server's clock. No count begins or ends near a half second, when periodic checks run.
STARTED_AT = 1.3
CREATED_AT = 2.2
FIRST_RUN_AT = 3
RESPONSE = b"HTTP/1.1 200 OK\r\nConnection: keep-alive\r\nContent-Length: 40\r\n\r\n" + b"0123456789" * 4


class Receiver:
    """An HTTP server that responds only when it is told to."""

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=4096)
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}/"
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.listener, selectors.EVENT_READ)

    def read_requests(self):
        waiting = []
        while ready := self.selector.select(0):
            for key, _ in ready:
                if key.fileobj is self.listener:
                    self.selector.register(self.listener.accept()[0], selectors.EVENT_READ)
                elif key.fileobj.recv(65536):
                    waiting.append(key.fileobj)
                else:
                    self.selector.unregister(key.fileobj).fileobj.close()
        return waiting

    def respond(self, server):
        """The server gets all responses at once."""
        waiting = self.read_requests()
        if waiting:
            with server.suspended():
                for connection in waiting:
                    connection.sendall(RESPONSE)
        return bool(waiting)


def format_time(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(START + seconds))


def http_job(name, url, **fields):
    return {"name": name, "executor": "http", "executor_config": {"method": "GET", "url": url}, **fields}


def stored_bytes(server):
    """The size of all rows, before compression."""
    response = server.call("GET", "/v1/snapshot", timeout=TIMEOUT_S)
    assert response.status == 200, response.text
    with tarfile.open(fileobj=io.BytesIO(response.body)) as archive:
        return archive.getmember("state.bin").size


def totals(threads, stored):
    return {"instructions": sum(thread.instructions for thread in threads),
            "allocations": sum(thread.allocations for thread in threads), "stored_bytes": stored}


def divide(counts, units):
    return {name: round(value / units, None if name == "instructions" else 2) for name, value in counts.items()}


def create_jobs(server, jobs):
    """One after the other, so that each has its own log entry."""
    with socket.create_connection((server.ip, int(server.address.rpartition(":")[2])), TIMEOUT_S) as connection:
        for job in map(json.dumps, jobs):
            head = f"POST /v1/jobs HTTP/1.1\r\nHost: {server.ip}\r\nContent-Length: {len(job)}\r\n\r\n"
            connection.sendall((head + job).encode())  # In one piece, so that the server needs one read.
            response = http.client.HTTPResponse(connection)
            response.begin()
            body = response.read()
            assert response.status == 201, body


def store_timers(directory, count, url):
    """Fills a data directory at full speed, and returns the size of its rows."""
    jobs = [http_job(f"timer-{number:05}", url, schedule="@at " + format_time(86_400 + number * 997))
            for number in range(count)]
    # How audit records are batched depends on the real clock.
    with contextlib.closing(harness.Server(directory, arguments=["--audit-enabled=false"])) as server:
        create_jobs(server.start(), jobs)
        size = stored_bytes(server)
        assert server.stop(TIMEOUT_S) == 0, server.log()
    return size


@contextlib.contextmanager
def restarted_server(jobs, url, profile=None):
    """A server that has loaded this many jobs, and what its start has cost."""
    # In memory, so that no write takes time.
    with tempfile.TemporaryDirectory(prefix="dkron-count-", dir="/dev/shm") as name:
        size = store_timers(pathlib.Path(name), jobs, url)
        with contextlib.closing(CountedServer(pathlib.Path(name))) as server:
            server.start().run_until(STARTED_AT)
            listed = server.call("GET", "/v1/jobs?_start=0&_end=1", timeout=TIMEOUT_S)
            assert listed.headers["X-Total-Count"] == str(jobs), listed.text
            yield server, totals(server.take_profile(profile), size)


def count_creation(server, url, profile):
    jobs = [http_job(f"run-{number:03}", url, schedule="* * * * * *", starts_at=format_time(FIRST_RUN_AT))
            for number in range(RUNNING_JOBS)]
    create_jobs(server, jobs[:-CREATED_JOBS])
    server.run_until(CREATED_AT)
    size = stored_bytes(server)
    server.take_profile()
    create_jobs(server, jobs[-CREATED_JOBS:])
    server.run_until(CREATED_AT + 0.2)  # For the audit log.
    return divide(totals(server.take_profile(profile), stored_bytes(server) - size), CREATED_JOBS)


def count_successes(server):
    days = server.call("GET", "/v1/stats?days=1", timeout=TIMEOUT_S).json["stats"]
    return sum(day["success_count"] for day in days)


def count_runs(server, receiver, profile):
    # The first runs fill the caches. They get late responses, so that the next ones can reuse their connections.
    server.run_until(FIRST_RUN_AT + 0.4)
    server.on_idle = lambda: receiver.respond(server)
    server.run_until(FIRST_RUN_AT + 0.7)
    size, earlier = stored_bytes(server), count_successes(server)
    server.take_profile()
    server.run_until(FIRST_RUN_AT + 1.12)  # Before idle connections are closed.
    threads = server.take_profile(profile)
    runs = count_successes(server) - earlier
    assert runs == RUNNING_JOBS, f"{runs} runs succeeded:\n{server.log()}"
    client = max(threads, key=lambda thread: thread.receives)
    return divide(totals(threads, stored_bytes(server) - size), runs), divide(totals([client], 0), runs)


def count_all(profiles):
    """The counts for one unit of each kind of work. The profiles are kept in that directory."""
    receiver = Receiver()
    with restarted_server(FEW_STORED_JOBS, receiver.url) as (server, few):
        created = count_creation(server, receiver.url, profiles / "create")
        run, request = count_runs(server, receiver, profiles / "run")
    with restarted_server(FEW_STORED_JOBS + LOADED_JOBS, receiver.url, profiles / "load") as (_, many):
        loaded = divide({name: many[name] - few[name] for name in many}, LOADED_JOBS)
    return {"create": created, "run": run, "request": request, "load": loaded}
