"""What happens to the mixed workload: faults of nodes, and the requests of an operator."""

import contextlib
import dataclasses
import http.client
import random
import signal
import threading
import time

from harness import eventually
from mixed_jobs import PARENTS, ROOT, format_time

LOST_RUN_TIMEOUT_S = 12
REQUEST_TIMEOUT_S = 10
BACKFILL_RANGE_S = 15


@dataclasses.dataclass
class Period:
    """A fault lasted at most this long. A pause, a hold or a drain lasted at least this long."""

    kind: str
    target: str
    since: float
    until: float


def let_pass(seconds):
    """The length of a fault or of a hold is part of the history, so there is no event to wait for."""
    threading.Event().wait(seconds)


class Api:
    """Sends each request to a server that has no fault."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.faulty = None

    def attempt(self, method, path, body=None):
        """The response if it is a success. Otherwise None, and the request may have taken effect."""
        server = random.choice([server for server in self.cluster.servers if server is not self.faulty])
        with contextlib.suppress(OSError, http.client.HTTPException):
            response = server.call(method, path, body, timeout=REQUEST_TIMEOUT_S)
            return response if response.status < 300 else None
        return None

    def insist(self, method, path, body=None):
        return eventually(lambda: self.attempt(method, path, body), f"{method} {path} {body} succeeds")

    def read(self, path):
        return self.insist("GET", path + ("&" if "?" in path else "?") + "consistent=true").json


def inject_faults(api, draw, until):
    """Kills or freezes one node at a time, often the leader. Returns the faults."""
    cluster, faults = api.cluster, []
    while time.time() < until:
        let_pass(draw.uniform(3, 8))
        kind, seconds = draw.choice(["kill", "freeze"]), draw.choice([0.5, 2, 4, 6, 2 * LOST_RUN_TIMEOUT_S])
        node = api.faulty = draw.choice([*cluster.nodes.values(), None, None, None]) or cluster.wait_leader()
        since = time.time()
        if kind == "kill":
            node.kill()
            let_pass(seconds)
            node.start()
        else:
            node.signal(signal.SIGSTOP)
            let_pass(seconds)
            node.signal(signal.SIGCONT)
        cluster.wait_leader()
        api.faulty = None
        faults.append(Period(kind, node.name, since, time.time()))
    return faults


class Operator:
    """Each action takes its own random generator and the name of a job. Actions run concurrently."""

    def __init__(self, api, workload):
        self.api, self.workload = api, workload
        self.periods = []
        self.timers = []
        self.backfills = []  # The job and the times of each one that was accepted.
        self._locks = {}

    def draw_action(self, draw):
        weights = {self.pause: 2, self.hold: 4, self.drain: 1, self.cancel: 1, self.edit: 1, self.run: 2,
                   self.resume_pipelines: 3, self.backfill: 3, self.add_timer: 3}
        (action,) = draw.choices(list(weights), list(weights.values()))
        return action, random.Random(draw.random()), draw.choice([*self.workload.periods, *PARENTS])

    def pause(self, draw, _job):
        missed = draw.choice(["policy", "policy", "skip"])
        self._keep("pause", "", draw.uniform(2, 7), ("POST", "/v1/scheduler/pause"),
                   ("POST", f"/v1/scheduler/resume?missed={missed}"))

    def hold(self, draw, job):
        path = f"/v1/jobs/{job}/hold"
        self._keep("hold", job, draw.uniform(3, 9), ("PUT", path, {"reason": "test"}), ("DELETE", path))

    def drain(self, draw, _job):
        node = draw.choice(list(self.api.cluster.nodes))
        self._keep("drain", node, 5, ("POST", f"/v1/nodes/{node}/drain"), ("POST", f"/v1/nodes/{node}/undrain"))

    def cancel(self, _draw, job):
        self.api.attempt("POST", f"/v1/jobs/{job}/cancel")

    def edit(self, draw, job):
        self.api.attempt("POST", "/v1/jobs", {**self.workload.jobs[job], "owner": str(draw.random())})

    def run(self, _draw, job):
        if job not in PARENTS:
            self.api.attempt("POST", f"/v1/jobs/{job}/run?respect_concurrency=true")

    def resume_pipelines(self, _draw, _job):
        runs = self.api.read(f"/v1/jobs/{ROOT}/pipeline-runs?limit=8")
        for run in [run for run in runs if run["can_resume"]][:2]:
            self.api.attempt("POST", f"/v1/jobs/{ROOT}/pipeline-runs/{run['id']}/resume", {})

    def backfill(self, draw, job):
        """Its range is on an earlier day of its own. The job is often put on hold while its runs wait."""
        job = ROOT if job in PARENTS else job
        first = self.workload.first - 86400 * draw.randint(1, 10_000)
        request = {"from": format_time(first), "to": format_time(first + BACKFILL_RANGE_S),
                   "include_dependents": job == ROOT, "parallel": draw.randint(1, 4)}
        if self.api.attempt("POST", f"/v1/jobs/{job}/backfill", request):
            self.backfills.append((job, self.workload.scheduled_times(job, first, first + BACKFILL_RANGE_S)))
        if draw.random() < 0.5:
            let_pass(draw.uniform(0.1, 1))
            self.hold(draw, job)

    def add_timer(self, draw, _job):
        name, due = f"timer{draw.randrange(10**9)}", int(time.time()) + 4
        # A timer that is saved after its time never comes due.
        if self.api.attempt("POST", "/v1/jobs", self.workload.add_timer(draw, name, due)) and time.time() < due:
            self.timers.append(name)

    def _keep(self, kind, target, seconds, begin, end):
        """Does nothing while the same target already has such a period."""
        lock = self._locks.setdefault((kind, target), threading.Lock())
        if not lock.acquire(blocking=False):
            return
        self.api.insist(*begin)
        since = time.time()
        let_pass(seconds)
        self.periods.append(Period(kind, target, since, time.time()))
        self.api.insist(*end)
        lock.release()
