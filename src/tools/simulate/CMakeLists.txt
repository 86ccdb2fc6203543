dkron_library(simulate DEPS dkron_memory_store dkron_runner)
dkron_test(simulate DEPS dkron_simulate)
