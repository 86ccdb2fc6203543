# Every program that links dkron_rpc gets grpc_boundary.cpp, which needs gRPC's archives.
add_library(dkron_grpc_boundary STATIC grpc_boundary.cpp)
target_compile_options(dkron_grpc_boundary PRIVATE -fno-sanitize=thread)
target_link_libraries(dkron_grpc_boundary PRIVATE dkron_warnings gRPC::grpc++)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS grpc_boundary.cpp)
file(STRINGS grpc_boundary.cpp wrapped REGEX "^DKRON_WRAP\\(")
list(TRANSFORM wrapped REPLACE "^DKRON_WRAP\\(([a-z_]+),.*" "\\1")
# Abseil's symbols contain its version.
get_target_property(abseil absl::synchronization LOCATION)
execute_process(COMMAND ${CMAKE_NM} ${abseil} OUTPUT_VARIABLE symbols COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCH "_ZN4absl[0-9a-z_]+5Mutex4LockEv" lock "${symbols}")
string(REPLACE 4Lock 6Unlock unlock "${lock}")
set(on_done _ZN4grpc8internal18ServerCallbackCall14ScheduleOnDoneEb)
target_compile_definitions(dkron_grpc_boundary PRIVATE
  DKRON_ABSL_LOCK="${lock}" DKRON_ABSL_UNLOCK="${unlock}" DKRON_GRPC_ON_DONE="${on_done}")
list(APPEND wrapped pthread_create __tsan_func_entry __tsan_func_exit ${lock} ${unlock} ${on_done})
list(TRANSFORM wrapped PREPEND "LINKER:--wrap=")
target_link_options(dkron_grpc_boundary INTERFACE ${wrapped})
target_link_libraries(dkron_rpc PUBLIC dkron_grpc_boundary)
