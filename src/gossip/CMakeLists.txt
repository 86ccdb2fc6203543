dkron_library(gossip
  SOURCES service.cpp memberlist/broadcast_queue.cpp memberlist/memberlist.cpp
          memberlist/membership.cpp memberlist/node_table.cpp memberlist/prober.cpp
          memberlist/profile.cpp memberlist/socket_transport.cpp memberlist/state_exchange.cpp
          memberlist/suspicion.cpp memberlist/timers.cpp serf/coalescer.cpp serf/conflict_vote.cpp
          serf/coordinate.cpp serf/event_ring.cpp serf/key_queries.cpp serf/mailbox.cpp
          serf/member_table.cpp serf/open_queries.cpp serf/query_answers.cpp serf/query_filters.cpp
          serf/query_ring.cpp serf/recent_intents.cpp serf/roster.cpp serf/round_trips.cpp
          serf/serf.cpp serf/serf_broadcasts.cpp serf/serf_delegate.cpp serf/serf_queries.cpp
          serf/serf_upkeep.cpp serf/snapshot.cpp serf/snapshot_file.cpp wire/address.cpp
          wire/compress.cpp wire/fields.cpp wire/keyring.cpp wire/messages.cpp wire/packet.cpp
          wire/serf_messages.cpp wire/serf_payloads.cpp wire/serf_state.cpp wire/stream.cpp
          wire/stream_message.cpp
  DEPS dkron_base dkron_codec dkron_net Boost::json PkgConfig::OPENSSL_ re2::re2)
# Clusters in memory under virtual time, for tests and the simulation.
if(DKRON_TESTS OR DKRON_FUZZ)
  dkron_library(gossip_cluster SOURCES test_cluster.cpp test_network.cpp DEPS dkron_gossip)
endif()
dkron_test(gossip
  SOURCES golden_test.cpp service_test.cpp trace_test.cpp memberlist/broadcast_queue_test.cpp
          memberlist/memberlist_test.cpp memberlist/node_table_test.cpp memberlist/prober_test.cpp
          memberlist/suspicion_test.cpp memberlist/timers_test.cpp serf/coordinate_test.cpp
          serf/serf_conflict_test.cpp serf/serf_events_test.cpp serf/serf_keys_test.cpp
          serf/serf_parts_test.cpp serf/serf_queries_test.cpp serf/serf_robustness_test.cpp
          serf/serf_test.cpp serf/snapshot_file_test.cpp serf/snapshot_test.cpp
          wire/address_test.cpp wire/keyring_test.cpp wire/messages_test.cpp wire/packet_test.cpp
          wire/serf_messages_test.cpp wire/stream_test.cpp test_json.cpp
  DEPS dkron_gossip dkron_gossip_cluster)
