dkron_library(net
  SOURCES capped_body.cpp dial.cpp gzip.cpp http.cpp http_client.cpp http_connection.cpp http_exchange.cpp http_fetcher.cpp http_parser.cpp http_pool.cpp http_response.cpp
          certificate_check.cpp certificate_issuer.cpp certificate_pem.cpp certificate_role.cpp client_trust.cpp gzip_decoder.cpp http_hop.cpp http_proxy.cpp
          http_server.cpp http_url.cpp lanes.cpp listener.cpp loop.cpp multipart.cpp port.cpp socket_watch.cpp tls.cpp tls_stream.cpp worker_pool.cpp
  DEPS dkron_base Boost::headers PkgConfig::CURL PkgConfig::OPENSSL_ PkgConfig::ZLIB)
dkron_test(net
  SOURCES certificate_check_test.cpp certificate_issuer_test.cpp gzip_test.cpp http_client_test.cpp http_fetcher_test.cpp http_hop_test.cpp http_pool_test.cpp http_protocol_test.cpp http_proxy_test.cpp http_server_test.cpp http_test.cpp
          http_tls_test.cpp lanes_test.cpp loop_test.cpp multipart_test.cpp port_test.cpp test_certificates.cpp unsent_bodies_test.cpp socket_watch_test.cpp worker_pool_test.cpp
  DEPS dkron_net PkgConfig::OPENSSL_)
