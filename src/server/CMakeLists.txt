dkron_library(server
  SOURCES api_backend.cpp applied_log.cpp consistent_reads.cpp forwarding_control.cpp
          jobless_runs.cpp leader_locator.cpp process_variables.cpp replica.cpp rpc_service.cpp
  DEPS dkron_api dkron_config dkron_leader)
dkron_test(server
  SOURCES consistent_reads_test.cpp forwarding_control_test.cpp leader_locator_test.cpp
          process_variables_test.cpp streamed_output_test.cpp
  DEPS dkron_server dkron_memory_store)
