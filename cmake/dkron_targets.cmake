# What nearly every file reads, compiled once: reading headers is most of what compiling costs. Each file includes what
# it needs all the same; the preset `debug` builds without this, and fails where one does not.
option(DKRON_PRECOMPILE "Precompile the headers that most files include" ON)

# The files of a target are compiled as one unit, which instantiates the templates that they share once. All of them, not
# batches: which names clash must not depend on the number of files. The preset `debug` compiles each file by itself.
option(DKRON_UNITS "Compile the files of a target as one unit" ON)
# Most of a test's code is templates that the tests of other folders instantiate too. Sharing programs halves the time of a
# full build of the tests, but an edit recompiles more.
string(COMPARE EQUAL "${CMAKE_BUILD_TYPE}" Release is_release)
option(DKRON_SHARED_TESTS "Compile the unit tests and the fuzz tests into a few programs" ${is_release})
include_directories(${PROJECT_SOURCE_DIR})
if(DKRON_UNITS AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC takes an included .cpp file for a header.
  target_compile_options(dkron_warnings INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-Wno-subobject-linkage>)
endif()

# dkron_unit(<variable> <name> <file>...): sets the variable to the sources that compile the files. Unlike CMake's unity
# builds, a unit includes its files by relative paths, so that all checkouts share the objects in ccache.
function(dkron_unit variable name)
  if(NOT DKRON_UNITS)
    set(${variable} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  set(content "")
  set(sources ${CMAKE_CURRENT_BINARY_DIR}/${name}_unit.cpp)
  foreach(file ${ARGN})
    get_filename_component(path ${file} ABSOLUTE)
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${path})
    if(path MATCHES "\\.cpp$")
      string(APPEND content "#include \"${path}\"\n")
    else()
      list(APPEND sources ${file})
    endif()
  endforeach()
  file(CONFIGURE OUTPUT ${name}_unit.cpp CONTENT "${content}")
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# Boost's targets define these, and a precompiled header is valid only under the same definitions.
add_compile_definitions(BOOST_CONTAINER_NO_LIB BOOST_JSON_NO_LIB)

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
    <algorithm> <array> <chrono> <deque> <expected> <filesystem> <functional> <map> <memory> <mutex> <optional> <set>
    <span> <string> <string_view> <unordered_map> <variant> <vector>
    <boost/json.hpp> <fmt/format.h> <google/protobuf/message.h> ${ARGN})
endfunction()

# Folders that do not include store.pb.h. Their precompiled headers lack it, so an edit of store.proto does not recompile them.
set(DKRON_FOLDERS_WITHOUT_STORE
  "^(src/(lib|storage|extensions)/.*|src/.*/(config|dkron4|gossip|migrate|scheduler)|tests/(gossip_sim|serf_peer))$")

# dkron_take_headers(<target> dkron_common_headers|dkron_test_headers)
function(dkron_take_headers target from)
  if(NOT DKRON_PRECOMPILE)
    return()
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(NOT folder MATCHES ${DKRON_FOLDERS_WITHOUT_STORE} OR (DKRON_SHARED_TESTS AND from STREQUAL dkron_test_headers))
    string(APPEND from _with_store)
  endif()
  target_precompile_headers(${target} REUSE_FROM ${from})
endfunction()

dkron_headers(dkron_common_headers)
dkron_headers(dkron_common_headers_with_store <store.pb.h>)
if(DKRON_TESTS)
  dkron_headers(dkron_test_headers <gmock/gmock.h> <gtest/gtest.h>)
  dkron_headers(dkron_test_headers_with_store <store.pb.h> <gmock/gmock.h> <gtest/gtest.h>)
  if(DKRON_PRECOMPILE)
    target_link_libraries(dkron_test_headers PRIVATE GTest::gmock dkron_unoptimised)
    target_link_libraries(dkron_test_headers_with_store PRIVATE GTest::gmock dkron_unoptimised)
  endif()

  # The only object that depends on where the checkout is (lib/base/test_source_path.h).
  file(CONFIGURE OUTPUT source_path.cpp CONTENT
    "namespace dkron {\nextern const char* const kSourceDirectory = R\"path(${PROJECT_SOURCE_DIR})path\";\n}\n")
  add_library(dkron_source_path STATIC EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/source_path.cpp)
endif()

# Unit tests, and the code that only they use.
set(DKRON_TEST_FILES "(_test|_test_main|(^|/)test_[a-z_]+)\\.cpp$")

# dkron_find_sources(<variable> INCLUDE|EXCLUDE <file to omit>...): the test files of the calling folder and its
# sub-folders, or the other files.
function(dkron_find_sources variable tests)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
  list(FILTER files ${tests} REGEX ${DKRON_TEST_FILES})
  list(REMOVE_ITEM files "" ${ARGN})
  set(${variable} ${files} PARENT_SCOPE)
endfunction()

# dkron_library(<folder> [COLD] [COLD_FOLDERS ...] [UNITS ...] [SOURCES ... | OMIT ...] [DEPS ...]): the static library
# dkron_<folder>, made of the SOURCES, or else of the folder's .cpp files except tests and those to OMIT.
#
# COLD code is on no path that runs for each execution or request. It gets little optimisation, which halves its compile
# time. COLD_FOLDERS says the same of sub-folders. The sub-folders in UNITS are each compiled by themselves, so that an
# edit recompiles less. A release build does that only for hot code, because each unit repeats the shared templates.
function(dkron_library name)
  cmake_parse_arguments(ARG "COLD" "" "COLD_FOLDERS;UNITS;SOURCES;OMIT;DEPS" ${ARGN})
  if(NOT ARG_SOURCES)
    dkron_find_sources(ARG_SOURCES EXCLUDE ${ARG_OMIT})
  endif()
  set(units "")
  foreach(source ${ARG_SOURCES})
    string(REGEX MATCH "^[^/]+" folder ${source})
    set(unit main)
    if(folder IN_LIST ARG_UNITS)
      set(unit ${folder})
    endif()
    if(ARG_COLD OR folder IN_LIST ARG_COLD_FOLDERS)
      if(is_release)
        set(unit main)
      endif()
      set(unit ${unit}_cold)
    endif()
    list(APPEND units ${unit})
    list(APPEND files_of_${unit} ${source})
  endforeach()
  list(REMOVE_DUPLICATES units)
  add_library(dkron_${name} STATIC)
  foreach(unit ${units})
    dkron_unit(sources ${name}_${unit} ${files_of_${unit}})
    target_sources(dkron_${name} PRIVATE ${sources})
    if(unit MATCHES "_cold$")
      set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS "${DKRON_COLD_OPTIONS}")
    endif()
  endforeach()
  target_include_directories(dkron_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(dkron_${name} PUBLIC ${ARG_DEPS} PRIVATE dkron_warnings)
  dkron_take_headers(dkron_${name} dkron_common_headers)
  set_property(GLOBAL APPEND PROPERTY DKRON_HOT_OBJECTS "$<FILTER:$<TARGET_OBJECTS:dkron_${name}>,EXCLUDE,_cold_unit>")
endfunction()

# The programs of DKRON_SHARED_TESTS, and the folders of each. Folders that use the same types belong together.
set(DKRON_SHARED_TEST_PROGRAMS core cluster extensions libraries)
set(DKRON_TESTS_IN_core "^src/(core/|tools/simulate)")
set(DKRON_TESTS_IN_cluster "^src/(agent|roles/|coordination/(cluster|recover|rpc|trust)|tools/cli)")
set(DKRON_TESTS_IN_extensions "^src/(domain|extensions|tools)/")
set(DKRON_TESTS_IN_libraries "^src/")

# dkron_test_program(<target> <source>... DEPS ...)
function(dkron_test_program target)
  cmake_parse_arguments(ARG "" "" "DEPS" ${ARGN})
  dkron_unit(sources ${target} ${ARG_UNPARSED_ARGUMENTS})
  add_executable(${target} ${sources})
  target_link_libraries(${target} PRIVATE
    ${ARG_DEPS} dkron_source_path dkron_warnings dkron_unoptimised GTest::gmock GTest::gtest_main)
  dkron_take_headers(${target} dkron_test_headers)
endfunction()

# dkron_test(<folder> [ALONE] [SOURCES ... | OMIT ...] [EXTRA ...] [DEPS ...] [DATA ...]): the folder's unit tests, as
# the program <folder>_test and the ctest entry "unit.<folder>". With DKRON_SHARED_TESTS, that entry runs them from a
# shared program, unless they need one ALONE. Test data is read relative to the source tree (source_path()).
function(dkron_test name)
  if(NOT DKRON_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "ALONE" "TIMEOUT" "SOURCES;OMIT;EXTRA;DEPS;DATA" ${ARGN})
  if(NOT ARG_SOURCES)
    dkron_find_sources(ARG_SOURCES INCLUDE ${ARG_OMIT})
  endif()
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  set(program ${name}_test)
  set(arguments "")
  dkron_test_program(${program} ${ARG_SOURCES} ${ARG_EXTRA} DEPS ${ARG_DEPS})
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(DKRON_SHARED_TESTS AND NOT ARG_ALONE AND folder MATCHES "^src/")
    set_target_properties(${program} PROPERTIES EXCLUDE_FROM_ALL ON)
    foreach(shared ${DKRON_SHARED_TEST_PROGRAMS})
      if(folder MATCHES ${DKRON_TESTS_IN_${shared}})
        set(program ${shared}_tests)
        break()
      endif()
    endforeach()
    set(arguments ${folder})
    foreach(source ${ARG_SOURCES} ${ARG_EXTRA})
      get_filename_component(path ${source} ABSOLUTE)
      set_property(GLOBAL APPEND PROPERTY DKRON_SOURCES_OF_${program} ${path})
    endforeach()
    set_property(GLOBAL APPEND PROPERTY DKRON_DEPS_OF_${program} ${ARG_DEPS})
  endif()
  add_test(NAME unit.${name} COMMAND ${program} ${arguments})
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT} LABELS unit)
  # DATA names the files that the tests read from outside the folders that they link.
  dkron_test_inputs(unit.${name} NEEDS ${program} SOURCES ${ARG_DATA})
  if(DKRON_SANITIZE STREQUAL "thread")
    set_tests_properties(unit.${name} PROPERTIES TIMEOUT 900
      ENVIRONMENT "TSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/tsan/tsan.supp")
  endif()
endfunction()

# Call it after the last dkron_test().
function(dkron_add_shared_tests)
  if(NOT DKRON_TESTS OR NOT DKRON_SHARED_TESTS)
    return()
  endif()
  foreach(shared ${DKRON_SHARED_TEST_PROGRAMS})
    get_property(sources GLOBAL PROPERTY DKRON_SOURCES_OF_${shared}_tests)
    get_property(libraries GLOBAL PROPERTY DKRON_DEPS_OF_${shared}_tests)
    list(REMOVE_DUPLICATES sources)
    list(REMOVE_DUPLICATES libraries)
    dkron_test_program(${shared}_tests ${sources} ${PROJECT_SOURCE_DIR}/tests/unit/main.cpp DEPS ${libraries})
  endforeach()
endfunction()
