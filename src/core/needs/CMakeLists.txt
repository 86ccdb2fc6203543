dkron_library(needs DEPS dkron_executor dkron_state)
dkron_test(needs DEPS dkron_needs)
