dkron_library(plugin
  SOURCES child.cpp completions.cpp discovery.cpp executor_session.cpp gob.cpp handshake.cpp host.cpp
          log_forwarder.cpp net_rpc.cpp processor_session.cpp sockets.cpp status_server.cpp supervisor.cpp yamux.cpp
  DEPS dkron_base dkron_model dkron_net dkron_process dkron_proto gRPC::grpc++ Boost::json)
dkron_test(plugin SOURCES discovery_test.cpp handshake_test.cpp net_rpc_test.cpp yamux_test.cpp DEPS dkron_plugin)
