"""Jobs that use all that a definition can say about their runs, and what each of their processes leaves behind.

A process makes a file named for its job, run and attempt, which must not exist, and one more at its end; when they
were made tells how long it lived. It shows the variable LIFE to whoever looks for processes that are left.
"""

import datetime
import os
import pathlib

from harness import IS_SANITIZED, mark_once

EVERY_SECOND = "* * * * * *"
RUN = "$DKRON_JOB_NAME $DKRON_EXECUTION_GROUP $DKRON_ATTEMPT"
BEGIN = (f"""mark="$LIFE/marks/{RUN.replace(' ', '.')}"; {mark_once("$mark", "$LIFE/twice")}; """
         """trap 'echo over; true > "$mark.end"' EXIT; trap 'exit 143' TERM; """
         f'echo "$KEY" >> "$mark"; echo "run {RUN}"; ')
LIMIT_S, TIMEOUT_S, GRACE_S = 1.5, 1, 0.5
LINES = "".join(f"line {i}\n" for i in range(4))


def is_unlucky(scheduled_at):
    """Runs of `top` that fail."""
    return scheduled_at[-2] in "06"


def wanted_ends(scheduled_at):
    """Exit codes of the attempts of `flaky`."""
    return {"0": [76], "5": [75, 75, 75]}.get(scheduled_at[-2], [75, 0])


# How often runs are tried again, and behind which ends.
RETRIES = {"flaky": (2, [75, "lost"]), "moves": (1, [75, "lost"]), "stubborn": (1, ["timeout"]),
           "limited": (2, [143]), "long": (3, ["lost"])}


def was_withdrawn(attempt):
    """Whether the leader canceled the attempt because its node had not started it within `lost-run-timeout`."""
    output = attempt["output"]
    if output.endswith(f"/{attempt['id']}.log"):  # The files processor has replaced it with a path.
        output = pathlib.Path(output).read_text()
    return any(why in output for why in ("the node did not start the run within", "the start deadline"))


def is_tried_again(attempt):
    """Whether another attempt follows this one, as the API has it. `was_lost`: its real end came too late to count."""
    retries, ends = RETRIES.get(attempt["job_name"], (0, []))
    end = "timeout" if attempt.get("timed_out") else attempt.get("exit_code")
    if attempt.get("lost") or attempt["was_lost"]:
        end = "lost"
    return attempt["attempt"] <= retries and end in ends and "cancelled_by" not in attempt


def retried(name, **pauses):
    """Members of a definition."""
    retries, ends = RETRIES[name]
    return {"retries": retries, "retry_on": [str(end) for end in ends], "retry": pauses}


class Mark:
    """What one process left."""

    def __init__(self, file):
        self.begin = file.stat().st_mtime
        self.key = file.read_text().strip()
        self.end = None


class Life:
    """The jobs of a cluster with agents of kind=worker. `answers`, `hook` and `sinks` are ports on this machine."""

    def __init__(self, directory, answers, hook, sinks):
        self.directory = pathlib.Path(directory)
        (self.directory / "marks").mkdir()
        self.answers, self.hook, self.sinks = answers, hook, sinks
        begin = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)
        self.window = [begin + datetime.timedelta(seconds=s) for s in (6, 18)]
        self.steps = {}  # Seconds between the due instants of a job.

    def shell(self, text, **more):
        return {"executor": "shell",
                "executor_config": {"command": BEGIN + text, "shell": "true", "env": f"LIFE={self.directory}", **more}}

    def request(self, path, method):
        return {"executor": "http",
                "executor_config": {"method": method, "url": f"http://127.0.0.1:{self.answers}/{path}"}}

    def define(self, server):
        def job(name, **members):
            server.set_job(name, **{"tags": {"kind": "worker:1"}, "keep_executions": 10000,
                                    "missed_runs": {"policy": "all", "window": "10m"}, **members})

        def every(seconds, name, **members):
            self.steps[name] = seconds
            job(name, schedule=EVERY_SECOND if seconds == 1 else f"*/{seconds} * * * * *", **members)

        forwarded = {"forward": "true"}
        every(1, "flaky", notify_on=["failure"], metadata={"notify_webhook": f"http://127.0.0.1:{self.hook}/"},
              processors={"log": forwarded, "files": {"log_dir": f"{self.directory}/flaky", **forwarded},
                          **{name: {"address": f"tcp://127.0.0.1:{port}", **forwarded}
                             for name, port in self.sinks.items()}},
              **retried("flaky", delay="300ms", jitter=0.5),
              **self.shell("case $DKRON_SCHEDULED_AT in *0Z) exit 76;; *5Z) exit 75;; esac; "
                           "test $DKRON_ATTEMPT -gt 1 || exit 75"))
        every(3, "moves", retry_node="other", **retried("moves", delay="1s"),
              processors={"files": {"log_dir": f"{self.directory}/moves"}},
              **self.shell("test $DKRON_ATTEMPT -gt 1 || exit 75"))
        talk = "for i in 0 1 2 3; do echo line $i; sleep 0.4; done"
        every(1, "alone", concurrency="forbid", **self.shell(talk))
        every(1, "queued", concurrency="queue", **self.shell("sleep 1.4"))
        # It must outlast every outage, and a sanitizer makes a restart take half a minute.
        every(2, "replaced", concurrency="replace", **self.shell(f"sleep {300 if IS_SANITIZED else 30}"))
        job("top")  # It gets its schedule last: a pipeline run has only the steps that exist at its start.
        for name, members in {"then": {}, "repair": {"on_parent": "failure"}, "always": {"on_parent": "always"},
                              "left": {}, "right": {}}.items():
            job(name, schedule="", parent_job="top", **members, **self.shell("true"))
        job("merge", schedule="", parents=["left", "right"], **self.shell("true"))
        every(3, "top", **self.shell("case $DKRON_SCHEDULED_AT in *0Z|*6Z) exit 1;; esac"))
        every(4, "limited", max_run_time=f"{LIMIT_S}s", **retried("limited"), **self.shell("sleep 1000"))
        every(6, "stubborn", **retried("stubborn", delay="200ms"),
              **self.shell("""trap '' TERM; while :; do echo >> "$mark.alive"; sleep 0.2; done""",
                           timeout=f"{TIMEOUT_S}s", kill_grace=f"{GRACE_S}s"))
        every(1, "closes", not_on=["closed"], **self.shell("true"))
        every(1, "window", starts_at=self.window[0].isoformat(), expires_at=self.window[1].isoformat(),
              **self.shell("true"))
        every(5, "jittery", jitter="3s", **self.shell("true"))
        every(1, "anywhere", **{"tags": {"role": "dkron:1"}, **self.shell("true")})
        every(2, "fetched", **self.request("fetched", "GET"))
        job("asked", **self.request("asked", "POST"))
        job("given", inputs={"KEY": {"required": True}}, **self.shell("true"))
        job("long", **retried("long", delay="200ms"), **self.shell("sleep 1000"))

    def marks(self, name):
        """Of each process of a job by run and attempt."""
        found = {}
        for file in sorted((self.directory / "marks").glob(f"{name}.*")):
            _, group, attempt, *what = file.name.split(".")
            run = (group, int(attempt))
            if what:
                found[run].end = max(found[run].end or 0, file.stat().st_mtime)
            else:
                found[run] = Mark(file)
        return found

    def processes(self):
        """Those of its jobs, and all that these have started."""
        wanted = f"LIFE={self.directory}".encode()
        found = []
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                variables = pathlib.Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
            except OSError:
                continue  # It has ended.
            if wanted in variables:
                found.append(int(pid))
        return found
