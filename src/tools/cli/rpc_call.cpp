#include "tools/cli/rpc_call.h"

#include "coordination/rpc/calls.h"
#include "domain/config/address.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/log.h"
#include "lib/base/text/unknown_outcome.h"
#include "lib/base/try.h"
#include "lib/net/http/http_client.h"
#include "lib/net/loop.h"
#include "lib/net/tls/tls_stream.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

constexpr Duration kTlsProbeTimeout = seconds(2);
constexpr std::uint16_t kDefaultPort = 6868;
constexpr std::size_t kPemLimitBytes = std::size_t{1024} * 1024;

Result<rpc::Client::Options> read_options(const ClientSettings& settings) {
  rpc::Client::Options options;
  auto authorization = find_authorization(settings, "");
  if (!authorization) return fail(authorization.error());
  options.authorization = std::move(*authorization);
  const std::pair<std::string, std::string*> files[] = {
      {settings.certificate_file, &options.tls.certificate},
      {settings.key_file, &options.tls.key},
      {settings.trusted_file, &options.tls.trusted}};
  for (const auto& [path, text] : files) {
    if (path.empty()) continue;
    auto content = read_file(path, kPemLimitBytes);
    if (!content) return fail(content.error());
    *text = std::move(*content);
  }
  return options;
}

Result<void> call(const rpc::Client::Options& options, const std::string& address,
                  const StartCall& start) {
  net::Loop loop;
  const auto client = rpc::Client::make(loop, options);
  Result<void> outcome;
  start(*client, address, [&loop, &outcome](const Error* error) {
    if (error != nullptr) outcome = fail(*error);
    loop.stop();
  });
  loop.run();
  return outcome;
}

// A reachable server also reports Unavailable, so only gRPC's wording tells the two apart.
bool is_connection_failure(const Error& error) {
  const auto mentions = [&error](std::string_view word) {
    return error.message.find(word) != std::string::npos;
  };
  return error.code == ErrorCode::Unavailable &&
         (mentions("failed to connect") || mentions("DNS resolution failed") ||
          mentions("errors resolving") || mentions("Socket closed"));
}

// The node accepted the connection and closed it, or the handshake failed.
std::string rpc_tls_hint(const Error& error) {
  for (const char* sign : {"Socket closed", "reset by peer", "Broken pipe", "handshake"}) {
    if (error.message.find(sign) != std::string::npos)
      return ". If the node uses TLS, check --trusted-ca-file";
  }
  return {};
}

// gRPC reports only that the connection was closed, but a node tells an HTTP client why.
bool requires_tls(const std::string& address) {
  net::FetchOptions request;
  request.url = "http://" + address + "/";
  request.timeout = kTlsProbeTimeout;
  request.redirect_limit = 0;
  const auto response = net::http_fetch(request);
  return response && response->body == net::kTlsRequiredText;
}

Result<std::string> read_rpc_address(const config::Flags& flags) {
  DK_ASSIGN(auto sources, process_settings());
  sources.flags = flags;
  DK_ASSIGN(const auto values, config::load_values(sources, kCallOptions));
  // An empty flag does not mean the default.
  return flags.has("rpc-addr") ? flags.given.at("rpc-addr").back() : values.at("rpc-addr");
}

std::string plain_failure(const Error& error, const std::string& address) {
  if (!is_connection_failure(error)) return error.message;
  return "cannot reach the node at " + address + ": " + error.message +
         ". Check that it is running, or set another address with --rpc-addr" + rpc_tls_hint(error);
}

// Advice for an error that Dkron 4 also reports. Empty for any other error.
std::string_view dkron4_hint(ErrorDetail detail) {
  if (detail == ErrorDetail::NotLeader) return "set --rpc-addr to the address of the leader";
  return unknown_peer_hint(detail);
}

ErrorDetail detail_of_call(const Error& error) {
  if (is_connection_failure(error)) return ErrorDetail::Unreachable;
  if (error.code == ErrorCode::OutcomeUnknown) return ErrorDetail::OutcomeUnknown;
  return error.code == ErrorCode::Forbidden ? ErrorDetail::PermissionDenied : error.detail;
}

// Logs the line that Dkron 4 logs and returns the text of the error. The log line repeats that
// text only where Dkron 4 reports the same one, because scripts may match on it.
std::string log_dkron4_failure(const Error& error, const char* method, const std::string& address) {
  if (is_connection_failure(error)) {
    log::error("grpc: error dialing.",
               {{"method", method}, {"server_addr", address}, {"error", "node unreachable"}});
    return error.message + " (hint: check that a node is running at " + address +
           ", or set another address with --rpc-addr" + rpc_tls_hint(error) + ")";
  }
  const std::string_view hint = dkron4_hint(error.detail);
  if (hint.empty()) {
    log::error("grpc: Error calling gRPC method", {{"method", method}, {"server_addr", address}});
    return error.message;
  }
  const std::string text = error.code == ErrorCode::Unavailable
                               ? error.message
                               : "rpc error: code = Unknown desc = " + error.message;
  log::error("grpc: Error calling gRPC method",
             {{"method", method}, {"server_addr", address}, {"error", text}});
  return text + " (hint: " + std::string(hint) + ")";
}

}  // namespace

std::string_view unknown_peer_hint(ErrorDetail detail) {
  return detail == ErrorDetail::UnknownServer ? "use an ID that `dkron raft list-peers` shows" : "";
}

Result<rpc::Client::Options> node_call_options(const config::Flags& flags) {
  return read_client_settings(flags).and_then(read_options);
}

bool has_rpc_address(const config::Flags& flags) {
  const auto address = read_rpc_address(flags);
  return flags.has("rpc-addr") || !address || *address != kCallOptions[0].standard;
}

Result<void> make_call(const config::Flags& flags, const char* method, const StartCall& start) {
  log::configure({log::Level::Info, log::Format::Text, {}});
  DK_ASSIGN(const std::string wanted, read_rpc_address(flags));
  DK_ASSIGN(const auto options, node_call_options(flags));
  const auto candidates =
      wanted == kCallOptions[0].standard ? local_rpc_addresses(flags) : std::vector{wanted};
  std::string text;
  Result<void> called;
  for (const std::string& candidate : candidates) {
    DK_ASSIGN(text, config::render_address(candidate));
    if (text.empty())
      return usage_error("--rpc-addr is empty: set it to the RPC address of a node");
    DK_ASSIGN(const auto parts, config::split_host_port(text, kDefaultPort));
    const std::string address = config::join_host_port(parts.host, parts.port);
    called = call(options, address, start);
    if (called) return called;
    if (options.tls.trusted.empty() && !rpc_tls_hint(called.error()).empty() &&
        requires_tls(address)) {
      return fail(ErrorCode::Internal,
                  "the node at " + address +
                      " requires TLS, but the request was plain text: set "
                      "--trusted-ca-file, or --config to the node's configuration file");
    }
    if (called.error().code != ErrorCode::Unavailable) break;
  }
  const bool is_read = method != kPlainErrors && std::string_view(method) == "RaftGetConfiguration";
  if (called.error().code == ErrorCode::OutcomeUnknown && !is_read)
    called.error().message = as_unknown_outcome(called.error().message);
  if (called.error().code == ErrorCode::Unauthenticated)
    return fail(called.error().code, called.error().message + ". " + kCredentialsAdvice,
                ErrorDetail::CredentialsRefused);
  // The call itself may be wrong, but not the command line.
  return fail(ErrorCode::Internal,
              method == kPlainErrors ? plain_failure(called.error(), text)
                                     : log_dkron4_failure(called.error(), method, text),
              detail_of_call(called.error()));
}

}  // namespace dkron::cli
