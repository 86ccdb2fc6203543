// LogForwarder: writes what a plugin prints to the agent's log, line by line.
//
// A line cannot be attributed to a run, so the secrets of all recent runs are masked in every line.
// Lines beyond the limits are dropped and counted. One thread at a time.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/log.h"

namespace dkron::plugin {

class LogForwarder {
 public:
  static constexpr std::size_t kLineLimitBytes = std::size_t{64} * 1024;
  static constexpr std::size_t kLinesPerSecond = 1'000;
  static constexpr std::size_t kPatternLimit = 4'096;  // The least recently used are forgotten.

  // Log is the process's standard error. go-plugin sends the others over the connection.
  enum class Source { Log, Stdout, Stderr };

  explicit LogForwarder(std::string plugin_id) : plugin_id_(std::move(plugin_id)) {}

  void mask(const std::vector<std::string>& patterns);
  void feed(Source source, std::string_view bytes);
  // Call when the process has ended. Returns the line that begins its Go panic, or "".
  std::string finish();
  // The last line that the previous or current process has logged, masked and shortened.
  std::string take_last_line();

 private:
  struct Line {
    std::string text;
    bool is_too_long = false;
  };
  void end_line(Source source);
  bool is_within_rate();
  void report_dropped();
  std::string excerpt(std::string_view line) const;

  const std::string plugin_id_;
  std::vector<std::string> patterns_;
  std::array<Line, 3> lines_;  // By source.
  std::string panic_;
  std::string last_line_;
  Duration second_began_{0};
  std::size_t lines_in_second_ = 0;
  std::uint64_t dropped_lines_ = 0;
};

}  // namespace dkron::plugin
