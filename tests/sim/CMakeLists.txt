# The simulator: consensus and the leader's code under virtual time, with troubles (docs/internals/testing.md).
add_executable(dkron_sim bootstrap_server.cpp bootstrap_simulation.cpp
  fencing_data.cpp fencing_fenced_process.cpp fencing_host.cpp fencing_process.cpp fencing_raft_process.cpp
  fencing_simulation.cpp fencing_witness.cpp
  client.cpp fleet.cpp main.cpp operator.cpp report.cpp scenario.cpp sim_disk.cpp
  sim_io.cpp sim_machine.cpp sim_network.cpp sim_nodes.cpp sim_raft.cpp sim_run_client.cpp sim_server.cpp sim_time.cpp simulation.cpp
  summary.cpp trace.cpp troubles.cpp watched_machine.cpp witness.cpp witness_raft.cpp)
target_link_libraries(dkron_sim PRIVATE dkron_leader dkron_memory_store dkron_recover dkron_warnings)
dkron_take_headers(dkron_sim dkron_common_headers)
set(seeds 60)
if(DKRON_SANITIZE)
  set(seeds 15)  # Each takes several times as long there.
endif()
add_test(NAME sim.leader COMMAND dkron_sim --seeds=${seeds} --minutes=10)
add_test(NAME sim.determinism COMMAND dkron_sim --seeds=4 --twice)
add_test(NAME sim.bootstrap COMMAND dkron_sim --bootstrap --seeds=${seeds}0)
add_test(NAME sim.fencing COMMAND dkron_sim --fencing --seeds=${seeds})
set_tests_properties(sim.bootstrap sim.fencing sim.leader sim.determinism PROPERTIES TIMEOUT 1800 LABELS "sim;batch" COST 100)
add_dependencies(dkron_unit_tests dkron_sim)
