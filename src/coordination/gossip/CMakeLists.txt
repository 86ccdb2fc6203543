dkron_library(gossip DEPS dkron_base dkron_codec dkron_net Boost::json PkgConfig::OPENSSL_ re2::re2)
# Clusters in memory under virtual time, for tests and the simulation.
if(DKRON_TESTS OR DKRON_FUZZ)
  dkron_library(gossip_cluster SOURCES test_cluster.cpp test_network.cpp DEPS dkron_gossip)
endif()
dkron_test(gossip OMIT test_cluster.cpp test_network.cpp DEPS dkron_gossip dkron_gossip_cluster
  DATA tests/golden/gossip)
