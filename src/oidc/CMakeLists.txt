dkron_library(oidc
  SOURCES claims.cpp code_flow.cpp encoding.cpp jwt.cpp key_set.cpp pkce.cpp provider.cpp
          service.cpp verifier.cpp
  DEPS dkron_auth dkron_config dkron_net Boost::json PkgConfig::OPENSSL_ PkgConfig::CJOSE
       PkgConfig::SODIUM)
dkron_test(oidc
  SOURCES code_flow_test.cpp verifier_test.cpp
  DEPS dkron_oidc Boost::json PkgConfig::CJOSE)
