dkron_library(archive COLD
  DEPS dkron_config dkron_cloud pugixml::pugixml re2::re2 dkron_raft dkron_runner dkron_state dkron_store Boost::json PkgConfig::LIBARCHIVE PkgConfig::OPENSSL_ PkgConfig::ZLIB)
dkron_test(archive EXTRA ../state/test_commands.cpp ../state/owed/test_commands.cpp
  ../state/alerts/test_commands.cpp
  DEPS dkron_archive dkron_memory_store)
