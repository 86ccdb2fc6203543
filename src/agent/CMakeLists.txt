dkron_library(agent
  SOURCES addresses.cpp advertised_plugins.cpp agent.cpp agent_daemon.cpp api_listener.cpp core.cpp daemon.cpp
          executors.cpp fenced_daemon.cpp leader_parts.cpp node_security.cpp online_recovery.cpp
          plugin_executor.cpp plugins.cpp security.cpp
          secret_store.cpp
          server_daemon.cpp server_options.cpp server_recovery.cpp server_shutdown.cpp start_checks.cpp
          stored_node.cpp survivor_daemon.cpp temporary_data_dir.cpp metrics/gossip_instruments.cpp
          metrics/http_watch.cpp metrics/instruments.cpp metrics/job_instruments.cpp
          metrics/metrics_push.cpp metrics/node_gauges.cpp metrics/raft_instruments.cpp
          metrics/server_metrics.cpp
  DEPS dkron_server)
target_compile_definitions(dkron_agent PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(agent
  SOURCES addresses_test.cpp temporary_data_dir_test.cpp
  DEPS dkron_agent)
