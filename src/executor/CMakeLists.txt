dkron_library(executor
  SOURCES config_text.cpp config_warnings.cpp registry.cpp secret_settings.cpp
          blocking.cpp blocking_call.cpp blocking_pool.cpp blocking_threads.cpp broker_settings.cpp broker_url.cpp
          kafka/kafka_descriptor.cpp kafka/kafka_producer.cpp nats/nats_client.cpp nats/nats_descriptor.cpp
          pubsub/pubsub_client.cpp pubsub/pubsub_descriptor.cpp pubsub/pubsub_endpoint.cpp
          pubsub/pubsub_message.cpp pubsub/pubsub_tokens.cpp
          rabbitmq/rabbitmq_client.cpp rabbitmq/rabbitmq_descriptor.cpp rabbitmq/rabbitmq_plan.cpp
          rabbitmq/rabbitmq_socket.cpp
          grpc/go_durations.cpp grpc/grpc_call.cpp grpc/grpc_channel.cpp grpc/grpc_descriptor.cpp grpc/grpc_plan.cpp
          grpc/grpc_reflection.cpp grpc/grpc_schema.cpp grpc/wire_fields.cpp
          http/http.cpp http/http_config.cpp http/http_descriptor.cpp http/http_secrets.cpp http/http_warnings.cpp
          container_settings.cpp remote.cpp remote_driver.cpp run_environment.cpp timestamped_log.cpp
          kubernetes/kube_access.cpp kubernetes/kube_api.cpp kubernetes/kube_descriptor.cpp kubernetes/kube_job.cpp
          kubernetes/kube_plan.cpp kubernetes/pod_state.cpp kubernetes/pod_watch.cpp
          docker/docker_container.cpp docker/docker_descriptor.cpp docker/docker_engine.cpp docker/docker_image.cpp
          docker/docker_log.cpp docker/docker_plan.cpp docker/docker_sweeper.cpp
          ecs/aws_api.cpp ecs/ecs_definition.cpp ecs/ecs_descriptor.cpp ecs/ecs_log.cpp ecs/ecs_plan.cpp ecs/ecs_task.cpp
          shell/memory_limit.cpp shell/shell.cpp shell/shell_config.cpp shell/shell_descriptor.cpp
          shell/shell_warnings.cpp shell/shell_words.cpp
  DEPS dkron_base dkron_codec dkron_discovery dkron_model dkron_net dkron_process Boost::json re2::re2
       PkgConfig::OPENSSL_ PkgConfig::RDKAFKA PkgConfig::NATS PkgConfig::RABBITMQ
       gRPC::grpc++ protobuf::libprotobuf)
dkron_test(executor
  SOURCES config_text_test.cpp config_warnings_test.cpp registry_test.cpp
          blocking_test.cpp broker_settings_test.cpp kafka/kafka_test.cpp pubsub/pubsub_test.cpp
          grpc/grpc_test.cpp
          http/http_test.cpp shell/memory_limit_test.cpp
          remote_test.cpp docker/docker_test.cpp ecs/ecs_test.cpp kubernetes/kube_test.cpp
          shell/shell_test.cpp shell/shell_words_test.cpp
  DEPS dkron_executor)
