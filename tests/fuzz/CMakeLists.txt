dkron_fuzz(cron SOURCES cron.cpp DEPS dkron_cron SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/cron)
dkron_fuzz(calendar SOURCES calendar.cpp DEPS dkron_model SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/calendar)
dkron_fuzz(http_request SOURCES http_request.cpp DEPS dkron_net
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/http_request)
set(api ${PROJECT_SOURCE_DIR}/src/api)
dkron_fuzz(router SOURCES router.cpp ${api}/router.cpp ${api}/exchange.cpp ${api}/guard.cpp
           ${api}/browser_policy.cpp DEPS dkron_model dkron_net dkron_state
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/router)
dkron_fuzz(restore_body SOURCES restore_body.cpp DEPS dkron_model dkron_net
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/restore_body)
dkron_fuzz(journal SOURCES journal.cpp ${PROJECT_SOURCE_DIR}/src/node/journal.cpp DEPS dkron_base dkron_proto
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/journal)
dkron_fuzz(dkron4_log SOURCES dkron4_log.cpp DEPS dkron_dkron4 SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/dkron4_log)
dkron_fuzz(raft_entry SOURCES raft_entry.cpp DEPS dkron_raft SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/raft_entry)
dkron_fuzz(job_json SOURCES job_json.cpp ${api}/gossip_key.cpp DEPS dkron_model SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/job_json)
dkron_fuzz(model_wire SOURCES model_wire.cpp DEPS dkron_model SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/model_wire)
dkron_fuzz(state_command SOURCES state_command.cpp DEPS dkron_state dkron_memory_store
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/state_command RUNS 100)
dkron_fuzz(manifest SOURCES manifest.cpp DEPS dkron_state dkron_memory_store
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/manifest)
dkron_fuzz(snapshot SOURCES snapshot.cpp DEPS dkron_archive dkron_memory_store
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/snapshot RUNS 200)
dkron_fuzz(config SOURCES config.cpp DEPS dkron_config SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/config RUNS 300)
dkron_fuzz(provider_text SOURCES provider_text.cpp DEPS dkron_discovery
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/provider_text)
set(plugin ${PROJECT_SOURCE_DIR}/src/plugin)
dkron_fuzz(plugin SOURCES plugin.cpp ${plugin}/discovery.cpp ${plugin}/gob.cpp ${plugin}/handshake.cpp
           ${plugin}/net_rpc.cpp ${plugin}/yamux.cpp DEPS dkron_model SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/plugin)
dkron_fuzz(policy SOURCES policy.cpp DEPS dkron_auth SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/policy)
dkron_fuzz(credentials SOURCES credentials.cpp ${api}/json_fields.cpp ${api}/token_request.cpp
           DEPS dkron_auth SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/credentials)
dkron_fuzz(template SOURCES template.cpp DEPS dkron_notify SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/template RUNS 200)
dkron_fuzz(jwt SOURCES jwt.cpp DEPS dkron_oidc Boost::json SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/jwt RUNS 300)
dkron_fuzz(dns_answer SOURCES dns_answer.cpp DEPS dkron_discovery SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/dns_answer)
dkron_fuzz(pod_list SOURCES pod_list.cpp DEPS dkron_discovery SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/pod_list)
dkron_fuzz(cloud_answer SOURCES cloud_answer.cpp DEPS dkron_discovery
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/cloud_answer)
foreach(target gossip_serf gossip_files)
  dkron_fuzz(${target} SOURCES ${target}.cpp DEPS dkron_gossip SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${target})
endforeach()
# These begin with everything that was recorded.
foreach(target gossip_packet gossip_stream)
  dkron_fuzz(${target} SOURCES ${target}.cpp DEPS dkron_gossip SEEDS ${CMAKE_CURRENT_BINARY_DIR}/seeds_${target})
endforeach()
if(DKRON_FUZZ)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  file(GLOB recorded CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/tests/golden/gossip/*.json)
  add_custom_command(
    OUTPUT gossip_corpus.stamp
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/gossip_corpus.py ${CMAKE_CURRENT_BINARY_DIR}
    COMMAND ${CMAKE_COMMAND} -E touch gossip_corpus.stamp
    DEPENDS gossip_corpus.py ${recorded})
  add_custom_target(gossip_corpus DEPENDS gossip_corpus.stamp)
  add_dependencies(fuzz_gossip_packet gossip_corpus)
  add_dependencies(fuzz_gossip_stream gossip_corpus)
endif()
foreach(target codec_lzw codec_msgpack)
  dkron_fuzz(${target} SOURCES ${target}.cpp DEPS dkron_codec SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${target})
endforeach()
dkron_fuzz(gossip_node SOURCES gossip_node.cpp DEPS dkron_gossip_cluster
           SEEDS ${CMAKE_CURRENT_SOURCE_DIR}/seeds/gossip_node RUNS 40)
