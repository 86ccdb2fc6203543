dkron_library(model
  DEPS dkron_base dkron_codec dkron_cron dkron_proto Boost::json PkgConfig::ICU PkgConfig::LIBICAL unistring)
dkron_test(model DEPS dkron_model DATA roles/api/openapi.json tests/golden/grpc)
