#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "extensions/notify/messages/chat.h"
#include "extensions/notify/messages/digest.h"
#include "extensions/notify/messages/text.h"
#include "extensions/notify/template.h"

namespace dkron::notify {
namespace {

Report failed_run(const std::string& job, const std::string& output,
                  const std::string& node = "n1") {
  Report report;
  report.news = model::News::Failure;
  report.base_url = "https://cron.example.com";
  report.job.uid = std::hash<std::string>()(job);
  report.job.name = report.execution.job_name = job;
  report.job.tags = model::StringMap{{"kind", "worker:1"}};
  report.execution.node_name = node;
  report.execution.group = 7;
  report.execution.started_at = report.execution.finished_at = Instant::from_unix(1);
  report.execution.output = output;
  return report;
}

TEST(Digest, groups_by_cause_with_the_largest_group_first) {
  std::vector reports{failed_run("a", "Get \"http://db/a\": connection refused"),
                      failed_run("b", "Get \"http://db/b\": connection refused")};
  for (int i = 0; i < 27; ++i) {
    const std::string name = "job" + std::to_string(i);
    reports.push_back(failed_run(name, "no target nodes found to run job " + name, ""));
  }
  reports.emplace_back(failed_run("a", "")).news = model::News::Recovery;
  reports.push_back(reports.front());
  const Report digest = make_digest(reports);
  EXPECT_THAT(digest.execution.output,
              testing::StartsWith("27 jobs failed: no node with kind=worker is available\n"
                                  "2 jobs failed: connection refused\n\n"));
  EXPECT_THAT(digest.execution.output, testing::HasSubstr("Jobs: a (2 times), b\n"));
  EXPECT_EQ(render_or_say_why("{{.ExecutionID}}", template_data(digest)), "");
  reports.front().reporting_node = "another leader";
  EXPECT_EQ(message_id(digest), message_id(make_digest(reports)));
  reports.pop_back();
  EXPECT_THAT(make_digest(reports).execution.output, testing::HasSubstr("\na recovered\n"));
  EXPECT_NE(message_id(digest), message_id(make_digest(reports)));
}

TEST(Digest, a_title_gives_the_cause_that_lists_give_and_a_group_its_beginning) {
  std::vector reports{failed_run("a", "exit status 2\nno such table"),
                      failed_run("b", "exit status 2\nno such column"),
                      failed_run("c", "exit status 137\n(1 bytes). Job was killed")};
  reports[0].execution.exit_code = reports[1].execution.exit_code = 2;
  reports[2].execution.exit_code = 137;
  EXPECT_EQ(title_of(reports[0]), "a failed: exit code 2: no such table");
  const std::string drained = "no target nodes found to run job a: all matching nodes are drained";
  EXPECT_EQ(title_of(failed_run("a", drained, "")), "a failed: " + drained);
  EXPECT_THAT(make_digest(reports).execution.output,
              testing::StartsWith("2 jobs failed: exit code 2\n"
                                  "c failed: exceeded its memory limit\n"));
  EXPECT_EQ(title_of(make_digest(std::vector{reports[0], reports[0]})),
            "a failed: exit code 2 (2 times)");
}

TEST(Chat, messages_have_the_first_line_of_the_description) {
  Report report = failed_run("a", "");
  report.job.description = "Sends <invoices>\nSecond line";
  EXPECT_THAT(chat_body(config::ChatService::Slack, report),
              testing::HasSubstr("\\nSends &lt;invoices&gt;\\n<"));
  EXPECT_THAT(make_digest(std::vector{report}).execution.output, testing::HasSubstr("Sends <"));
  report.job.description = report.execution.output = std::string(4'096, '*');
  const auto message = boost::json::parse(chat_body(config::ChatService::Discord, report));
  EXPECT_LE(message.at("content").as_string().size(), 2'000U);
}

TEST(Chat, services_are_recognized_by_their_webhook_urls) {
  using enum config::ChatService;
  for (const auto& [url, service] : {std::pair{"https://hooks.slack.com/services/T1/B2/x", Slack},
                                     {"https://hooks.slack.com/triggers/T1/2/x", None},
                                     {"https://hooks.slack.com.example.com/services/T1", None},
                                     {"https://discord.com/api/webhooks/1/x?thread_id=2", Discord},
                                     {"https://ptb.discordapp.com/api/v10/webhooks/1/x", Discord},
                                     {"https://discord.com/api/webhooks/1/x/slack", Slack}}) {
    EXPECT_EQ(config::chat_service_of(url), service) << url;
    config::Notifications settings;
    settings.webhook.endpoint = url;
    EXPECT_EQ(route(settings, failed_run("a", "")).empty(), service == None) << url;
  }
}

TEST(Chat, slack_gets_the_cause_the_output_as_text_and_a_link) {
  Report report = failed_run("a", "<!channel> & \xff\n");
  report.execution.exit_code = 2;
  EXPECT_EQ(
      boost::json::parse(chat_body(config::ChatService::Slack, report)).at("text"),
      "*a failed: exit code 2: &lt;!channel&gt; &amp; \xEF\xBF\xBD*\n"
      "```\n&lt;!channel&gt; &amp; \xEF\xBF\xBD\n```\n"
      "<https://cron.example.com/ui/#/jobs/a/show/executions?run=1000000000-n1|Open in dkron>");
}

TEST(Chat, discord_gets_at_most_2000_characters_and_no_mentions) {
  for (const char filler : {'x', '`', '\xff', '_'}) {
    const Report report =
        failed_run(std::string(255, '_'), std::string(9000, filler) + "@everyone");
    const auto body = boost::json::parse(chat_body(config::ChatService::Discord, report));
    const std::string content(body.at("content").as_string());
    EXPECT_LE(content.size(), 2000U);
    EXPECT_EQ(content.find("```", content.find("```") + 3), content.rfind("```"));
    EXPECT_THAT(content, testing::HasSubstr("@everyone\n```\n<https://"));
    EXPECT_TRUE(body.at("allowed_mentions").at("parse").as_array().empty());
  }
}

}  // namespace
}  // namespace dkron::notify
