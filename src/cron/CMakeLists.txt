dkron_library(cron
  SOURCES days.cpp fields.cpp hash.cpp iso_duration.cpp next_fields.cpp schedule.cpp special_days.cpp
  DEPS dkron_base)
dkron_test(cron
  SOURCES days_test.cpp property_test.cpp schedule_test.cpp syntax_test.cpp
  DEPS dkron_cron)
# A program of its own, since it has its own time zones, and a process loads each once.
dkron_test(cron_golden SOURCES golden_test.cpp DEPS dkron_cron Boost::json)
