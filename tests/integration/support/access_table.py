"""Who may call each REST route and gRPC method.

A row has one character for each of CALLERS: `.` means that the call is let through, `u` that it is refused as
unauthenticated, and `f` as forbidden. The job-scoped token has every capability on the job that the request names.
"""

CALLERS = ("anonymous", "expired", "read-only", "job-scoped", "agent", "administrator")

REST = {
    "......": """GET /, GET /health, GET /health/live, GET /health/ready, GET /ui/:path, GET /v1/auth/methods,
        GET /docs/:path,
        POST /v1/auth/login, POST /v1/auth/logout, GET /v1/auth/oidc/start, POST /v1/auth/oidc/start,
        GET /v1/auth/oidc/callback, POST /v1/auth/oidc/token""",
    "ffffff": "POST /v1/acl/bootstrap",
    "uu..u.": """GET /v1/acl/self, GET /v1/openapi.json, GET /v1/jobs, GET /v1/backup, GET /v1/busy, GET /v1/events,
        GET /v1/recent-runs, GET /v1/waiting, GET /v1/runs, GET /v1/missed, GET /v1/pipelines,
        GET /v1/attention, GET /v1/owed, GET /v1/deadlines, GET /v1/jobs/:job/deadlines,
        GET /v1/jobs/:job/pipeline-runs, GET /v1/jobs/:job/pipeline-runs/:run,
        GET /v1/plugins/executors, GET /v1/notifications, POST /v1/notifications/recipients,
        GET /v1/destinations, GET /v1/incidents, GET /v1/silences,
        GET /v1/executors, GET /v1/schedule/preview, GET /v1/jobs/:job, GET /v1/jobs/:job/history,
        GET /v1/jobs/:job/graph, GET /v1/jobs/:job/ledger, GET /v1/jobs/:job/explain, GET /v1/jobs/:job/executions,
        GET /v1/jobs/:job/executions/:execution, GET /v1/jobs/:job/executions/:execution/output,
        GET /v1/jobs/:job/executions/:execution/replay,
        GET /v1/jobs/:job/backfill, GET /v1/jobs/:job/next, GET /v1/jobs/:job/runs/:group""",
    "uuf.u.": """POST /v1/jobs, PATCH /v1/jobs, POST /v1/restore, POST /v1/busy/cancel, PUT /v1/jobs/:job,
        DELETE /v1/jobs/:job, POST /v1/jobs/:job, POST /v1/jobs/:job/run, POST /v1/jobs/:job/toggle,
        POST /v1/jobs/:job/cancel, DELETE /v1/jobs/:job/executions, POST /v1/jobs/:job/executions/:execution/cancel,
        POST /v1/jobs/:job/executions/:execution/replay, POST /v1/jobs/:job/import, POST /v1/validate,
        POST /v1/jobs/:job/notifications/test, POST /v1/notifications/retry, POST /v1/notifications/discard,
        POST /v1/dry-run/jobs, DELETE /v1/dry-run/jobs/:job, POST /v1/bulk/jobs/enable, POST /v1/bulk/jobs/disable,
        POST /v1/bulk/jobs/run, POST /v1/bulk/jobs/delete, POST /v1/jobs/:job/pipeline-runs/:run/resume,
        POST /v1/jobs/:job/pipeline-runs/:run/mark, POST /v1/jobs/:job/pipeline-runs/:run/cancel,
        PUT /v1/jobs/:job/hold, DELETE /v1/jobs/:job/hold, POST /v1/silences, DELETE /v1/silences/:silence,
        POST /v1/owed/finish, POST /v1/owed/cancel, POST /v1/owed/dismiss, POST /v1/jobs/:job/mark,
        POST /v1/owed/mark,
        POST /v1/jobs/:job/dismiss, POST /v1/jobs/:job/backfill, DELETE /v1/jobs/:job/backfill""",
    "uu.fu.": """GET /v1, GET /v1/, GET /v1/members, GET /v1/leader, GET /v1/isleader, GET /v1/peers, GET /v1/stats,
        GET /v1/pause, GET /v1/scheduler, GET /v1/cluster/health, GET /v1/cluster/version, GET /v1/recoveries,
        GET /v1/calendars, GET /v1/calendars/:calendar, GET /metrics, GET /v1/regions,
        GET /v1/pools, GET /v1/pools/:pool, GET /v1/nodes/load, GET /v1/destinations/:destination""",
    "uuffu.": """PUT /v1/calendars/:calendar, DELETE /v1/calendars/:calendar, POST /v1/pause, POST /v1/unpause,
        PUT /v1/dry-run/pools/:pool, PUT /v1/dry-run/destinations/:destination, PUT /v1/destinations/:destination,
        DELETE /v1/destinations/:destination, POST /v1/destinations/:destination/test,
        PUT /v1/dry-run/calendars/:calendar, POST /v1/regions/switch, PUT /v1/pools/:pool, DELETE /v1/pools/:pool,
        POST /v1/pools/:pool/pause, POST /v1/pools/:pool/resume,
        POST /v1/scheduler/pause, POST /v1/scheduler/resume, POST /v1/nodes/:name/drain, POST /v1/nodes/:name/undrain,
        POST /v1/leave, POST /v1/leader/transfer, DELETE /v1/peers/:id, DELETE /v1/members/:name,
        POST /v1/notifications/test, GET /v1/agent/config, GET /v1/plugins, GET /debug/vars, GET /v1/audit,
        GET /v1/agent/keyring, POST /v1/agent/keyring, PUT /v1/agent/keyring, DELETE /v1/agent/keyring,
        GET /v1/secrets, GET /v1/secrets/:secret, PUT /v1/secrets/:secret, POST /v1/secrets/:secret,
        DELETE /v1/secrets/:secret, POST /v1/secrets-key/rotate,
        GET /v1/join-tokens, POST /v1/join-tokens, DELETE /v1/join-tokens/:id, GET /v1/nodes, DELETE /v1/nodes/:name,
        GET /v1/credentials, POST /v1/credentials/rotate/:kind, POST /v1/credentials/recovery-kit,
        GET /v1/recovery, GET /v1/recovery/report, GET /v1/recovery/diff, POST /v1/recovery/plan,
        POST /v1/recovery/apply, POST /v1/recovery/merge, POST /v1/recovery/rejoin, DELETE /v1/recovery/fenced/:name,
        GET /v1/snapshot, POST /v1/snapshot/verify, POST /v1/snapshot/restore/:id, PUT /v1/snapshot/restore/:id/:page,
        POST /v1/snapshot/restore/:id/finish, POST /v1/snapshot/restore/:id/objects, DELETE /v1/snapshot/restore/:id,
        GET /v1/acl/tokens, POST /v1/acl/tokens, GET /v1/acl/tokens/:accessor, DELETE /v1/acl/tokens/:accessor,
        GET /v1/acl/policies, POST /v1/acl/policies, GET /v1/acl/policies/:name, POST /v1/acl/policies/:name,
        PUT /v1/acl/policies/:name, DELETE /v1/acl/policies/:name""",
}

GRPC = {
    "uu..f.": "GetJob, GetActiveExecutions, ACLTokenInfo",
    "uuf.f.": "SetJob, DeleteJob, RunJob, ToggleJob, DeleteExecutions",
    "uu.ff.": "RaftGetConfiguration",
    "uufff.": """Leave, RaftRemovePeerByID, TransferLeadership, ForceLeave, ACLPolicyUpsert, ACLPolicyDelete,
        ACLPolicyInfo, ACLPolicyList, ACLTokenUpsert, ACLTokenDelete, ACLTokenList""",
    "uuff..": "Standing",
    # The request names the agent itself.
    "fuff.f": "ExecutionDone, FindUnwanted",
    # Only with a server's certificate.
    "fuffff": """CheckHealth,
        SetExecution, Promise, Adopt, RequestLeave, ReadIndex, Restore, CancelRuns, StopRun,
        ReadOutput, ListRuns, RestoreJobs, SetJobs, Submit, Survey, Inspect, Recover,
        ListObjects, Rejoin""",
    "ffffff": "AgentRun, Runs",
}


def by_name(table):
    return {name.strip(): row for row, names in table.items() for name in names.split(",")}
