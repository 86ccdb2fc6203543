"""Series on which the rules of deploy/monitoring/alerts.yml must fire, or stay quiet.

A case changes some series of a healthy cluster with the servers a, b and c, and says which alerts fire at which
minute. All other alerts must be quiet then. Values use promtool's notation, with one sample a minute.
"""

DAY = 86400
FAILED = 'dkron_job_executions_failed_total{job_name="report"}'
LATE = 'dkron_launches_total{late="true"}'
EXPIRY = "dkron_certificate_expiry_time_seconds"

ON_EVERY_SERVER = {
    "dkron_build_info": 1, "dkron_is_leader": 0, "dkron_cluster_failure_tolerance": 1, "dkron_raft_peers": 3,
    "dkron_server_fenced": 0, 'dkron_members{status="failed"}': 0, 'dkron_members{status="left"}': 1, LATE: 0,
    "dkron_jobs_held_back": 0, "dkron_executions_lost_total": 2, "process_start_time_seconds": -DAY,
    "dkron_snapshot_age_seconds": -1, "dkron_snapshot_interval_seconds": 3600, "dkron_snapshot_failures_total": 2,
    "dkron_disk_free_bytes": 2e9, "dkron_disk_size_bytes": 1e10, "dkron_run_journal_stalled": 0, EXPIRY: 30 * DAY}
HEALTHY = {**{(server, name): value for server in "abc" for name, value in ON_EVERY_SERVER.items()},
           ("a", "dkron_is_leader"): 1, ("a", "dkron_snapshot_age_seconds"): 3700}


def skipped(reason):
    return f'dkron_instants_without_run_total{{reason="{reason}"}}'


def on_leader(name, values):
    return {("a", name): values}


# name: (changed series, {minute: the alerts that fire})
CASES = {
    "a healthy cluster": ({}, {5: [], 45: []}),
    "a quick election": (on_leader("dkron_is_leader", "1x4 0 1x50"), {5: [], 6: []}),
    "no leader": (on_leader("dkron_is_leader", "1x4 0x50"), {7: ["DkronNoLeader"]}),
    "every server is down": ({key: f"{value} {value} stale" for key, value in HEALTHY.items()},
                             {1: [], 45: ["DkronNoLeader"]}),
    "two leaders": ({("b", "dkron_is_leader"): 1}, {1: [], 3: ["DkronSeveralLeaders"]}),
    "a server fails": ({**on_leader("dkron_cluster_failure_tolerance", 0),
                        **on_leader('dkron_members{status="failed"}', 1)},
                       {4: [], 6: ["DkronNoFailureTolerance"], 11: ["DkronNoFailureTolerance", "DkronNodeFailed"]}),
    "a single server": ({**on_leader("dkron_cluster_failure_tolerance", 0), **on_leader("dkron_raft_peers", 1)},
                        {45: []}),
    "a fenced server": ({("c", "dkron_server_fenced"): 1, ("c", "dkron_cluster_failure_tolerance"): 0},
                        {10: ["DkronServerFenced"]}),
    "a finding": (on_leader('dkron_health_findings{code="clock_skew",severity="degraded"}', "1x9 0x50"),
                  {4: [], 6: ["DkronDegraded"], 12: []}),
    "a warning": (on_leader('dkron_health_findings{code="disk_low",severity="warning"}', 1),
                  {20: [], 35: ["DkronHealthWarning"]}),
    "a missed run": (on_leader(skipped("no target"), "0x4 1x50"), {4: [], 6: ["DkronRunsMissed"], 25: []}),
    "runs are skipped on purpose": ({("a", skipped(reason)): "0+1x50" for reason in ("concurrency", "disabled")},
                                    {20: []}),
    "late runs after one failover": (on_leader(LATE, "0x4 30x50"), {6: [], 14: [], 21: []}),
    "runs stay late": (on_leader(LATE, "0+1x50"), {20: ["DkronRunsLate"]}),
    "jobs are held back": (on_leader("dkron_jobs_held_back", 9), {10: [], 20: ["DkronRunsLate"]}),
    "a job fails again": (on_leader(FAILED, "1x19 2x30"), {19: [], 21: ["DkronJobFailing"], 40: []}),
    "a job's first failure": (on_leader(FAILED, "_x20 1x30"), {19: [], 21: ["DkronJobFailing"], 40: []}),
    "a failure just after a start": ({**on_leader(FAILED, "_x2 1x50"), **on_leader("process_start_time_seconds", 0)},
                                     {3: ["DkronJobFailing"], 20: []}),
    "a failure from before the first scrape": (on_leader(FAILED, 4), {3: [], 20: []}),
    "a lost execution": (on_leader("dkron_executions_lost_total", "0x4 1x50"), {6: ["DkronExecutionsLost"], 25: []}),
    "an old snapshot": (on_leader("dkron_snapshot_age_seconds", 7300), {20: [], 31: ["DkronBackupStale"]}),
    "no snapshot": (on_leader("dkron_snapshot_age_seconds", -1), {31: ["DkronBackupStale"]}),
    "snapshots are off": ({**on_leader("dkron_snapshot_age_seconds", -1),
                           **on_leader("dkron_snapshot_interval_seconds", 0)}, {45: []}),
    "one snapshot fails": (on_leader("dkron_snapshot_failures_total", "0x4 1x50"), {6: [], 21: []}),
    "a snapshot fails every five minutes": (on_leader("dkron_snapshot_failures_total", "0x4 1x4 2x4 3x4 4x4 5x4"),
                                            {25: ["DkronBackupFailing"]}),
    "a disk fills up": ({("b", "dkron_disk_free_bytes"): "900000000x19 1000000x30"},
                        {5: [], 11: ["DkronDiskLow"], 22: ["DkronDiskLow", "DkronDiskFull"]}),
    "a stalled journal": (on_leader("dkron_run_journal_stalled", 1), {2: ["DkronDiskFull"]}),
    "a certificate has 20 days": (on_leader(EXPIRY, 20 * DAY), {1: ["DkronCertificateExpiring"]}),
    "a certificate has expired": (on_leader(EXPIRY, 60),
                                  {5: ["DkronCertificateExpiring", "DkronCertificateExpiryImminent"]}),
    "no TLS": (on_leader(EXPIRY, 0), {5: []}),
}


def input_series(changes):
    for (server, series), values in {**HEALTHY, **changes}.items():
        name, _, labels = series.rstrip("}").partition("{")
        yield {"series": f'{name}{{job="dkron",instance="{server}",{labels}}}',
               "values": values if isinstance(values, str) else f"{values:.0f}+0x50"}


def promtool_tests():
    for name, (changes, firing) in CASES.items():
        checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{minute}m",
                   "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]}
                  for minute, alerts in firing.items()]
        yield {"name": name, "interval": "1m", "input_series": list(input_series(changes)), "promql_expr_test": checks}
