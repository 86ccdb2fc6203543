dkron_library(model
  SOURCES calendar.cpp inputs.cpp job.cpp job_file.cpp job_order.cpp json_read.cpp json_write.cpp news.cpp raft_servers.cpp retry.cpp rows.cpp unicode.cpp wire.cpp
  DEPS dkron_base dkron_codec dkron_cron dkron_proto Boost::json unistring)
dkron_test(model
  SOURCES calendar_test.cpp inputs_test.cpp job_file_test.cpp job_order_test.cpp job_test.cpp json_read_test.cpp json_write_test.cpp retry_test.cpp wire_test.cpp
  DEPS dkron_model)
