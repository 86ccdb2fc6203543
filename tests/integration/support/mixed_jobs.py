"""The random jobs and pools of the mixed workload, and the notes that their processes write."""

import dataclasses
import datetime

from harness import parse_time

ROOT = "root"
PARENTS = {"left": [ROOT], "right": [ROOT], "merge": ["left", "right"], "last": ["merge"]}
INDEPENDENT_JOBS = 8

# Each process appends a line when it starts and when it ends. A canceled one ends with status 143.
# The signal goes to the whole process group, so it can also end `date`.
SCRIPT = """
note() {{
  until at=$(date +%s.%N); do :; done
  echo "$1 $at $DKRON_JOB_NAME $DKRON_EXECUTION_GROUP $DKRON_ATTEMPT $DKRON_NODE_NAME" \\
    "${{DKRON_SCHEDULED_AT:--}} {received}" >> {notes}
}}
trap 'note 143; exit 143' TERM
note start
echo "$DKRON_JOB_NAME=$DKRON_EXECUTION_GROUP.$DKRON_ATTEMPT" >> "$DKRON_OUTPUT"
sleep {seconds} & wait
trap '' TERM
status=$(( $$ % 100 < {failing_percent} ))
note $status
exit $status
"""


def format_time(unix_time):
    return datetime.datetime.fromtimestamp(unix_time, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def to_unix(text):
    return parse_time(text).timestamp()


@dataclasses.dataclass
class Attempt:
    """One process. Without a note of its end, `ended_at` is its start and `status` is None."""

    job: str
    run: str
    number: int
    node: str
    scheduled_at: float | None
    received: dict
    started_at: float
    ended_at: float
    status: int | None = None

    def __str__(self):
        return f"{self.job}/{self.run} attempt {self.number} on {self.node} at {format_time(self.started_at)}"


def read_attempts(notes):
    """In the order of their starts."""
    attempts, latest = [], {}
    for line in notes.read_text().splitlines():
        event, at, job, run, number, node, scheduled, *values = line.split()
        key = job, run, int(number), node
        if event == "start":
            latest[key] = Attempt(*key, None if scheduled == "-" else to_unix(scheduled),
                                  dict(value.split("=") for value in values), float(at), float(at))
            attempts.append(latest[key])
        elif key in latest:  # A process can be canceled before it has noted its start.
            latest[key].ended_at, latest[key].status = float(at), int(event)
    return attempts


class Workload:
    """Recurring jobs come due from `first` to `last`, in whole Unix seconds."""

    def __init__(self, random, notes, first, last):
        self.notes, self.first, self.last = notes, first, last
        self.pools = {
            "narrow": {"max_running": random.choice([1, 2]), "max_wait": "20s"},
            "paced": {"max_running": random.choice([2, 4]), "max_starts_per_second": 3, "max_wait": "20s"},
            "impatient": {"max_running": 2, "max_wait": "4s"},
        }
        self.periods = {ROOT: random.choice([[4], [5]])}
        for number in range(INDEPENDENT_JOBS):
            self.periods[f"job{number}"] = random.choice([[2], [3], [4], [6], [4, 6], [3, 5]])
        self.jobs = {name: self._draw_recurring(random, name) for name in self.periods}
        for name, parents in PARENTS.items():
            self.jobs[name] = {**self._draw_job(random, name), "parents": parents}

    def scheduled_times(self, name, first, last):
        return [time for time in range(first, last + 1) if any(time % period == 0 for period in self.periods[name])]

    def add_timer(self, random, name, due):
        self.jobs[name] = {**self._draw_job(random, name), **self._draw_missed_runs(random),
                           "schedule": "@at " + format_time(due), "delete_after": "2s", "tags": {"role": "dkron:1"}}
        return self.jobs[name]

    def _draw_recurring(self, random, name):
        schedules = [f"*/{period} * * * * *" for period in self.periods[name]]
        return {**self._draw_job(random, name), **self._draw_missed_runs(random),
                **({"schedules": schedules} if schedules[1:] else {"schedule": schedules[0]}), "timezone": "UTC",
                "starts_at": format_time(self.first), "expires_at": format_time(self.last)}

    @staticmethod
    def _draw_missed_runs(random):
        missed_runs = {"policy": random.choice(["all", "latest", "skip"]), "window": random.choice(["6s", "30s"])}
        return random.choice([{}, {"missed_runs": missed_runs}])

    def _draw_job(self, random, name):
        # Steps are short and rarely skipped, so that pipeline runs reach their last step.
        is_step = name == ROOT or name in PARENTS
        script = SCRIPT.format(
            notes=self.notes, seconds=random.choice([0.1, 0.3, 0.7] + ([] if is_step else [1.4, 2.6])),
            failing_percent=random.choice([0, 0, 10, 25]),
            received=" ".join(f"{parent}=$DKRON_VALUE_{parent}" for parent in PARENTS.get(name, [])))
        one_node = [{"role": "dkron:1"}, {"kind": "worker:1"}]
        policies = ["allow"] * (5 if is_step else 1) + ["forbid", "queue", "queue", "replace"]
        job = {"name": name, "executor": "shell", "executor_config": {"shell": "true", "command": script},
               "keep_executions": 5000,
               "tags": random.choice(one_node * 2 + ([] if is_step else [{"kind": "worker"}, {"role": "dkron:2"}])),
               "concurrency": random.choice(policies)}
        options = [
            (0.65, {"pool": random.choice(list(self.pools)), "priority": random.choice([0, 0, 5])}),
            (0.5, {"retries": random.choice([1, 2]), "retry_node": random.choice(["same", "other"])}),
            (0.25, {"wait_for_node": "10s"}),
        ]
        if job["concurrency"] in ("forbid", "queue"):
            options.append((0.4, {"concurrency_key": "shared"}))
        if job["tags"] in one_node:
            options.append((0.4, random.choice([{"placement": "least_busy"}, {"placement": "sticky"},
                                                {"prefer_tags": {"node": "agent1"}}])))
        for probability, fields in options:
            if random.random() < probability:
                job.update(fields)
        return job
