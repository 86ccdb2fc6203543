# A nightly pipeline: export -> book and pdf -> send.
# The step pdf fails until the file "fonts" exists in the jobs' working directory.
- name: export
  description: Exports the day's orders
  schedule: 0 0 2 * * *
  timezone: UTC
  missed_runs: {policy: latest, window: 12h}
  notify_on: [pipeline_failed, missed]
  inputs: {REGION: {default: emea}}
  tags: {kind: "worker:1"}
  executor: shell
  executor_config:
    shell: "true"
    command: echo "batch=$REGION-17" >> "$DKRON_OUTPUT" && echo "Exported 42 orders"
- name: book
  description: Books the orders
  parent_job: export
  notify_on: [none]
  tags: {kind: "worker:1"}
  executor: shell
  executor_config:
    shell: "true"
    command: echo "Booked $DKRON_VALUE_batch"
- name: pdf
  description: Renders the invoices
  parent_job: export
  notify_on: [none]
  tags: {kind: "worker:1"}
  executor: shell
  executor_config:
    shell: "true"
    command: |
      test -e fonts || { echo "the file fonts is missing"; exit 1; }
      echo "file=$DKRON_VALUE_batch.pdf" >> "$DKRON_OUTPUT"
- name: send
  description: Sends the invoices
  parents: [book, pdf]
  notify_on: [none]
  tags: {kind: "worker:1"}
  executor: shell
  executor_config:
    shell: "true"
    command: echo "Sent $DKRON_VALUE_file"
