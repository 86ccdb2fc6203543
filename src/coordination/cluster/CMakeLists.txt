dkron_library(cluster DEPS dkron_config dkron_discovery dkron_gossip dkron_needs dkron_raft dkron_recover dkron_rpc)
dkron_test(cluster DEPS dkron_cluster dkron_memory_store dkron_runner DATA docs/operations/troubleshooting.md)
