dkron_library(notify COLD DEPS dkron_alerts dkron_base dkron_config dkron_model dkron_net OpenSSL::Crypto PkgConfig::CURL)
target_compile_definitions(dkron_notify PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(notify DEPS dkron_notify)
