dkron_library(cluster
  SOURCES bootstrap_relay.cpp dkron4_guard.cpp founder.cpp group_keeper.cpp hand_over.cpp joiner.cpp
          leaderless.cpp leave_check.cpp leave_queue.cpp member_memory.cpp membership.cpp
          peer_table.cpp server_tags.cpp version_gate.cpp version_keeper.cpp voters.cpp
  DEPS dkron_config dkron_discovery dkron_gossip dkron_raft dkron_recover dkron_rpc)
dkron_test(cluster
  SOURCES dkron4_guard_test.cpp founder_test.cpp group_keeper_test.cpp hand_over_test.cpp
          leaderless_test.cpp leave_queue_test.cpp peer_table_test.cpp server_tags_test.cpp
          version_keeper_test.cpp
  DEPS dkron_cluster dkron_memory_store dkron_runner)
