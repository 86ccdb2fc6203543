// The words of an alert, for any receiver that shows them to people. Pure functions.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "extensions/notify/formats/formats.h"

namespace dkron::notify {

// Without control characters and terminal colors, but not yet escaped for a receiver.
struct AlertText {
  std::string label;    // "ERROR", "UPDATE, ERROR", "RESOLVED", "TEST" ...
  std::string summary;  // One line: the cluster's name and the title.
  std::string text;
  std::string output;
  std::string link;  // Can be empty. Markup does not end within it.

  std::string headline() const { return "[" + label + "] " + summary; }
  // For a header, in which receivers would decode "=?UTF-8?q?...?=".
  std::string header_line() const;
  // The text and the output as plain paragraphs.
  std::string paragraphs() const;
};
AlertText make_alert_text(const store::AlertMessage& message, const std::string& base_url);

// Calls `render` with less and less of the text and the output, until its result fits. It keeps the
// beginning of the text and the end of the output.
std::string render_within(std::size_t limit_bytes, const AlertText& alert,
                          const std::function<std::string(const AlertText&)>& render);

inline bool is_resolved(const store::AlertMessage& message) {
  return message.state() == store::AlertMessage::RESOLVED;
}
// 32 hex digits that all messages of one incident share. They differ when its key opens again.
std::string incident_digest(const store::AlertMessage& message);

std::string replace_every(std::string text, std::string_view from, std::string_view to);

}  // namespace dkron::notify
