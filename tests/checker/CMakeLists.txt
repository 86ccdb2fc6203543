# The exhaustive checker of owed work and pipeline runs (docs/internals/testing.md).
dkron_unit(sources checker actions.cpp cluster.cpp description.cpp disasters.cpp judge.cpp main.cpp
  scenarios.cpp world.cpp)
add_executable(dkron_checker ${sources})
target_compile_options(dkron_checker PRIVATE ${DKRON_COLD_OPTIONS})
dkron_take_headers(dkron_checker dkron_common_headers)
target_link_libraries(dkron_checker PRIVATE dkron_state dkron_memory_store dkron_warnings)
add_test(NAME sim.checker COMMAND dkron_checker --depth=2)
add_test(NAME sim.checker_previous COMMAND dkron_checker --depth=2 --version=11)
set(tests sim.checker sim.checker_previous)
# Two faults of version 11 take three actions.
foreach(scenario cleaned limit)
  add_test(NAME sim.checker_previous_${scenario}
    COMMAND dkron_checker --depth=3 --version=11 --scenario=${scenario})
  list(APPEND tests sim.checker_previous_${scenario})
endforeach()
set_tests_properties(${tests} PROPERTIES TIMEOUT 1800 LABELS "sim;batch")
add_test(NAME soak.checker CONFIGURATIONS soak COMMAND dkron_checker --depth=4)
set_tests_properties(soak.checker PROPERTIES TIMEOUT 14400 LABELS "soak;sim;batch")
dkron_test_inputs(${tests} soak.checker NEEDS dkron_checker)
