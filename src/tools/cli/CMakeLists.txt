# A library of its own, so that a new commit recompiles nothing else.
set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cpp)
add_custom_target(dkron_find_commit BYPRODUCTS ${commit_source}
  COMMAND ${CMAKE_COMMAND} -DSOURCE_DIR=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
          -P ${PROJECT_SOURCE_DIR}/cmake/dkron_commit.cmake)
add_library(dkron_commit STATIC ${commit_source})
target_include_directories(dkron_commit PRIVATE ${PROJECT_SOURCE_DIR}/src)
add_dependencies(dkron_commit dkron_find_commit)

dkron_library(cli COLD OMIT main.cpp UNITS demo owed setup
  DEPS dkron_agent dkron_archive dkron_commit dkron_dkron4 dkron_jobfile dkron_migrate dkron_simulate dkron_trust)

# The example jobs of `dkron demo`.
file(GLOB example_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/examples/jobs/*.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${example_files})
foreach(file ${example_files})
  get_filename_component(name ${file} NAME)
  file(READ ${file} text)
  string(APPEND example_rows "{\"${name}\", R\"example(${text})example\"},\n")
endforeach()
configure_file(demo/examples.cpp.in examples.cpp @ONLY)
target_sources(dkron_cli PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/examples.cpp)

add_executable(dkron main.cpp)
# Of a template that several units instantiate, the linker keeps the first copy. That must be an optimised one.
get_property(hot_objects GLOBAL PROPERTY DKRON_HOT_OBJECTS)
list(FILTER hot_objects EXCLUDE REGEX dkron_gossip_cluster)  # Only for tests.
target_sources(dkron PRIVATE ${hot_objects})
target_link_libraries(dkron PRIVATE dkron_cli dkron_warnings)
if(NOT DKRON_SANITIZE AND NOT DKRON_FUZZ)  # Those bring an allocator of their own.
  target_link_libraries(dkron PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${DKRON_JEMALLOC_ARCHIVE}>")
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # A megabyte less to read at each start. The C library refuses what Debian 12's mold makes of it.
  target_link_options(dkron PRIVATE -fuse-ld=bfd LINKER:-z,pack-relative-relocs)
endif()
dkron_take_headers(dkron dkron_common_headers)
set_target_properties(dkron PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
dkron_test(cli DEPS dkron_cli DATA roles/api/openapi.json)
