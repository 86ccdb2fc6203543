dkron_library(agent
  SOURCES addresses.cpp agent.cpp agent_daemon.cpp api_listener.cpp core.cpp daemon.cpp
          executors.cpp ignored_plugins.cpp server_daemon.cpp server_start.cpp server_stop.cpp
          survivor_daemon.cpp metrics/gossip_instruments.cpp metrics/http_watch.cpp
          metrics/instruments.cpp metrics/job_instruments.cpp metrics/metrics_push.cpp
          metrics/raft_instruments.cpp
  DEPS dkron_server)
target_compile_definitions(dkron_agent PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(agent
  SOURCES addresses_test.cpp ignored_plugins_test.cpp
  DEPS dkron_agent)
