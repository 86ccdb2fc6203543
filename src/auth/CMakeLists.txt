dkron_library(auth
  SOURCES access_table.cpp audit_files.cpp audit_log.cpp audit_record.cpp authenticator.cpp
          authorize.cpp builtin_policies.cpp glob.cpp policy.cpp rate_limit.cpp token.cpp
  DEPS dkron_codec dkron_model dkron_net PkgConfig::SODIUM)
dkron_test(auth
  SOURCES audit_log_test.cpp authenticator_test.cpp authorize_test.cpp glob_test.cpp policy_test.cpp
  DEPS dkron_auth)
