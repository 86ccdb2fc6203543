"""Generates the tables of docs/reference/job-fields.md from the program's table of job fields.

The descriptions come from that table. This file adds what only the manual needs: the group, the default, the page that
explains the field, and any further rule. A setting that is missing here is an error.
"""

import collections
import json
import pathlib
import re

FIELD_TABLE = pathlib.Path(__file__).resolve().parents[2] / "src/domain/model/jobs/job_fields.inc"
STRING = r'"(?:[^"\\]|\\.)*"'
ROW = re.compile(rf'^DK_JOB_(SETTING|STATUS)\("(\w+)",[^"]*((?:{STRING}\s*)+)', re.MULTILINE)

Entry = collections.namedtuple("Entry", "page default note", defaults=("", "", ""))
EVENTS = "notification-settings.md#events"
FAILURES = "../retries.md#jobs-that-keep-failing"
HOLD = "../jobs.md#holding-a-job"

SETTINGS = {
    "Identity and lifetime": {
        "name": Entry(note="At most 255 bytes."),
        "displayname": Entry(),
        "description": Entry(),
        "owner": Entry(),
        "metadata": Entry(note="An example is `GET /v1/jobs?metadata[team]=web`."),
        "disabled": Entry(default="`false`"),
        "ephemeral": Entry(default="`false`", note="It also stays if it was edited during that run."),
        "delete_after": Entry("#deleting-finished-jobs", "Never"),
        "keep_executions": Entry(default="`100`"),
    },
    "When": {
        "schedule": Entry("../schedules.md"),
        "schedules": Entry("../schedules.md#descriptors"),
        "timezone": Entry("../time-zones.md", "The cluster's"),
        "dst_policy": Entry("../time-zones.md#daylight-saving-time", "`run_once_after_gap`"),
        "starts_at": Entry(),
        "expires_at": Entry(note="An expired job is not deleted."),
        "missed_runs": Entry("../missed-runs.md", "`latest`, half the period"),
        "must_succeed": Entry("../owed-work.md#say-which-times-matter", "By `missed_runs`"),
        "jitter": Entry("../schedules.md#spreading-load"),
        "only_on": Entry("../calendars.md"),
        "not_on": Entry("../calendars.md"),
        "on_closed": Entry("../calendars.md", "`skip`"),
        "parent_job": Entry("../dependencies.md"),
        "parents": Entry("../dependencies.md"),
        "parents_needed": Entry("../dependencies.md", "`all`"),
        "on_parent": Entry("../dependencies.md", "`success`"),
        "max_active_runs": Entry("../pipelines.md", "No limit"),
        "needs": Entry("../needs.md"),
        "max_wait": Entry("../needs.md", "`1h`"),
    },
    "What and where": {
        "executor": Entry("../executors.md"),
        "executor_config": Entry(
            "executors.md",
            note="`headers`, `env` or `body` can be an object or a list, which is stored as JSON text."),
        "processors": Entry("processors.md"),
        "inputs": Entry("../run-now.md#inputs"),
        "outputs": Entry("../values.md"),
        "secrets": Entry("../operations/secrets.md#using-secrets-in-a-job"),
        "tags": Entry("../choosing-nodes.md"),
        "nodes": Entry("../choosing-nodes.md", "By `tags`"),
        "placement": Entry("../choosing-nodes.md#placement", "`random`"),
        "prefer_tags": Entry("../choosing-nodes.md#placement"),
        "pool": Entry("../pools.md#pools", "No pool"),
        "priority": Entry("../pools.md#priorities", "`0`"),
        "on_no_node": Entry("../choosing-nodes.md#waiting-for-a-node", "`wait`"),
        "wait_for_node": Entry("../choosing-nodes.md#waiting-for-a-node", "No wait"),
        "concurrency": Entry("../concurrency.md", "`allow`"),
        "concurrency_key": Entry("../concurrency.md"),
        "concurrency_scope": Entry("../concurrency.md", "`cluster`"),
    },
    "On failure": {
        "retries": Entry("../retries.md", "`0`"),
        "retry": Entry("../retries.md"),
        "retry_on": Entry("../retries.md", "Every failure"),
        "retry_node": Entry("../retries.md", "`same`"),
        "max_run_time": Entry("../timeouts.md", "No limit"),
        "stop_on_failure": Entry(FAILURES, "`false`"),
        "disable_after_failures": Entry(FAILURES, "Never"),
        "expect_success_within": Entry(FAILURES),
        "finish_by": Entry("../deadlines.md"),
    },
    "Notifications": {
        "notify": Entry("../notifications.md#choose-who-gets-what"),
        "owner_email": Entry("notification-settings.md#email", note="Semicolons also separate them."),
        "notify_on": Entry(EVENTS, "`success`, `failure`, `missed`"),
        "notify_after_failures": Entry(EVENTS),
        "late_after": Entry(EVENTS),
        "too_long_after": Entry(EVENTS),
        "too_short_under": Entry(EVENTS),
    },
}

# A status field needs no entry.
STATUS = {
    "status": Entry(note="The other values are `success` and `failed`."),
    "last_missed": Entry("../ledger.md"),
    "consecutive_failures": Entry(FAILURES),
    "disabled_reason": Entry(FAILURES),
    "success_overdue": Entry(FAILURES),
    "blocked_by": Entry("../pipelines.md"),
    "failed_pipeline_run": Entry("../pipelines.md"),
    "deadline_status": Entry("../deadlines.md#events"),
    "needed_by": Entry("../needs.md"),
    "waiting_times": Entry("../needs.md"),
    "held_by": Entry(HOLD),
    "held_reason": Entry(HOLD),
    "held_since": Entry(HOLD),
    "held_until": Entry(HOLD),
    "cluster_timezone": Entry("../time-zones.md"),
    "dropped_setting": Entry("#what-is-refused"),
    "is_confined": Entry("access-rules.md#confined-jobs"),
}

STATUS_INTRODUCTION = """## Status fields

The server adds the following fields. A request that creates a job keeps the status, counters and last times that it is
given; a request that updates one ignores them.

"""


def read_descriptions():
    """The descriptions of the settings and of the status fields, each by name."""
    text = FIELD_TABLE.read_text()
    rows = ROW.findall(text)
    assert len(rows) == len(re.findall(r"^DK_JOB_", text, re.MULTILINE)), f"a row of {FIELD_TABLE} was not understood"
    found = {"SETTING": {}, "STATUS": {}}
    for kind, name, literals in rows:
        found[kind][name] = "".join(json.loads(literal) for literal in re.findall(STRING, literals))
    return found["SETTING"], found["STATUS"]


def name_cell(name, entry):
    return f"[`{name}`]({entry.page})" if entry.page else f"`{name}`"


def job_fields(table):
    """`table` formats a header and its rows."""
    settings, status = read_descriptions()
    listed = {name for group in SETTINGS.values() for name in group}
    if wrong := (listed ^ settings.keys()) | (STATUS.keys() - status.keys()):
        raise SystemExit(f"tests/docs/job_fields.py and {FIELD_TABLE.name} disagree about: {', '.join(sorted(wrong))}")
    page = ""
    for group, entries in SETTINGS.items():
        rows = [[name_cell(name, entry), entry.default, f"{settings[name]} {entry.note}"]
                for name, entry in entries.items()]
        page += f"## {group}\n\n" + table(["Field", "Default", "Meaning"], rows)
    rows = [["`id`", "Same as `name`."]]
    for name, description in status.items():
        entry = STATUS.get(name, Entry())
        rows.append([name_cell(name, entry), f"{description} {entry.note}"])
    return page + STATUS_INTRODUCTION + table(["Field", "Meaning"], rows)
