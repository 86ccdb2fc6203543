#include "lib/telemetry/statsd.h"

#include <sys/socket.h>

#include <cerrno>
#include <cstdio>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/telemetry/statsd_socket.h"

namespace dkron::telemetry {
namespace {

constexpr std::size_t kPacketBytes = 1400;
constexpr std::size_t kUnixPacketBytes = 8192;  // What the Datadog agent reads at once.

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
  auto opened = open_statsd_socket(options_.address);
  // A Unix socket is replaced whenever its server restarts, and connecting to it is cheap.
  if (!is_unix_address(options_.address))
    next_connect_ = system_clock().steady() + options_.resolve_interval;
  if (!opened) return fail(opened.error());
  socket_ = std::move(*opened);
  return {};
}

void StatsdSink::send(const std::vector<Reading>& readings) {
  if (system_clock().steady() >= next_connect_) connected_ = connect();
  const Result<void> sent = socket_.is_open() ? send_lines(readings) : Result<void>();
  const Result<void>& outcome = connected_ ? sent : connected_;
  if (std::exchange(is_failing_, !outcome) == !outcome) return;
  if (outcome) {
    log::info("metrics: Sending to StatsD works again", {{"address", options_.address}});
  } else {
    log::warning("Cannot send metrics to StatsD; retrying", {{"error", outcome.error()}});
  }
}

// UDP reports an error for an earlier packet, if at all, so only those of a Unix socket count.
Result<void> StatsdSink::send_lines(const std::vector<Reading>& readings) {
  const bool is_unix = is_unix_address(options_.address);
  std::string packet;
  const auto flush = [&] {
    const bool is_sent =
        packet.empty() || ::send(socket_.get(), packet.data(), packet.size(), MSG_NOSIGNAL) >= 0;
    packet.clear();
    return is_sent || !is_unix;
  };
  for (const Reading& reading : readings) {
    const std::string line = statsd_line(options_, reading);
    if (packet.size() + line.size() > (is_unix ? kUnixPacketBytes : kPacketBytes) && !flush())
      return fail_errno(options_.address, errno);
    packet += line;
  }
  if (!flush()) return fail_errno(options_.address, errno);
  return {};
}

}  // namespace dkron::telemetry
