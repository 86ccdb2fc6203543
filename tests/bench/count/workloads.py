"""The fixed work that is counted. It uses only the API of release 1.0.0."""

import contextlib
import http.client
import io
import json
import pathlib
import socket
import tarfile
import tempfile

import harness
from counted_process import TIMEOUT_S
from counted_server import CountedServer
from manual_clock import ManualClock, format_time, start_for_tls
from receiver import Receiver, TlsReceiver

FEW_STORED_JOBS = 1_000
LOADED_JOBS = 6_000
CREATED_JOBS = 250
RUNNING_JOBS = 500
# In seconds on the server's clock. No count begins or ends near a half second, when periodic checks run.
STARTED_AT = 1.3
CREATED_AT = 2.2
FIRST_RUN_AT = 3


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
def memory_directory():
    """In memory, so that no write takes time."""
    with tempfile.TemporaryDirectory(prefix="dkron-count-", dir="/dev/shm") as name:
        yield pathlib.Path(name)


@contextlib.contextmanager
def restarted_server(jobs, url, profile=None):
    """A server that has loaded this many jobs, and what its start has cost."""
    with memory_directory() as directory:
        size = store_timers(directory, jobs, url)
        with contextlib.closing(CountedServer(directory, ManualClock(directory))) as server:
            server.start().run_until(STARTED_AT)
            listed = server.call("GET", "/v1/jobs?_start=0&_end=1", timeout=TIMEOUT_S)
            assert listed.headers["X-Total-Count"] == str(jobs), listed.text
            yield server, totals(server.take_profile(profile), size)


def running_jobs(server, url):
    return [http_job(f"run-{number:03}", url, schedule="* * * * * *", starts_at=server.clock.format(FIRST_RUN_AT))
            for number in range(RUNNING_JOBS)]


def count_creation(server, url, profile):
    jobs = running_jobs(server, url)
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


def warm_up(server, receiver):
    """The first runs fill the caches. They get late responses, so that the next ones can reuse their connections."""
    server.run_until(FIRST_RUN_AT + 0.4)
    server.on_idle = lambda: receiver.respond(server)
    server.run_until(FIRST_RUN_AT + 0.7)


def count_runs(server, receiver, profile):
    size, earlier = stored_bytes(server), count_successes(server)
    server.take_profile()
    connections = receiver.connections
    server.run_until(FIRST_RUN_AT + 1.12)  # Before idle connections are closed.
    threads = server.take_profile(profile)
    runs = count_successes(server) - earlier
    assert runs == RUNNING_JOBS, f"{runs} runs succeeded:\n{server.log()}"
    assert receiver.connections == connections, "the runs did not reuse their connections"
    client = max(threads, key=lambda thread: thread.receives)
    return divide(totals(threads, stored_bytes(server) - size), runs), divide(totals([client], 0), runs)


def count_https(profiles):
    with memory_directory() as directory:
        receiver = TlsReceiver(directory)
        clock = ManualClock(directory, start_for_tls())
        with contextlib.closing(CountedServer(directory, clock, receiver.environment, counts_start=False)) as server:
            server.start().run_until(STARTED_AT)
            create_jobs(server, running_jobs(server, receiver.url))
            warm_up(server, receiver)
            server.start_counting()
            run, _ = count_runs(server, receiver, profiles / "https")
    return {"https": run}


def count_basics(profiles):
    receiver = Receiver()
    with restarted_server(FEW_STORED_JOBS, receiver.url) as (server, few):
        created = count_creation(server, receiver.url, profiles / "create")
        warm_up(server, receiver)
        run, request = count_runs(server, receiver, profiles / "run")
    with restarted_server(FEW_STORED_JOBS + LOADED_JOBS, receiver.url, profiles / "load") as (_, many):
        loaded = divide({name: many[name] - few[name] for name in many}, LOADED_JOBS)
    return {"create": created, "run": run, "request": request, "load": loaded}
