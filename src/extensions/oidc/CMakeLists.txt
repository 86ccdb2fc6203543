dkron_library(oidc COLD
  DEPS dkron_auth dkron_config dkron_net Boost::json PkgConfig::OPENSSL_ PkgConfig::CJOSE
       PkgConfig::SODIUM)
dkron_test(oidc DEPS dkron_oidc Boost::json PkgConfig::CJOSE)
