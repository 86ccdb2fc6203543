dkron_library(process DEPS dkron_base dkron_net dkron_proto)
dkron_test(process DEPS dkron_process)
