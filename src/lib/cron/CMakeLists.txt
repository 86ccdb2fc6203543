dkron_library(cron DEPS dkron_base)
dkron_test(cron OMIT golden_test.cpp DEPS dkron_cron)
# A program of its own, since it has its own time zones, and a process loads each once.
dkron_test(cron_golden ALONE SOURCES golden_test.cpp DEPS dkron_cron Boost::json DATA tests/golden/cron)
