"""The `open-work` directory of a fixture: a server and a witness that were killed with work left, and their backup.

The work must be able to continue at any later date. The scheduler and the pool are therefore paused, which keeps
`max_wait` from ending a wait, and the tests accept a deadline that has passed meanwhile.
"""

import shutil
import time
import unittest

from backups import back_up, ranges, wait_uploaded
from cluster import Cluster
from harness import eventually, soon
from hooks import Hook, wait_queue
from stored_state import extract, pack, read_pipeline_runs, save

SERVER, WITNESS = "server1", "witness"
LONGER_THAN_A_FAILOVER_S = 8
# It holds the path of the backup, which the recording leaves empty.
LOCATION_FILE = "data/backup-location"


class RecordedCluster(Cluster):
    def take_prefix(self):
        """No test reserves this network, so a reopened node that calls a recorded address reaches no other test."""
        return "127.255.0."


def add_nodes(cluster, hook):
    """Returns the server and the witness of a cluster that has no nodes yet."""
    server = cluster.add(SERVER, True, 2, hook.flags)
    witness = cluster.add(WITNESS, True, 2, ["--witness"])
    cluster.joinable = cluster.servers
    back_up(cluster, server)
    return server, witness


def unpack_open_work(folder, cluster):
    for node in cluster.servers:
        extract(folder / f"{node.name}.tar.gz", node.directory)
    backup = shutil.copytree(folder / "backup", cluster.directory / "backup")
    (cluster[SERVER].directory / LOCATION_FILE).write_text(str(backup))
    return backup


def request(server, method, path, body=None):
    response = server.call(method, path, body)
    assert response.status < 300, f"{method} {path}: {response.status} {response.text}"
    return response


def read_outages(server):
    """Oldest first, without the wording of their causes."""
    outages = server.get("/v1/runs?since=2020-01-01T00:00:00Z")["outages"]
    return sorted(({key: outage[key] for key in ("since", "until", "code", "recovered")} for outage in outages),
                  key=lambda outage: outage["since"])


def read_history(server):
    """What a backup holds too."""
    return {"pipelines": {job: read_pipeline_runs(server, job) for job in ("export", "canceled", "marked")},
            "outage": read_outages(server)[0]}


def read_open_work(server):
    """Leaves out what the passing of time changes."""
    def pick(rows, *keys):
        return [{key: row[key] for key in keys} for row in rows]

    return {"deadlines": pick(server.get("/v1/jobs/report/deadlines"), "scheduled_at", "finish_by"),
            "waiting_times": pick(server.ledger("summary"), "scheduled_at", "outcome", "need"),
            "waiting_runs": pick(server.get("/v1/waiting"), "job_name", "reason"),
            "pipeline": pick(read_pipeline_runs(server, "pooled"), "id", "status")}


def add_job(server, name, command="true", **fields):
    server.set_job(name, executor_config={"command": command, "shell": "true"}, **{"notify_on": ["none"], **fields})


def wait_pipeline(server, root, status):
    eventually(lambda: [run["status"] for run in server.get(f"/v1/jobs/{root}/pipeline-runs")] == [status],
               f"the pipeline run of {root} is {status}")


def write_outage(cluster):
    witness = cluster[WITNESS]
    witness.kill()
    killed_at = time.monotonic()
    eventually(lambda: time.monotonic() > killed_at + LONGER_THAN_A_FAILOVER_S, "the outage is long enough")
    witness.start()
    server = cluster.wait_leader()
    eventually(lambda: read_outages(server), "the outage is stored")


def write_pipeline_runs(server):
    add_job(server, "canceled", "exec tail -f /dev/null", max_active_runs=1)
    add_job(server, "left-out", parent_job="canceled")
    add_job(server, "tidy", parent_job="left-out", on_parent="finally")
    server.run("canceled", wait=False)
    eventually(lambda: server.executions("canceled"), "the root runs")
    request(server, "POST", "/v1/jobs/canceled/pipeline-runs/latest/cancel", {})
    wait_pipeline(server, "canceled", "cancelled")
    server.wait_finished("tidy")

    add_job(server, "marked", "false")
    add_job(server, "after-mark", parent_job="marked")
    server.run("marked")
    request(server, "POST", "/v1/jobs/marked/pipeline-runs/latest/mark", {"reason": "done manually"})
    server.wait_finished("after-mark")

    request(server, "PUT", "/v1/pools/database", {"max_running": 1})
    request(server, "POST", "/v1/pools/database/pause", {})
    add_job(server, "pooled", 'echo rows=7 >> "$DKRON_OUTPUT"')
    add_job(server, "in-pool", parent_job="pooled", pool="database")
    add_job(server, "after-pool", "echo $DKRON_VALUE_rows", parent_job="in-pool")
    server.run("pooled")
    eventually(lambda: server.get("/v1/waiting"), "the step waits for its pool")


def write_deadline_and_need(server):
    """The job export fails until the file export.allowed exists."""
    add_job(server, "export")
    add_job(server, "report", schedule="", parent_job="export", finish_by="31d",
            notify_on=["deadline_at_risk", "deadline_missed"])
    add_job(server, "export", "test -e export.allowed", schedule=soon(2))
    server.wait_finished("export")
    add_job(server, "summary", "echo $DKRON_SCHEDULED_AT", schedule=soon(2), needs=[{"job": "export", "within": "1h"}])
    eventually(lambda: [row["outcome"] for row in server.ledger("summary")] == ["waiting"], "the time waits")
    request(server, "POST", "/v1/scheduler/pause")


def write_alerts(server, hook):
    """Returns the alerts that the receiver has refused: the warning of the deadline, and a failure."""
    add_job(server, "alerting", "echo no such table; exit 3", notify_on=["failure"])
    server.run("alerting")
    wait_queue(server, pending=2)

    def refused():
        request(server, "POST", "/v1/notifications/retry", {"all": True})
        alerts = {received.id: received.message for received in hook.requests[:]}
        return len(alerts) == 2 and alerts
    return eventually(refused, "both alerts were tried")


def record_open_work(folder):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    cleanups, cluster = unittest.TestCase(), RecordedCluster(servers=0)
    cleanups.addCleanup(cluster.close)
    try:
        hook = Hook(cleanups, 503)
        server, _ = add_nodes(cluster, hook)
        cluster.start()
        eventually(lambda: ranges(server), "a base")
        write_outage(cluster)
        write_pipeline_runs(server)
        write_deadline_and_need(server)
        alerts = write_alerts(server, hook)
        (uploaded,) = wait_uploaded(server)
        save(folder / "state.json", {"history": read_history(server), "open": read_open_work(server),
                                     "alerts": alerts, "first_backup_index": uploaded["first_index"]})
        for node in cluster.servers:
            node.kill()
        (server.directory / LOCATION_FILE).write_text("")
        for node in cluster.servers:
            pack(folder / f"{node.name}.tar.gz", node.directory / "data")
        shutil.copytree(cluster.directory / "backup", folder / "backup")
    finally:
        cleanups.doCleanups()
