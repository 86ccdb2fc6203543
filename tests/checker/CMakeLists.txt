# The exhaustive checker of owed work and pipeline runs (docs/internals/testing.md).
dkron_unit(sources checker actions.cpp cluster.cpp description.cpp disasters.cpp judge.cpp main.cpp
  scenarios.cpp world.cpp)
add_executable(dkron_checker ${sources})
target_compile_options(dkron_checker PRIVATE ${DKRON_COLD_OPTIONS})
dkron_take_headers(dkron_checker dkron_common_headers)
target_link_libraries(dkron_checker PRIVATE dkron_state dkron_memory_store dkron_warnings)
add_test(NAME sim.checker COMMAND dkron_checker --depth=3)
add_test(NAME sim.checker_previous COMMAND dkron_checker --depth=3 --version=11)
set_tests_properties(sim.checker sim.checker_previous PROPERTIES TIMEOUT 1800 LABELS "sim;batch")
add_test(NAME soak.checker CONFIGURATIONS soak COMMAND dkron_checker --depth=6)
set_tests_properties(soak.checker PROPERTIES TIMEOUT 14400 LABELS "soak;sim;batch")
dkron_test_inputs(sim.checker sim.checker_previous soak.checker NEEDS dkron_checker)
