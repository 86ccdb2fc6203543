dkron_library(config COLD DEPS dkron_base dkron_codec re2::re2)
dkron_test(config DEPS dkron_config)
