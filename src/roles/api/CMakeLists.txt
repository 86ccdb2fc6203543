dkron_library(api UNITS alerts owed
  COLD_FOLDERS access alerts attention backfill backup calendars cluster nodes outbox owed pages pipelines pools secrets
  DEPS dkron_archive dkron_cluster dkron_executor dkron_gossip dkron_leader dkron_model dkron_net dkron_oidc dkron_plugin dkron_recover dkron_runner dkron_state dkron_trust Boost::json)
target_sources(dkron_api PRIVATE openapi_file.S ui_files.S)
set_source_files_properties(ui_files.S PROPERTIES
  COMPILE_OPTIONS "-I${CMAKE_BINARY_DIR}/ui" OBJECT_DEPENDS "${DKRON_UI_PACK};${DKRON_MANUAL}.pack")
add_dependencies(dkron_api manual ui)
set_source_files_properties(openapi_file.S PROPERTIES
  COMPILE_OPTIONS "-I${CMAKE_CURRENT_SOURCE_DIR}" OBJECT_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/openapi.json")
dkron_test(api DEPS dkron_api dkron_memory_store Boost::json)
