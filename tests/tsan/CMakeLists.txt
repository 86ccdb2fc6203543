# Adds NAME.cpp, without instrumentation, to every program that links the library `user`.
function(dkron_tsan_adapter name user)
  add_library(dkron_${name} STATIC ${name}.cpp)
  target_compile_options(dkron_${name} PRIVATE -fno-sanitize=thread)
  target_link_libraries(dkron_${name} PRIVATE dkron_warnings ${ARGN})
  target_link_libraries(${user} PUBLIC dkron_${name})
endfunction()

dkron_tsan_adapter(libuv_close dkron_raft)
target_link_options(dkron_libuv_close INTERFACE LINKER:--undefined=syscall)

dkron_tsan_adapter(libraft_writer dkron_raft)
target_link_options(dkron_libraft_writer INTERFACE LINKER:--wrap=UvWriterClose LINKER:--undefined=__wrap_UvWriterClose)

dkron_tsan_adapter(rocksdb_memtable dkron_store RocksDB::rocksdb)
# The symbol includes the parameters, so a RocksDB with other ones fails to link.
set(add _ZN7rocksdb8MemTable3AddEmNS_9ValueTypeERKNS_5SliceES4_PKNS_18ProtectionInfoKVOSImEEbPNS_23MemTablePostProcessInfoEPPv)
target_compile_definitions(dkron_rocksdb_memtable PRIVATE DKRON_MEMTABLE_ADD="${add}")
target_link_options(dkron_rocksdb_memtable INTERFACE LINKER:--wrap=${add} LINKER:--undefined=__wrap_${add})

dkron_tsan_adapter(grpc_boundary dkron_rpc gRPC::grpc++)
target_link_libraries(dkron_executor PUBLIC dkron_grpc_boundary)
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

dkron_tsan_adapter(c11_threads dkron_executor dkron_grpc_boundary)
target_link_options(dkron_c11_threads INTERFACE LINKER:--undefined=thrd_create)
