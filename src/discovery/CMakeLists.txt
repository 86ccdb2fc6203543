dkron_library(discovery
  SOURCES aws.cpp aws_credentials.cpp aws_instances.cpp aws_role.cpp aws_signature.cpp aws_web_identity.cpp azure.cpp
          azure_interfaces.cpp cloud.cpp discovery.cpp dns_packet.cpp exec.cpp gce.cpp
          google_token.cpp json_fields.cpp k8s.cpp k8s_pods.cpp lookup_thread.cpp mdns.cpp
          mdns_socket.cpp names.cpp provider_text.cpp providers.cpp srv.cpp
  DEPS dkron_base dkron_net dkron_process dkron_config Boost::json PkgConfig::FMT PkgConfig::OPENSSL_
       pugixml::pugixml re2::re2 resolv)
target_compile_definitions(dkron_discovery PRIVATE DKRON_VERSION="${PROJECT_VERSION}")
dkron_test(discovery
  SOURCES aws_signature_test.cpp aws_test.cpp azure_test.cpp discovery_test.cpp
          dns_packet_test.cpp gce_test.cpp k8s_test.cpp mdns_test.cpp names_test.cpp
          provider_text_test.cpp srv_test.cpp
  DEPS dkron_discovery)
