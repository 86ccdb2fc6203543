dkron_library(raft
  SOURCES address.cpp answer_box.cpp commit_mark.cpp configuration.cpp core.cpp core_fsm.cpp core_node.cpp core_start.cpp core_turn.cpp engine.cpp entry.cpp errors.cpp
          file_fetch.cpp group_changes.cpp guards.cpp hello.cpp histories.cpp identity.cpp incoming.cpp log_files.cpp log_sizes.cpp mailbox.cpp meter.cpp
          node.cpp offline_files.cpp offline_log.cpp outgoing.cpp proposal_inbox.cpp proposal_queue.cpp raft_thread.cpp segments.cpp snapshot_fetcher.cpp
          snapshot_payload.cpp snapshot_senders.cpp snapshots.cpp status.cpp stream.cpp
          tracer.cpp transfer_socket.cpp transport.cpp uv_timer.cpp
          disk_watch.cpp election_shortcuts.cpp host_check.cpp write_guard.cpp
  DEPS dkron_base dkron_libraft Boost::headers Boost::json)
dkron_test(raft
  SOURCES answer_box_test.cpp cluster_test.cpp dial_test.cpp entry_test.cpp file_fetch_test.cpp guards_test.cpp histories_test.cpp kill_test.cpp libraft_sizes.c libraft_test.cpp meter_test.cpp node_test.cpp offline_log_test.cpp
          proposal_queue_test.cpp raft_test_main.cpp start_test.cpp snapshot_transfer_test.cpp test_cluster.cpp
          test_network.cpp test_support.cpp
          disk_watch_test.cpp election_shortcuts_test.cpp transport_test.cpp
  DEPS dkron_raft)
if(DKRON_TESTS)
  set_source_files_properties(libraft_sizes.c PROPERTIES SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
endif()
