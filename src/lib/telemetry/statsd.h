// StatsdSink: sends readings as StatsD or DogStatsD lines, over UDP or a Unix socket.
//
// Nothing is confirmed, and what cannot be sent is dropped. One thread at a time; looking up the
// address blocks.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "lib/telemetry/readings.h"

namespace dkron::telemetry {

struct StatsdOptions {
  std::string address;            // See telemetry/statsd_socket.h.
  bool is_dog = false;            // Labels become tags, instead of words of the name.
  std::vector<std::string> tags;  // Of all metrics, as "name:value"; DogStatsD only.
  std::string host_name;          // A word in the names of gauges; "": left out.
  // A name is resolved again this often, because the server may move.
  Duration resolve_interval = seconds(30);
};

// One line, with its line break.
std::string statsd_line(const StatsdOptions& options, const Reading& reading);

class StatsdSink {
 public:
  explicit StatsdSink(StatsdOptions options) : options_(std::move(options)) {}

  // Looks the address up.
  Result<void> connect();
  // Connects again when that is due. If the lookup fails, the previous address stays in use.
  void send(const std::vector<Reading>& readings);
  void set_tags(std::vector<std::string> tags) { options_.tags = std::move(tags); }

 private:
  Result<void> send_lines(const std::vector<Reading>& readings);

  StatsdOptions options_;
  UniqueFd socket_;
  Duration next_connect_{0};
  Result<void> connected_;  // The result of the last attempt.
  bool is_failing_ = false;
};

}  // namespace dkron::telemetry
