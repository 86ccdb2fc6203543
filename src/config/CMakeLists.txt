dkron_library(config
  SOURCES s3_location.cpp address.cpp address_template.cpp agent_options.cpp config.cpp dotenv_settings.cpp fallback.cpp file.cpp
          flags.cpp interfaces.cpp merge.cpp mistakes.cpp option.cpp read_security.cpp
          processor_files.cpp read_executors.cpp read_login.cpp secrets.cpp
  DEPS dkron_base dkron_codec re2::re2)
dkron_test(config SOURCES address_template_test.cpp address_test.cpp config_test.cpp file_test.cpp flags_test.cpp
  processor_files_test.cpp read_login_test.cpp DEPS dkron_config)
