dkron_library(runner SOURCES admission.cpp due_jobs.cpp job_walk.cpp launcher.cpp ledger_cleaner.cpp node_choice.cpp
          paused_steps.cpp planned_jobs.cpp replay_pace.cpp report.cpp runner.cpp state_cleaner.cpp
          time_limits.cpp zone_watch.cpp
          backfill_gap.cpp backfiller.cpp node_waits.cpp success_watch.cpp
  DEPS dkron_raft dkron_scheduler dkron_state dkron_telemetry)
dkron_test(runner SOURCES admission_test.cpp due_jobs_test.cpp job_walk_test.cpp launcher_test.cpp
          pause_test.cpp planned_jobs_test.cpp report_test.cpp runner_test.cpp
          backfill_test.cpp job_options_test.cpp
  DEPS dkron_runner dkron_memory_store)
