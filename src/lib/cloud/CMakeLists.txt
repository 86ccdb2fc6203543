dkron_library(cloud COLD DEPS dkron_codec dkron_net PkgConfig::OPENSSL_ pugixml::pugixml)
target_compile_definitions(dkron_cloud PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(cloud DEPS dkron_cloud)
