dkron_library(leader
  SOURCES calendar_extender.cpp control.cpp control_jobs.cpp executor_warnings.cpp
          leader.cpp office.cpp processing.cpp orphaned_runs.cpp remote_runs.cpp
          restorer.cpp result_recorder.cpp run_news.cpp run_recall.cpp run_waiters.cpp
          snapshot_schedule.cpp
  DEPS dkron_archive dkron_cluster dkron_node dkron_notify dkron_processor dkron_runner dkron_telemetry)
dkron_test(leader
  SOURCES calendar_extender_test.cpp executor_warnings_test.cpp
          processing_test.cpp remote_runs_test.cpp run_recall_test.cpp run_waiters_test.cpp
  DEPS dkron_leader dkron_memory_store)
