"""The rules that a history of the mixed workload must follow. They are taken from the manual.

Each rule yields a description of each violation. It judges only by the notes of the jobs and by the public API.
"""

import collections

from mixed_jobs import PARENTS, ROOT, format_time, read_attempts, to_unix
from mixed_operator import LOST_RUN_TIMEOUT_S

ON_TIME_S = 5
# Between the leader's decision and the times that the API reports for it.
ROUNDING_S = 0.2
# Between the end of a process and the delivery of its result, and between a dispatch and the start of its process.
DELIVERY_S = 3


class History:
    """Read it once the cluster is idle."""

    def __init__(self, api, operator, faults, node_limits):
        self.workload, self.operator, self.faults, self.node_limits = operator.workload, operator, faults, node_limits
        self.jobs = self.workload.jobs
        self.attempts = read_attempts(self.workload.notes)
        self.attempts_of = collections.defaultdict(list)
        for attempt in self.attempts:
            self.attempts_of[attempt.job, attempt.run].append(attempt)
        page = api.read("/v1/runs?limit=1000")
        self.listed = page["runs"]
        while page["next_cursor"]:
            page = api.read(f"/v1/runs?limit=1000&cursor={page['next_cursor']}")
            self.listed += page["runs"]
        self.runs = {(run["job"], run["run_id"]): run for run in self.listed if run["run_id"]}
        self.ledgers = {job: api.read(f"/v1/jobs/{job}/ledger?_end=1000") for job in self.workload.periods}
        path = f"/v1/jobs/{ROOT}/pipeline-runs"
        self.pipelines = [api.read(f"{path}/{run['id']}") for run in api.read(path + "?limit=100")]
        self.lost = {(job, execution["group_id"], execution["attempt"]) for job in (*self.workload.periods, *PARENTS)
                     for execution in api.read(f"/v1/jobs/{job}/executions?_end=5000") if execution.get("lost")}

    def may_be_abandoned(self, attempt):
        """Whether the leader may have given up the attempt, which then keeps no slot and blocks no run."""
        def is_affected(fault):
            return (fault.target == attempt.node and fault.since - DELIVERY_S < attempt.ended_at
                    and attempt.started_at < fault.until + DELIVERY_S)
        is_canceled = self.runs.get((attempt.job, attempt.run), {}).get("outcome") == "cancelled"
        return (attempt.job, attempt.run, attempt.number) in self.lost or any(
            is_canceled or fault.until - fault.since > LOST_RUN_TIMEOUT_S - DELIVERY_S
            for fault in filter(is_affected, self.faults))

    def started_runs(self, *kinds):
        """Each run that had a process, with the time at which the leader let it start, and its first process."""
        for key, run in self.runs.items():
            if run["kind"] in kinds and run["started_at"] and self.attempts_of.get(key):
                yield run, to_unix(run["started_at"]), self.attempts_of[key][0]

    def periods(self, kind):
        return [period for period in self.operator.periods if period.kind == kind]


def repeated(items):
    return [item for item, count in collections.Counter(items).items() if count > 1]


def find_crowds(history, attempts, limit, identify=id):
    attempts = [attempt for attempt in attempts if not history.may_be_abandoned(attempt)]
    for attempt in attempts:
        running = [other for other in attempts if other.started_at <= attempt.started_at <= other.ended_at]
        if len(set(map(identify, running))) > limit:
            yield f"more than {limit} at once: " + ", ".join(map(str, running))


def starts_within(period, admitted_at, attempt):
    """The run was admitted after the period had begun, and its process started before the period ended."""
    return period.since + ROUNDING_S < admitted_at and attempt.started_at < period.until


def nothing_starts_twice(history):
    for key in repeated((a.job, a.run, a.number, a.node) for a in history.attempts):
        yield f"{key} has two processes"
    # A resume repeats the time of its pipeline run, under another run ID.
    times = [(run["job"], first.scheduled_at) for run, _, first in history.started_runs("scheduled", "backfill")
             if not run.get("pipeline") or run["pipeline"]["id"] == run["run_id"]]
    for job, time in repeated(times):
        yield f"{job} ran twice for {format_time(time)}"


def pools_keep_their_limits(history):
    for name, pool in history.workload.pools.items():
        attempts = [attempt for attempt in history.attempts if history.jobs[attempt.job].get("pool") == name]
        yield from find_crowds(history, attempts, pool["max_running"])


def nodes_keep_their_limits(history):
    for node, limit in history.node_limits.items():
        yield from find_crowds(history, [attempt for attempt in history.attempts if attempt.node == node], limit)


def exclusive_runs_do_not_overlap(history):
    rivals = collections.defaultdict(list)
    for attempt in history.attempts:
        job = history.jobs[attempt.job]
        if job["concurrency"] in ("forbid", "queue"):
            rivals[job.get("concurrency_key", attempt.job)].append(attempt)
    for attempts in rivals.values():
        yield from find_crowds(history, attempts, 1, lambda attempt: attempt.run)


def queued_times_start_oldest_first(history):
    newest = {}
    for run, _, first in sorted(history.started_runs("scheduled"), key=lambda started: started[1]):
        if history.jobs[run["job"]]["concurrency"] != "queue":
            continue
        later = newest[run["job"]] = max(newest.get(run["job"], 0), first.scheduled_at)
        if later > first.scheduled_at:
            yield f"{run['job']} ran for {format_time(later)} before {format_time(first.scheduled_at)}"


def may_have_waited(history, run):
    """For a slot, or behind another run. The ledger of a timer is deleted with it."""
    ledger = history.ledgers.get(run["job"])
    return (ledger is None or history.jobs[run["job"]]["concurrency"] == "queue"
            or any("wait" in row and row["group"] == run["run_id"] for row in ledger))


def deadlines_apply_after_any_wait(history):
    """With `skip`, only the pauses count while a run waits (docs/reference/scheduling-rules.md)."""
    for run, admitted_at, first in history.started_runs("scheduled"):
        job = history.jobs[run["job"]]
        if "missed_runs" not in job:
            continue
        window = 0 if job["missed_runs"]["policy"] == "skip" else int(job["missed_runs"]["window"].removesuffix("s"))
        deadline = max(window, int(job.get("wait_for_node", "0s").removesuffix("s")) + ON_TIME_S)
        delay = admitted_at - first.scheduled_at
        if window == 0 and may_have_waited(history, run):
            delay = sum(max(0, min(pause.until, admitted_at) - max(pause.since, first.scheduled_at))
                        for pause in history.periods("pause"))
        if delay > deadline + ROUNDING_S:
            yield f"{first} started {delay:.1f} s late, but its deadline is {deadline} s"


def nothing_new_starts_during_a_hold(history):
    for hold in history.periods("hold"):
        for run, admitted_at, first in history.started_runs("scheduled", "dependent", "backfill"):
            if run["job"] == hold.target and starts_within(hold, admitted_at, first):
                yield f"{first}, a {run['kind']} run, started during a hold"


def nothing_scheduled_starts_during_a_pause(history):
    for pause in history.periods("pause"):
        for run, admitted_at, first in history.started_runs("scheduled", "backfill"):
            if starts_within(pause, admitted_at, first):
                yield f"{first}, a {run['kind']} run, started during a pause"


def nothing_new_starts_on_a_drained_node(history):
    for drain in history.periods("drain"):
        for _, admitted_at, first in history.started_runs("scheduled", "dependent", "backfill", "manual"):
            if first.node == drain.target and first.number == 1 and starts_within(drain, admitted_at, first):
                yield f"{first} started on a drained node"


def each_scheduled_time_has_one_outcome(history):
    workload = history.workload
    ran = {(run["job"], first.scheduled_at): run["run_id"] for run, _, first in history.started_runs("scheduled")}
    for job, ledger in history.ledgers.items():
        for time in workload.scheduled_times(job, workload.first, workload.last):
            rows = [row for row in ledger if row["outcome"] != "backfilled"
                    and to_unix(row["scheduled_at"]) <= time <= to_unix(row["until"] or row["scheduled_at"])]
            if len(rows) != 1 or rows[0]["outcome"] in ("pending", "waiting", "unknown"):
                yield f"{job} has these ledger rows for {format_time(time)}: {rows}"
            elif (job, time) in ran and rows[0]["group"] != ran[job, time]:
                yield f"{job} ran for {format_time(time)} as {ran[job, time]}, but its ledger has {rows[0]}"


def outcomes_agree(history):
    """The list of runs agrees with what the processes did, with the ledger and with the pipeline runs."""
    for key, attempts in history.attempts_of.items():
        outcome = history.runs.get(key, {}).get("outcome")
        if outcome is None:
            yield f"{attempts[0]} is not in the list of runs"
        elif outcome == "success" and all(attempt.status != 0 for attempt in attempts):
            yield f"{key} is listed as a success, but none of its processes succeeded"
        elif outcome == "failed" and any(a.status == 0 and not history.may_be_abandoned(a) for a in attempts):
            yield f"{key} is listed as failed, but one of its processes succeeded"
    shown = [("its ledger", job, row["group"], row["result"]) for job, ledger in history.ledgers.items()
             for row in ledger if row["outcome"] in ("launched", "late")]
    shown += [("its pipeline run", step["job"], step["run_id"], step["outcome"]) for pipeline in history.pipelines
              for step in pipeline["steps"] if step["run_id"]]
    for place, job, run, outcome in shown:
        if (listed := history.runs.get((job, run), {}).get("outcome")) != outcome:
            yield f"{job}/{run} is {listed} in the list of runs, and {outcome} in {place}"


def steps_follow_their_parents_with_their_values(history):
    for attempt in history.attempts:
        pipeline = history.runs.get((attempt.job, attempt.run), {}).get("pipeline")
        for parent, value in attempt.received.items():
            run, _, number = value.partition(".")
            if not any(str(other.number) == number and other.status == 0 and other.ended_at <= attempt.started_at
                       for other in history.attempts_of.get((parent, run), [])):
                yield f"{attempt} received {parent}={value}, which no earlier success of that parent wrote"
            elif history.runs.get((parent, run), {}).get("pipeline") != pipeline:
                yield f"{attempt} received {parent}={value} from another pipeline run"


def no_timer_or_backfilled_time_is_forgotten(history):
    for timer in set(history.operator.timers) - {run["job"] for run in history.listed}:
        yield f"{timer} is not in the list of runs"
    listed = {(run["job"], to_unix(run["scheduled_at"])) for run in history.listed
              if run["kind"] == "backfill" and run["scheduled_at"]}
    for job, times in history.operator.backfills:
        for time in times:
            if (job, time) not in listed:
                yield f"the backfill of {job} left out {format_time(time)}"


RULES = (nothing_starts_twice, pools_keep_their_limits, nodes_keep_their_limits, exclusive_runs_do_not_overlap,
         queued_times_start_oldest_first, deadlines_apply_after_any_wait, nothing_new_starts_during_a_hold,
         nothing_scheduled_starts_during_a_pause, nothing_new_starts_on_a_drained_node,
         each_scheduled_time_has_one_outcome, outcomes_agree, steps_follow_their_parents_with_their_values,
         no_timer_or_backfilled_time_is_forgotten)
