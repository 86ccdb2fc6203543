dkron_library(api
  SOURCES acl_policies.cpp acl_tokens.cpp audit.cpp browser_policy.cpp guard.cpp json_fields.cpp
          token_request.cpp backfill.cpp job_runs.cpp
          api.cpp bulk_cancel.cpp calendars.cpp cluster.cpp cluster_health.cpp
          cluster_health_route.cpp cluster_version.cpp event_data.cpp
          event_feed.cpp event_stream.cpp exchange.cpp executions.cpp executors.cpp
          expected_load.cpp explain_child.cpp ledger_entries.cpp node_routes.cpp scheduler_routes.cpp
          gossip_key.cpp graph.cpp health.cpp history.cpp job_cache.cpp
          job_list.cpp job_query.cpp jobs.cpp keyring.cpp ledger.cpp live_runs.cpp
          login.cpp login_oidc.cpp migration.cpp online_recovery.cpp sessions.cpp
          openapi.cpp output_feed.cpp paging.cpp peers.cpp plugins.cpp preview.cpp recovery.cpp restore.cpp
          recent_runs.cpp restore_file.cpp restore_report.cpp
          router.cpp secrets.cpp snapshot.cpp ui.cpp warnings.cpp write_options.cpp openapi_file.S ui_files.S
  DEPS dkron_archive dkron_executor dkron_gossip dkron_model dkron_net dkron_oidc dkron_plugin dkron_recover dkron_runner dkron_state Boost::json)
set_source_files_properties(ui_files.S PROPERTIES
  COMPILE_OPTIONS "-I${CMAKE_BINARY_DIR}/ui" OBJECT_DEPENDS ${DKRON_UI_PACK})
add_dependencies(dkron_api ui)
set_source_files_properties(openapi_file.S PROPERTIES
  COMPILE_OPTIONS "-I${CMAKE_CURRENT_SOURCE_DIR}" OBJECT_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/openapi.json")
dkron_test(api
  SOURCES browser_policy_test.cpp
          cluster_health_test.cpp exchange_test.cpp executions_test.cpp job_list_test.cpp restore_test.cpp
          live_runs_test.cpp recent_runs_test.cpp openapi_test.cpp output_feed_test.cpp paging_test.cpp router_test.cpp
          ledger_test.cpp peers_test.cpp scheduler_routes_test.cpp write_options_test.cpp snapshot_test.cpp
  DEPS dkron_api dkron_memory_store Boost::json)
