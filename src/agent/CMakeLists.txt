dkron_library(agent COLD DEPS dkron_server)
target_compile_definitions(dkron_agent PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(agent DEPS dkron_agent)
