// Formats an output as syslog messages (RFC 3164) that a daemon stores without truncation.
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/time_zone.h"

namespace dkron::processor {

// rsyslog keeps 8,096 bytes of a message. That includes the header, and four bytes for each control
// character, which it stores as #ooo.
inline constexpr std::size_t kSyslogMessageBytes = 8000;

// The tag with escapes for control characters and underscores for what would end it, cut to 128
// bytes.
std::string syslog_tag(std::string_view text);

// `host` is empty for a local socket.
std::string syslog_header(int priority, const Civil& time, std::string_view host,
                          std::string_view tag);

// One message for the output, or for each line that is not empty. A text that does not fit is split
// between characters into parts that start with "(1/3) ". Each message ends with a newline.
std::vector<std::string> syslog_messages(std::string_view header, std::string_view output,
                                         bool splits_lines);

// The two ways to delimit messages on a TCP connection (RFC 6587).
std::string frame_by_length(std::string_view message);
std::string frame_by_newline(std::string_view message);

}  // namespace dkron::processor
