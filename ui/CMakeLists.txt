# The web page: one file with all that the program serves under /ui/ (see pack.mjs), embedded by
# src/roles/api. npm runs only when something of this folder changed.
find_program(DKRON_NPM npm REQUIRED)
find_program(DKRON_NODE node REQUIRED)
set(source ${CMAKE_CURRENT_SOURCE_DIR})
set(installed ${source}/node_modules/.installed)  # Written by install-packages.
file(GLOB_RECURSE ui_sources CONFIGURE_DEPENDS ${source}/src/* ${source}/public/*)
list(FILTER ui_sources EXCLUDE REGEX "\\.test\\.ts$")

add_custom_command(
  OUTPUT ${installed}
  COMMAND ${source}/install-packages
  DEPENDS package.json package-lock.json .npmrc
  WORKING_DIRECTORY ${source}
  COMMENT "Installing what the web page is made with")
add_custom_command(
  OUTPUT ${DKRON_UI_PACK}
  COMMAND ${DKRON_NPM} run --silent build -- --logLevel warn --emptyOutDir
          --outDir ${CMAKE_CURRENT_BINARY_DIR}/dist
  COMMAND ${DKRON_NODE} pack.mjs ${CMAKE_CURRENT_BINARY_DIR}/dist ${DKRON_UI_PACK}
  DEPENDS ${installed} ${ui_sources} index.html pack.mjs tsconfig.json vite.config.ts
  WORKING_DIRECTORY ${source}
  COMMENT "Building the web page")
add_custom_target(ui_packages DEPENDS ${installed})
add_custom_target(ui DEPENDS ${DKRON_UI_PACK})
add_dependencies(ui ui_packages)

# The manual's site. The packages install the directory, and the program embeds the pack.
file(GLOB_RECURSE manual_sources CONFIGURE_DEPENDS
  ${PROJECT_SOURCE_DIR}/deploy/monitoring/* ${PROJECT_SOURCE_DIR}/docs/* ${source}/manual/*)
add_custom_command(
  OUTPUT ${DKRON_MANUAL}.pack
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${DKRON_MANUAL}
  COMMAND ${DKRON_NPM} run --silent manual -- --output=${DKRON_MANUAL}
  COMMAND ${DKRON_NODE} pack.mjs ${DKRON_MANUAL} ${DKRON_MANUAL}.pack --manual
  DEPENDS ${installed} ${manual_sources} ../CHANGELOG.md ../CMakeLists.txt pack.mjs public/favicon.svg
          src/styles/tokens.css
  WORKING_DIRECTORY ${source}
  COMMENT "Building the manual")
add_custom_target(manual DEPENDS ${DKRON_MANUAL}.pack)
add_dependencies(manual ui_packages)

if(DKRON_TESTS)
  add_test(NAME ui.unit COMMAND ${DKRON_NPM} test --silent WORKING_DIRECTORY ${source})
  if(DKRON_SANITIZE)
    set(fail_on_reports python3 -B ${PROJECT_SOURCE_DIR}/tests/integration/support/sanitizers.py)
  endif()
  add_test(NAME ui.browser WORKING_DIRECTORY ${source}
    COMMAND ${fail_on_reports} ${DKRON_NPM} run --silent test:browser)
  set_tests_properties(ui.unit PROPERTIES TIMEOUT 300 LABELS ui)
  set_tests_properties(ui.browser PROPERTIES TIMEOUT 1500 LABELS ui ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
  dkron_test_inputs(ui.unit NEEDS ui_packages SOURCES ui roles/api/openapi.json)
  dkron_test_inputs(ui.browser SOURCES ui extensions/oidc roles/api/pages)
  add_test(NAME docs.search COMMAND ${DKRON_NODE} manual/search.test.js ${DKRON_MANUAL} WORKING_DIRECTORY ${source})
  set_tests_properties(docs.search PROPERTIES TIMEOUT 60 LABELS docs)
  dkron_test_inputs(docs.search NEEDS manual SOURCES docs CHANGELOG.md ui/manual)
  add_test(NAME soak.ui CONFIGURATIONS soak COMMAND ${DKRON_NPM} run --silent test:browser WORKING_DIRECTORY ${source})
  set_tests_properties(soak.ui PROPERTIES
    TIMEOUT 1500 LABELS soak RUN_SERIAL TRUE ENVIRONMENT "DKRON_BINARY=$<TARGET_FILE:dkron>")
endif()
