# cmake -DSOURCE_DIR=... -DOUTPUT=... -P dkron_commit.cmake: writes the source file that defines cli::commit().
# The file changes only when the commit does. A tree without git takes the commit from DKRON_COMMIT in the environment.
set(commit "$ENV{DKRON_COMMIT}")
if(commit STREQUAL "" AND EXISTS ${SOURCE_DIR}/.git)
  execute_process(COMMAND git -C ${SOURCE_DIR} rev-parse --short=12 HEAD
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(commit STREQUAL "")
  set(commit unknown)
elseif(NOT commit MATCHES "^[0-9a-f]+$")
  message(FATAL_ERROR "DKRON_COMMIT must be a commit's hash in lower-case hexadecimal, not '${commit}'")
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT [[
#include "tools/cli/commit.h"

const char* dkron::cli::commit() {
  return "@commit@";
}
]] @ONLY)
