add_executable(dkron_bench
  access_bench.cpp agent_fleet.cpp agents_bench.cpp api_bench.cpp brokers_bench.cpp
  child_process.cpp cluster.cpp cluster_bench.cpp cluster_measures.cpp comparison.cpp costs_bench.cpp
  extensions_bench.cpp failover.cpp filter_measure.cpp fleet_cluster.cpp gossip_bench.cpp
  http_load.cpp job_load.cpp life_bench.cpp main.cpp nginx.cpp polling.cpp report.cpp
  run_bench.cpp run_figures.cpp run_measures.cpp saturation.cpp scenario_bench.cpp
  server_process.cpp simulate_bench.cpp)
target_link_libraries(dkron_bench PRIVATE dkron_base dkron_gossip dkron_net dkron_rpc Boost::json PkgConfig::RDKAFKA dkron_warnings)
dkron_take_headers(dkron_bench dkron_common_headers)
