file(GLOB sources CONFIGURE_DEPENDS *.cpp)
dkron_unit(sources bench ${sources})
set(libraries dkron_base dkron_gossip dkron_net dkron_rpc dkron_state Boost::json PkgConfig::RDKAFKA dkron_warnings)

add_executable(dkron_bench EXCLUDE_FROM_ALL ${sources})
target_link_libraries(dkron_bench PRIVATE ${libraries})
dkron_take_headers(dkron_bench dkron_common_headers)
add_dependencies(dkron_bench dkron)

if(DKRON_TESTS)
  add_dependencies(dkron_bench dkron_test_plugins)
  # No test runs the benchmarks, so `./dev lint` checks that they still compile.
  add_library(dkron_bench_check OBJECT EXCLUDE_FROM_ALL ${sources})
  target_link_libraries(dkron_bench_check PRIVATE ${libraries} dkron_unoptimised GTest::gmock)
  dkron_take_headers(dkron_bench_check dkron_test_headers)
endif()
