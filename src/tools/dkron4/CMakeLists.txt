dkron_library(dkron4 COLD DEPS dkron_base dkron_codec dkron_model dkron_proto Boost::json)
dkron_test(dkron4 DEPS dkron_dkron4)
