"""Those who use the runs of `life_jobs` while servers and agents die, and what they were answered."""

import collections
import http.client
import random
import threading
import time

from events import EventStream
from harness import DEADLINE_S, ZERO_TIME, eventually, http as request

Cancel = collections.namedtuple("Cancel", "key group at")  # `group`: None when all runs of the job were meant.
Change = collections.namedtuple("Change", "is_closed begin end")  # Of the calendar, and between which times.


class Client(threading.Thread):
    """Does one thing after the other until it is told to stop; `fail`ure of one is that of the test."""

    PAUSE_S = 0.3

    def __init__(self, cluster, seed):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.chance = random.Random(f"{seed} {type(self).__name__}")
        self.stopped = threading.Event()
        self.failure = None
        self.count = 0

    def run(self):
        try:
            while not self.stopped.wait(self.chance.uniform(0, 2 * self.PAUSE_S)):
                self.count += 1
                self.step()
        except BaseException as error:
            self.failure = error

    def end(self):
        self.stopped.set()
        self.join(2 * DEADLINE_S)
        if self.failure:
            raise self.failure

    def server(self):
        return self.chance.choice([n for n in self.cluster.servers if n.is_running()] or self.cluster.servers)

    def try_once(self, method, path, body=None, headers=None):
        """None: nobody knows whether it was done."""
        try:
            answer = request(method, self.server().address + path, body, headers, timeout=20)
            return None if answer.status in (500, 502, 503, 504) else answer
        except (OSError, http.client.HTTPException):
            return None

    def ask(self, method, path, body=None, headers=None):
        """Whoever answers; what is asked may be done more than once."""
        return eventually(lambda: self.try_once(method, path, body, headers), f"an answer to {method} {path}")

    def start_run(self, path, body, key):
        """The run's group; asked again under the same key until it is told."""
        answer = self.ask("POST", path, body, {"Idempotency-Key": key})
        assert answer.status == 200, f"{path}: {answer.status} {answer.text}"
        return answer.headers["X-Dkron-Group"]


class Giver(Client):
    """Starts runs by hand with inputs of their own, and some of them again as they were."""

    def __init__(self, *args):
        super().__init__(*args)
        self.given = {"given": {}, "asked": {}}  # Group by key; None: nobody has told.
        self.replays = []  # (execution, group)

    def step(self):
        name = self.chance.choice(["given", "given", "asked"])
        key = f"{name}-{self.count}"
        body = {"env": {"KEY": key}} if name == "given" else {"payload": key}
        path = f"/v1/jobs/{name}/run"
        if self.chance.random() < 0.3:
            answer = self.try_once("POST", path, body)
            self.given[name][key] = answer.headers["X-Dkron-Group"] if answer else None
            return
        self.given[name][key] = self.start_run(path, body, key)
        if self.chance.random() < 0.3:
            self.replay(name)

    def replay(self, name):
        runs = [e for e in self.ask("GET", f"/v1/jobs/{name}/executions").json if e["finished_at"] != ZERO_TIME]
        if not runs:
            return
        run = self.chance.choice(runs)
        group = self.start_run(f"/v1/jobs/{name}/executions/{run['id']}/replay", None, f"replay-{self.count}")
        self.replays.append((name, run["id"], group))


class Canceler(Client):
    """Starts runs without end and ends them: seen running, or right behind their start."""

    PAUSE_S = 0.6

    def __init__(self, *args):
        super().__init__(*args)
        self.canceled = []

    def step(self):
        key = f"long-{self.count}"
        group = self.start_run("/v1/jobs/long/run", {"env": {"KEY": key}}, key)
        if self.chance.random() < 0.5:
            path = "/v1/jobs/long/cancel"
        else:
            run = eventually(lambda: self.find(group), f"run {group} of long to be seen")
            path = f"/v1/jobs/long/executions/{run['id']}/cancel"
        # Conflict: an earlier request that nobody has answered has ended it.
        answer = self.ask("POST", f"{path}?by={key}")
        if answer.status == 409:  # Or the attempt was lost, and its retry has just begun.
            answer = self.ask("POST", f"/v1/jobs/long/executions/{group}/cancel?by={key}")
        assert answer.status in (202, 409), f"{path}: {answer.status} {answer.text}"
        self.canceled.append(Cancel(key, group, time.time()))

    def find(self, group):
        runs = self.ask("GET", "/v1/jobs/long/executions").json
        return next((e for e in runs if e["group_id"] == group), None)


class Closer(Client):
    """Changes the days of the calendar `closed`: all or none."""

    PAUSE_S = 3

    def __init__(self, *args):
        super().__init__(*args)
        self.changes = []

    def step(self):
        self.set(self.count % 2 == 1)

    def set(self, is_closed):
        begin = time.time()
        answer = self.ask("PUT", "/v1/calendars/closed", {"dates": ["2020-01-01..2099-12-31"] if is_closed else []})
        assert answer.status == 200, answer.text
        self.changes.append(Change(is_closed, begin, time.time()))


class Follower(Client):
    """Follows the outputs of runs while they grow, at another server when the one it asked has died."""

    def __init__(self, *args):
        super().__init__(*args)
        self.followed = []  # (pieces, record)

    def step(self):
        busy = self.try_once("GET", "/v1/busy")
        runs = [e for e in busy.json if e["job_name"] == "alone"] if busy else []
        if not runs:
            return
        pieces = []
        end = eventually(lambda: self.follow(runs[0]["id"], pieces), f"the end of run {runs[0]['id']}")
        self.followed.append((pieces, end))

    def follow(self, run, pieces):
        try:
            stream = EventStream(f"{self.server().address}/v1/jobs/alone/executions/{run}/output?follow=true")
        except (OSError, http.client.HTTPException):
            return None
        stream.wait_over()
        stream.close()
        pieces += [data for _, kind, data in stream.events if kind == "output"]
        return next((data for _, kind, data in stream.events if kind == "end"), None)


class Watcher(Client):
    """Hears of everything that happens, at one server after the other."""

    PAUSE_S = 0.05

    def __init__(self, *args):
        super().__init__(*args)
        self.begun_at = time.time()
        self.last_id = None
        self.finished = {}  # When the end of an attempt was heard of first: by job, run and attempt.
        self.lost = set()
        self.resets = 0

    def step(self):
        try:
            stream = EventStream(self.server().address + "/v1/events", self.last_id)
        except (OSError, http.client.HTTPException):
            return
        seen = 0
        while not stream.is_over and not self.stopped.is_set():
            with stream.changed:
                stream.changed.wait_for(lambda: len(stream.events) > seen or stream.is_over, 0.5)
                news, seen = stream.events[seen:], len(stream.events)
            for event in news:
                self.hear(*event)
        stream.close()

    def hear(self, number, kind, data):
        self.last_id = number or self.last_id
        self.resets += kind == "reset"
        if kind == "run_finished":
            attempt = (data["job_name"], data["group"], data["attempt"])
            self.finished.setdefault(attempt, time.time())
            if data["status"] == "lost":
                self.lost.add(attempt)


def promised_runs(clients):
    """By job, those whose start was acknowledged."""
    runs = collections.defaultdict(set)
    for name, given in clients.giver.given.items():
        runs[name] = {group for group in given.values() if group}
    for name, _, group in clients.giver.replays:
        runs[name].add(group)
    runs["long"] = {cancel.group for cancel in clients.canceler.canceled}
    return runs


Clients = collections.namedtuple("Clients", "giver canceler closer follower watcher")


def start_clients(*args):
    clients = Clients(*(kind(*args) for kind in (Giver, Canceler, Closer, Follower, Watcher)))
    for client in clients:
        client.start()
    return clients
