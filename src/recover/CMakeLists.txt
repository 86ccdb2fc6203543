dkron_library(recover
  SOURCES apart.cpp apply.cpp committed_state.cpp describe_plan.cpp fence.cpp formats.cpp
          full_report.cpp ingest.cpp inspect.cpp join_mark.cpp json_members.cpp left_behind.cpp
          outdated_mark.cpp outlook.cpp peers_file.cpp plan.cpp recovery.cpp replay.cpp report.cpp
          state_source.cpp online/coordinator.cpp online/epoch_guard.cpp online/epoch_watch.cpp
          online/group_search.cpp online/job_diff.cpp online/live_group.cpp online/online_plan.cpp
          online/recovery_service.cpp online/survey.cpp online/survivors.cpp online/transition.cpp
          online/waiting_calls.cpp
  DEPS dkron_raft dkron_rpc dkron_runner dkron_state dkron_store Boost::json)
dkron_test(recover
  SOURCES formats_test.cpp ingest_test.cpp peers_file_test.cpp plan_test.cpp recovery_test.cpp
          online/epoch_watch_test.cpp online/job_diff_test.cpp online/online_plan_test.cpp
          online/survivors_test.cpp ../raft/test_support.cpp
  DEPS dkron_recover dkron_memory_store dkron_runner)
