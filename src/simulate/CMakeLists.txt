dkron_library(simulate
  SOURCES checks.cpp clock_changes.cpp episodes.cpp group_simulation.cpp idle_jobs.cpp job_groups.cpp
          simulation.cpp tally.cpp virtual_cluster.cpp virtual_loop.cpp virtual_nodes.cpp
  DEPS dkron_memory_store dkron_runner)
dkron_test(simulate SOURCES shortcut_test.cpp simulation_test.cpp DEPS dkron_simulate)
