dkron_library(migrate COLD DEPS dkron_base dkron_codec dkron_executor dkron_model dkron_net)
dkron_test(migrate DEPS dkron_migrate)
