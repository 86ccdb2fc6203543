# Tests of the manual. The outage guide is followed by integration.guide.
function(dkron_docs_test name script)
  add_test(NAME docs.${name} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  set_tests_properties(docs.${name} PROPERTIES
    LABELS docs ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>;TEST_TIMEOUT_S=300")
endfunction()

dkron_docs_test(reference reference.py)
dkron_docs_test(examples test_examples.py)
set_property(TEST docs.examples APPEND PROPERTY ENVIRONMENT DKRON_TEST_PLUGINS=${CMAKE_BINARY_DIR}/tests/plugins)
dkron_docs_test(links links.py)
dkron_docs_test(structure structure.py)
dkron_docs_test(tutorial test_tutorial.py)

dkron_test_inputs(docs.reference SOURCES docs/reference domain/config domain/model tools/cli agent/metrics)
dkron_test_inputs(docs.examples NEEDS dkron_test_plugins SOURCES README.md docs examples tests/plugins)
dkron_test_inputs(docs.structure SOURCES docs)
dkron_test_inputs(docs.tutorial SOURCES tools/cli/demo examples/jobs docs/tutorial.md docs/demo.md)
