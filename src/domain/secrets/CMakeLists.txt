dkron_library(secrets COLD DEPS dkron_model PkgConfig::SODIUM)
dkron_test(secrets DEPS dkron_secrets)
