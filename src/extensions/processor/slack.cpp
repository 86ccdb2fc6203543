// The slack processor: one message for each attempt, through an incoming webhook.
#include <boost/json.hpp>
#include <utility>

#include "domain/model/unicode.h"
#include "extensions/notify/messages/chat.h"
#include "extensions/notify/messages/text.h"
#include "extensions/processor/http_delivery.h"
#include "extensions/processor/pro_processors.h"
#include "lib/base/text/ascii.h"
#include "lib/base/try.h"

namespace dkron::processor {
namespace {

constexpr std::size_t kSlackOutputBytes = 3'000;

using notify::slack_text;

boost::json::object slack_attachment(const model::Execution& e) {
  const auto field = [](const char* title, const std::string& value) {
    return boost::json::object{{"title", title}, {"value", slack_text(value)}, {"short", true}};
  };
  const std::string title = slack_text(e.job_name) + (e.success ? " succeeded" : " failed");
  boost::json::array fields{field("Node", e.node_name),
                            field("Attempt", std::to_string(e.attempt))};
  if (!e.started_at.is_zero()) {
    fields.push_back(field("Started", format_rfc3339(e.started_at.floor_seconds())));
    fields.push_back(field("Duration", format_duration(e.finished_at - e.started_at)));
  }
  fields.push_back(field("Finished", format_rfc3339(e.finished_at.floor_seconds())));
  boost::json::object attachment{{"fallback", title},
                                 {"title", title},
                                 {"color", e.success ? "good" : "danger"},
                                 {"fields", std::move(fields)},
                                 {"mrkdwn_in", boost::json::array{"text"}}};
  const std::string_view tail = model::tail_at_character(e.output, kSlackOutputBytes);
  if (!tail.empty()) attachment["text"] = "```\n" + slack_text(tail) + "\n```";
  return attachment;
}

std::string slack_body(boost::json::object attachment, const config::ProcessorEntry& entry,
                       const Settings& settings) {
  boost::json::object message;
  message["attachments"].emplace_array().push_back(std::move(attachment));
  if (entry.contains("bot_name")) message["username"] = entry.at("bot_name");
  if (const std::string_view channel = setting(settings, "channel"); !channel.empty())
    message["channel"] = channel;
  return boost::json::serialize(message);
}

class SlackProcessor final : public AlertProcessor {
 public:
  explicit SlackProcessor(EntriesPtr entries) : entries_(std::move(entries)) {}

  std::string_view name() const override { return "slack"; }
  std::vector<std::string_view> setting_names() const override {
    return {"team", "channel", "onSuccess"};
  }
  std::string destination(const Settings& settings) const override {
    return ascii_lower(setting(settings, "team"));
  }

  std::vector<std::string> warnings(const Settings& settings) const override {
    std::vector<std::string> all = AlertProcessor::warnings(settings);
    if (const auto entry = entries_->find(name(), settings, "team"); !entry)
      all.push_back(entry.error().message);
    return all;
  }

  Result<std::string> process(const model::Execution& execution,
                              const Settings& settings) override {
    const auto entry = entries_->find(name(), settings, "team");
    if (!entry) return fail(entry.error());
    net::FetchOptions request;
    request.method = "POST";
    request.body = slack_body(slack_attachment(execution), *entry, settings);
    const auto response =
        deliver(std::move(request), {entry->at("webhook_url")}, false, retry_wait());
    if (!response) return fail(response.error());
    if (response->status / 100 != 2) return fail(refusal_in(*response));
    // Slack has only the end of a long output, so the execution keeps it.
    return execution.output.size() > kSlackOutputBytes ? execution.output : "Output sent to Slack";
  }

  Result<notify::Notification> compose(const notify::Report& report,
                                       const Settings& settings) const override {
    DK_ASSIGN(const auto entry, entries_->find(name(), settings, "team"));
    boost::json::object attachment = slack_attachment(report.execution);
    if (report.news != model::News::Failure) {
      attachment.erase("fields");
      attachment["fallback"] = attachment["title"] = slack_text(title_of(report));
      attachment["text"] = "```\n" + slack_text(excerpt_of(report, kSlackOutputBytes)) + "\n```";
    }
    if (const std::string line = description_line(report); !line.empty())
      attachment["pretext"] = slack_text(line.substr(1));
    if (const std::string link = link_of(report); !link.empty()) attachment["title_link"] = link;
    return json_notification(entry.at("webhook_url"),
                             slack_body(std::move(attachment), entry, settings), report);
  }
  std::string_view audience(const Settings& settings) const override {
    return setting(settings, "channel");
  }

 private:
  const EntriesPtr entries_;
};

}  // namespace

std::unique_ptr<AlertProcessor> make_slack_processor(EntriesPtr entries) {
  return std::make_unique<SlackProcessor>(std::move(entries));
}

}  // namespace dkron::processor
