# Compiler, warnings, sanitizers; nothing that a single target decides for itself.
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(oldest_GNU 15)  # See packaging/toolchain.
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "dkron needs GCC ${oldest_GNU} or Clang ${oldest_Clang}, but ${CMAKE_CXX_COMPILER} has version "
    "${CMAKE_CXX_COMPILER_VERSION}. Put a newer compiler on the PATH, and run ./dev clean.")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
# The same for libraries and programs, so that they can share precompiled headers. Not -fPIC, under which the
# compiler inlines no function that has a public name.
add_compile_options(-fPIE)
# A libstdc++ that was built for a C library before 2.30, like that of conda-forge, times a condition variable by the
# wall clock, so that a wait hangs when that clock steps back. The choice is made in its headers alone.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
# Debian's Abseil includes <ciso646>, which has a #warning.
add_compile_options(-Wno-cpp)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # On units of this size, GCC spends much of its time collecting garbage. This lets it wait until it has 1 GiB.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:--param=ggc-min-heapsize=1048576>)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # -O2 implies these, and GCC refuses a precompiled header whose settings differ.
  set(implied_on_x86_64 -munroll-only-small-loops -mvzeroupper)
  set(implied_on_aarch64 -mearly-ra=all)
  add_compile_options(${implied_on_${CMAKE_SYSTEM_PROCESSOR}})
endif()

if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # Servers of both architectures apply one log, so they must agree on the value of a char and on rounding.
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # As its manual asks for where there are precompiled headers (dkron_targets.cmake). With paths that are relative to the
  # checkout, all checkouts share their objects.
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  # ccache cannot tell what a compiler named c++ is. It then ties a precompiled header to the times of its files, which
  # differ in each checkout, and every object depends on that header.
  set(ccache_type_GNU gcc)
  set(ccache_type_Clang clang)
  set(CMAKE_CXX_COMPILER_LAUNCHER
    ${CMAKE_COMMAND} -E env CCACHE_DEPEND=1 CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_COMPILERTYPE=${ccache_type_${CMAKE_CXX_COMPILER_ID}}
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-Xclang -fno-pch-timestamp>")
  else()
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fpch-preprocess>)
  endif()
endif()
find_program(MOLD mold)
if(MOLD AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=mold)
endif()
# Debian's GCC passes --as-needed by itself, and that of conda-forge does not.
add_link_options(LINKER:--gc-sections LINKER:--as-needed)

# NDEBUG concerns the headers of libraries; DK_ASSERT stays on.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG -ffunction-sections")
set(CMAKE_C_FLAGS_RELEASE "-O2")
set(DKRON_COLD_OPTIONS "$<$<CONFIG:Release,RelWithDebInfo>:-Og>" CACHE STRING "Optimisation of cold code; see dkron_library")
if(DKRON_CHECK)
  # With AddressSanitizer alone, this compiles about as fast as a release.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-Og -g1 -DNDEBUG")
elseif(DKRON_SANITIZE OR DKRON_FUZZ)
  # What a report needs are the lines of its stacks; compiles in 60 % of the time of -O2 -g.
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1 -DNDEBUG")
endif()

# For test code: optimising it takes much longer than running it. The libraries under test stay optimised.
add_library(dkron_unoptimised INTERFACE)
target_compile_options(dkron_unoptimised INTERFACE -O0 $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-ffold-simple-inlines>)

add_library(dkron_warnings INTERFACE)
target_compile_options(dkron_warnings INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC forgets for a precompiled header that it is the system's, and blames std::string for what it inlined.
  target_compile_options(dkron_warnings INTERFACE -Wno-array-bounds -Wno-restrict -Wno-stringop-overflow -Wno-stringop-overread)
  # It loses track of an empty optional or variant that is moved.
  target_compile_options(dkron_warnings INTERFACE -Wno-maybe-uninitialized)
else()
  # DK_TRY and DK_ASSIGN use __COUNTER__, and libstdc++ asks to unroll loops that the fuzzer instruments.
  target_compile_options(dkron_warnings INTERFACE -Wno-c2y-extensions -Wno-pass-failed)
endif()

if(DKRON_SANITIZE STREQUAL "address")
  set(sanitizers -fsanitize=address,undefined)
  if(DKRON_CHECK)
    set(sanitizers -fsanitize=address)
  endif()
  add_compile_options(${sanitizers} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
  add_link_options(${sanitizers})
elseif(DKRON_SANITIZE STREQUAL "thread")
  add_compile_options(-fsanitize=thread -fno-omit-frame-pointer)
  include_directories(SYSTEM ${PROJECT_SOURCE_DIR}/tests/tsan/include)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # Asio has a fence that this sanitizer does not model; all its hand-overs also take a mutex.
    add_compile_options(-Wno-tsan)
  endif()
  add_link_options(-fsanitize=thread)
elseif(NOT DKRON_SANITIZE STREQUAL "")
  message(FATAL_ERROR "DKRON_SANITIZE must be empty, 'address' or 'thread', not '${DKRON_SANITIZE}'")
endif()
if(DKRON_FUZZ)
  # Everything is instrumented for coverage; only the fuzz targets link the fuzzer's main().
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()
if(DKRON_COVERAGE)
  add_compile_options(--coverage -O0)
  add_link_options(--coverage)
endif()
