#include "extensions/notify/messages/chat.h"

#include <boost/json.hpp>

#include "domain/model/unicode.h"
#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kSlackExcerptBytes = 3'000;
constexpr std::size_t kDiscordTitleBytes = 300;
constexpr std::size_t kDiscordLinkBytes = 800;

// A zero-width space follows each backtick.
std::string without_code_fences(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    escaped += c;
    if (c == '`') escaped += kZeroWidthSpace;
  }
  return escaped;
}

boost::json::object slack_message(const Report& report) {
  std::string text = "*" + slack_text(title_of(report)) + "*" +
                     slack_text(description_line(report)) +
                     code_block(slack_text(excerpt_of(report, kSlackExcerptBytes)));
  if (const std::string link = link_of(report); !link.empty())
    text += "\n<" + slack_text(link) + "|Open in dkron>";
  return {{"text", text}, {"unfurl_links", false}};
}

boost::json::object discord_message(const Report& report) {
  const std::string title = "**" + discord_text(shortened(title_of(report), kDiscordTitleBytes)) +
                            "**" + discord_text(description_line(report));
  std::string link = link_of(report);
  link = link.empty() || link.size() > kDiscordLinkBytes ? "" : "\n<" + link + ">";
  const std::size_t room = kDiscordContentLimit - title.size() - link.size();
  std::string block;
  for (std::size_t limit = room;; limit = limit * 9 / 10) {
    block = code_block(without_code_fences(excerpt_of(report, limit)));
    if (block.size() <= room) break;
  }
  return discord_content(title + block + link);
}

}  // namespace

std::string code_block(const std::string& escaped) {
  return escaped.empty() ? "" : "\n```\n" + escaped + "\n```";
}

std::string backslash_escaped(std::string_view text, std::string_view special) {
  std::string escaped;
  for (const char c : text) {
    if (special.contains(c)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

std::string discord_text(std::string_view text) {
  return backslash_escaped(text, "\\*_~`|[]<>");
}

boost::json::object discord_content(const std::string& content) {
  boost::json::object message{{"content", content}};
  message["allowed_mentions"].emplace_object()["parse"].emplace_array();
  return message;
}

std::string with_slack_entities(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    switch (c) {
      case '&': escaped += "&amp;"; break;
      case '<': escaped += "&lt;"; break;
      case '>': escaped += "&gt;"; break;
      default: escaped += c;
    }
  }
  return escaped;
}

std::string slack_text(std::string_view text) {
  return with_slack_entities(without_code_fences(model::to_valid_utf8(text)));
}

std::string chat_body(config::ChatService service, const Report& report) {
  DK_ASSERT(service != config::ChatService::None);
  return boost::json::serialize(service == config::ChatService::Slack ? slack_message(report)
                                                                      : discord_message(report));
}

}  // namespace dkron::notify
