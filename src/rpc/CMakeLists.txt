dkron_library(rpc
  SOURCES acl_handlers.cpp byte_buffer.cpp channel_credentials.cpp gate.cpp method_table.cpp peer_trust.cpp run_handlers.cpp
          channels.cpp client.cpp client_call.cpp client_run.cpp generic_service.cpp grpc_setup.cpp handlers.cpp otel_environment.cpp
          handler_support.cpp job_writes.cpp recovery_client.cpp recovery_handlers.cpp run_messages.cpp run_stream.cpp
          server.cpp server_call.cpp standing.cpp status.cpp trace_exporter.cpp
          version_1_writes.cpp write_options.cpp dispatch_messages.cpp dispatch_service.cpp dispatcher.cpp
  DEPS dkron_model dkron_net dkron_state dkron_services dkron_telemetry gRPC::grpc++_reflection absl::synchronization)
dkron_test(rpc
  SOURCES dispatch_test.cpp otel_environment_test.cpp peer_trust_test.cpp rpc_failure_test.cpp rpc_test.cpp rpc_tls_test.cpp version_1_writes_test.cpp
          ../net/test_certificates.cpp
  DEPS dkron_rpc dkron_net Boost::json)
