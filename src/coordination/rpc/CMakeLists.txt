dkron_library(rpc
  DEPS dkron_model dkron_net dkron_state gRPC::grpc++ dkron_telemetry gRPC::grpc++_reflection absl::synchronization)
dkron_test(rpc EXTRA ../../lib/net/tls/test_certificates.cpp DEPS dkron_rpc dkron_test_stubs dkron_net Boost::json
  DATA tests/golden/grpc)
