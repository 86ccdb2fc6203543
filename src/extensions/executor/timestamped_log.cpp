#include "extensions/executor/timestamped_log.h"

namespace dkron::executor {

void TimestampedLog::begin_response() {
  entries_to_skip_ = entries_at_last_time_;
  is_catching_up_ = true;
}

std::string TimestampedLog::read(std::string_view entry) {
  const std::size_t space = entry.find(' ');
  const auto time = parse_rfc3339(entry.substr(0, space));
  // The service's own error messages have no timestamp.
  if (!time || space == std::string_view::npos) return masker_.feed(entry);
  if (is_catching_up_ && *time < last_time_) return "";
  if (is_catching_up_ && *time == last_time_ && entries_to_skip_ > 0) {
    --entries_to_skip_;
    return "";
  }
  is_catching_up_ = false;
  entries_at_last_time_ = *time == last_time_ ? entries_at_last_time_ + 1 : 1;
  last_time_ = *time;
  return masker_.feed(entry.substr(space + 1));
}

}  // namespace dkron::executor
