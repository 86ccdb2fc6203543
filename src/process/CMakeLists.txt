dkron_library(process SOURCES adopt.cpp capture.cpp describe.cpp find_program.cpp group_use.cpp init.cpp launch.cpp masker.cpp memory_watch.cpp
  output_copier.cpp output_file.cpp reaper.cpp
  reaper_link.cpp reaper_process.cpp spawner.cpp program_file.cpp start.cpp start_failure.cpp starters.cpp user.cpp
  DEPS dkron_base dkron_net dkron_proto)
dkron_test(process SOURCES capture_test.cpp masker_test.cpp process_test.cpp start_failure_test.cpp DEPS dkron_process)
