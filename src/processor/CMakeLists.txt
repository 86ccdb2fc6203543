dkron_library(processor SOURCES files.cpp fluent.cpp log.cpp processors.cpp socket.cpp syslog.cpp syslog_message.cpp warnings.cpp
  DEPS dkron_base dkron_codec dkron_model dkron_net)
dkron_test(processor SOURCES processor_test.cpp DEPS dkron_processor)
