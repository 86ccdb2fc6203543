dkron_library(auth DEPS dkron_codec dkron_model dkron_net PkgConfig::SODIUM)
dkron_test(auth DEPS dkron_auth)
