dkron_library(runner DEPS dkron_raft dkron_scheduler dkron_state dkron_telemetry)
dkron_test(runner DEPS dkron_runner dkron_memory_store)
