dkron_library(trust COLD DEPS dkron_cluster dkron_net dkron_state)
dkron_test(trust DEPS dkron_trust dkron_memory_store)
