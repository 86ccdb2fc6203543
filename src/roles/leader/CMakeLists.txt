dkron_library(leader COLD_FOLDERS incidents
  DEPS dkron_archive dkron_cluster dkron_node dkron_notify dkron_processor dkron_runner dkron_telemetry)
dkron_test(leader DEPS dkron_leader dkron_memory_store)
