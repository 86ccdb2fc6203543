add_subdirectory(fuzz)
if(DKRON_BENCH)
  add_subdirectory(bench)
endif()
if(NOT DKRON_TESTS)
  return()
endif()
add_subdirectory(serf_peer)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME tidy COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy/tidy.py)

# Integration tests drive real processes of the program; one ctest entry a file.
function(dkron_integration_test name)
  cmake_parse_arguments(ARG "" "TIMEOUT" "ARGUMENTS" ${ARGN})
  add_test(NAME integration.${name}
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_${name}.py ${ARG_ARGUMENTS})
  set_tests_properties(integration.${name} PROPERTIES
    TIMEOUT ${ARG_TIMEOUT} LABELS integration
    ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>;TEST_TIMEOUT_S=${ARG_TIMEOUT}")
endfunction()

dkron_integration_test(jobs TIMEOUT 120)
dkron_integration_test(golden_rest TIMEOUT 300)
set_tests_properties(integration.golden_rest PROPERTIES PROCESSORS 2)
dkron_integration_test(round_trip TIMEOUT 120)
dkron_integration_test(clients TIMEOUT 180)
dkron_integration_test(runs TIMEOUT 180)
dkron_integration_test(live_runs TIMEOUT 180)
dkron_integration_test(retries TIMEOUT 180)
dkron_integration_test(news TIMEOUT 240)
dkron_integration_test(calendars TIMEOUT 180)
dkron_integration_test(traces TIMEOUT 120)
dkron_integration_test(slow_clients TIMEOUT 120)
set_tests_properties(integration.slow_clients PROPERTIES RUN_SERIAL TRUE)  # It measures times.
dkron_integration_test(mistakes TIMEOUT 180)
dkron_integration_test(ledger TIMEOUT 180)
dkron_integration_test(overload TIMEOUT 180)
dkron_integration_test(life TIMEOUT 180)
dkron_integration_test(processes TIMEOUT 180)
dkron_integration_test(members TIMEOUT 120)
dkron_integration_test(cloud_join TIMEOUT 180)
dkron_integration_test(original_settings TIMEOUT 120)
dkron_integration_test(completion TIMEOUT 60)
dkron_integration_test(golden_cli TIMEOUT 180)
dkron_integration_test(golden_grpc TIMEOUT 180)
dkron_integration_test(golden_metrics TIMEOUT 180)
dkron_integration_test(metrics TIMEOUT 180)
dkron_integration_test(keys TIMEOUT 180)
dkron_integration_test(cluster TIMEOUT 400)
dkron_integration_test(operators TIMEOUT 400)
dkron_integration_test(tls TIMEOUT 120)
dkron_integration_test(failover TIMEOUT 400 ARGUMENTS --rounds 20)
dkron_integration_test(life_kill TIMEOUT 600 ARGUMENTS --rounds 25)
set_tests_properties(integration.cluster integration.failover integration.life_kill PROPERTIES PROCESSORS 2)
dkron_integration_test(damage TIMEOUT 300)
dkron_integration_test(dkron4_data TIMEOUT 120)
dkron_integration_test(recovery TIMEOUT 600)
dkron_integration_test(recovery_kill TIMEOUT 400)
dkron_integration_test(lost_runs TIMEOUT 120)
dkron_integration_test(drills TIMEOUT 400)
dkron_integration_test(guide TIMEOUT 120)
dkron_integration_test(outage TIMEOUT 900 ARGUMENTS --rounds 10)
set_tests_properties(integration.outage PROPERTIES PROCESSORS 2)
dkron_integration_test(open_runs TIMEOUT 400)
set_tests_properties(integration.open_runs PROPERTIES PROCESSORS 2)
dkron_integration_test(snapshot TIMEOUT 300)
dkron_integration_test(partition TIMEOUT 600)
dkron_integration_test(meeting TIMEOUT 600)
set_tests_properties(integration.partition integration.meeting PROPERTIES PROCESSORS 2)
dkron_integration_test(disk TIMEOUT 180)
set_tests_properties(integration.disk integration.partition integration.meeting PROPERTIES SKIP_RETURN_CODE 77)
# All that is done with the original's agents is done in both ways.
dkron_integration_test(serf_peer TIMEOUT 300)
add_test(NAME integration.serf_peer_encrypted
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_serf_peer.py)
set(serf_peer_environment "DKRON_BINARY=$<TARGET_FILE:dkron>"
                          "DKRON_GOSSIP_PEER=$<TARGET_FILE:dkron_gossip_peer>")
# Many processes with timers of half a second: nothing else beside it on a small machine.
set_tests_properties(integration.serf_peer integration.serf_peer_encrypted PROPERTIES
  PROCESSORS 2 TIMEOUT 300 LABELS integration)
set_property(TEST integration.serf_peer APPEND PROPERTY ENVIRONMENT "${serf_peer_environment};DKRON_GOSSIP=plain")
set_property(TEST integration.serf_peer_encrypted APPEND PROPERTY
  ENVIRONMENT "${serf_peer_environment};TEST_TIMEOUT_S=300;DKRON_GOSSIP=encrypted")
dkron_integration_test(kill TIMEOUT 600 ARGUMENTS --rounds 100)

# The long variants, run by ./dev soak.
# 200 rounds at a time, since a job's ledger keeps 1,000 rows and the test wants to see them all.
foreach(part RANGE 1 5)
  add_test(NAME soak.kill.${part} CONFIGURATIONS soak
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_kill.py --rounds 200)
  set_tests_properties(soak.kill.${part} PROPERTIES
    TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
endforeach()
foreach(part RANGE 1 5)
  add_test(NAME soak.failover.${part} CONFIGURATIONS soak
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_failover.py --rounds 100)
  set_tests_properties(soak.failover.${part} PROPERTIES
    TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
endforeach()
foreach(part RANGE 1 5)
  add_test(NAME soak.life_kill.${part} CONFIGURATIONS soak
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_life_kill.py --rounds 200)
  set_tests_properties(soak.life_kill.${part} PROPERTIES
    TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
endforeach()
foreach(part RANGE 1 5)
  add_test(NAME soak.outage.${part} CONFIGURATIONS soak
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_outage.py --rounds 40)
  set_tests_properties(soak.outage.${part} PROPERTIES
    TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
endforeach()
add_test(NAME soak.recovery_kill CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_recovery_kill.py --all)
set_tests_properties(soak.recovery_kill PROPERTIES
  TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
add_test(NAME soak.starts CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_cluster.py
                 BringUp.test_starting_at_the_same_moment_forms_one_cluster_again_and_again)
set_tests_properties(soak.starts PROPERTIES
  TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>;ROUNDS=100;DKRON_SOAK=1")
add_test(NAME soak.partition CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_partition.py --rounds 50 Chance)
set_tests_properties(soak.partition PROPERTIES
  TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
add_test(NAME soak.meeting CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_meeting.py --rounds 50
                 Meetings.test_one_history_goes_on)
set_tests_properties(soak.meeting PROPERTIES
  TIMEOUT 3600 LABELS soak ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
add_test(NAME soak.serf_peer CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_serf_peer.py)
set_tests_properties(soak.serf_peer PROPERTIES
  TIMEOUT 900 LABELS soak ENVIRONMENT "${serf_peer_environment};DKRON_SOAK=1")
# Installs the package on three systems with their own systemd; needs root, debootstrap and a Debian mirror.
add_test(NAME soak.package CONFIGURATIONS soak
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/integration/test_package.py)
set_tests_properties(soak.package PROPERTIES
  TIMEOUT 1200 LABELS soak SKIP_RETURN_CODE 77 ENVIRONMENT "DKRON_BUILD=${CMAKE_BINARY_DIR}")
add_test(NAME soak.sim CONFIGURATIONS soak COMMAND dkron_sim --seconds=3600)
set_tests_properties(soak.sim PROPERTIES TIMEOUT 7200 LABELS soak)

add_subdirectory(sim)
add_subdirectory(gossip_sim)
add_subdirectory(docs)
add_subdirectory(upgrade)
