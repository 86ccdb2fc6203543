"""The `owed-work` directory of a fixture: a recovered server that was killed with owed work of every kind, marks,
dismissals, destinations, a silence and open incidents. It also has that server's snapshot and continuous backup, and
the two old servers, which have yet to report their runs.

The work must be able to continue at any later date, so the scheduler is paused and no job has a further scheduled time.
"""

import datetime
import shutil
import time
import unittest

from backups import back_up, ranges, wait_uploaded
from fencing import recover, wait_no_leader
from harness import eventually, run_dkron, soon
from hooks import Hook, wait_queue
from managed import succeed
from open_work_fixture import LOCATION_FILE, RecordedCluster, request
from owed_jobs import SCRIPT, stamp
from owed_server import DAILY, day
from secured_server import KEY, OTHER_KEY
from stored_state import extract, pack, read_pipeline_runs, save, without

SURVIVOR, OLD_SERVERS = "server1", ("server2", "server3")
# A destination's address is stored, so the servers reach each test's own receiver as their proxy.
DESTINATION_URL, DESTINATION_KEY = "http://alerts.test/ops", f"whsec_{OTHER_KEY}"
# A leader lists the times of a range as soon as it can. Only a range in a time zone that it lacks stays unlisted.
RARE_ZONE = "Fixture/Rare"
SKIPS = {"missed_runs": {"policy": "skip"}}
FAILING = ("stale", "failed", "failed-step", "poller", "requested", "launched", "stranded", "muted", "counted",
           "unlisted", "marked", "marked-step", "dismissed")


def prepare(server, hook, has_rare_zone=True):
    """Gives a server the secrets key, the time zones and the route to the receiver."""
    zones = server.directory / "zones"
    shutil.rmtree(zones, ignore_errors=True)
    for name in ("UTC", RARE_ZONE) if has_rare_zone else ("UTC",):
        (zones / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy("/usr/share/zoneinfo/UTC", zones / name)
    (server.directory / "secrets.key").write_text(KEY + "\n")
    server.environment.update(DKRON_SECRETS_KEY_FILE="secrets.key", TZDIR=str(zones), NO_PROXY="", no_proxy="",
                              HTTP_PROXY=hook.url.rpartition("/")[0])
    return server


def add_servers(cluster, hook):
    """Returns the survivor of a cluster that has no nodes yet."""
    for name in (SURVIVOR, *OLD_SERVERS):
        prepare(cluster.add(name, True, 3, [f"--tag=node={name}"]), hook)
    cluster.joinable = cluster.servers
    return cluster[SURVIVOR]


def unpack_owed_work(folder, cluster):
    for node in cluster.servers:
        extract(folder / f"{node.name}.tar.gz", node.directory)
    backup = shutil.copytree(folder / "backup", back_up(cluster, cluster[SURVIVOR]))
    (cluster[SURVIVOR].directory / LOCATION_FILE).write_text(str(backup))
    return backup


def read_owed(server, job):
    """Leaves out wording that is free to change."""
    owed = server.get(f"/v1/owed?job={job}")
    return {"entries": [without({"cause", "plan", "plan_text"}, entry) for entry in owed["entries"]],
            "closed": owed["closed"]}


def read_owed_work(server):
    roots = [job["name"] for job in server.get("/v1/jobs") if not job["parent_job"]]
    return {"owed": {job: read_owed(server, job) for job in roots},
            "pipelines": {job: read_pipeline_runs(server, job) for job in ("export", "manual", "repaired")},
            "destinations": [without({"sends", "open_incidents"}, one) for one in server.get("/v1/destinations")]}


def read_incidents(server):
    return {one["key"]: without({"title", "last_message_at"}, one) for one in server.get("/v1/incidents")}


def add_job(server, name, node=SURVIVOR, **fields):
    """As the jobs of owed_jobs.py, but in the node's own directory, so that no path is stored."""
    is_step = "parent_job" in fields
    command = SCRIPT.format(directory=".", name=name, value="$DKRON_VALUE_batch" if is_step else "$at", pause="",
                            pass_on="" if is_step else 'echo "batch=$at" > "${DKRON_OUTPUT:-/dev/null}"')
    server.set_job(name, executor_config={"command": command, "shell": "true"}, tags={"node": node},
                   **{**({} if is_step else {"must_succeed": "each"}), **fields})


def dkron(server, *arguments):
    return succeed(run_dkron(*map(str, arguments), "--api-addr", server.address, stdin=""))


def wait_owed(server, job, times):
    return eventually(lambda: sum(entry["count"] for entry in read_owed(server, job)["entries"]) == times,
                      f"{job} owes {times} times")


def backfill(server, job, days, *flags):
    dkron(server, "job", "backfill", job, "--from", day(0), "--to", day(days - 1), *flags)
    eventually(lambda: server.get(f"/v1/jobs/{job}/backfill")["status"] != "running", f"the backfill of {job} ends")
    wait_owed(server, job, days)


def every_second(count):
    first = int(time.time()) + 3
    return {"schedule": "* * * * * *", "starts_at": stamp(first), "expires_at": stamp(first + count - 1)}


def write_recovery(cluster):
    """The old servers launch one time that the survivor misses. No server launches another."""
    survivor = cluster[SURVIVOR]
    add_job(survivor, "stale", **DAILY)
    backfill(survivor, "stale", 1)
    due = int(time.time()) + 8
    add_job(survivor, "unreported", OLD_SERVERS[0], schedule=f"@at {stamp(due)}", **SKIPS)
    add_job(survivor, "unlaunched", schedule=f"@at {stamp(due + 6)}", **SKIPS)
    survivor.get("/v1/jobs?consistent=true")
    assert survivor.stop() == 0 and time.time() < due, "the survivor may know of the run"
    cluster.wait_leader().wait_finished("unreported")
    for name in OLD_SERVERS:
        cluster[name].kill()
    assert time.time() < due + 6, "the old servers may have launched both times"
    eventually(lambda: time.time() > due + 15, "both times are missed")
    wait_no_leader([survivor.start()])
    succeed(recover(survivor, "--yes"))
    dkron(survivor, "scheduler", "resume")
    for job in ("unreported", "unlaunched"):
        wait_owed(survivor, job, 1)


def write_ranges(server, hook):
    """The times after a failure limit form a range. That of `counted` loses its days, and that of `unlisted` its
    time zone. The restart also turns on the backup, which would have given the recovery the old servers' run."""
    def open_days(first):
        today = datetime.datetime.now(datetime.timezone.utc).date()
        dates = "..".join(str(today + datetime.timedelta(days)) for days in (first, 9))
        request(server, "PUT", "/v1/calendars/days", {"dates": [dates]})

    open_days(0)
    add_job(server, "counted", schedule="* * * * * *", timezone="UTC", only_on=["days"], stop_on_failure=True)
    add_job(server, "unlisted", schedule="* * * * * *", timezone=RARE_ZONE, stop_on_failure=True)
    eventually(lambda: all(server.get(f"/v1/jobs/{job}")["disabled"] for job in ("counted", "unlisted")),
               "the failure limit disables both jobs")
    disabled_at = time.time()
    assert server.stop() == 0
    back_up(server.cluster, server)
    prepare(server, hook, has_rare_zone=False).start()
    eventually(lambda: server.leader() and ranges(server), "a base")
    eventually(lambda: time.time() > disabled_at + 4, "further times pass")
    open_days(5)
    for job in ("counted", "unlisted"):
        add_job(server, job, **DAILY)
    eventually(lambda: "only counted" in dkron(server, "owed", "counted"), "the times are merged")
    assert read_owed(server, "unlisted")["entries"][-1]["count_is_minimum"]


def write_failures(server):
    add_job(server, "failed", schedule=soon(2))
    add_job(server, "muted", schedule=soon(2))
    add_job(server, "poller", **every_second(3), must_succeed="latest")
    add_job(server, "export", **DAILY)
    add_job(server, "failed-step", parent_job="export")
    add_job(server, "send", parent_job="failed-step")
    backfill(server, "export", 2, "--include-dependents")

    add_job(server, "stranded", **DAILY)
    add_job(server, "stranded-step", parent_job="stranded")
    backfill(server, "stranded", 1, "--include-dependents")
    (server.directory / "stranded.fail").unlink()
    dkron(server, "job", "backfill", "stranded", "--from", day(0), "--to", day(0), "--wait")
    for job, times in (("failed", 1), ("muted", 1), ("poller", 3), ("stranded", 1)):
        wait_owed(server, job, times)


def write_unstarted_work(server):
    add_job(server, "held", **every_second(3))
    dkron(server, "job", "hold", "held", "--reason=maintenance")
    (server.directory / "canceled.hang").touch()
    add_job(server, "canceled", schedule=soon(2))
    eventually(lambda: not (server.directory / "canceled.hang").exists(), "the run hangs")
    dkron(server, "job", "cancel", "canceled")
    add_job(server, "manual")
    add_job(server, "held-step", parent_job="manual")
    dkron(server, "job", "hold", "held-step", "--reason=maintenance")
    server.run("manual")
    eventually(lambda: time.time() > datetime.datetime.fromisoformat(
        server.get("/v1/jobs/held")["expires_at"]).timestamp() + 1, "the held times have passed")
    for job in ("held", "held-step"):
        dkron(server, "job", "release", job, "--resume=false")
    for job, times in (("held", 3), ("canceled", 1), ("manual", 1)):
        wait_owed(server, job, times)


def write_closures(server):
    for job in ("marked", "dismissed", "repaired"):
        add_job(server, job, **DAILY)
    add_job(server, "marked-step", parent_job="repaired")
    add_job(server, "after-mark", parent_job="marked-step")
    backfill(server, "marked", 1)
    backfill(server, "dismissed", 2)
    backfill(server, "repaired", 1, "--include-dependents")
    for job in ("marked", "marked-step"):
        dkron(server, "owed", "mark", job, "--reason=done manually")
    dkron(server, "owed", "dismiss", "dismissed", "--until", day(0), "--reason=a holiday")
    for job, times in (("marked", 0), ("dismissed", 1), ("repaired", 0)):
        wait_owed(server, job, times)


def write_destinations(server):
    request(server, "POST", "/v1/silences", {"jobs": ["muted"], "duration": "720h", "reason": "database upgrade"})
    request(server, "PUT", "/v1/destinations/ops", {"url": DESTINATION_URL, "key": DESTINATION_KEY, "events": ["owed"],
                                                    "jobs": ["failed", "export", "muted"]})
    request(server, "PUT", "/v1/destinations/pager", {"format": "pagerduty", "key": "0" * 32, "disabled": True,
                                                      "min_severity": "critical"})
    request(server, "PUT", "/v1/destinations/chat", {"format": "slack", "url": DESTINATION_URL, "jobs": ["billing-*"],
                                                     "remind_after": "24h"})


def write_requests(server):
    """One request has launched a run, which waits for its pool. The other waits for the scheduler."""
    request(server, "PUT", "/v1/pools/database", {"max_running": 1})
    for job in ("launched", "requested"):
        add_job(server, job, **DAILY, pool="database")
        backfill(server, job, 2)
    request(server, "POST", "/v1/pools/database/pause", {})
    dkron(server, "owed", "finish", "launched")
    eventually(lambda: server.get("/v1/waiting"), "the run waits for its pool")
    dkron(server, "scheduler", "pause")
    dkron(server, "owed", "finish", "requested")


def record_owed_work(folder):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    cleanups, cluster = unittest.TestCase(), RecordedCluster(servers=0)
    cleanups.addCleanup(cluster.close)
    try:
        hook = Hook(cleanups)
        server = add_servers(cluster, hook)
        for job in FAILING:
            (server.directory / f"{job}.fail").touch()
        cluster.start()
        write_recovery(cluster)
        write_ranges(server, hook)
        for write in (write_destinations, write_failures, write_unstarted_work, write_closures, write_requests):
            write(server)
        eventually(lambda: len(read_incidents(server)) >= 2 and len(hook.accepted()) == 2, "two incidents are sent")
        wait_queue(server)
        wait_uploaded(server)
        dkron(server, "snapshot", "save", folder / "archive.snapshot")
        save(folder / "state.json", {"work": read_owed_work(server), "incidents": read_incidents(server),
                                     "silences": server.get("/v1/silences"), "messages": hook.accepted()})
        server.kill()
        (server.directory / LOCATION_FILE).write_text("")
        for node in cluster.servers:
            pack(folder / f"{node.name}.tar.gz", node.directory / "data")
        shutil.copytree(cluster.directory / "backup", folder / "backup")
    finally:
        cleanups.doCleanups()
