"""Where we answer otherwise than Dkron v4.1 on purpose: the one table, a line for each, with its reason.

A line names entries (patterns with `*`, divided by blanks), the request, the place of the difference, what was recorded
and what we say instead; `*` stands for any text. test_golden_rest.py fails for a difference without a line and for a
line, or one of its entries, without a difference.
"""

import collections
import datetime
import functools
import re

from golden_compare import ABSENT

Line = collections.namedtuple("Line", "entries request place recorded ours reason")

VARIES = "varies: "  # Such a line may find nothing.
STORED = "the answer shows the stored job, not an echo of the request"
ADDRESS = "Location is the address of the job"
COMPUTED = "computed members are the server's; only a restore or a create takes counters, status and last times"
ZERO = "no time is always 0001-01-01T00:00:00Z"
NEXT = "next is the next run: after starts_at, in the job's zone, none for disabled and used-up jobs"
TEXT = "an error always says why"
OURS = "a member of ours, behind those of the original or as a further tag"
METHOD = "a known path answers HEAD and OPTIONS, and others with 405"
LEADER = "without leader: 503, and who is missing"
NO_STATE = "a server that has no state yet responds with an error, not with an empty result"
NEUTRAL = "parse errors name the member or the position, not types of Go"
TOLERANT = "what forms and templates send is understood"
PAGE = "an impossible page is an empty one"
SORT = "an unknown field to sort by is an error; every field of a job can be sorted by"
DISABLED = "disabled jobs can be run by hand"
NAMES = "PUT takes the name of the path; another one in the body is an error"
GONE = "the process ends behind a leave"
STRAY = "a defect: reading a stored job invents members, which then keep it from being deleted"
NO_DEFECT = "a defect of the original"
PLUGINS = "executors are parts of the server and cannot exit by themselves"
LIMIT = "limits: 1 MiB for a body, 255 bytes for a name"
RESULT = "the last attempts decide about a run: success behind a retry is success"
ONE_NODE = "a job without tags runs on one node; a restored one keeps running on all"
DROPPED = "a job of which a part would be dropped is refused"
RELATIVE = "redirects are relative, so that they work below the path of a proxy"
RESTORE = "a restore takes JSON, finds parents in the state, rebuilds dependent_jobs and says what is wrong"

JSON, PLAIN = "application/json; charset=utf-8", "text/plain; charset=utf-8"

# When the recorded schedule "0 0 3 1 1 *" is next due.
NEXT_YEAR = (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(hours=3)).year + 1

TABLE = [Line(*line) for line in [
    *[("route.unknown/v1/acl/policies/x", "GET *", place, recorded, ours, "access control is built in")
      for place, recorded, ours in (("status", "404", "409"), ("header Content-Type", "text/plain", PLAIN),
                                    ("header X-Whom", ABSENT, "node1"), ("body", "404 *", "the ACL system is off*"))],
    # What every answer may show.
    ("*", "P* /v1/jobs*", "/processors", "null", "{}", STORED),
    ("*", "POST /v1/jobs", "/next", '"0001-01-01T00:00:00Z"', '"20*"', STORED),
    ("*", "P* /v1/jobs?*", "header Location", "/v1/jobs?*/*", "/v1/jobs/*", ADDRESS),
    ("update.put.creates", "PUT *", "header Location", "/v1/jobs/*/*", "/v1/jobs/*", ADDRESS),
    ("*", "*", "*/next", '"1970-01-01T00:00:00Z"', '"0001-01-01T00:00:00Z"', ZERO),
    ("executions.running.* life.timezone", "*", "/*/finished_at", '"000*:*"', '"0001-01-01T00:00:00Z"', ZERO),
    ("*", "*", "body", "", "*", TEXT),
    ("*", "*", "header Content-Type", ABSENT, PLAIN, TEXT),
    ("validate.nul", "*", "header Content-Type", "application/octet-stream", PLAIN, TEXT),
    ("*", "*", "*/group_id", ABSENT, '"*"', OURS),
    ("*", "*", "*/root_group_id", ABSENT, '"*"', OURS),
    ("*", "*", "*/blocked_by", ABSENT, '"*"', OURS),
    ("*", "*", "*/failed_pipeline_*", ABSENT, '"*"', OURS),
    ("sched.*", "*", "*/scheduled_at", ABSENT, '"*"', OURS),
    ("*", "*", "*/exit_code", ABSENT, "*", OURS),
    ("*", "*", "*/cause", ABSENT, "*", OURS),
    ("http.*", "*", "*/http_status", ABSENT, "*", OURS),
    ("*", "*", "*/timed_out", ABSENT, "true", OURS),
    ("output.*", "*", "*/output_bytes", ABSENT, "*", OURS),
    ("output.*", "*", "*/output_truncated", "false", "true", "a list also tells of outputs of which only the end is stored"),
    ("*", "*", "*ags/cluster_id", ABSENT, '"*"', OURS),
    ("*", "*", "*ags/run_journal", ABSENT, '"*"', OURS),
    ("*", "*", "*ags/dkron:*", ABSENT, '"*"', OURS),
    ("*", "*", "*ags/dkron_cv", ABSENT, '"*"', OURS),
    ("*", "*", "*ags/bootstrap", ABSENT, '"1"', OURS),
    ("three.leader_leaves", "*", "*ags/draining", ABSENT, '"true"', OURS),
    ("three.leader_leaves", "*", "*ags/leaving", ABSENT, '"true"', OURS),
    ("leader.pretty", "*", "/id", ABSENT, '"*"', "the leader is shown as members are"),
    ("leader.pretty", "*", "/statusText", ABSENT, '"alive"', "the leader is shown as members are"),
    ("*", "GET /health*", "header X-Whom", ABSENT, "*", "also health says who answers"),
    ("cors.*", "*", "header Access-Control-Expose-Headers", "*", "*, X-Total-Count, *",
     "requests with credentials need the names"),

    # Jobs.
    ("list.*", "GET /v1/jobs*", "/*/next", '"2027-01-01T03:00:00Z"', f'"{NEXT_YEAR}-01-01T03:00:00Z"',
     VARIES + "a yearly job's recorded time has passed"),
    ("create.empty_maps create.client_dependents create.full update.dependents_old_wins", "POST /v1/jobs", "/*", "*",
     "*", STORED),
    ("create.time.starts_at.2 create.time.starts_at.8", "* /v1/jobs*", "/starts_at", "*", "*", STORED),
    ("create.client_* create.counts_* update.counters_only_up update.status_old_wins"
     " update.dependents_old_wins dep.ghost_child", "*", "/*", "*", "*", COMPUTED),
    ("create.* update.* sched.after_within_grace_runs_at_once toggle.next_of_schedule_kept", "*", "/next", '"*"', '"*"',
     NEXT),
    ("toggle.twice three.follower_toggle update.disable_by_post", "* /v1/jobs/*", "*",
     "*", "*", DISABLED),
    ("toggle.disabled_param_ignored", "*", "/disabled", "true", "false", "toggle?disabled= sets instead of flipping"),
    ("update.put.illegal_path_name update.put.name_in_body_wins update.put.bad_name", "*", "*", "*", "*", NAMES),
    ("create.big_1mb create.name_300", "*", "*", "*", "*", LIMIT),
    ("create.duplicate_map_keys_merge", "*", "/tags/a", '"1"', ABSENT, "of a member that comes twice the last one counts"),
    ("create.tag_forms", "*", "*", "*", "*", "a malformed tag count is refused"),
    ("validate.shell_timeout_ok.'-5s'", "*", "*", "*", "*", "a negative timeout is refused"),
    ("validate.cron_tz_only", "POST /v1/jobs", "*", "*", "*", NO_DEFECT),
    ("create.runoncreate=false", "wait", "entry", "played", "*runoncreate=false*", "runoncreate=false does not run"),
    ("parent.chain", "DELETE /v1/jobs/*", "status", "404", "409", "a job with dependents is a conflict"),
    ("delete.ghost_dependents", "*", "*", "*", "*", COMPUTED),
    ("stray.*", "*", "/tags", "{*}", "null", STRAY),
    ("stray.*", "*", "/dependent_jobs", "[*]", "null", STRAY),
    ("stray.*", "DELETE *", "status", "404", "200", STRAY),
    ("stray.*", "DELETE *", "header Content-Type", ABSENT, JSON, STRAY),
    ("stray.*", "GET *", "status", "200", "404", STRAY),
    ("stray.*", "GET *", "header Content-Type", JSON, PLAIN, STRAY),
    ("stray.*", "GET *", "body", "{*}", "job * not found", STRAY),

    ("validate.shell_timeout.'1d' validate.every_bad", "POST /v1/jobs", "*", "*", "*", "durations can have the units d and w"),
    ("validate.at_two_blanks validate.every_empty", "POST /v1/jobs", "*", "*", "*", "stray blanks in a schedule are ignored"),
    ("validate.timezone_case", "POST /v1/jobs", "*", "*", "*", "time zone names are not case-sensitive"),
    ("validate.seven_fields", "POST /v1/jobs", "body", "*found *", "*found * (hint: *)", "the error offers the six-field form"),
    ("validate.mem_limit.'0.0001B'", "POST /v1/jobs", "body", "*too large*", "*at least 1 byte.", "the error names the right cause"),
    ("*", "*", "header Location", "/*", ".*", RELATIVE),
    ("*", "*", "body", '<a href="/*', '<a href=".*', RELATIVE),
    ("*", "GET /", "header Location", "/ui/", "ui/", RELATIVE),
    ("*", "GET /", "body", '<a href="/ui/*', '<a href="ui/*', RELATIVE),

    # Defaults.
    ("*", "*", "*/nodes", ABSENT, "1", ONE_NODE),
    ("*", "*", "*/nodes", ABSENT, '"all"', ONE_NODE),
    ("three.one_down.read_and_write", "wait", "entry", "played", "*/success_count*", ONE_NODE),
    ("*", "*", "*/executor_config/pipefail", ABSENT, '"true"', "a pipe fails if any of its parts fails"),
    ("*", "*", "*/cluster_timezone", ABSENT, '"UTC"', "a job without a time zone follows the cluster's"),
    ("http.not_found_no_expect", "GET *", "/*", "*", "*", "without expectCode, only 2xx is a success"),
    ("create.at_past", "*", "*", "*", "*", "a new job whose only time has passed is refused"),
    ("create.trailing_data_ignored validate.http_timeout_unchecked", "*", "*", "*", "*", DROPPED),
    ("shell.pipe_without_shell shell.and_without_shell shell.shell_bad_value http.bad_headers", "wait", "entry", "played", "*",
     DROPPED),

    # Reading the body.
    ("parse.* three.follower_invalid cors.post_error create.time.*", "P*", "body", "Unable to parse payload: *",
     "Unable to parse payload: *", NEUTRAL),
    ("parse.*_empty parse.tag_bool parse.config_number parse.processors_value_number parse.disabled_string"
     " parse.next_short parse.bom_text parse.config_nested", "*", "body", "Unable to parse payload: *",
     "Job validation failed: can't parse job schedule: empty spec string.", TOLERANT),

    # Lists.
    ("list.tags* list.q=* list.id=*", "*", "*", "*", "*", "more filters, and q without regard to case"),
    ("list._sort=* list.sort_* list.pseudo_jobs_from_executions executions.list._sort=*", "*", "*", "*", "*", SORT),
    ("list._start=* list._end=*", "*", "*", "*", "*", PAGE),
    ("executions.list._start=*", "*", "/", "2 items", "* items", "executions are paged too"),

    # Methods.
    ("route.method.* pause.delete delete.collection executions.delete_one_not_there run.get_not_allowed get.encoded_slash unpause.get restore.get route.HEAD*"
     " route.OPTIONS* cors.preflight/v1/jobs cors.preflight/health", "*", "*", "*", "*", METHOD),

    # Running.
    ("life.hundred_kept", "POST /v1/jobs/j/run", "/success_count", "102", "*", VARIES + "a run is answered when it is on its way"),
    ("run.count_zero run.no_matching_node", "POST /v1/jobs/*", "status", "404", "409", "no node fits: a conflict, since the job is there"),
    ("run.* retry.*", "*", "/*/output", '"grpc: Error on execution *"', '"grpc_agent: *"',
     "the cause alone, without the words of the transport"),
    ("retry.success_second_child_not_run", "GET *", "/*", "*", "*", RESULT),
    ("retry.ephemeral_success_second_stays", "wait", "entry", "played", "*", RESULT),
    ("executions.delete_prefix_defect", "*", "*", "*", "*", NO_DEFECT),
    ("executions.delete_missing three.follower_run_missing", "DELETE *", "status", "500", "404",
     "an unknown job is not found"),
    ("dep.parent_busy_while_child_runs", "*", "*", "*", "*", "busy shows what runs, not parents of what runs"),
    ("life.success life.failure", "GET /v1/busy", "/*/output", '"a\\n"', ABSENT,
     "output of a run under way has an address of its own"),
    ("shell.cwd_missing", "*", "/*/output", '"fork/exec *"', '"chdir *"', "the directory is missing, not the program"),
    ("shell.stdout_stderr_fail", "*", "/*/output", "*", "*", VARIES + "the order of two streams"),

    # The cluster.
    ("three.leader_leaves leave.single", "*", "status", "*", "no answer", GONE),
    ("noleader.* unbootstrapped.*", "*", "status", "*", "503", LEADER),
    ("noleader.* unbootstrapped.*", "*", "body", "*", "no leader*", LEADER),
    ("unbootstrapped.jobs unbootstrapped.stats", "GET *", "header Content-Type", JSON, PLAIN, NO_STATE),
    ("unbootstrapped.jobs", "GET *", "header X-Total-Count", "0", ABSENT, NO_STATE),
    ("noleader.leave", "GET /v1/members", "/*/Status", "4", "1", VARIES + "how soon a dead member is noticed"),
    ("noleader.leave", "GET /v1/members", "/*/statusText", '"failed"', '"alive"', VARIES + "the same"),
    ("noleader.leave", "POST /v1/leave", "*", "*", "*", "a server that a quorum needs does not leave"),
    ("health.*dead*", "*", "*", "*", "*", PLUGINS),

    # Restore.
    ("three.follower_restore", "GET /v1/jobs", "/*/concurrency", '""', '"allow"', RESTORE),
    ("restore.* backup.not_there", "*", "*", "*", "*", RESTORE),
]]


@functools.lru_cache(None)
def _expression(pattern):
    return re.compile(".*".join(re.escape(part) for part in pattern.split("*")), re.DOTALL)


def _fits(pattern, text):
    return _expression(pattern).fullmatch(text) is not None


def find_line(name, request, difference):
    """The pair of line and entry pattern that explains the difference, or None."""
    if difference.place == "openapi.json":  # Describes us, not the original.
        return None
    for line in TABLE:
        if (_fits(line.place, difference.place) and _fits(line.recorded, difference.recorded)
                and _fits(line.ours, difference.ours) and _fits(line.request, request)):
            for entries in line.entries.split():
                if _fits(entries, name):
                    return line, entries
    return None
