dkron_library(model
  SOURCES imported_history.cpp
          calendar.cpp ical_events.cpp ical_expansion.cpp ical_lines.cpp inputs.cpp job.cpp job_file.cpp job_order.cpp
          job_warnings.cpp json_read.cpp json_write.cpp mail_addresses.cpp news.cpp next_runs.cpp job_fields.cpp raft_servers.cpp recurrence_rule.cpp
          retry.cpp rows.cpp secrets.cpp unicode.cpp wire.cpp
  DEPS dkron_base dkron_codec dkron_cron dkron_proto Boost::json PkgConfig::ICU PkgConfig::LIBICAL unistring)
dkron_test(model
  SOURCES calendar_test.cpp ical_events_test.cpp inputs_test.cpp job_file_test.cpp job_order_test.cpp job_test.cpp
          job_warnings_test.cpp json_read_test.cpp json_write_test.cpp mail_addresses_test.cpp retry_test.cpp secrets_test.cpp
          wire_test.cpp
  DEPS dkron_model)
