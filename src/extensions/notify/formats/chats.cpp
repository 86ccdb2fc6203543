// The receivers that show each message to people, and keep no incidents.
#include <algorithm>
#include <boost/json.hpp>

#include "extensions/notify/formats/bodies.h"
#include "extensions/notify/messages/chat.h"

namespace dkron::notify {
namespace {

// The chats count characters, of which there are never more than bytes.
constexpr std::size_t kSlackTextBytes = 3'900;  // Slack splits a message at 4,000.
constexpr std::size_t kMattermostTextBytes = 16'000;
// Teams allows about 28 KB, but counts two bytes for a character and adds fields of its own.
constexpr std::size_t kTeamsBodyBytes = 10'000;
constexpr std::size_t kNtfyMessageBytes = 4'000;  // At 4,096 it becomes an attachment.
constexpr std::size_t kNtfyBodyBytes = 8'000;
constexpr int kDiscordSuppressEmbeds = 4;

// The text and the output in a code block each, which no backticks within them can end.
std::string fenced_parts(const AlertText& alert) {
  std::string blocks;
  for (const std::string* part : {&alert.text, &alert.output}) {
    std::string content;
    for (const char c : *part) {
      if (c == '`' && content.ends_with('`')) content += kZeroWidthSpace;
      content += c;
    }
    blocks += code_block(content);
  }
  return blocks;
}

// Slack has no escape for its markup, so a line that has any is shown as code.
std::string slack_headline(const AlertText& alert) {
  const std::string summary = replace_every(alert.summary, "`", "'");
  const bool has_markup = summary.find_first_of("*_~") != summary.npos;
  return "*[" + alert.label + "]* " + (has_markup ? "`" + summary + "`" : summary);
}

std::string mattermost_headline(const AlertText& alert) {
  std::string line = backslash_escaped(alert.headline(), "\\*_~`|[]>#$");
  line = replace_every(replace_every(line, "&", "&amp;"), "<", "&lt;");
  return "**" + replace_every(line, "@", "@" + std::string(kZeroWidthSpace)) + "**";
}

// Mattermost rewrites <!channel>, <@user> and <url|text> even in a code block. No invisible
// character prevents the last, so such a bracket becomes its full-width form.
std::string without_slack_brackets(std::string_view text) {
  const std::size_t last_bar = text.rfind('|');
  std::string safe;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view start = text.substr(i, 2);
    const bool may_be_link = text[i] == '<' && last_bar != text.npos && i < last_bar;
    safe += may_be_link || start == "<!" || start == "<@" ? "\xEF\xBC\x9C" : text.substr(i, 1);
  }
  return safe;
}

// A TextRun has no Markdown, but it evaluates {{DATE(...)}} and {{TIME(...)}}.
boost::json::object teams_block(const std::string& text, boost::json::object run) {
  run["type"] = "TextRun";
  run["text"] = replace_every(replace_every(text, "{DATE(", "{ DATE("), "{TIME(", "{ TIME(");
  boost::json::object block{{"type", "RichTextBlock"}};
  block["inlines"].emplace_array().emplace_back(std::move(run));
  return block;
}

const char* teams_color(const store::AlertMessage& message) {
  if (message.is_test() || message.state() == store::AlertMessage::EVENT) return "Default";
  if (is_resolved(message)) return "Good";
  return message.severity() == "critical" || message.severity() == "error" ? "Attention"
                                                                           : "Warning";
}

boost::json::object teams_card(const AlertText& alert, const store::AlertMessage& message) {
  boost::json::object card{{"type", "AdaptiveCard"}, {"version", "1.2"}};
  card["msteams"].emplace_object()["width"] = "Full";
  boost::json::array& body = card["body"].emplace_array();
  body.emplace_back(
      teams_block(alert.headline(), {{"weight", "Bolder"}, {"color", teams_color(message)}}));
  if (!alert.text.empty()) body.emplace_back(teams_block(alert.text, boost::json::object()));
  if (!alert.output.empty())
    body.emplace_back(teams_block(alert.output, {{"fontType", "Monospace"}, {"size", "Small"}}));
  if (alert.link.empty()) return card;
  card["actions"].emplace_array().emplace_back(boost::json::object{
      {"type", "Action.OpenUrl"}, {"title", "Open in dkron"}, {"url", alert.link}});
  return card;
}

int ntfy_priority(const store::AlertMessage& message) {
  if (message.is_test() || is_resolved(message)) return 3;
  if (message.severity() == "critical") return 5;
  if (message.severity() == "error") return 4;
  return message.severity() == "info" ? 2 : 3;
}

}  // namespace

std::string slack_alert(const AlertText& alert) {
  const std::string text = render_within(kSlackTextBytes, alert, [](const AlertText& cut) {
    const std::string link =
        cut.link.empty() ? "" : "\n<" + with_slack_entities(cut.link) + "|Open in dkron>";
    return with_slack_entities(slack_headline(cut) + fenced_parts(cut)) + link;
  });
  return boost::json::serialize(
      boost::json::object{{"text", text}, {"unfurl_links", false}, {"unfurl_media", false}});
}

std::string discord_alert(const AlertText& alert) {
  boost::json::object message =
      discord_content(render_within(kDiscordContentLimit, alert, [](const AlertText& cut) {
        return "**" + discord_text(cut.headline()) + "**" + fenced_parts(cut) +
               (cut.link.empty() ? "" : "\n<" + cut.link + ">");
      }));
  message["flags"] = kDiscordSuppressEmbeds;
  return boost::json::serialize(message);
}

std::string mattermost_alert(const AlertText& alert) {
  boost::json::object message;
  message["text"] = render_within(kMattermostTextBytes, alert, [](const AlertText& cut) {
    return mattermost_headline(cut) + without_slack_brackets(fenced_parts(cut)) +
           (cut.link.empty() ? "" : "\n[Open in dkron](" + cut.link + ")");
  });
  return boost::json::serialize(message);
}

std::string teams_alert(const AlertText& alert, const store::AlertMessage& message) {
  return render_within(kTeamsBodyBytes, alert, [&message](const AlertText& cut) {
    boost::json::object body{{"type", "message"}};
    body["attachments"].emplace_array().emplace_back(
        boost::json::object{{"contentType", "application/vnd.microsoft.card.adaptive"},
                            {"contentUrl", nullptr},
                            {"content", teams_card(cut, message)}});
    return boost::json::serialize(body);
  });
}

std::string ntfy_alert(const AlertText& alert, const store::AlertMessage& message,
                       const std::string& topic) {
  boost::json::object body{
      {"topic", topic}, {"title", alert.header_line()}, {"priority", ntfy_priority(message)}};
  if (!alert.link.empty()) body["click"] = alert.link;
  if (is_resolved(message)) body["tags"].emplace_array().emplace_back("white_check_mark");
  if (message.state() != store::AlertMessage::EVENT) body["sequence_id"] = incident_digest(message);
  return render_within(kNtfyBodyBytes, alert, [&body](const AlertText& cut) {
    const std::string text = render_within(kNtfyMessageBytes, cut, &AlertText::paragraphs);
    // ntfy would replace an empty message with "triggered", even for a resolution.
    body["message"] = text.empty() ? cut.headline() : text;
    return boost::json::serialize(body);
  });
}

}  // namespace dkron::notify
