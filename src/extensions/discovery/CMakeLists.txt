dkron_library(discovery COLD
  DEPS dkron_base dkron_net dkron_process dkron_config Boost::json PkgConfig::FMT PkgConfig::OPENSSL_
       pugixml::pugixml re2::re2 resolv)
target_compile_definitions(dkron_discovery PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(discovery DEPS dkron_discovery)
