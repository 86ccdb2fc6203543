# A library of its own, so that a new commit recompiles nothing else.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cpp)
add_custom_target(dkron_find_commit BYPRODUCTS ${commit_source}
  COMMAND ${CMAKE_COMMAND} -DSOURCE_DIR=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
          -P ${PROJECT_SOURCE_DIR}/cmake/dkron_commit.cmake)
add_library(dkron_commit STATIC ${commit_source})
set_target_properties(dkron_commit PROPERTIES UNITY_BUILD OFF)
target_include_directories(dkron_commit PRIVATE ${PROJECT_SOURCE_DIR}/src)
add_dependencies(dkron_commit dkron_find_commit)

add_executable(dkron
  health_command.cpp
  job_convert.cpp job_export.cpp job_files.cpp job_store.cpp
  acl_calls.cpp tls_command.cpp
  acl_command.cpp agent_command.cpp api_client.cpp api_command.cpp audit_command.cpp calendar_command.cpp command.cpp completion_command.cpp
  completion_scripts.cpp credentials.cpp doc_command.cpp help_command.cpp import_command.cpp job_apply.cpp job_command.cpp job_live.cpp
  job_run.cpp job_support.cpp job_upload.cpp keygen_command.cpp keys_command.cpp main.cpp raft_command.cpp
  recover_command.cpp recover_fenced.cpp recover_guide.cpp recover_online.cpp
  import_source.cpp login_command.cpp plugins_command.cpp saved_token.cpp
  recover_plan.cpp recover_support.cpp rpc_call.cpp settings.cpp
  api_addresses.cpp debug_collector.cpp debug_command.cpp node_command.cpp raft_calls.cpp scheduler_command.cpp
  job_backfill.cpp job_ledger.cpp job_list.cpp job_logs.cpp job_status.cpp time_text.cpp
  secret_command.cpp secret_input.cpp
  progress_bar.cpp simulate_command.cpp simulate_input.cpp simulate_output.cpp
  snapshot_command.cpp snapshot_location.cpp snapshot_restore.cpp snapshot_save.cpp status_command.cpp table.cpp usage.cpp version_command.cpp)
target_link_libraries(dkron PRIVATE dkron_agent dkron_archive dkron_config dkron_dkron4 dkron_migrate dkron_model dkron_net dkron_recover dkron_rpc Boost::json dkron_warnings)
target_link_libraries(dkron PRIVATE dkron_commit dkron_jobfile dkron_simulate)
if(NOT DKRON_SANITIZE AND NOT DKRON_FUZZ)  # Those bring an allocator of their own.
  target_link_libraries(dkron PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${DKRON_JEMALLOC_ARCHIVE}>")
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  # A megabyte less to read at each start. The C library refuses what Debian 12's mold makes of it.
  target_link_options(dkron PRIVATE -fuse-ld=bfd LINKER:-z,pack-relative-relocs)
  # The commands wait for the network, and this is the largest unit to compile.
  target_compile_options(dkron PRIVATE -O1)
endif()
dkron_take_headers(dkron dkron_common_headers)
set_target_properties(dkron PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
dkron_test(cli
  SOURCES api_addresses.cpp api_client.cpp api_client_test.cpp debug_collector.cpp debug_collector_test.cpp
          progress_bar.cpp progress_bar_test.cpp
          time_text.cpp time_text_test.cpp
  DEPS dkron_config dkron_model dkron_net Boost::json)
