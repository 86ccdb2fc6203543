#include "extensions/plugin/handshake.h"

#include <algorithm>
#include <vector>

#include "lib/base/text/go_text.h"

namespace dkron::plugin {
namespace {

constexpr std::size_t kQuotedBytes = 200;
// go-plugin ignores a shorter sixth field, which old versions used for something else.
constexpr std::size_t kShortestCertificateBytes = 51;

std::string quote_start(std::string_view text) {
  return go::quote(text.substr(0, kQuotedBytes));
}

Result<Endpoint> parse_endpoint(std::string_view network, std::string_view address) {
  if (network == "unix" && !address.empty()) return Endpoint{std::string(address)};
  const std::size_t colon = address.rfind(':');
  if (network == "tcp" && address.starts_with("127.") && colon != std::string_view::npos) {
    const std::int64_t port = go::parse_int(address.substr(colon + 1)).value_or(0);
    if (port > 0 && port <= UINT16_MAX)
      return Endpoint{std::string(address.substr(0, colon)), static_cast<std::uint16_t>(port)};
  }
  return invalid("it listens on " + quote_start(network) + " " + quote_start(address) +
                 ", which is neither a Unix socket nor a loopback TCP port");
}

}  // namespace

Result<Endpoint> parse_handshake(std::string_view line, Kind kind) {
  line = go::trim_space(line);
  std::vector<std::string_view> fields;
  for (std::size_t begin = 0; begin <= line.size();) {
    const std::size_t end = std::min(line.find('|', begin), line.size());
    fields.push_back(line.substr(begin, end - begin));
    begin = end + 1;
  }
  if (fields.size() < 4)
    return invalid("its first line of output is not a plugin handshake: " + quote_start(line));
  if (fields[0] != "1" || fields[1] != "1") {
    return invalid("it uses go-plugin version " + quote_start(fields[0]) + " and API version " +
                   quote_start(fields[1]) + ", but both must be 1");
  }
  const std::string_view protocol = fields.size() > 4 ? fields[4] : "netrpc";
  const std::string wanted = kind == Kind::Executor ? "grpc" : "netrpc";
  if (protocol != wanted) {
    return invalid("it uses the protocol " + quote_start(protocol) + ", but " +
                   std::string(to_string(kind)) + " plugins must use " + wanted);
  }
  if (fields.size() > 5 && fields[5].size() >= kShortestCertificateBytes)
    return invalid("it requires TLS, which is not supported for plugins");
  return parse_endpoint(fields[2], fields[3]);
}

}  // namespace dkron::plugin
