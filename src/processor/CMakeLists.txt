dkron_library(processor
  SOURCES elasticsearch.cpp email.cpp files.cpp fluent.cpp http_delivery.cpp log.cpp pro_processors.cpp processors.cpp
          slack.cpp socket.cpp syslog.cpp syslog_message.cpp warnings.cpp
  DEPS dkron_base dkron_codec dkron_config dkron_model dkron_net dkron_notify Boost::json)
dkron_test(processor SOURCES processor_test.cpp DEPS dkron_processor)
