# What nearly every file reads, compiled once: reading headers is most of what compiling costs. Each file includes what
# it needs all the same; the preset `debug` builds without this, and fails where one does not.
option(DKRON_PRECOMPILE "Precompile the headers that most files include" ON)

# The files of a target are compiled as one unit, which instantiates the templates that they share once. All of them, not
# batches: which names clash must not depend on the number of files. The preset `debug` compiles each file by itself.
option(CMAKE_UNITY_BUILD "Compile the files of a target as one unit" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC takes an included .cpp file for a header.
  target_compile_options(dkron_warnings INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
endif()

# dkron_headers(<target> <header>...): an object library that others take their precompiled headers from.
function(dkron_headers name)
  if(NOT DKRON_PRECOMPILE)
    return()
  endif()
  set(source ${CMAKE_BINARY_DIR}/${name}.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "// Nothing but its headers.\n")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
  target_link_libraries(${name} PRIVATE dkron_proto dkron_warnings)
  target_precompile_headers(${name} PRIVATE
    <algorithm> <array> <chrono> <deque> <filesystem> <functional> <map> <memory> <mutex> <optional> <set> <span>
    <string> <string_view> <tl/expected.hpp> <unordered_map> <variant> <vector> <store.pb.h> ${ARGN})
endfunction()

function(dkron_take_headers target from)
  if(DKRON_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${from})
  endif()
endfunction()

dkron_headers(dkron_common_headers)
if(DKRON_TESTS)
  dkron_headers(dkron_test_headers <gmock/gmock.h> <gtest/gtest.h>)
  if(DKRON_PRECOMPILE)
    target_link_libraries(dkron_test_headers PRIVATE GTest::gmock dkron_unoptimised)
  endif()
endif()

# dkron_library(<folder> SOURCES ... [DEPS ...]): one folder, one static library, called dkron_<folder>.
function(dkron_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(dkron_${name} STATIC ${ARG_SOURCES})
  target_include_directories(dkron_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(dkron_${name} PUBLIC ${ARG_DEPS} PRIVATE dkron_warnings)
  dkron_take_headers(dkron_${name} dkron_common_headers)
endfunction()

if(DKRON_TESTS)
  add_custom_target(dkron_unit_tests)  # What runs under the sanitizers: unit tests and simulators.
endif()

# dkron_test(<folder> SOURCES ... [DEPS ...]): the folder's unit tests, one program and one ctest entry
# "unit.<folder>". Test data is read relative to the source tree (DKRON_SOURCE_DIR).
function(dkron_test name)
  if(NOT DKRON_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  add_executable(${name}_test ${ARG_SOURCES})
  target_compile_definitions(${name}_test PRIVATE DKRON_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  target_link_libraries(${name}_test PRIVATE
    ${ARG_DEPS} dkron_warnings dkron_unoptimised GTest::gmock GTest::gtest_main)
  dkron_take_headers(${name}_test dkron_test_headers)
  add_dependencies(dkron_unit_tests ${name}_test)
  add_test(NAME unit.${name} COMMAND ${name}_test)
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS unit)
  if(DKRON_SANITIZE STREQUAL "thread")
    set_tests_properties(unit.${name} PROPERTIES TIMEOUT 900
      ENVIRONMENT "TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/tsan.supp")
  endif()
endfunction()

# dkron_fuzz(<name> SOURCES ... DEPS ... SEEDS <directory> [RUNS <count>]): tests/fuzz/<name>.cpp with libFuzzer. The
# ctest entry "fuzz.<name>" runs the seeds and their mutations, RUNS inputs in all: about two seconds' worth.
if(DKRON_FUZZ)
  add_custom_target(dkron_fuzzers)  # All of them, and nothing that they do not need.
  find_program(LLVM_SYMBOLIZER NAMES llvm-symbolizer-19 llvm-symbolizer-16)
endif()
function(dkron_fuzz name)
  if(NOT DKRON_FUZZ)
    return()
  endif()
  cmake_parse_arguments(ARG "" "SEEDS;RUNS" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_RUNS)
    set(ARG_RUNS 1000)
  endif()
  add_executable(fuzz_${name} ${ARG_SOURCES})
  add_dependencies(dkron_fuzzers fuzz_${name})
  target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
  target_link_libraries(fuzz_${name} PRIVATE ${ARG_DEPS})
  dkron_take_headers(fuzz_${name} dkron_common_headers)
  add_test(NAME fuzz.${name}
           COMMAND ${PROJECT_SOURCE_DIR}/tests/fuzz/run $<TARGET_FILE:fuzz_${name}> ${ARG_RUNS} ${ARG_SEEDS})
  file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/corpus_${name})
  set_tests_properties(fuzz.${name} PROPERTIES
    TIMEOUT 900 LABELS batch ENVIRONMENT "ASAN_SYMBOLIZER_PATH=${LLVM_SYMBOLIZER}")
endfunction()
