"""Reads a server's stored state through the API, and compares it with what an earlier release returned."""

import io
import json
import pathlib
import tarfile

from harness import eventually

FIXTURES = pathlib.Path(__file__).resolve().parent / "fixtures"
NODE_NAME = "server1"
# Jobs whose run was open when the fixture's server was killed.
EXITED_JOB = "exited-while-down"
LOST_JOB = "lost-while-down"
# Jobs that run as soon as the data is opened, so their state is not recorded.
WAITING_JOB = "waiting-for-slot"
EXITED_CHILD = "child-of-exited"
OPENED_AT = "<when the data was opened>"


def pack(path, *directories):
    def anonymous(member):
        member.uid, member.gid, member.uname, member.gname = 0, 0, "", ""
        return member
    with tarfile.open(path, "w:gz") as archive:
        for directory in directories:
            archive.add(directory, directory.name, filter=anonymous)


def extract(path, directory):
    with tarfile.open(path) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)  # Not in Python 3.11.2.
        archive.extractall(directory)


def unpack(fixture, directory):
    """Extracts the fixture's data directory to `directory`/data and returns that path."""
    extract(fixture / "data.tar.gz", directory)
    return pathlib.Path(directory) / "data"


def load(path):
    return json.loads(path.read_text())


def save(path, value):
    path.write_text(json.dumps(value, indent=1, ensure_ascii=False) + "\n")


def read_state(server):
    """Every job with its executions, ledger and history, every calendar and every recovery."""
    jobs = {}
    for job in server.get("/v1/jobs"):
        name = job["name"]
        if name in (WAITING_JOB, EXITED_CHILD):
            continue
        jobs[name] = {"job": job, "executions": server.executions(name), "ledger": server.ledger(name),
                      "history": server.get(f"/v1/jobs/{name}/history")}
    return {"jobs": jobs, "calendars": server.get("/v1/calendars"), "recoveries": server.get("/v1/recoveries")}


def read_subjects(server):
    """What releases since 1.0.0 also store, and keep in a snapshot archive."""
    return {"tokens": server.get("/v1/acl/tokens"), "secrets": server.get("/v1/secrets"),
            "policies": [policy for policy in server.get("/v1/acl/policies") if not policy.get("Builtin")],
            "backfills": [server.get(f"/v1/jobs/backfill-{name}/backfill") for name in ("completed", "canceled")]}


def without(fields, value):
    return {key: item for key, item in value.items() if key not in fields}


def read_pipeline_runs(server, job):
    """Leaves out wording that is free to change."""
    path = f"/v1/jobs/{job}/pipeline-runs"
    runs = [server.get(f"{path}/{listed['id']}") for listed in server.get(path)]
    return [{**run, "steps": [without({"text"}, step) for step in run["steps"]]} for run in runs]


def read_pools_and_pipelines(server):
    """What releases since 1.1.0 also store. It leaves out the usage of pools."""
    return {"pools": [without({"running", "waiting"}, pool) for pool in server.get("/v1/pools")],
            "pipelines": {job: read_pipeline_runs(server, job) for job in ("extract", "backfill-pipeline")},
            "backfill": server.get("/v1/jobs/backfill-pipeline/backfill")}


def read_settled_state(server):
    """The state once the open runs have ended. A lost run ends when the data is opened, so that time is masked."""
    for name in (EXITED_JOB, LOST_JOB):
        server.wait_finished(name)
    state = read_state(server)
    for entry in state["jobs"].values():
        for execution in entry["executions"]:
            if execution.get("lost"):
                execution["finished_at"] = entry["job"]["last_error"] = OPENED_AT
    return state


def read_restored_state(server):
    """The settled state after a restore, which renumbers revisions by positions in the new Raft log."""
    state = read_settled_state(server)
    for entry in state["jobs"].values():
        for version in entry["history"]:
            del version["revision"]
    return state


def wait_same_rows(servers):
    """Compares the rows of a snapshot that each server takes of its own store, once it has applied every write so far.
    The leader's own commands can still come between two snapshots, but rows that have diverged never become equal."""
    def read(server):
        server.get("/v1/jobs?consistent=true")
        with tarfile.open(fileobj=io.BytesIO(server.call("GET", "/v1/snapshot?stale=true").body)) as archive:
            return archive.extractfile("state.bin").read()

    eventually(lambda: len(set(map(read, servers))) == 1, "all servers have the same rows")


def differences(expected, actual, path=""):
    """Where `actual` differs from `expected`. A later release may add fields to an object."""
    if isinstance(expected, dict) and isinstance(actual, dict):
        for key, value in expected.items():
            if key in actual:
                yield from differences(value, actual[key], f"{path}/{key}")
            else:
                yield f"{path}/{key} is missing"
    elif isinstance(expected, list) and isinstance(actual, list) and len(expected) == len(actual):
        for index, pair in enumerate(zip(expected, actual)):
            yield from differences(*pair, f"{path}/{index}")
    elif expected != actual or isinstance(expected, bool) != isinstance(actual, bool):
        yield f"{path} is {actual!r}, expected {expected!r}"
