"""Series on which the rules of deploy/monitoring/alerts.yml must fire, or stay quiet.

A case changes some series of a healthy cluster with the servers a, b and c, and says which alerts fire at which
minute. All other alerts must be quiet then. Values use promtool's notation, with one sample a minute.
Every case in which an alert fires is repeated after a restart of all servers.
"""

DAY = 86400
FAILED = 'dkron_job_executions_failed_total{job_name="report"}'
LATE = 'dkron_launches_total{late="true"}'
PROCESSOR = 'dkron_processor_failures_total{processor="slack"}'
STANDBY_LAG = 'dkron_standby_lag_seconds{region="west"}'
STANDBY_READY = 'dkron_standby_ready{region="west"}'
BACKUP_LAG = "dkron_backup_lag_seconds"
AT_RISK = 'dkron_health_findings{code="deadlines_at_risk",severity="warning"}'
MISSED = 'dkron_health_findings{code="deadlines_missed",severity="warning"}'
OWED = 'dkron_owed_times{cause="failed"}'
START = "process_start_time_seconds"
EXPIRY = "dkron_certificate_expiry_time_seconds"
LIFETIME = "dkron_certificate_lifetime_seconds"

ON_EVERY_SERVER = {
    "dkron_build_info": 1, "dkron_is_leader": 0, "dkron_cluster_failure_tolerance": 1, "dkron_raft_peers": 3,
    "dkron_raft_voters": 3,
    "dkron_server_fenced": 0, 'dkron_members{status="failed"}': 0, 'dkron_members{status="left"}': 1, LATE: 0,
    "dkron_jobs_held_back": 0, "dkron_executions_lost_total": 2, START: -DAY, "dkron_notifications_lost_total": 2,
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
    "a single voter with standbys": ({("a", "dkron_cluster_failure_tolerance"): 0, ("a", "dkron_raft_voters"): 1},
                                     {45: []}),
    "a standby region is scraped alone, and loses the active one": (
        {("a", "dkron_is_leader"): 0, ("a", STANDBY_LAG): "1x34 60+60x15"},
        {34: [], 38: ["DkronNoLeader", "DkronStandbyLagging"]}),
    "a standby lags": (on_leader(STANDBY_LAG, "1x4 60+60x9 1x30"), {6: [], 8: ["DkronStandbyLagging"], 16: []}),
    "one standby server is cut off": ({("a", STANDBY_LAG): 1, ("a", STANDBY_READY): 1,
                                       ("c", STANDBY_LAG): "0+60x50", ("c", STANDBY_READY): 0}, {20: []}),
    "a standby is not ready": (on_leader(STANDBY_READY, 0), {9: [], 11: ["DkronStandbyNotReady"]}),
    "the continuous backup lags": (on_leader(BACKUP_LAG, "5x4 65+60x45"),
                                   {6: [], 8: ["DkronBackupLagging"]}),
    "the leader lacks the continuous backup": ({("b", BACKUP_LAG): "5x4 65+60x45"}, {6: [], 8: ["DkronBackupLagging"]}),
    "one server hears nothing of the backup": ({("a", BACKUP_LAG): 5, ("c", BACKUP_LAG): "0+60x50"}, {20: []}),
    "a fenced server": ({("c", "dkron_server_fenced"): 1, ("c", "dkron_cluster_failure_tolerance"): 0},
                        {10: ["DkronServerFenced"]}),
    "a finding": (on_leader('dkron_health_findings{code="clock_skew",severity="degraded"}', "1x9 0x50"),
                  {4: [], 6: ["DkronDegraded"], 12: []}),
    "a warning": (on_leader('dkron_health_findings{code="disk_low",severity="warning"}', 1),
                  {20: [], 35: ["DkronHealthWarning"]}),
    "a missed run": (on_leader(skipped("no target"), "0x4 1x50"), {4: [], 6: ["DkronRunsMissed"], 25: []}),
    "the first missed run": (on_leader(skipped("overload"), "_x20 1x30"), {19: [], 21: ["DkronRunsMissed"], 40: []}),
    "a need is not met": (on_leader(skipped("needs not met"), "0x4 1x50"), {4: [], 6: ["DkronRunsMissed"]}),
    "a deadline is at risk, and then missed": (
        {("a", AT_RISK): "0x4 1x4 0x40", ("a", MISSED): "0x9 1x4 0x40"},
        {4: [], 5: ["DkronDeadlineAtRisk"], 10: ["DkronDeadlineMissed"], 15: []}),
    "work is owed": (on_leader(OWED, "0x4 2x9 0x40"), {9: [], 11: ["DkronWorkOwed"], 15: []}),
    "an election while work is owed": (
        {("a", "dkron_is_leader"): "1x9 0x40", ("b", "dkron_is_leader"): "0x10 1x40", ("a", OWED): 1, ("b", OWED): 1},
        {10: ["DkronWorkOwed"], 13: ["DkronWorkOwed"]}),
    "a server that is cut off has not seen the work done": ({("c", MISSED): 1, ("c", OWED): 1}, {20: []}),
    "the first run is skipped on purpose": (on_leader(skipped("concurrency"), "_x20 1x30"), {21: []}),
    "runs are skipped on purpose": ({("a", skipped(reason)): "0+1x50" for reason in ("concurrency", "disabled")},
                                    {20: []}),
    "late runs after one failover": (on_leader(LATE, "0x4 30x50"), {6: [], 14: [], 21: []}),
    "runs stay late": (on_leader(LATE, "0+1x50"), {20: ["DkronRunsLate"]}),
    "jobs are held back": (on_leader("dkron_jobs_held_back", 9), {10: [], 20: ["DkronRunsLate"]}),
    "a job fails again": (on_leader(FAILED, "1x19 2x30"), {19: [], 21: ["DkronJobFailing"], 40: []}),
    "a job's first failure": (on_leader(FAILED, "_x20 1x30"), {19: [], 21: ["DkronJobFailing"], 40: []}),
    "a failure from before the first scrape": (on_leader(FAILED, 4), {3: [], 20: []}),
    "a lost execution": (on_leader("dkron_executions_lost_total", "0x4 1x50"), {6: ["DkronExecutionsLost"], 25: []}),
    "a lost notification": (on_leader("dkron_notifications_lost_total", "0x4 1x50"),
                            {4: [], 6: ["DkronNotificationsLost"], 25: []}),
    "a processor's first failure": (on_leader(PROCESSOR, "_x20 1x30"), {19: [], 21: ["DkronProcessorFailing"], 40: []}),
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
    "a manual certificate": ({("a", EXPIRY): 20 * DAY, ("a", LIFETIME): 0}, {1: ["DkronCertificateExpiring"]}),
    "a short-lived certificate is renewed": ({("a", EXPIRY): "3600x29 5400x30", ("a", LIFETIME): 3600},
                                             {1: [], 29: [], 46: []}),
    "a short-lived certificate is not renewed": (
        {("a", EXPIRY): 3600, ("a", LIFETIME): 3600},
        {14: [], 46: ["DkronCertificateExpiring", "DkronCertificateExpiryImminent"]}),
    "no TLS": (on_leader(EXPIRY, 0), {5: []}),
}


# One such event is enough to fire the alert.
EVENTS = {skipped("no target"): "DkronRunsMissed", FAILED: "DkronJobFailing", PROCESSOR: "DkronProcessorFailing",
          "dkron_executions_lost_total": "DkronExecutionsLost",
          "dkron_notifications_lost_total": "DkronNotificationsLost"}
RESTART = 30  # The minute of the first scrape after a restart. The two before it have failed.


def samples(values):
    return values if isinstance(values, str) else f"{values:.0f}+0x50"


def after_restart(changes, firing, earlier=None):
    """The case, moved to after a restart. `earlier` are changes to the healthy series before it."""
    before = {**HEALTHY, **(earlier or {})}
    fresh = {key: 0 if "_total" in key[1] else RESTART * 60 if key[1] == START else value
             for key, value in HEALTHY.items()}
    series = {key: (f"{before[key]:.0f}+0x{RESTART - 3} stale _ " if key in before else f"_x{RESTART} ")
              + samples(values) for key, values in {**fresh, **changes}.items()}
    return series, {RESTART + minute: alerts for minute, alerts in firing.items()}


def all_cases():
    yield from CASES.items()
    yield "a restart", after_restart({}, {0: [], 5: [], 45: []})
    for name, (changes, firing) in CASES.items():
        # A counter that does not start at zero is an event of its own, which the next cases cover.
        if any(firing.values()) and name != "a job fails again":
            yield f"{name}, after a restart", after_restart(changes, firing)
    for series, alert in EVENTS.items():
        for name, earlier in (("first", None), ("repeated", on_leader(series, 1))):
            yield (f"a {name} {series} before the first scrape",
                   after_restart(on_leader(series, 1), {1: [alert], 20: []}, earlier))


def input_series(changes):
    for (server, series), values in {**HEALTHY, **changes}.items():
        name, _, labels = series.rstrip("}").partition("{")
        yield {"series": f'{name}{{job="dkron",instance="{server}",{labels}}}', "values": samples(values)}


def promtool_tests():
    for name, (changes, firing) in all_cases():
        checks = [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{minute}m",
                   "exp_samples": [{"labels": f'{{alertname="{alert}"}}', "value": 1} for alert in alerts]}
                  for minute, alerts in firing.items()]
        yield {"name": name, "interval": "1m", "input_series": list(input_series(changes)), "promql_expr_test": checks}
