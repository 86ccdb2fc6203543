# Tests of the manual. The outage guide is followed by integration.guide.
function(dkron_docs_test name script)
  add_test(NAME docs.${name} COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${script})
  set_tests_properties(docs.${name} PROPERTIES
    TIMEOUT 300 LABELS docs ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>;TEST_TIMEOUT_S=300")
endfunction()

dkron_docs_test(reference reference.py)
dkron_docs_test(examples test_examples.py)
set_property(TEST docs.examples APPEND PROPERTY ENVIRONMENT DKRON_TEST_PLUGINS=${CMAKE_BINARY_DIR}/tests/plugins)
dkron_docs_test(links links.py)
dkron_docs_test(structure structure.py)
dkron_docs_test(tutorial test_tutorial.py)
set_tests_properties(docs.tutorial PROPERTIES LABELS "docs;cores=0.3" COST 45)
