"""What the tests of backups share."""

import json

from harness import eventually, run_dkron
from managed import succeed


def snapshot(*arguments):
    return run_dkron("snapshot", *map(str, arguments))


def back_up(owner, *servers):
    location = owner.directory / "backup"
    for server in servers or [owner]:
        server.arguments += ["--snapshot-continuous", f"--snapshot-dir={location}"]
    return location


def ranges(server):
    return server.get("/v1/cluster/health")["backup"]["ranges"]


def findings(server):
    return {finding["code"] for finding in server.get("/v1/cluster/health")["findings"]}


def wait_uploaded(server):
    server.set_job("marker")
    index = int(server.call("GET", "/v1/jobs/marker").headers["ETag"].strip('"'))
    server.call("DELETE", "/v1/jobs/marker")
    return eventually(lambda: (found := ranges(server)) and found[-1]["last_index"] > index and found, "an upload")


def changes(location, *flags):
    return json.loads(succeed(snapshot("log", location, "--format=json", *flags)))


def build(location, *flags):
    file = location.parent / "built.snapshot"
    succeed(snapshot("build", location, file, *flags))
    return file


def jobs_in(file):
    """Without the job of wait_uploaded(), which does not wait for the upload of its deletion."""
    return {job["name"] for job in json.loads(succeed(snapshot("jobs", file)))} - {"marker"}
