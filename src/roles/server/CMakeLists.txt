dkron_library(server DEPS dkron_api dkron_config dkron_leader)
dkron_test(server DEPS dkron_server dkron_memory_store)
