dkron_library(recover
  SOURCES apart.cpp apply.cpp committed_state.cpp describe_plan.cpp formats.cpp ingest.cpp
          inspect.cpp json_members.cpp left_behind.cpp outdated_mark.cpp peers_file.cpp plan.cpp
          recovery.cpp replay.cpp report.cpp state_source.cpp online/epoch_guard.cpp
          online/group_search.cpp online/led_periods.cpp online/left_behind_watch.cpp
          online/live_group.cpp online/meeting.cpp online/outdated.cpp online/survivors.cpp
          online/waiting_calls.cpp
  DEPS dkron_raft dkron_rpc dkron_state dkron_store Boost::json)
dkron_test(recover
  SOURCES formats_test.cpp ingest_test.cpp peers_file_test.cpp plan_test.cpp recovery_test.cpp
          online/led_periods_test.cpp online/left_behind_watch_test.cpp online/meeting_test.cpp
          online/outdated_test.cpp online/survivors_test.cpp ../raft/test_support.cpp
  DEPS dkron_recover dkron_memory_store dkron_runner)
