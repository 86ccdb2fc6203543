"""Writes a data directory and a snapshot archive with the program in DKRON_BINARY, and records what it reads back.

Run it through `tests/upgrade/record`, which hides the host name and the boot ID of the machine. The fixture must give
the same answers at any later date, so every job is manual, disabled, or scheduled for the year 2200.
"""

import json
import pathlib
import shutil
import sys
import tempfile

from harness import Server, eventually, remove_with_jobs, run_dkron
from killed_fixture import record_killed
from managed_fixture import record_managed
from open_work_fixture import record_open_work
from owed_work_fixture import record_owed_work
from secured_server import LOGIN, REPORT_RULES, THREE_DAYS, SecuredServer, bearer
from stored_state import (EXITED_CHILD, EXITED_JOB, LOST_JOB, NODE_NAME, WAITING_JOB, differences, pack,
                          read_pools_and_pipelines, read_restored_state, read_settled_state, read_state, read_subjects,
                          save, unpack)

EVERY_FIELD = {
    "displayname": "Résumé ✓", "schedule": "0 30 2 * * *", "timezone": "Europe/Berlin",
    "starts_at": "2200-01-01T00:00:00Z", "expires_at": "2201-01-01T00:00:00Z", "owner": "Operations",
    "owner_email": "ops@example.com", "tags": {"role": "dkron:1"}, "metadata": {"team": "data"}, "retries": 3,
    "retry": {"delay": "10s", "factor": 2, "max_delay": "5m", "jitter": 0.25}, "retry_on": ["timeout", "1-9"],
    "retry_node": "other", "concurrency": "queue", "concurrency_key": "warehouse", "concurrency_scope": "node",
    "processors": {"log": {"forward": "true"}}, "missed_runs": {"policy": "all", "window": "2h"},
    "keep_executions": 7, "max_run_time": "1h", "jitter": "30s", "notify_on": ["late", "too_long", "too_short"],
    "late_after": "1m", "too_long_after": "30m", "not_on": ["holidays"], "ephemeral": True,
    "inputs": {"MODE": {"default": "full", "options": ["full", "quick"]}},
    "secrets": {"env": {"PASSWORD": "db/password"}}, "disable_after_failures": 3, "wait_for_node": "30m",
    "pool": "reports", "priority": 7, "placement": "sticky", "prefer_tags": {"zone": "a"}, "outputs": {"id": "/id"},
    "notify_after_failures": 2, "too_short_under": "2s", "description": "Loads the **warehouse**.",
    "finish_by": "06:00", "needs": [{"job": "fetch", "within": "12h", "max_wait": "30m"}], "max_wait": "2h",
    "max_active_runs": 2, "must_succeed": "each", "on_closed": "next", "on_no_node": "wait", "notify": ["ops"],
}


def shell(command):
    return {"command": command, "shell": "true"}


def request(server, method, path, body=None, status=200):
    answer = server.call(method, path, body)
    assert answer.status == status, f"{method} {path}: {answer.status} {answer.text}"
    return answer


def start(directory):
    return SecuredServer(directory, NODE_NAME).start().wait_version()


def wait_idle(server):
    eventually(lambda: not server.get("/v1/busy"), "all runs end")


def tick(server, name, outcomes, **fields):
    """Runs a job every second until its ledger has all of `outcomes`, and disables it."""
    server.set_job(name, schedule="@every 1s", **fields)
    eventually(lambda: len(rows := server.ledger(name)) > 2 and outcomes <= {r["outcome"] for r in rows},
               f"ledger rows of {name}")
    request(server, "POST", f"/v1/jobs/{name}/toggle")


def backfill(server, name, **fields):
    server.set_job(name, "printenv DKRON_SCHEDULED_AT", schedule="@daily", timezone="UTC", disabled=True, **fields)
    request(server, "POST", f"/v1/jobs/{name}/backfill", THREE_DAYS, 202)


def write_subjects_before_recovery(server):
    """Returns the tokens by name."""
    tokens = {"management": request(server, "POST", "/v1/acl/bootstrap").json}
    for name in ("reports", "obsolete"):
        request(server, "POST", "/v1/acl/policies", {"Name": name, "Rules": REPORT_RULES})
    tokens["revoked"] = request(server, "POST", "/v1/acl/tokens", {"name": "revoked", "policies": ["reports"]}).json
    for name in ("db/password", "obsolete"):
        request(server, "PUT", f"/v1/secrets/{name}", "correct horse")
    backfill(server, "backfill-completed")
    server.wait_backfill("backfill-completed")
    return tokens


def write_subjects_after_recovery(server, tokens):
    reader = {"name": "reader", "policies": ["reports"], "expire_time": "2100-01-01T00:00:00Z"}
    tokens["reader"] = request(server, "POST", "/v1/acl/tokens", reader).json
    for path in (f"acl/tokens/{tokens['revoked']['accessor']}", "acl/policies/obsolete", "secrets/obsolete"):
        request(server, "DELETE", f"/v1/{path}")
    request(server, "PUT", "/v1/secrets/api-key", "battery staple")
    server.set_job("report", executor_config=shell('test "$PASSWORD $KEY" = "correct horse battery staple"'),
                   secrets={"env": {"PASSWORD": "db/password", "KEY": "api-key"}})
    assert server.call("DELETE", "/v1/jobs/report", headers=bearer(tokens["reader"]["secret"])).status == 403
    for name in ("backfill-canceled", "backfill-waiting"):
        backfill(server, name, tags={"kind": "backfill"})
    request(server, "DELETE", "/v1/jobs/backfill-canceled/backfill")


def write_pools_and_pipelines_before_recovery(server):
    request(server, "PUT", "/v1/pools/reports", {"max_running": 4, "max_starts_per_second": 50, "max_wait": "2h"})
    request(server, "PUT", "/v1/pools/obsolete", {})
    server.set_job("extract", executor_config=shell('echo rows=1200 >> "$DKRON_OUTPUT"'), pool="reports")
    server.set_job("transform", executor_config=shell("""echo '{"file": "orders.csv"}'"""), parent_job="extract",
                   outputs={"file": "/file"})
    server.set_job("load", executor_config=shell('test -e load.allowed && echo "$DKRON_VALUE_rows $DKRON_VALUE_file"'),
                   parents=["extract", "transform"])
    server.set_job("publish", parent_job="load")
    server.run("extract")
    server.wait_finished("load")
    server.set_job("held", schedule="0 0 0 * * *", starts_at="2200-01-01T00:00:00Z", timezone="UTC")
    request(server, "PUT", "/v1/jobs/held/hold", {"reason": "database migration"})


def write_pools_and_pipelines_after_recovery(server):
    request(server, "DELETE", "/v1/pools/obsolete")
    request(server, "PUT", "/v1/pools/single", {"max_running": 1})
    request(server, "PUT", "/v1/pools/paused", {"max_running": 1})
    request(server, "POST", "/v1/pools/paused/pause", {})
    request(server, "POST", "/v1/jobs/extract/pipeline-runs/latest/resume", {}, 202)
    server.wait_finished("load", 2)
    server.set_job("backfill-pipeline", schedule="@daily", timezone="UTC", disabled=True, pool="reports")
    server.set_job("backfill-step", "printenv DKRON_SCHEDULED_AT", parent_job="backfill-pipeline")
    request(server, "POST", "/v1/jobs/backfill-pipeline/backfill", {**THREE_DAYS, "include_dependents": True}, 202)
    server.wait_backfill("backfill-pipeline")
    request(server, "POST", "/v1/jobs/held/backfill", THREE_DAYS, 202)


def write_before_recovery(server):
    """What ends up in the Raft snapshot."""
    request(server, "PUT", "/v1/calendars/holidays", {"dates": ["2200-01-01", "2200-12-24..2200-12-26"]})
    request(server, "PUT", "/v1/calendars/obsolete", {"dates": ["2030-05-01"]})
    server.set_job("fetch", executor="http", executor_config={"method": "GET", "url": "https://example.com/"})
    server.set_job("every-field", **EVERY_FIELD)
    server.set_job("unauthorized", executor="http",
                   executor_config={"method": "GET", "url": server.address + "/v1/jobs", "expectCode": "200"})
    server.run("unauthorized")
    server.set_job("obsolete")
    server.set_job("parent", "echo first version")
    server.set_job("child", "echo child", parent_job="parent")
    server.run("parent")
    server.wait_finished("child")
    server.set_job("failing", executor_config=shell("echo 'no luck: äöü'; exit 3"), retries=1)
    server.run("failing")
    server.wait_finished("failing", 2)
    tick(server, "overlapping", {"launched", "skipped"}, command="sleep 1.5", concurrency="forbid")
    wait_idle(server)


def write_after_recovery(server):
    """What only the log tail holds, because the server is killed before its store is flushed."""
    request(server, "PUT", "/v1/calendars/closing", {"dates": ["2200-06-30"]})
    request(server, "DELETE", "/v1/calendars/obsolete")
    request(server, "DELETE", "/v1/jobs/obsolete")
    server.set_job("parent", "echo second version")
    server.run("parent")
    server.wait_finished("child", 2)
    server.set_job("with-inputs", executor_config=shell("echo $TABLE"), inputs={"TABLE": {"required": True}})
    request(server, "POST", "/v1/jobs/with-inputs/run?wait=true", {"env": {"TABLE": "users"}})
    server.set_job("once", schedule="@at 2200-01-01T00:00:00Z", delete_after="1h")
    server.set_job("twice", schedule="", schedules=["@at 2200-01-01T00:00:00Z", "@at 2200-07-01T00:00:00Z"])
    tick(server, "ticking", {"launched"}, command="echo tick")
    wait_idle(server)
    for name, pool in ((EXITED_JOB, "single"), (LOST_JOB, "")):
        wait = f'touch {name}.started; until [ -e {name}.end ]; do sleep 0.1; done; echo word=kept >> "$DKRON_OUTPUT"'
        server.set_job(name, executor_config=shell(f"echo before the crash; {wait}; echo after the crash"), pool=pool)
    server.set_job(EXITED_CHILD, "printenv DKRON_VALUE_word", parent_job=EXITED_JOB)
    for name in (EXITED_JOB, LOST_JOB):
        server.run(name, wait=False)
        eventually(lambda: (server.directory / f"{name}.started").exists() and server.executions(name),
                   f"{name} starts")
    server.set_job(WAITING_JOB, "echo got a slot", pool="single")
    server.run(WAITING_JOB, wait=False)
    eventually(lambda: server.get("/v1/waiting"), f"{WAITING_JOB} waits")


def recover(server):
    assert server.stop() == 0
    data = server.directory / "data"
    (data / "raft/peers.json").write_text(json.dumps([{"id": NODE_NAME, "address": "127.0.0.1:6868"}]))
    server.start()
    for backup in data.glob("recovery.backup-*"):
        shutil.rmtree(backup)


def crash(server):
    """Kills the server, then lets one of the open runs exit."""
    spool = server.directory / "data/runs/spool"
    server.kill()
    eventually(lambda: len(list(spool.glob("*.exit"))) == 2, "the reaper records both processes")
    (server.directory / f"{EXITED_JOB}.end").touch()
    # The first field of the file, the time of the exit, is absent until the process has exited.
    eventually(lambda: any(f.read_bytes().startswith(b"\x08") for f in spool.glob("*.exit")), "the exit is recorded")


def dkron(*arguments):
    result = run_dkron(*arguments, environment=LOGIN)
    assert result.returncode == 0, result.stderr


def record(directory, read, path):
    server = start(directory)
    state = read(server)
    server.close()
    save(path, state)
    return state


def make(fixture, scratch):
    written, reopened, restored = (scratch / name for name in ("written", "reopened", "restored"))
    written.mkdir()
    server = start(written)
    tokens = write_subjects_before_recovery(server)
    write_pools_and_pipelines_before_recovery(server)
    write_before_recovery(server)
    recover(server)
    write_subjects_after_recovery(server, tokens)
    write_pools_and_pipelines_after_recovery(server)
    write_after_recovery(server)
    dkron("snapshot", "save", fixture / "archive.snapshot", "--api-addr", server.address)
    save(fixture / "tokens.json", {name: token["secret"] for name, token in tokens.items()})
    save(fixture / "subjects.json", read_subjects(server))
    save(fixture / "pools-and-pipelines.json", read_pools_and_pipelines(server))
    save(fixture / "audit.json", server.get("/v1/audit?limit=1000"))
    before_crash = read_state(server)
    crash(server)
    pack(fixture / "data.tar.gz", written / "data")
    remove_with_jobs(written)  # Otherwise the reopened server reattaches to the process that is still running.

    unpack(fixture, reopened)
    state = record(reopened, read_settled_state, fixture / "data.json")
    for name in (EXITED_JOB, LOST_JOB):
        del before_crash["jobs"][name]
    assert not list(differences(before_crash, state)), "the crash has changed the state"

    dkron("snapshot", "restore", fixture / "archive.snapshot", "--as-new-cluster", "--data-dir", restored / "data",
          "--paused=false", "--node-name", NODE_NAME)
    record(restored, read_restored_state, fixture / "archive.json")
    record_managed(fixture / "managed")
    record_open_work(fixture / "open-work")
    record_owed_work(fixture / "owed-work")
    record_killed(fixture / "killed")


def main():
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="dkron-fixture-"))
    try:
        make(pathlib.Path(sys.argv[1]).resolve(), scratch)
    finally:
        for server in list(Server.launched):
            server.close()
        remove_with_jobs(scratch)


if __name__ == "__main__":
    main()
