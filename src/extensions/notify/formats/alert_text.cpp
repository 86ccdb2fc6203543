#include "extensions/notify/formats/alert_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "domain/model/unicode.h"
#include "extensions/notify/messages/text.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::notify {
namespace {

// With every character escaped, a headline and a link still fit into a message of Discord.
constexpr std::size_t kAlertTitleBytes = 300;
constexpr std::size_t kAlertClusterBytes = 64;
constexpr std::size_t kAlertLinkBytes = 800;

std::string printable_text(std::string_view raw) {
  const std::string text = replace_every(model::to_valid_utf8(raw), "\r\n", "\n");
  std::string shown;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (text.compare(i, 2, "\x1b[") == 0) {
      i = std::min(text.find_first_not_of("0123456789;?", i + 2), text.size());
    } else if (byte == '\r' || byte == '\n') {
      shown += '\n';
    } else if (byte == '\t' || (byte >= ' ' && byte != 0x7f)) {
      shown += text[i];
    }
  }
  shown.resize(shown.find_last_not_of(" \t\n") + 1);
  return shown;
}

std::string printable_line(std::string_view raw, std::size_t limit_bytes) {
  std::string line = printable_text(raw);
  std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return shortened(go::trim_space(line), limit_bytes);
}

std::string state_label(const store::AlertMessage& message) {
  if (message.is_test()) return is_resolved(message) ? "TEST, RESOLVED" : "TEST";
  std::string severity = ascii_upper(message.severity());
  switch (message.state()) {
    case store::AlertMessage::RESOLVED: return "RESOLVED";
    case store::AlertMessage::UPDATE: return "UPDATE, " + severity;
    case store::AlertMessage::REMINDER: return "REMINDER, " + severity;
    case store::AlertMessage::EVENT: return replace_every(ascii_upper(message.event()), "_", " ");
    default: return severity;
  }
}

std::string alert_link(const std::string& base_url, std::string_view page) {
  if (base_url.empty()) return "";
  std::string link = base_url + "/ui/#";
  for (const char c : page) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_safe =
        byte > ' ' && byte < 0x7f && std::string_view("\"<>\\`|()[]{}").find(c) == page.npos;
    link += is_safe ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return link.size() > kAlertLinkBytes ? "" : link;
}

// The output gets at least half of the room.
AlertText cut_alert(AlertText alert, std::size_t room_bytes) {
  const std::size_t output_bytes =
      std::min(alert.output.size(), room_bytes - std::min(alert.text.size(), room_bytes / 2));
  if (output_bytes < alert.output.size())
    alert.output = "..." + std::string(model::tail_at_character(alert.output, output_bytes));
  alert.text = shortened(alert.text, room_bytes - output_bytes);
  return alert;
}

}  // namespace

std::string AlertText::header_line() const {
  return replace_every(headline(), "=?", "= ?");
}

std::string AlertText::paragraphs() const {
  if (output.empty()) return text;
  return text + (text.empty() ? "" : "\n\n") + "Output:\n" + output;
}

AlertText make_alert_text(const store::AlertMessage& message, const std::string& base_url) {
  const std::vector parts{printable_line(message.cluster(), kAlertClusterBytes),
                          printable_line(message.title(), kAlertTitleBytes)};
  return {state_label(message), joined(parts, ": "), printable_text(message.text()),
          printable_text(message.output()), alert_link(base_url, message.page())};
}

std::string render_within(std::size_t limit_bytes, const AlertText& alert,
                          const std::function<std::string(const AlertText&)>& render) {
  for (std::size_t room_bytes = limit_bytes;; room_bytes = room_bytes * 9 / 10) {
    std::string rendered = render(cut_alert(alert, room_bytes));
    if (rendered.size() <= limit_bytes || room_bytes == 0) return rendered;
  }
}

std::string incident_digest(const store::AlertMessage& message) {
  return net::sha256_hex(fmt::format("{} {}", message.since_ns(), message.key())).substr(0, 32);
}

std::string replace_every(std::string text, std::string_view from, std::string_view to) {
  std::string replaced;
  std::size_t start = 0;
  for (std::size_t at = 0; (at = text.find(from, start)) != text.npos; start = at + from.size())
    replaced.append(text, start, at - start).append(to);
  if (start == 0) return text;
  return replaced.append(text, start);
}

}  // namespace dkron::notify
