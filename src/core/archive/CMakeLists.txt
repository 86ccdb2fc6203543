dkron_library(archive COLD
  DEPS dkron_config dkron_cloud pugixml::pugixml re2::re2 dkron_raft dkron_state dkron_store Boost::json PkgConfig::LIBARCHIVE PkgConfig::OPENSSL_)
dkron_test(archive DEPS dkron_archive dkron_memory_store)
