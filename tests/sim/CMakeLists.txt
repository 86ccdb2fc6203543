# The simulator: consensus and the leader's code under virtual time, with troubles (docs/internals/testing.md).
file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
add_executable(dkron_sim ${sources})
target_compile_options(dkron_sim PRIVATE ${DKRON_COLD_OPTIONS})
target_link_libraries(dkron_sim PRIVATE dkron_leader dkron_memory_store dkron_recover dkron_warnings)
dkron_take_headers(dkron_sim dkron_common_headers)
set(seeds 60)
if(DKRON_SANITIZE)
  set(seeds 15)  # Each takes several times as long there.
endif()
add_test(NAME sim.leader COMMAND dkron_sim --seeds=${seeds} --minutes=10)
add_test(NAME sim.determinism COMMAND dkron_sim --seeds=4 --twice)
add_test(NAME sim.replication COMMAND dkron_sim --replication --seeds=${seeds})
add_test(NAME sim.bootstrap COMMAND dkron_sim --bootstrap --seeds=${seeds}0)
add_test(NAME sim.fencing COMMAND dkron_sim --fencing --seeds=${seeds})
set_tests_properties(sim.bootstrap sim.fencing sim.leader sim.determinism sim.replication
  PROPERTIES TIMEOUT 1800 LABELS "sim;batch" COST 100)
add_dependencies(dkron_unit_tests dkron_sim)
