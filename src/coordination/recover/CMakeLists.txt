dkron_library(recover COLD DEPS dkron_archive dkron_raft dkron_rpc dkron_runner dkron_state dkron_store Boost::json)
dkron_test(recover EXTRA ../../storage/raft/test_support.cpp DEPS dkron_recover dkron_memory_store dkron_runner)
