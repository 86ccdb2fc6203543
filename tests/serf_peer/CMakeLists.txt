# One bare gossip member, driven by lines, for tests against the original's agents.
dkron_unit(sources peer main.cpp peer.cpp commands.cpp)
add_executable(dkron_gossip_peer ${sources})
target_link_libraries(dkron_gossip_peer PRIVATE dkron_gossip Boost::json dkron_warnings)
target_compile_options(dkron_gossip_peer PRIVATE ${DKRON_COLD_OPTIONS})
dkron_take_headers(dkron_gossip_peer dkron_common_headers)
