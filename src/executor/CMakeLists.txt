dkron_library(executor
  SOURCES config_text.cpp config_warnings.cpp registry.cpp secret_settings.cpp
          http/http.cpp http/http_config.cpp http/http_descriptor.cpp http/http_secrets.cpp http/http_warnings.cpp
          shell/memory_limit.cpp shell/shell.cpp shell/shell_config.cpp shell/shell_descriptor.cpp
          shell/shell_warnings.cpp shell/shell_words.cpp
  DEPS dkron_base dkron_model dkron_net dkron_process Boost::json re2::re2)
dkron_test(executor
  SOURCES config_text_test.cpp config_warnings_test.cpp registry_test.cpp
          http/http_test.cpp shell/memory_limit_test.cpp
          shell/shell_test.cpp shell/shell_words_test.cpp
  DEPS dkron_executor)
