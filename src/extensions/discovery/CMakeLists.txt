dkron_library(discovery COLD
  DEPS dkron_cloud dkron_process dkron_config Boost::json PkgConfig::FMT PkgConfig::OPENSSL_
       pugixml::pugixml re2::re2 resolv)
dkron_test(discovery DEPS dkron_discovery)
