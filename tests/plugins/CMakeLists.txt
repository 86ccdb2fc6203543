# Real Go plugins for integration.plugins, and the server of integration.grpc_executor, built from
# Debian's Go libraries without a network.
# The glob makes CMake run again when Go's libraries are installed after the first build.
file(GLOB installed CONFIGURE_DEPENDS /usr/share/gocode/src/github.com/hashicorp/go-plugin/server.go)
find_program(DKRON_GO go)
find_path(DKRON_GOPATH src/github.com/hashicorp/go-plugin/server.go PATHS /usr/share/gocode)
if(NOT DKRON_GO OR NOT DKRON_GOPATH)
  message(STATUS "Go or go-plugin is missing, so integration.plugins will fail: ${DKRON_INSTALL_HINT}")
  add_custom_target(dkron_test_plugins)
  return()
endif()
set(examples ${PROJECT_SOURCE_DIR}/examples/plugins)
set(go_build ${CMAKE_COMMAND} -E env GO111MODULE=off CGO_ENABLED=0 GOFLAGS= GOPATH=${DKRON_GOPATH}
             GOCACHE=${CMAKE_CURRENT_BINARY_DIR}/cache ${DKRON_GO} build "-ldflags=-s -w")
set(grpc_server ${PROJECT_SOURCE_DIR}/tests/integration/support/grpc_server.go)
# One command, so that the programs share compiled packages. The link is for `./dev bench plugin`.
add_custom_command(
  OUTPUT test-plugin dkron-executor-hello grpc-server
  COMMAND ${go_build} -o test-plugin ${CMAKE_CURRENT_SOURCE_DIR}/main.go
  COMMAND ${go_build} -o dkron-executor-hello ${examples}/hello/main.go
  COMMAND ${go_build} -o grpc-server ${grpc_server}
  COMMAND ${CMAKE_COMMAND} -E create_symlink test-plugin dkron-executor-noop
  DEPENDS main.go ${examples}/hello/main.go ${examples}/protocol/protocol.go ${grpc_server}
  VERBATIM)
add_custom_target(dkron_test_plugins ALL DEPENDS test-plugin dkron-executor-hello grpc-server)
