dkron_library(codec DEPS dkron_base Boost::json PkgConfig::YAML)
dkron_test(codec DEPS dkron_codec Boost::json DATA tests/golden/gossip)
