dkron_library(processor COLD DEPS dkron_base dkron_codec dkron_config dkron_model dkron_net dkron_notify Boost::json)
dkron_test(processor DEPS dkron_processor)
