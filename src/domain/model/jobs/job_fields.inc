// The table of job fields, in the order in which JSON lists them.
//
//   DK_JOB_SETTING(JSON name, member of Job, FieldType, first cluster version, flags, description)
//   DK_JOB_STATUS(the same), for a field that the server computes
//
// A row may end with `.default_text` and `.schema` (see JobField). The including file defines both
// macros, so that hot paths compile to straight-line code. Other code uses job_fields().
//
// A new setting also needs a member of Job, a field of that name in store.proto and dkron.proto, a
// property in openapi.json and a generator in the simulator. The build or a test fails without them.

DK_JOB_SETTING("name", name, Text, 1, kAlwaysWritten | kNotSensitive,
    "Unique name, made of lowercase letters, digits, `_` and `-`.",
    .schema = R"("$ref": "#/definitions/name")")
DK_JOB_SETTING("displayname", displayname, Text, 1, kAlwaysWritten,
    "Name shown in the web UI.",
    .schema = R"("$ref": "#/definitions/text")")
DK_JOB_SETTING("timezone", timezone, Text, 1, kAlwaysWritten | kNotSensitive,
    "IANA time zone of the schedule. The default is the cluster's.")
DK_JOB_SETTING("schedule", schedule, Text, 1, kAlwaysWritten | kNotSensitive,
    "A six-field cron expression that starts with the second, or a descriptor such as `@every "
    "1h`, `@at TIME`, `@after TIME <PT1H` or `@manually`.",
    .schema = R"("type": "string", "examples": ["0 30 2 * * *", "@daily", "@every 1h", )"
              R"("@manually"])")
DK_JOB_SETTING("owner", owner, Text, 1, kAlwaysWritten,
    "Person or team responsible for the job.",
    .schema = R"("$ref": "#/definitions/text")")
DK_JOB_SETTING("owner_email", owner_email, Text, 1, kAlwaysWritten,
    "Recipients of email notifications, separated by commas.")
DK_JOB_STATUS("success_count", success_count, Number, 1, kAlwaysWritten | kNotSensitive,
    "Number of successful executions.")
DK_JOB_STATUS("error_count", error_count, Number, 1, kAlwaysWritten | kNotSensitive,
    "Number of failed executions.")
DK_JOB_STATUS("last_success", last_success, Time, 1, kAlwaysWritten | kNotSensitive,
    "End of the last successful execution.")
DK_JOB_STATUS("last_error", last_error, Time, 1, kAlwaysWritten | kNotSensitive,
    "End of the last failed execution.")
DK_JOB_SETTING("disabled", disabled, Boolean, 1, kAlwaysWritten | kNotSensitive,
    "Stops scheduled runs. The job can still be run manually.")
DK_JOB_SETTING("tags", tags, Map, 1, kAlwaysWritten | kNotSensitive,
    "Tags that select the nodes to run on. Each value is `value`, or `value:N` to run on only N "
    "matching nodes. Tags without a count select every matching node.")
DK_JOB_SETTING("nodes", nodes, Count, 12, kNotSensitive,
    "On how many of the matching nodes the job runs: a number, or `all`. A new job without tags "
    "gets 1. An update that omits it keeps it.")
DK_JOB_SETTING("metadata", metadata, Map, 1, kAlwaysWritten,
    "Labels for searching.")
DK_JOB_SETTING("retries", retries, Number, 1, kAlwaysWritten | kNotSensitive,
    "Number of further attempts on each node after a failure.")
DK_JOB_STATUS("dependent_jobs", dependent_jobs, List, 1, kAlwaysWritten | kNotSensitive,
    "Jobs that have this job as a parent.")
DK_JOB_SETTING("parent_job", parent_job, Text, 1, kAlwaysWritten | kNotSensitive,
    "Run after this job instead of on a schedule.",
    .schema = R"("type": ["string", "integer"])")
DK_JOB_SETTING("processors", processors, Processors, 1, kAlwaysWritten,
    "Processors that receive the output, and their settings.")
DK_JOB_SETTING("concurrency", concurrency, Text, 1, kAlwaysWritten | kNotSensitive,
    "What happens when a run is due while an earlier one is in progress. The default is `allow`.",
    .default_text = "allow",
    .schema = R"("type": "string", "enum": ["allow", "forbid", "queue", "replace", ""])")
DK_JOB_SETTING("executor", executor, Text, 1, kAlwaysWritten | kNotSensitive,
    "Name of the executor, such as `shell` or `http`.",
    .schema = R"("type": "string", "examples": ["shell", "http", "docker", "kubernetes", "ecs", )"
              R"("grpc", "kafka", "nats", "rabbitmq", "gcppubsub"])")
DK_JOB_SETTING("executor_config", executor_config, Config, 1, kAlwaysWritten,
    "Settings of the executor. `GET /v1/executors` lists them.")
DK_JOB_STATUS("status", status, Text, 1, kAlwaysWritten | kNotSensitive,
    "Result of the last run, or empty before the first run. `partially_failed` means that it "
    "failed on some nodes.")
DK_JOB_STATUS("next", next, Timestamp, 1, kAlwaysWritten | kNotSensitive,
    "Next scheduled time, or `0001-01-01T00:00:00Z` if there is none.")
DK_JOB_SETTING("ephemeral", ephemeral, Boolean, 1, kAlwaysWritten | kNotSensitive,
    "Delete the job after its first successful run, unless other jobs depend on it. If it owes "
    "work, its schedule stops, and the deletion waits.")
DK_JOB_SETTING("starts_at", starts_at, Time, 1, kAlwaysWritten | kNotSensitive,
    "The job is not scheduled before this time.")
DK_JOB_SETTING("expires_at", expires_at, Time, 1, kAlwaysWritten | kNotSensitive,
    "The job is not scheduled after this time.")
DK_JOB_STATUS("last_missed", last_missed, Time, 1, kNotSensitive,
    "Most recent scheduled time that was missed because of an outage, overload or the lack of a "
    "matching node. Omitted if there is none.")
DK_JOB_SETTING("dst_policy", dst_policy, Text, 1, kNotSensitive,
    "How to handle local times that daylight saving time skips or repeats: "
    "`run_once_after_gap` (the default), `skip`, or `reference` for what Dkron 4 does.",
    .schema = R"("enum": ["reference", "run_once_after_gap", "skip", ""])")
DK_JOB_SETTING("missed_runs", missed_runs, CatchUp, 1, kNotSensitive,
    "Whether to catch up on scheduled times that could not be launched promptly.")
DK_JOB_SETTING("retry", retry_pauses, Backoff, 1, kNotSensitive,
    "Backoff between attempts. `delay` is multiplied by `factor` after each attempt, up to "
    "`max_delay`, and varied at random by the fraction `jitter`.")
DK_JOB_SETTING("retry_on", retry_on, Codes, 1, kNotSensitive,
    "Failures to retry: exit codes, ranges of exit codes, `timeout` and `lost`. By default, every"
    " failure is retried, except `lost` if `concurrency` is `forbid` or `queue`.")
DK_JOB_SETTING("retry_node", retry_node, Text, 1, kNotSensitive,
    "Whether a retry runs on the `same` node (the default), or on an `other` matching node if one"
    " is available.",
    .schema = R"("type": "string", "enum": ["", "same", "other"])")
DK_JOB_SETTING("max_run_time", max_run_time, Interval, 1, kNotSensitive,
    "Time limit for the whole run, measured from its launch. The run is canceled when it expires.")
DK_JOB_SETTING("notify_on", notify_on, List, 1, kNotSensitive,
    "Events that send a notification. The default is `success`, `failure` and `missed`.",
    .schema = R"("type": ["array", "null"], "items": {"type": "string", "enum": ["success", )"
              R"("failure", "recovery", "missed", "late", "too_long", "too_short", )"
              R"("pipeline_failed", "pipeline_recovered", "deadline_at_risk", )"
              R"("deadline_missed", "none"]})")
DK_JOB_SETTING("late_after", late_after, Interval, 1, kNotSensitive,
    "Send the `late` event when a run is launched more than this long after its scheduled time.")
DK_JOB_SETTING("too_long_after", too_long_after, Interval, 1, kNotSensitive,
    "Send the `too_long` event when a run is still in progress this long after its launch. The "
    "run continues.")
DK_JOB_SETTING("only_on", only_on, List, 1, kNotSensitive,
    "Run only on days that are in at least one of these calendars.")
DK_JOB_SETTING("not_on", not_on, List, 1, kNotSensitive,
    "Never run on days that are in any of these calendars.")
DK_JOB_SETTING("jitter", jitter, Interval, 1, kNotSensitive,
    "Delays every run of a cron schedule by a fixed amount between zero and this duration. The "
    "amount is derived from the job's name.")
DK_JOB_SETTING("parents", parents, List, 1, kNotSensitive,
    "Parent jobs. Use this instead of `parent_job` for several parents.")
DK_JOB_SETTING("parents_needed", parents_needed, Text, 1, kNotSensitive,
    "Whether the job runs once after `all` of its parents have finished (the default), or after "
    "each run of `any` parent.",
    .schema = R"("type": "string", "enum": ["", "all", "any"])")
DK_JOB_SETTING("on_parent", on_parent, Text, 1, kNotSensitive,
    "Result of the parent that triggers the job. The default is `success`.",
    .schema = R"("type": "string", "enum": ["", "success", "failure", "always", "finally"])")
DK_JOB_SETTING("inputs", inputs, Inputs, 1, 0,
    "Variables that a run accepts, by name. If none are declared, a run accepts any inputs.")
DK_JOB_SETTING("secrets", secrets, Secrets, 5, kReadByNodes,
    "Secrets that the job's runs receive, at most 64. The values are names of secrets.")
DK_JOB_SETTING("concurrency_scope", concurrency_scope, Text, 1, kNotSensitive,
    "Whether `concurrency` counts runs in the whole `cluster` (the default), or only on the same "
    "`node`.",
    .schema = R"("type": "string", "enum": ["", "cluster", "node"])")
DK_JOB_SETTING("concurrency_key", concurrency_key, Text, 1, kNotSensitive,
    "Jobs with the same key exclude each other. Applies when `concurrency` is `forbid` or "
    "`queue`.",
    .schema = R"("$ref": "#/definitions/text")")
DK_JOB_SETTING("keep_executions", keep_executions, Number, 1, kNotSensitive,
    "Number of executions to keep. The default is 100.",
    .schema = R"("type": "integer", "minimum": 0, "maximum": 10000)")
DK_JOB_SETTING("stop_on_failure", stop_on_failure, Boolean, 7, kNotSensitive,
    "Disable the job after one failed run.")
DK_JOB_SETTING("disable_after_failures", disable_after_failures, Number, 7, kNotSensitive,
    "Disable the job after this many consecutive failed runs. 0 means never.",
    .schema = R"("type": "integer", "minimum": 0, "maximum": 1000000)")
DK_JOB_SETTING("expect_success_within", expect_success_within, Interval, 7, kNotSensitive,
    "Send the `no_success` event when the job has not succeeded for this long.")
DK_JOB_SETTING("wait_for_node", wait_for_node, Interval, 7, kNotSensitive,
    "How long a run waits for a matching node before it fails.")
DK_JOB_SETTING("pool", pool, Text, 9, kNotSensitive,
    "Pool whose limits apply to the job's runs.",
    .schema = R"("$ref": "#/definitions/text")")
DK_JOB_SETTING("priority", priority, Number, 9, kNotSensitive,
    "Among the waiting runs of a pool, those with a higher priority start first. The default is 0.",
    .schema = R"("type": "integer", "minimum": 0, "maximum": 1000)")
DK_JOB_SETTING("placement", placement, Text, 9, kNotSensitive,
    "How to choose among the matching nodes: `random` (the default), `least_busy` or `sticky`.",
    .schema = R"("type": "string", "enum": ["", "random", "least_busy", "sticky"])")
DK_JOB_SETTING("prefer_tags", prefer_tags, Map, 9, kNotSensitive,
    "Tags of the preferred nodes. The other matching nodes are the fallback.")
DK_JOB_SETTING("schedules", schedules, List, 9, kNotSensitive,
    "Up to 16 schedules, in place of `schedule`. A time that they share runs once.",
    .schema = R"("type": ["array", "null"], "items": {"type": "string"}, "maxItems": 16)")
DK_JOB_SETTING("delete_after", delete_after, Interval, 9, kNotSensitive,
    "Delete the job this long after its last outcome, if it has no further scheduled time and "
    "owes nothing.")
DK_JOB_SETTING("outputs", outputs, Map, 9, kNotSensitive | kReadByNodes,
    "Values for the job's children. Maps each name to a JSON pointer into the run's output.")
DK_JOB_SETTING("notify_after_failures", notify_after_failures, Number, 9, kNotSensitive,
    "Send the `failure` event only once this many consecutive runs have failed.",
    .schema = R"("type": "integer", "minimum": 0, "maximum": 1000000)")
DK_JOB_SETTING("too_short_under", too_short_under, Interval, 9, kNotSensitive,
    "Send the `too_short` event when an execution succeeds in less than this time.")
DK_JOB_SETTING("finish_by", finish_by, Text, 10, kNotSensitive,
    "When the job must have succeeded: a time of day such as `06:00`, or a duration after its own "
    "or its root's scheduled time.",
    .schema = R"("type": "string", "examples": ["06:00", "90m"])")
DK_JOB_SETTING("max_active_runs", max_active_runs, Number, 10, kNotSensitive,
    "Most unfinished pipeline runs of this root. `concurrency` decides whether a further time is "
    "queued or skipped.",
    .schema = R"("type": "integer", "minimum": 0, "maximum": 1000)")
DK_JOB_SETTING("needs", needs, Needs, 10, kNotSensitive,
    "Each scheduled time waits until the latest scheduled time of these jobs, `within` a period "
    "before it, has succeeded.")
DK_JOB_SETTING("max_wait", max_wait, Interval, 10, kNotSensitive,
    "How long a scheduled time waits for `needs` before it is skipped. The default is one hour.")
DK_JOB_SETTING("description", description, Text, 10, 0,
    "What the job does, for lists and alerts. At most 4096 bytes.",
    .schema = R"("$ref": "#/definitions/text")")
DK_JOB_SETTING("must_succeed", must_succeed, Text, 11, kNotSensitive,
    "Whether `each` scheduled time is owed until it succeeds, or only the `latest`. The default "
    "is `each` with the missed-run policy `all` or if the job uses `DKRON_SCHEDULED_AT`, and "
    "otherwise `latest`.",
    .schema = R"("type": "string", "enum": ["", "each", "latest"])")
DK_JOB_SETTING("notify", notify, List, 11, kNotSensitive,
    "Destinations that get this job's alerts, in addition to those that select it.")
DK_JOB_SETTING("on_closed", on_closed, Text, 11, kNotSensitive,
    "Whether a time on a day that the job's calendars exclude is skipped (`skip`, the default), "
    "or moves to the `next` or the `previous` open day.",
    .schema = R"("type": "string", "enum": ["", "skip", "next", "previous"])")
DK_JOB_SETTING("on_no_node", on_no_node, Text, 11, kNotSensitive,
    "Whether the job and its steps `fail` when no node can run them, or `wait` for one within the "
    "missed-run window. The default is `wait`, except with the missed-run policy `skip`.",
    .schema = R"("type": "string", "enum": ["", "fail", "wait"])")
DK_JOB_STATUS("consecutive_failures", consecutive_failures, Number, 7, kNotSensitive,
    "Failed runs since the last success. Counted only for a job with a failure limit or "
    "`notify_after_failures`, and omitted if 0.")
DK_JOB_STATUS("disabled_reason", disabled_reason, Text, 7, kNotSensitive,
    "Present if the failure limit has disabled the job.")
DK_JOB_STATUS("success_overdue", is_success_overdue, Boolean, 7, kNotSensitive,
    "Present if the job has not succeeded within `expect_success_within`.")
DK_JOB_STATUS("blocked_by", blocked_by, Text, 9, kNotSensitive,
    "Present if a job above this one kept it from running in its latest pipeline run.")
DK_JOB_STATUS("failed_pipeline_run", failed_pipeline_run, Text, 10, kNotSensitive,
    "Present if a pipeline run of this root needs attention: its ID.")
DK_JOB_STATUS("failed_pipeline_step", failed_pipeline_step, Text, 10, kNotSensitive,
    "The first step of that run that did not succeed.")
DK_JOB_STATUS("deadline_status", deadline_status, Text, 10, kNotSensitive,
    "Present if a deadline needs attention: `at_risk` or `missed`.")
DK_JOB_STATUS("needed_by", needed_by, List, 10, kNotSensitive,
    "Present if the `needs` of other jobs name this one.")
DK_JOB_STATUS("waiting_times", waiting_times, Number, 10, kNotSensitive,
    "Present while scheduled times wait for `needs`: their number.")
DK_JOB_STATUS("held_by", held_by, Text, 9, 0,
    "Who put the job on hold.")
DK_JOB_STATUS("held_reason", held_reason, Text, 9, 0,
    "Why the job is on hold.")
DK_JOB_STATUS("held_since", held_since, Time, 9, kNotSensitive,
    "Present while the job is on hold.")
DK_JOB_STATUS("held_until", held_until, Time, 9, kNotSensitive,
    "Present if the hold ends by itself.")
DK_JOB_STATUS("cluster_timezone", cluster_timezone, Text, 12, kNotSensitive | kInDefinition,
    "Present if the job has local times and no `timezone`: the zone of its cluster.")
DK_JOB_STATUS("disabled_by_file", disabled_by_file, Boolean, 12, kNotSensitive | kInDefinition,
    "Present if a job file has disabled the job, so that a file without `disabled` enables it.")
DK_JOB_STATUS("dropped_setting", dropped_setting, Text, 12, kInDefinition,
    "Present if the job's runs leave out a part of `executor_config`: what, and how to fix it.")
DK_JOB_STATUS("is_confined", is_confined, Boolean, 9, kNotSensitive | kReadByNodes | kInDefinition,
    "Present if a confined token saved the job with file settings. These cannot name the "
    "credentials of a node.")

#undef DK_JOB_SETTING
#undef DK_JOB_STATUS
