dkron_library(secrets SOURCES keyring.cpp vault.cpp DEPS dkron_model PkgConfig::SODIUM)
dkron_test(secrets SOURCES keyring_test.cpp vault_test.cpp DEPS dkron_secrets)
