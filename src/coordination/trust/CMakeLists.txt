dkron_library(trust COLD DEPS dkron_cluster dkron_net dkron_state)
