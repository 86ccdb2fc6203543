#include "extensions/plugin/log_forwarder.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <optional>

#include "lib/base/clock.h"
#include "lib/process/masker.h"

namespace dkron::plugin {
namespace {

constexpr std::size_t kExcerptBytes = 300;

// A plugin's own failure is never fatal for the agent.
std::optional<log::Level> find_level(std::string_view word) {
  const auto level = log::parse_level(word);
  if (!level || word.empty()) return std::nullopt;
  return std::min(*level, log::Level::Error);
}

// Turns a JSON line of hclog into "message key=value ...", and returns its level.
std::optional<log::Level> unpack_hclog(std::string* line) {
  boost::json::error_code error;
  const boost::json::value value = boost::json::parse(*line, error);
  if (error || !value.is_object()) return std::nullopt;
  std::optional<log::Level> level;
  line->clear();
  for (const auto& field : value.get_object()) {
    const std::string_view key = field.key();
    const std::string text = field.value().is_string() ? std::string(field.value().get_string())
                                                       : boost::json::serialize(field.value());
    if (key == "@level") {
      level = find_level(text);
    } else if (key == "@message") {
      line->insert(0, text);
    } else if (key != "@timestamp") {
      line->append(" ").append(key).append("=").append(text);
    }
  }
  return level;
}

// Understands hclog's JSON, "[WARN] ..." and logrus's "level=warning".
std::optional<log::Level> read_level(std::string* line) {
  if (line->starts_with('{')) return unpack_hclog(line);
  const std::string_view text = *line;
  if (text.starts_with('[')) return find_level(text.substr(1, text.find(']') - 1));
  constexpr std::string_view kKey = " level=";
  const std::size_t key = text.starts_with("time=") ? text.find(kKey) : std::string_view::npos;
  if (key == std::string_view::npos) return std::nullopt;
  const std::string_view rest = text.substr(key + kKey.size());
  return find_level(rest.substr(0, rest.find(' ')));
}

}  // namespace

void LogForwarder::mask(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns) {
    std::erase(patterns_, pattern);
    if (patterns_.size() == kPatternLimit) patterns_.erase(patterns_.begin());
    patterns_.push_back(pattern);
  }
}

void LogForwarder::feed(Source source, std::string_view bytes) {
  Line& line = lines_.at(static_cast<std::size_t>(source));
  for (;;) {
    const std::size_t end = bytes.find('\n');
    const std::string_view part = bytes.substr(0, end);
    // Cutting the line instead could leave the first half of a secret unmasked.
    if (line.text.size() + part.size() > kLineLimitBytes) line.is_too_long = true;
    if (!line.is_too_long) line.text += part;
    if (end == std::string_view::npos) return;
    end_line(source);
    bytes.remove_prefix(end + 1);
  }
}

std::string LogForwarder::finish() {
  for (const Source source : {Source::Log, Source::Stdout, Source::Stderr}) end_line(source);
  report_dropped();
  return std::exchange(panic_, {});
}

std::string LogForwarder::take_last_line() {
  return excerpt(std::exchange(last_line_, {}));
}

void LogForwarder::end_line(Source source) {
  auto [text, is_too_long] = std::exchange(lines_.at(static_cast<std::size_t>(source)), {});
  if (is_too_long) ++dropped_lines_;
  if (is_too_long || text.empty()) return;
  if (source == Source::Log) {
    last_line_ = text;
    if (panic_.empty() && (text.starts_with("panic: ") || text.starts_with("fatal error: ")))
      panic_ = excerpt(text);
  }
  if (!is_within_rate()) {
    ++dropped_lines_;
    return;
  }
  log::Level level = log::Level::Info;
  if (source == Source::Log)
    level = read_level(&text).value_or(panic_.empty() ? log::Level::Debug : log::Level::Error);
  if (!log::is_enabled(level)) return;
  log::write(level, "plugin: Message from a plugin",
             {{"plugin", plugin_id_}, {"text", process::mask_text(patterns_, text)}});
}

bool LogForwarder::is_within_rate() {
  const Duration now = system_clock().steady();
  if (now - second_began_ >= seconds(1)) {
    second_began_ = now;
    lines_in_second_ = 0;
    report_dropped();
  }
  return ++lines_in_second_ <= kLinesPerSecond;
}

void LogForwarder::report_dropped() {
  if (dropped_lines_ == 0) return;
  log::warning("plugin: Dropped log lines that were too long or too frequent",
               {{"plugin", plugin_id_}, {"lines", std::exchange(dropped_lines_, 0)}});
}

std::string LogForwarder::excerpt(std::string_view line) const {
  return process::mask_text(patterns_, line).substr(0, kExcerptBytes);
}

}  // namespace dkron::plugin
