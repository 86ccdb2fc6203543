# The simulation of gossip: large clusters under virtual time, with troubles (docs/internals/testing.md).
dkron_unit(sources gossip_sim fleet.cpp invariants.cpp main.cpp report.cpp scenarios_growth.cpp
  scenarios_slow.cpp scenarios_trouble.cpp)
add_executable(dkron_gossip_sim ${sources})
target_compile_options(dkron_gossip_sim PRIVATE ${DKRON_COLD_OPTIONS})
dkron_take_headers(dkron_gossip_sim dkron_common_headers)
target_link_libraries(dkron_gossip_sim PRIVATE dkron_gossip_cluster dkron_warnings)
add_test(NAME sim.gossip COMMAND dkron_gossip_sim --members=60 --seconds=10 --seed=1)
add_test(NAME sim.gossip_small COMMAND dkron_gossip_sim --members=12 --seconds=30 --seed=1)
set_tests_properties(sim.gossip sim.gossip_small PROPERTIES TIMEOUT 1800 LABELS "sim;batch")
# The long variants, run by ./dev soak.
add_test(NAME soak.gossip CONFIGURATIONS soak COMMAND dkron_gossip_sim --members=200 --minutes=5 --profile)
add_test(NAME soak.gossip_large CONFIGURATIONS soak
         COMMAND dkron_gossip_sim --members=2000 --scenario=join,steady,newcomer,kill --seconds=30 --profile)
set_tests_properties(soak.gossip soak.gossip_large PROPERTIES TIMEOUT 7200 LABELS "soak;sim;batch")
dkron_test_inputs(sim.gossip sim.gossip_small soak.gossip soak.gossip_large NEEDS dkron_gossip_sim)
