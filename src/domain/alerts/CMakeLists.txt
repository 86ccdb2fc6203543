dkron_library(alerts COLD DEPS dkron_auth dkron_config dkron_secrets Boost::json re2::re2)
dkron_test(alerts DEPS dkron_alerts)
