"""Where our gRPC side differs from the original's on purpose, each with its reason.

The steps of an entry are named by its name, their number and the method.
"""

from golden import Difference

ANYTHING = "anything"  # As the fields of an answer that the recording does not have.


def steps(file, *names):
    """Matches the steps whose names start with one of these."""
    return lambda e: e["file"] == file and any(e["name"].startswith(name) for name in names)


def fails(message, code="Unknown"):
    return lambda e: e.update(code=code, message=message, fields=[])


def works(e):
    e.update(code="OK", message="", fields=ANYTHING)


def with_index(e):
    e["fields"][0].append("index: <n>")


def lives(e):
    e["alive"] = True


def has_ended(e):
    e["alive"] = False


def is_stored(e):
    return e["name"].endswith(" SetJob") and e.get("code") == "OK" and "_swallowed" not in e["name"] and \
        "setjob.bad_" not in e["name"]


DIFFERENCES = [
    Difference("SetJob answers with the job as it is stored now (spec grpc 5)", is_stored, works),
    Difference("ToggleJob works, and answers with the job (grpc 5)", steps("job", "togglejob 2"), works),
    Difference("errors of the state are returned (grpc 5): a job that is not there",
               steps("job", "togglejob 3", "togglejob 4"), fails("not found")),
    Difference("errors of the state are returned (grpc 5): a start without its job", steps("done", "setexecution"),
               fails("not found")),
    Difference("errors of the state are returned (grpc 5): the policy", steps("job", "setjob.bad_concurrency 1"),
               fails('invalid concurrency policy value, use "allow" or "forbid"')),
    Difference("errors of the state are returned (grpc 5): the name", steps("job", "setjob.illegal_name_swallowed 1"),
               fails("name contains illegal character 'B'")),
    Difference("a zone that does not exist is told in the same words for every schedule (grpc 5)",
               steps("job", "setjob.bad_timezone 1", "setjob.bad_timezone_cron 1"), fails("unknown time zone Mars/X")),
    Difference("a child has no next run, instead of one in 1970 (rest-api 5.1)", steps("job", "setjob.parent_and_child 5"),
               works),
    Difference("disabled jobs can be run by hand (rest-api 4.5)", steps("run", "runjob.disabled 2"), works),
    Difference("disabled jobs can be run by hand (rest-api 4.5): it was toggled before", steps("job", "togglejob 5"), works),
    Difference("results of runs that nobody ordered are recorded and decide nothing (engine 5.6)",
               steps("done", "executiondone.ephemeral_deleted 2", "executiondone.failed_retry 2"),
               lambda e: e.update(fields=[['from: "node1"', 'payload: "saved"']])),
    Difference("results of runs that nobody ordered delete no job (engine 5.6)",
               steps("done", "executiondone.ephemeral_deleted 3"), works),
    Difference("the executor that is missing is named", steps("agentrun", "agentrun.unknown_executor"),
               lambda e: e["fields"][0].append(e["fields"][0].pop(e["fields"][0].index(
                   'execution.output: "grpc_agent: Specified executor is not present"'))[:-1] + r': nonsense\n"')),
    Difference("the index of the configuration is told", lambda e: e["name"].endswith(" RaftGetConfiguration") and
               e["file"] in ("raft", "follower") and "leave" not in e["name"], with_index),
    # Servers that do not lead.
    Difference("a server passes on what only the leader can do (grpc 6)",
               steps("follower", "follower.writes 1", "follower.writes 2"), works),
    Difference("a server passes on what only the leader can do (grpc 6): the job was deleted just now",
               steps("follower", "follower.writes 3"), fails("agent: Run error retrieving job: x from store: not found")),
    Difference("a server passes on what only the leader can do (grpc 6): its executions are gone, too",
               steps("follower", "follower.writes 5"),
               fails("grpc: Error wrong response from apply in DeleteExecutions: not found")),
    Difference("a server passes on what only the leader can do (grpc 6): nothing is there",
               steps("follower", "follower.writes 6", "follower.executiondone_unknown_job 1"), fails("not found")),
    Difference("a server passes on what only the leader can do (grpc 6): nobody has that name here",
               steps("follower", "follower.writes 7"), fails('id "node3" was not found in the Raft configuration')),
    Difference("who leaves gives up its vote (recovery 2)", steps("follower", "follower.leave 3"), works),
    Difference("without a leader the reason is told at once (grpc 3)",
               lambda e: e["file"] == "no_leader" and e.get("code", "OK") != "OK" and "GetJob" not in e["name"] and
               "SetExecution" not in e["name"], fails("no leader: <why>", "Unavailable")),
    Difference("the last voter cannot be removed, in our own words (recovery 2)", steps("raft", "removepeer.only_voter 1"),
               fails("server node1 is alive and would be added again. Run `dkron leave` on it, or stop it and "
                     "wait a few seconds until it is marked as failed")),
    # The end of a process.
    Difference("the process ends when it has left (cli 10.1)", steps("leave", "leave.single end"), has_ended),
    Difference("the process ends when it has left (cli 10.1): nobody answers",
               steps("leave", *(f"leave.single {n} " for n in (4, 5, 6, 7, 8))), fails("<why>", "Unavailable")),
    Difference("a request with missing parts ends no server (grpc 6)", lambda e: e["file"] == "malformed" and "alive" in e,
               lives),
    Difference("a request with missing parts is refused (grpc 6)",
               lambda e: e["file"] == "malformed" and "alive" not in e and "tz_only" not in e["name"],
               fails("the <part> is missing", "InvalidArgument")),
    Difference("a schedule that is only a zone is refused (engine 4.6)", steps("malformed", "setjob_tz_only 1"),
               fails("expected schedule after time zone")),
    # Agents, and the older services.
    Difference("an agent can be told to leave (cli 10.1)", steps("client_agent", "agent.methods 1"), works),
    Difference("an agent says what it is", steps("client_agent", *(f"agent.methods {n} " for n in (2, 3, 4))),
               fails("this node is not a server; send the request to a server", "Unimplemented")),
    Difference("the older services are served, too (decision 5)", steps("unimplemented", "types.Dkron/GetJob"),
               fails("not found")),
    Difference("the older services are served, too (decision 5): runs", steps("unimplemented", "types.Agent/AgentRun"),
               fails("the job is missing", "InvalidArgument")),
    Difference("server reflection is served", steps("unimplemented", "grpc.reflection.v1.ServerReflection/"), works),
]
