"""The `killed` directory of a fixture: three servers that were killed with three different applied indexes.

    flushed      has flushed its store, and lacks the latest committed entries
    tail         has every committed entry, and has flushed none
    uncommitted  has flushed the first part. It was the leader, and has entries that reached no other server

It uses only what every release has. To add the directory to a fixture: killed_fixture.py DIRECTORY.
"""

import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import shutil
import sys

from harness import eventually, run_dkron, soon
from managed import succeed
from open_work_fixture import RecordedCluster, request
from stored_state import extract, pack, save

FLUSHED, TAIL, UNCOMMITTED = SERVERS = ("flushed", "tail", "uncommitted")
PIPELINE = ("extract", "transform", "load")
RUNS_PER_ROUND = 10
# The first run ends while its server is cut off, so only the uncommitted tail and that server's journal know it.
LAST_PARENT, LAST_CHILD = "last-parent", "last-child"
UNACKNOWLEDGED_JOB = "unacknowledged"
WORKER = "--tag=kind=worker"


def add_servers(cluster):
    for name in SERVERS:
        cluster.add(name, True, len(SERVERS), [f"--tag=node={name}"])
    cluster.joinable = cluster.servers
    return cluster.servers


def unpack_killed(folder, cluster):
    for server in add_servers(cluster):
        extract(folder / f"{server.name}.tar.gz", server.directory)


def inspect(server):
    return json.loads(succeed(run_dkron("recover", "inspect", "--data-dir", server.directory / "data",
                                        "--format=json")))


def read_runs(server):
    """The finished executions of every job."""
    return {job["name"]: sorted([run["started_at"], run["node_name"], run["success"], run.get("output", "")]
                                for run in server.finished(job["name"])) for job in server.get("/v1/jobs")}


def job(name, command="", **fields):
    """Each run adds the job's name to the file `ran` of its node."""
    return {"name": name, "schedule": "@manually", "tags": {"kind": "worker:1"}, "executor": "shell",
            "executor_config": {"command": f"{command}echo {name} | tee -a ran", "shell": "true"}, **fields}


def write_round(leader, number):
    """Runs the pipeline and a timer, and saves and deletes jobs and calendars."""
    request(leader, "POST", "/v1/jobs", job(f"timer-{number}", schedule=soon(2)))
    for run in range(number * RUNS_PER_ROUND, (number + 1) * RUNS_PER_ROUND):
        request(leader, "POST", "/v1/jobs", job(f"written-{run}"))
        request(leader, "PUT", f"/v1/calendars/written-{run}", {"dates": ["2200-01-01"]})
        leader.run(PIPELINE[0])
        leader.wait_finished(PIPELINE[-1], run + 1)
    request(leader, "DELETE", f"/v1/jobs/written-{run}")
    leader.wait_finished(f"timer-{number}")
    for follower in leader.cluster.followers():
        follower.get("/v1/jobs?consistent=true")


def make_leader(cluster, server):
    if cluster.wait_leader() is not server:
        succeed(server.dkron("raft", "transfer-leadership", "--to", server.name))
    eventually(lambda: cluster.wait_leader() is server, f"{server.name} leads")
    return server


def write_uncommitted(leader):
    """The leader has just lost its quorum, and accepts these writes until it notices."""
    (leader.directory / "end").touch()
    with contextlib.suppress(OSError, http.client.HTTPException):
        status = leader.call("POST", "/v1/jobs", job(UNACKNOWLEDGED_JOB)).status
        assert status >= 500, status


def write(cluster):
    flushed, tail, uncommitted = add_servers(cluster)
    for server in (tail, uncommitted):
        server.arguments.append(WORKER)
    cluster.start()
    leader = make_leader(cluster, tail)
    if (response := leader.call("GET", "/v1/cluster/version")).status == 200:  # Release 0.1.0 has no such route.
        eventually(lambda: leader.get("/v1/cluster/version")["cluster_version"] == response.json["max_cluster_version"],
                   "the cluster version rises")
    for name, parent in zip(PIPELINE, ("", *PIPELINE)):
        request(leader, "POST", "/v1/jobs", job(name, parent_job=parent))
    write_round(leader, 0)
    assert uncommitted.stop() == 0
    uncommitted.start()
    cluster.wait_voters(set(SERVERS))
    uncommitted.get("/v1/jobs?consistent=true")
    leader = make_leader(cluster, uncommitted)
    write_round(leader, 1)
    assert flushed.stop() == 0
    write_round(leader, 2)

    wait = "touch started; until [ -e end ]; do sleep 0.02; done; "
    request(leader, "POST", "/v1/jobs", job(LAST_PARENT, wait, tags={"node": UNCOMMITTED}))
    request(leader, "POST", "/v1/jobs", job(LAST_CHILD, parent_job=LAST_PARENT))
    leader.run(LAST_PARENT, wait=False)
    eventually(lambda: (leader.directory / "started").exists() and leader.executions(LAST_PARENT), "the parent runs")
    state = {"runs": read_runs(leader), "calendars": [calendar["name"] for calendar in leader.get("/v1/calendars")]}
    tail.get("/v1/jobs?consistent=true")
    tail.kill()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writing = pool.submit(write_uncommitted, leader)
        eventually(lambda: (ready := leader.ready()) and not ready["leader"], "the leader steps down")
        leader.kill()
        writing.result()
    flushed.start().kill()
    return state


def record_killed(folder):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    with contextlib.closing(RecordedCluster(servers=0)) as cluster:
        save(folder / "state.json", write(cluster))
        for server in cluster.servers:
            pack(folder / f"{server.name}.tar.gz", server.directory / "data")


if __name__ == "__main__":
    record_killed(pathlib.Path(sys.argv[1]))
