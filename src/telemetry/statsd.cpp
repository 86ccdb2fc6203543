#include "telemetry/statsd.h"

#include <netdb.h>
#include <sys/socket.h>

#include <cstdio>
#include <memory>

#include "base/clock.h"
#include "base/log.h"

namespace dkron::telemetry {
namespace {

constexpr std::size_t kPacketBytes = 1400;

// What separates the parts of a line must not stand in one.
std::string word(std::string text, std::string_view separators) {
  for (char& c : text) {
    if (separators.find(c) != separators.npos) c = '_';
  }
  return text;
}

std::string name_of(const StatsdOptions& options, const Reading& reading) {
  std::string name = reading.name;
  const std::size_t dot = name.find('.');
  if (reading.kind == Reading::Kind::Gauge && !options.host_name.empty() && dot != name.npos)
    name.insert(dot, "." + options.host_name);
  if (!options.is_dog) {
    for (const auto& [label, value] : reading.labels) name += "." + value;
  }
  return word(std::move(name), ": |\n");
}

std::string tags_of(const StatsdOptions& options, const Reading& reading) {
  std::string tags;
  const auto add = [&tags](const std::string& tag) {
    tags += (tags.empty() ? "|#" : ",") + word(tag, ",|\n");
  };
  for (const auto& [label, value] : reading.labels) add(label + ":" + value);
  for (const std::string& tag : options.tags) add(tag);
  return tags;
}

}  // namespace

std::string statsd_line(const StatsdOptions& options, const Reading& reading) {
  const bool is_whole = options.is_dog && reading.kind == Reading::Kind::Counter;
  char value[64];
  std::snprintf(value, sizeof value, is_whole ? "%.0f" : "%.6f", reading.value);
  const char* type = reading.kind == Reading::Kind::Counter ? "|c"
                     : reading.kind == Reading::Kind::Gauge ? "|g"
                                                            : "|ms";
  return name_of(options, reading) + ":" + value + type +
         (options.is_dog ? tags_of(options, reading) : "") + "\n";
}

Result<void> StatsdSink::connect() {
  const std::string& address = options_.address;
  const std::size_t colon = address.rfind(':');
  std::string host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::string port = colon == address.npos ? "8125" : address.substr(colon + 1);
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* list = nullptr;
  if (::getaddrinfo(host.empty() ? "127.0.0.1" : host.c_str(), port.c_str(), &hints, &list) != 0)
    return fail(ErrorCode::NotFound, "lookup " + address + ": no such host");
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, &::freeaddrinfo);
  UniqueFd socket(::socket(list->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket.is_open() || ::connect(socket.get(), list->ai_addr, list->ai_addrlen) != 0)
    return fail(ErrorCode::Io, "cannot open a socket to " + address);
  socket_ = std::move(socket);
  return {};
}

void StatsdSink::send(const std::vector<Reading>& readings) {
  if (!socket_.is_open()) {
    if (system_clock().steady() < next_try_) return;
    const auto connected = connect();
    const bool is_first = next_try_ == Duration(0);
    next_try_ = system_clock().steady() + kAgain;
    if (!connected) {
      if (is_first)
        log::warning("Cannot send metrics to StatsD; retrying", {{"error", connected.error()}});
      return;
    }
  }
  std::string packet;
  const auto flush = [&] {
    if (!packet.empty()) [[maybe_unused]]
      const ssize_t sent = ::send(socket_.get(), packet.data(), packet.size(), MSG_NOSIGNAL);
    packet.clear();
  };
  for (const Reading& reading : readings) {
    const std::string line = statsd_line(options_, reading);
    if (packet.size() + line.size() > kPacketBytes) flush();
    packet += line;
  }
  flush();
}

}  // namespace dkron::telemetry
