# Three reports are due at the same time, and their pool lets one run at a time.
- kind: pool
  name: reports
  max_running: 1
- kind: calendar
  name: holidays
  dates: [2035-01-01, 2035-12-24..2035-12-26]
- &report
  name: report-sales
  description: Sums up the sales
  schedule: "@hourly"
  not_on: [holidays]
  missed_runs: {policy: latest, window: 30m}
  notify_on: [failure, missed]
  metadata: {team: finance}
  pool: reports
  tags: {role: "dkron:1"}
  executor: shell
  executor_config: {command: sleep 5}
- <<: *report
  name: report-stock
  description: Counts the stock
- <<: *report
  name: report-costs
  description: Sums up the costs
