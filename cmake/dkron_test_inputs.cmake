# dkron_test_inputs(<test>... [NEEDS <target>...] [SOURCES <path>...]): tells the test runner which targets to build for
# the tests, and which files and directories select them in `./dev check`. A path is relative to src/ or to the
# repository. Call it after setting the property LABELS, because it adds labels.
function(dkron_test_inputs)
  cmake_parse_arguments(ARG "" "" "NEEDS;SOURCES" ${ARGN})
  list(TRANSFORM ARG_NEEDS PREPEND needs= OUTPUT_VARIABLE labels)
  foreach(path ${ARG_SOURCES})
    if(EXISTS ${PROJECT_SOURCE_DIR}/src/${path})
      set(path src/${path})
    elseif(NOT EXISTS ${PROJECT_SOURCE_DIR}/${path})
      message(FATAL_ERROR "${ARG_UNPARSED_ARGUMENTS} names the source ${path}, which does not exist")
    endif()
    list(APPEND labels source=${path})
  endforeach()
  set_property(TEST ${ARG_UNPARSED_ARGUMENTS} APPEND PROPERTY LABELS ${labels})
endfunction()
