# The leader's part touches no socket and no thread, so that the simulator takes it as it is.
dkron_library(leader SOURCES control.cpp control_jobs.cpp office.cpp peer_table.cpp remote_runs.cpp restorer.cpp run_waiters.cpp
  DEPS dkron_gossip dkron_raft dkron_runner dkron_state)
# Nor does the part that takes orders and delivers results.
dkron_library(own_runs SOURCES own_runs.cpp run_spans.cpp run_streams.cpp DEPS dkron_node dkron_state dkron_telemetry)
dkron_library(agent
  SOURCES addresses.cpp agent.cpp agent_daemon.cpp api_listener.cpp applied_log.cpp consistent_reads.cpp core.cpp daemon.cpp forwarding_control.cpp
    founder.cpp gossip_instruments.cpp group_keeper.cpp group_search.cpp hand_over.cpp http_watch.cpp ignored_plugins.cpp instruments.cpp job_instruments.cpp jobless_runs.cpp joiner.cpp leaderless.cpp led_periods.cpp left_behind_watch.cpp live_group.cpp meeting.cpp outdated.cpp
    member_memory.cpp membership.cpp metrics_push.cpp node_calls.cpp process_variables.cpp
    processing.cpp raft_instruments.cpp run_check.cpp run_news.cpp run_recall.cpp server_daemon.cpp server_start.cpp server_stop.cpp snapshot_files.cpp
    snapshot_schedule.cpp survivor_daemon.cpp survivors.cpp timings.cpp voters.cpp waiting_calls.cpp
  DEPS dkron_rpc dkron_api dkron_archive dkron_config dkron_discovery dkron_executor dkron_gossip dkron_leader dkron_node
    dkron_notify dkron_own_runs dkron_processor dkron_raft dkron_recover dkron_runner dkron_state dkron_telemetry)
target_compile_definitions(dkron_agent PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(leader SOURCES run_waiters_test.cpp DEPS dkron_leader)
dkron_test(agent SOURCES addresses_test.cpp consistent_reads_test.cpp forwarding_control_test.cpp
  founder_test.cpp group_keeper_test.cpp hand_over_test.cpp ignored_plugins_test.cpp leaderless_test.cpp led_periods_test.cpp left_behind_watch_test.cpp meeting_test.cpp outdated_test.cpp own_runs_test.cpp peer_table_test.cpp processing_test.cpp
  remote_runs_test.cpp run_recall_test.cpp survivors_test.cpp
  DEPS dkron_agent dkron_memory_store)
