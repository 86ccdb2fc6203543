cmake_minimum_required(VERSION 3.25)
project(dkron VERSION 1.3.0 LANGUAGES C CXX ASM)

option(DKRON_TESTS "Build unit, integration and golden tests" ON)
option(DKRON_FUZZ "Build the libFuzzer targets (clang)" OFF)
option(DKRON_BENCH "Build the benchmark driver" ON)
set(DKRON_SANITIZE "" CACHE STRING "Sanitizers: empty, address or thread")
option(DKRON_CHECK "The quickly compiled variant of DKRON_SANITIZE=address, for ./dev check" OFF)
option(DKRON_COVERAGE "Instrument for gcov" OFF)

# The package needs the program only, not the tests.
set(CMAKE_SKIP_INSTALL_ALL_DEPENDENCY ON)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/cmake)
include(dkron_flags)
include(dkron_dependencies)
include(dkron_targets)
include(dkron_test_inputs)

enable_testing()
set(DKRON_UI_PACK ${CMAKE_BINARY_DIR}/ui/ui.pack)
set(DKRON_MANUAL ${CMAKE_BINARY_DIR}/ui/manual)
add_subdirectory(ui)
add_subdirectory(proto)
add_subdirectory(src)
add_subdirectory(packaging)
if(DKRON_TESTS OR DKRON_FUZZ OR DKRON_BENCH)
  add_subdirectory(tests)
endif()
