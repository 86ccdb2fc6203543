dkron_library(gossip
  SOURCES address.cpp broadcast_queue.cpp coalescer.cpp compress.cpp conflict_vote.cpp coordinate.cpp
          event_ring.cpp fields.cpp key_queries.cpp keyring.cpp mailbox.cpp member_table.cpp memberlist.cpp
          membership.cpp messages.cpp node_table.cpp open_queries.cpp packet.cpp prober.cpp profile.cpp
          query_answers.cpp query_filters.cpp query_ring.cpp recent_intents.cpp roster.cpp round_trips.cpp
          serf.cpp serf_broadcasts.cpp serf_delegate.cpp serf_messages.cpp serf_payloads.cpp serf_queries.cpp
          serf_state.cpp serf_upkeep.cpp service.cpp snapshot.cpp snapshot_file.cpp socket_transport.cpp
          state_exchange.cpp stream.cpp stream_message.cpp suspicion.cpp timers.cpp
  DEPS dkron_base dkron_codec dkron_net Boost::json PkgConfig::OPENSSL_ re2::re2)
# Clusters in memory under virtual time, for tests and the simulation.
if(DKRON_TESTS OR DKRON_FUZZ)
  dkron_library(gossip_cluster SOURCES test_cluster.cpp test_network.cpp DEPS dkron_gossip)
endif()
dkron_test(gossip
  SOURCES address_test.cpp broadcast_queue_test.cpp coordinate_test.cpp golden_test.cpp keyring_test.cpp
          memberlist_test.cpp messages_test.cpp node_table_test.cpp packet_test.cpp prober_test.cpp serf_conflict_test.cpp
          serf_events_test.cpp serf_keys_test.cpp serf_messages_test.cpp serf_parts_test.cpp
          serf_queries_test.cpp serf_robustness_test.cpp serf_test.cpp service_test.cpp snapshot_file_test.cpp
          snapshot_test.cpp stream_test.cpp suspicion_test.cpp test_json.cpp timers_test.cpp trace_test.cpp
  DEPS dkron_gossip dkron_gossip_cluster)
