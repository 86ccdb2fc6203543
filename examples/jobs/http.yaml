# Calls a URL, and fails unless the status is 2xx. `dkron demo` inserts the address of its server1.
name: ping
description: Checks the first server
schedule: "@every 30s"
notify_on: [failure, missed]
tags: {role: "dkron:1"}
executor: http
executor_config:
  method: GET
  url: http://127.0.0.1:8080/health/live
  expectCode: 2xx
  timeout: 5s
