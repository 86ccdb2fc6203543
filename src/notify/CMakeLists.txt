dkron_library(notify SOURCES faults.cpp functions.cpp json_payload.cpp mail.cpp mail_message.cpp methods.cpp notifications.cpp printf.cpp
  template_parse.cpp template_render.cpp time_format.cpp value.cpp
  DEPS dkron_base dkron_config dkron_model dkron_net OpenSSL::Crypto PkgConfig::CURL)
dkron_test(notify SOURCES json_payload_test.cpp mail_test.cpp notifications_test.cpp template_test.cpp DEPS dkron_notify)
