#include "extensions/processor/syslog_message.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"

namespace dkron::processor {
namespace {

constexpr std::size_t kSyslogTagBytes = 128;
constexpr std::size_t kPartCounterBytes = 16;

// The length of the longest start of `text` that a daemon stores in `room` bytes.
std::size_t fitting_length(std::string_view text, std::size_t room) {
  std::size_t length = 0;
  for (std::size_t size = 0; length < text.size(); length += size) {
    const char32_t rune = go::decode_rune(text.substr(length), &size);
    const std::size_t stored = rune < 0x20 ? 4 : size;
    if (stored > room) break;
    room -= stored;
  }
  return length;
}

void add_syslog_parts(std::string_view header, std::string_view text,
                      std::vector<std::string>* messages) {
  const std::size_t room = kSyslogMessageBytes - header.size() - kPartCounterBytes;
  std::vector<std::string_view> parts;
  do {
    parts.push_back(text.substr(0, fitting_length(text, room)));
    text.remove_prefix(parts.back().size());
  } while (!text.empty());
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::string counter =
        parts.size() > 1 ? fmt::format("({}/{}) ", i + 1, parts.size()) : "";
    messages->push_back(fmt::format("{}{}{}\n", header, counter, parts[i]));
  }
}

}  // namespace

std::string syslog_tag(std::string_view text) {
  std::string tag = escape_control_characters(text);
  std::ranges::replace_if(tag, [](char c) { return c == ' ' || c == ':'; }, '_');
  tag.resize(fitting_length(tag, kSyslogTagBytes));
  return tag;
}

std::string syslog_header(int priority, const Civil& time, std::string_view host,
                          std::string_view tag) {
  constexpr std::string_view kMonthNames = "JanFebMarAprMayJunJulAugSepOctNovDec";
  return fmt::format("<{}>{} {:2} {:02}:{:02}:{:02} {}{}{}[{}]: ", priority,
                     kMonthNames.substr(static_cast<std::size_t>(time.month - 1) * 3, 3), time.day,
                     time.hour, time.minute, time.second, syslog_tag(host), host.empty() ? "" : " ",
                     syslog_tag(tag), ::getpid());
}

std::vector<std::string> syslog_messages(std::string_view header, std::string_view output,
                                         bool splits_lines) {
  std::vector<std::string> messages;
  if (!splits_lines) {
    if (output.ends_with('\n')) output.remove_suffix(1);
    add_syslog_parts(header, output, &messages);
    return messages;
  }
  while (!output.empty()) {
    const std::string_view line = output.substr(0, output.find('\n'));
    if (!line.empty()) add_syslog_parts(header, line, &messages);
    output.remove_prefix(std::min(line.size() + 1, output.size()));
  }
  return messages;
}

std::string frame_by_length(std::string_view message) {
  return fmt::format("{} {}", message.size(), message);
}

std::string frame_by_newline(std::string_view message) {
  message.remove_suffix(1);
  std::string frame;
  for (const char c : message) {
    if (c == '\n' || c == '\0') {
      frame += c == '\n' ? "#012" : "#000";
    } else {
      frame += c;
    }
  }
  return frame + '\n';
}

}  // namespace dkron::processor
