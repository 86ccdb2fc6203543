# Compatibility with each release: its stored data and its public interface.
function(dkron_upgrade_test name)
  add_test(NAME upgrade.${name} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(upgrade.${name} PROPERTIES LABELS integration ENVIRONMENT
    "DKRON_BINARY=$<TARGET_FILE:dkron>;TEST_TIMEOUT_S=180;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/integration/support")
  dkron_test_inputs(upgrade.${name} SOURCES tests/upgrade core/state domain roles/api storage)
endfunction()

dkron_upgrade_test(interface)
dkron_upgrade_test(fixtures)
dkron_upgrade_test(open_work)
dkron_upgrade_test(owed_work)
dkron_upgrade_test(killed)

add_test(NAME tools.intended_breaks COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/test_intended_breaks.py)
add_test(NAME tools.previous COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/previous/test_previous.py)
set_tests_properties(tools.intended_breaks tools.previous PROPERTIES TIMEOUT 180 LABELS "static;batch")
dkron_test_inputs(tools.intended_breaks SOURCES tests/upgrade CHANGELOG.md)
dkron_test_inputs(tools.previous SOURCES tests/upgrade/previous)
