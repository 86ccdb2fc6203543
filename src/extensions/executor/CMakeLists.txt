dkron_library(executor COLD_FOLDERS docker ecs grpc kafka kubernetes nats pubsub rabbitmq
  DEPS dkron_base dkron_codec dkron_discovery dkron_model dkron_net dkron_process Boost::json re2::re2
       PkgConfig::OPENSSL_ PkgConfig::RDKAFKA PkgConfig::NATS PkgConfig::RABBITMQ
       gRPC::grpc++ protobuf::libprotobuf)
dkron_test(executor DEPS dkron_executor DATA tests/golden/executions)
