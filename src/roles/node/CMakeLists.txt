dkron_library(node DEPS dkron_cluster dkron_executor dkron_model dkron_net dkron_process dkron_proto dkron_telemetry)
dkron_test(node DEPS dkron_node)
