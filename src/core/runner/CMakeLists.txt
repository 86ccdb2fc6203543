dkron_library(runner COLD_FOLDERS owed
  DEPS dkron_needs dkron_raft dkron_scheduler dkron_state dkron_telemetry)
dkron_test(runner DEPS dkron_runner dkron_memory_store)
