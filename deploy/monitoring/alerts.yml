# Prometheus alert rules for dkron. See docs/operations/prometheus.md.
#
# Servers with the same `job` and `namespace` labels are taken to be one cluster. The `runbook`
# annotation names the section of the manual that says what to do.
#
# increase() misses what a counter already holds in its first sample. So the rules for single events
# also look for a server that has just started, and for a series that has appeared since.
groups:
  - name: dkron-cluster
    rules:
      # The look back of one day keeps this alert firing when every server is down.
      # A standby region may be scraped alone. Only a leader keeps its lag low.
      - alert: DkronNoLeader
        expr: |
          group by (job, namespace) (last_over_time(dkron_build_info[1d]))
          unless on (job, namespace) dkron_is_leader == 1
          unless on (job, namespace) dkron_standby_lag_seconds < 10
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No server is the leader, so no jobs are launched.
          runbook: docs/operations/outage-recovery.md#diagnosing-the-outage

      - alert: DkronSeveralLeaders
        expr: sum by (job, namespace) (dkron_is_leader) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} servers are leaders, so jobs may run twice."
          runbook: docs/operations/outage-recovery.md#fenced-servers

      # A single voter never has any tolerance, and is left out.
      - alert: DkronNoFailureTolerance
        expr: |
          max by (job, namespace) (
            dkron_cluster_failure_tolerance and dkron_is_leader == 1 and dkron_raft_peers > 1
            unless dkron_raft_voters == 1
          ) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Quorum is lost if one more server fails.
          runbook: docs/operations/cluster.md#replacing-a-server

      - alert: DkronServerFenced
        expr: dkron_server_fenced == 1
        labels:
          severity: warning
        annotations:
          summary: The cluster was recovered without {{ $labels.instance }}.
          runbook: docs/operations/outage-recovery.md#fenced-servers

      - alert: DkronNodeFailed
        expr: max by (job, namespace) (dkron_members{status="failed"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Nodes that are unreachable: {{ $value }}."
          runbook: docs/operations/cluster.md#removing-a-node

      # A server that is cut off has an outdated view, so the best report counts in these two rules.
      - alert: DkronStandbyLagging
        expr: min by (job, namespace, region) (dkron_standby_lag_seconds) > 30
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The standby region {{ $labels.region }} is {{ $value | humanizeDuration }} behind.
          runbook: docs/operations/troubleshooting.md#standby_lagging

      - alert: DkronStandbyNotReady
        expr: max by (job, namespace, region) (dkron_standby_ready) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: A failover to {{ $labels.region }} would not work. Run dkron region status for the cause.
          runbook: docs/operations/troubleshooting.md#standby_not_ready

      - alert: DkronDegraded
        expr: max by (job, namespace, code) (dkron_health_findings{severity!="warning"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Scheduling is threatened: {{ $labels.code }}. Run dkron status for the node and the cause."
          runbook: docs/operations/troubleshooting.md#severity-degraded

      - alert: DkronHealthWarning
        expr: max by (job, namespace, code) (dkron_health_findings{severity="warning"}) > 0
        for: 30m
        labels:
          severity: info
        annotations:
          summary: "The cluster has a warning: {{ $labels.code }}. Run dkron status for the node and the cause."
          runbook: docs/operations/troubleshooting.md#severity-warning

  - name: dkron-jobs
    rules:
      - alert: DkronRunsMissed
        expr: |
          sum by (job, namespace, reason) (
            increase(dkron_instants_without_run_total[15m]) > 0
            or (
              dkron_instants_without_run_total > 0
              and on (job, instance) time() - process_start_time_seconds < 15 * 60
            )
            or (
              (dkron_instants_without_run_total > 0 unless dkron_instants_without_run_total offset 15m)
              and on (job, instance) dkron_build_info offset 15m
            )
          )
          # The same reasons as in GET /v1/jobs?missed_within.
          and on (job, namespace, reason) last_over_time(dkron_instants_without_run_total{
            # Generated from src/core/state/reasons.cpp.
            reason=~"no target|outside window|superseded|policy skip|overload|drained|unknown time zone|parent lost|pool full|node full|needs not met|no node"
            # End of the generated table.
          }[15m])
        labels:
          severity: warning
        annotations:
          summary: "Scheduled runs were not launched: {{ $labels.reason }}."
          runbook: docs/reference/scheduling-rules.md#reasons-in-the-ledger

      # Only a leader is sure to be current. The look back keeps these three firing during an election.
      - alert: DkronDeadlineMissed
        expr: |
          group by (job, namespace) (
            dkron_health_findings{code="deadlines_missed"} > 0
            and on (job, instance) max_over_time(dkron_is_leader[2m]) == 1
          )
        labels:
          severity: critical
        annotations:
          summary: A job has missed its deadline, and the work is still not done. Run dkron deadlines.
          runbook: docs/operations/troubleshooting.md#deadlines_missed

      - alert: DkronDeadlineAtRisk
        expr: |
          group by (job, namespace) (
            dkron_health_findings{code="deadlines_at_risk"} > 0
            and on (job, instance) max_over_time(dkron_is_leader[2m]) == 1
          )
        labels:
          severity: warning
        annotations:
          summary: A job is not expected to meet its deadline. Run dkron deadlines.
          runbook: docs/operations/troubleshooting.md#deadlines_at_risk

      - alert: DkronWorkOwed
        expr: |
          max by (job, namespace, cause) (
            dkron_owed_times > 0
            and on (job, instance) max_over_time(dkron_is_leader[2m]) == 1
          )
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Scheduled times that are still undone: {{ $value }} ({{ $labels.cause }}). Run dkron owed."
          runbook: docs/owed-work.md#finish-it

      # The late runs of a single failover leave the window before the alert fires.
      - alert: DkronRunsLate
        expr: |
          sum by (job, namespace) (increase(dkron_launches_total{late="true"}[10m])) > 0
          or max by (job, namespace) (dkron_jobs_held_back) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Runs keep being launched late, or more are due than the nodes can start.
          runbook: docs/schedules.md#spreading-load

      - alert: DkronJobFailing
        expr: |
          group by (job, namespace, job_name) (
            increase(dkron_job_executions_failed_total[15m]) > 0
            or (
              dkron_job_executions_failed_total > 0
              and on (job, instance) time() - process_start_time_seconds < 15 * 60
            )
            or (
              (dkron_job_executions_failed_total > 0 unless dkron_job_executions_failed_total offset 15m)
              and on (job, instance) dkron_build_info offset 15m
            )
          )
        labels:
          severity: warning
        annotations:
          summary: The job {{ $labels.job_name }} failed in the last 15 minutes.
          runbook: docs/jobs.md#executions-and-output

      - alert: DkronExecutionsLost
        expr: |
          sum by (job, namespace) (
            increase(dkron_executions_lost_total[15m]) > 0
            or (
              dkron_executions_lost_total > 0
              and on (job, instance) time() - process_start_time_seconds < 15 * 60
            )
          )
        labels:
          severity: warning
        annotations:
          summary: A node became unreachable while it ran a job, so the result is unknown.
          runbook: docs/concepts.md#exceptions

      - alert: DkronNotificationsLost
        expr: |
          sum by (job, namespace) (
            increase(dkron_notifications_lost_total[15m]) > 0
            or (
              dkron_notifications_lost_total > 0
              and on (job, instance) time() - process_start_time_seconds < 15 * 60
            )
          )
        labels:
          severity: warning
        annotations:
          summary: An email, webhook or Cronitor call was not delivered. The leader's log has the cause.
          runbook: docs/notifications.md#delivery

      - alert: DkronProcessorFailing
        expr: |
          sum by (job, namespace, processor) (
            increase(dkron_processor_failures_total[15m]) > 0
            or (
              dkron_processor_failures_total > 0
              and on (job, instance) time() - process_start_time_seconds < 15 * 60
            )
            or (
              (dkron_processor_failures_total > 0 unless dkron_processor_failures_total offset 15m)
              and on (job, instance) dkron_build_info offset 15m
            )
          )
        labels:
          severity: warning
        annotations:
          summary: The processor {{ $labels.processor }} did not deliver an output. The leader's log has the cause.
          runbook: docs/executors.md#processors

  - name: dkron-resources
    rules:
      # Only the leader saves snapshots. The age is -1 while it has none.
      - alert: DkronBackupStale
        expr: |
          group by (job, namespace) (
            (
              dkron_snapshot_age_seconds > 2 * dkron_snapshot_interval_seconds
              or dkron_snapshot_age_seconds < 0
            )
            and dkron_snapshot_interval_seconds > 0
            and dkron_is_leader == 1
          )
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The leader has no snapshot from the last two snapshot intervals.
          runbook: docs/operations/backup.md#automatic-snapshots

      - alert: DkronBackupFailing
        expr: sum by (job, namespace) (increase(dkron_snapshot_failures_total[10m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Automatic snapshots keep failing.
          runbook: docs/operations/backup.md#automatic-snapshots

      - alert: DkronBackupLagging
        expr: min by (job, namespace) (dkron_backup_lag_seconds) > 60
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The continuous backup is {{ $value | humanizeDuration }} behind.
          runbook: docs/operations/troubleshooting.md#continuous_backup_failing

      - alert: DkronDiskLow
        expr: dkron_disk_free_bytes / dkron_disk_size_bytes < 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Less than 10% of the disk of {{ $labels.instance }} is free.
          runbook: docs/operations/cluster.md#when-a-disk-is-full

      - alert: DkronDiskFull
        expr: dkron_disk_free_bytes < 64 * 1024 * 1024 or dkron_run_journal_stalled == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} is nearly full or cannot be written.
          runbook: docs/operations/cluster.md#when-a-disk-is-full

      # A managed certificate is renewed at half of its lifetime, so it is healthy while more than a quarter is left.
      - alert: DkronCertificateExpiring
        expr: >-
          (dkron_certificate_expiry_time_seconds > 0) - time() < 21 * 86400
          unless dkron_certificate_expiry_time_seconds - timestamp(dkron_certificate_expiry_time_seconds)
          > (dkron_certificate_lifetime_seconds > 0) / 4
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.instance }}, or its CA, has less than 21 days left.
          runbook: docs/operations/tls.md#certificates

      - alert: DkronCertificateExpiryImminent
        expr: >-
          (dkron_certificate_expiry_time_seconds > 0) - time() < 3 * 86400
          unless dkron_certificate_expiry_time_seconds - timestamp(dkron_certificate_expiry_time_seconds)
          > (dkron_certificate_lifetime_seconds > 0) / 4
        labels:
          severity: critical
        annotations:
          summary: The certificate of {{ $labels.instance }}, or its CA, has less than 3 days left.
          runbook: docs/operations/tls.md#certificates
