#include "domain/config/address.h"

#include <netdb.h>

#include <charconv>
#include <memory>

#include "domain/config/address_template.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

constexpr std::size_t kTemplateLimitBytes = 4096;

// "- x -" is x: marks that trim the text around a template's braces.
std::string_view without_marks(std::string_view text) {
  if (text.starts_with("- ")) text.remove_prefix(2);
  if (text.ends_with(" -")) text.remove_suffix(2);
  return text;
}

}  // namespace

std::string private_ip() {
  return evaluate_pipeline("GetPrivateIP", interface_addresses()).value_or("");
}

Result<std::string> render_address(std::string_view text) {
  const auto bad = [text](const std::string& why) {
    return fail(ErrorCode::InvalidArgument, "unable to parse address template " + go::quote(text) +
                                                ": unable to parse template " + go::quote(text) +
                                                ": template: sockaddr.Parse:1: " + why);
  };
  if (text.size() > kTemplateLimitBytes && text.find("{{") != text.npos) {
    return invalid("an address template must not be longer than " +
                   std::to_string(kTemplateLimitBytes) + " bytes");
  }
  std::string rendered;
  for (std::string_view rest = text;;) {
    const auto open = rest.find("{{");
    rendered += rest.substr(0, open);
    if (open == rest.npos) break;
    const auto close = rest.find("}}", open);
    if (close == rest.npos) return bad("unclosed action");
    auto value = evaluate_pipeline(without_marks(rest.substr(open + 2, close - open - 2)),
                                   interface_addresses());
    if (!value) return bad(value.error().message);
    rendered += *value;
    rest.remove_prefix(close + 2);
  }
  const auto items = go::fields(rendered);
  if (items.size() > 1) {
    return fail(ErrorCode::InvalidArgument,
                "multiple addresses found (" + go::quote(rendered) + "), please configure one");
  }
  return items.empty() ? std::string() : std::string(items.front());
}

Result<HostPort> split_host_port(std::string_view text, std::uint16_t default_port) {
  const auto bad = [&](const char* why) {
    return fail(ErrorCode::InvalidArgument, "address " + std::string(text) + ": " + why);
  };
  HostPort result{"", default_port};
  std::string_view rest;
  if (!text.empty() && text.front() == '[') {
    const auto close = text.find(']');
    if (close == text.npos) return bad("missing ']' in address");
    result.host = text.substr(1, close - 1);
    rest = text.substr(close + 1);
    if (!rest.empty() && rest.front() != ':') return bad("unexpected text after ']'");
  } else {
    const auto colon = text.find(':');
    if (colon != text.npos && text.find(':', colon + 1) != text.npos)
      return bad("too many colons in address");
    result.host = text.substr(0, colon);
    rest = colon == text.npos ? std::string_view() : text.substr(colon);
  }
  if (rest.empty()) return result;
  rest.remove_prefix(1);
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), result.port);
  if (error != std::errc() || end != rest.data() + rest.size()) return bad("invalid port");
  return result;
}

std::string join_host_port(std::string_view host, std::uint16_t port) {
  const bool is_v6 = host.find(':') != host.npos;
  return (is_v6 ? "[" + std::string(host) + "]" : std::string(host)) + ":" + std::to_string(port);
}

Result<std::string> resolve_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &list) != 0 || list == nullptr) {
    return fail(ErrorCode::InvalidArgument, "lookup " + host + ": no such host");
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, &::freeaddrinfo);
  char text[NI_MAXHOST];
  if (::getnameinfo(list->ai_addr, list->ai_addrlen, text, sizeof text, nullptr, 0,
                    NI_NUMERICHOST) != 0) {
    return fail(ErrorCode::InvalidArgument, "lookup " + host + ": no such host");
  }
  return std::string(text);
}

Result<HostPort> advertised_address(const std::string& advertise, const HostPort& bind,
                                    bool allow_loopback) {
  if (!advertise.empty()) {
    auto parsed = split_host_port(advertise, bind.port);
    if (!parsed) return parsed;
    auto ip = resolve_host(parsed->host);
    if (!ip) {
      return fail(ErrorCode::InvalidArgument,
                  "agent: Can not setup serf, invalid advertise address: " + ip.error().message);
    }
    if (*ip == "0.0.0.0" || *ip == "::") {
      return fail(ErrorCode::InvalidArgument,
                  "agent: Can not setup serf, invalid advertise "
                  "address: other nodes cannot connect to " +
                      *ip + ". Set --advertise-addr to an address that they can reach");
    }
    return HostPort{*ip, parsed->port};
  }
  const bool is_any = bind.host.empty() || bind.host == "0.0.0.0" || bind.host == "::";
  if (is_any) {
    const std::string ip = private_ip();
    return HostPort{ip.empty() ? "127.0.0.1" : ip, bind.port};
  }
  const bool is_loopback = bind.host.starts_with("127.") || bind.host == "::1";
  if (is_loopback && !allow_loopback) {
    return fail(ErrorCode::InvalidArgument, "failed to parse advertise address (, " +
                                                join_host_port(bind.host, bind.port) +
                                                ", 8946, false): defaulting advertise to localhost "
                                                "is unsafe, please set advertise manually");
  }
  return bind;
}

}  // namespace dkron::config
