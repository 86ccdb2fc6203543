dkron_library(notify COLD DEPS dkron_alerts dkron_base dkron_config dkron_model dkron_net OpenSSL::Crypto PkgConfig::CURL)
dkron_test(notify DEPS dkron_notify)
