#include "extensions/executor/rabbitmq/rabbitmq_socket.h"

#include <openssl/ssl.h>

namespace dkron::executor {
namespace {

// The library announces the host that it dials, which need not be the name that is verified.
void announce_verified_name(const SSL* connection, int where, int) noexcept {
  if ((where & SSL_CB_HANDSHAKE_START) == 0) return;
  auto* ssl = const_cast<SSL*>(connection);
  const char* name = X509_VERIFY_PARAM_get0_host(SSL_get0_param(ssl), 0);
  SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, const_cast<char*>(name));
}

// OpenSSL checks the name, because the library can check neither an IP address nor another name.
Result<void> set_up_rabbit_tls(amqp_socket_t* socket, const RabbitServer& server) {
  auto* context = static_cast<SSL_CTX*>(amqp_ssl_socket_get_context(socket));
  amqp_ssl_socket_set_verify_peer(socket, server.skips_verification ? 0 : 1);
  amqp_ssl_socket_set_verify_hostname(socket, 0);
  const std::string& name = server.server_name.empty() ? server.url.host : server.server_name;
  X509_VERIFY_PARAM* checks = SSL_CTX_get0_param(context);
  if (X509_VERIFY_PARAM_set1_ip_asc(checks, name.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(checks, name.data(), name.size()) != 1) {
    return invalid("rabbitmq: invalid TLS server name");
  }
  SSL_CTX_set_info_callback(context, announce_verified_name);
  if (server.ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (amqp_ssl_socket_set_cacert(socket, server.ca_file.c_str()) != AMQP_STATUS_OK) {
    return invalid("rabbitmq: cannot read CA certificates from " + server.ca_file);
  }
  if (!server.certificate_file.empty() &&
      amqp_ssl_socket_set_key(socket, server.certificate_file.c_str(), server.key_file.c_str()) !=
          AMQP_STATUS_OK) {
    return invalid("rabbitmq: cannot read a certificate and its key from " +
                   server.certificate_file + " and " + server.key_file);
  }
  return {};
}

}  // namespace

Result<void> open_rabbit_socket(amqp_connection_state_t state, const RabbitServer& server,
                                timeval limit) {
  const bool uses_tls = server.url.scheme == "amqps";
  amqp_socket_t* socket = uses_tls ? amqp_ssl_socket_new(state) : amqp_tcp_socket_new(state);
  if (socket == nullptr) return fail(ErrorCode::Internal, "rabbitmq: cannot create a socket");
  if (uses_tls) {
    if (auto ready = set_up_rabbit_tls(socket, server); !ready) return ready;
  }
  const int status =
      amqp_socket_open_noblock(socket, server.url.host.c_str(), server.url.port, &limit);
  if (status == AMQP_STATUS_OK) return {};
  const char* cause = status == AMQP_STATUS_SOCKET_ERROR ? "connection refused or host unreachable"
                                                         : amqp_error_string2(status);
  return fail(ErrorCode::Unavailable, "dial tcp " + server.url.address() + ": " + cause);
}

}  // namespace dkron::executor
