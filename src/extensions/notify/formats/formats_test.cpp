#include "extensions/notify/formats/formats.h"

#include <gmock/gmock.h>

#include <boost/json.hpp>

#include "domain/model/unicode.h"
#include "extensions/notify/formats/bodies.h"
#include "extensions/notify/mail_message.h"
#include "lib/net/http/http_server.h"
#include "lib/net/test_support.h"

namespace dkron::notify {
namespace {

using store::AlertMessage;
using testing::HasSubstr;
using testing::Not;

std::string string_at(const std::string& json, std::string_view pointer) {
  return std::string(boost::json::parse(json).at_pointer(pointer).as_string());
}

class AlertFormats : public testing::Test {
 protected:
  AlertFormats() {
    message_.set_id("msg_1");
    message_.set_key("dkron-1/job/a");
    message_.set_cluster("prod");
    message_.set_severity("error");
    message_.set_event("owed");
    message_.set_title("a failed");
    message_.set_text("Why.");
    message_.set_output("\x1b[31mred\x1b[0m\r\n");
    message_.set_page("/jobs/a (1)");
    message_.add_jobs("a");
    message_.set_since_ns(Instant::from_unix(3'600).unix_nanos());
    message_.set_at_ns(Instant::from_unix(7'200).unix_nanos());
    settings_.ui_url = "https://ui";
    loop_.run([this] {
      net::HttpServerOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      server_ = *net::HttpServer::listen(
          loop_.loop(), options,
          [this](const net::Request& request, const net::Responder& responder) {
            request_ = request;
            net::Response response;
            response.status = status_;
            response.body = reply_;
            responder(std::move(response));
          });
    });
  }
  ~AlertFormats() override {
    loop_.run([this] { server_.reset(); });
  }

  AlertText alert() const { return make_alert_text(message_, settings_.ui_url); }
  void set_all_texts(const std::string& text) {
    message_.set_title(text.substr(0, 300));
    message_.set_text(text.substr(0, 4'000));
    message_.set_output(text.substr(0, 1'497) + "END");
  }
  void reply_with(int status, const std::string& body) {
    loop_.run([&] {
      status_ = status;
      reply_ = body;
    });
  }
  SendResult send(const char* format, const std::string& target, const std::string& key = "") {
    destination_.set_format(format);
    store::DestinationAddress address;
    address.set_url("http://127.0.0.1:" + std::to_string(server_->port()) + target);
    address.set_key(key);
    SendResult result = compose_alert({destination_, address, message_, settings_})->send(false);
    loop_.run([] {});  // Makes `request_` visible to this thread.
    return result;
  }
  std::string header(std::string_view name) const {
    return std::string(net::find_header(request_.headers, name));
  }

  AlertMessage message_;
  store::Destination destination_;
  config::Notifications settings_;
  net::Request request_;

 private:
  int status_ = 200;
  std::string reply_;
  net::test::LoopThread loop_;
  std::unique_ptr<net::HttpServer> server_;
};

TEST_F(AlertFormats, the_headline_begins_with_the_state) {
  message_.set_event("too_long");
  for (const auto& [state, label] : {std::pair{AlertMessage::OPEN, "ERROR"},
                                     {AlertMessage::UPDATE, "UPDATE, ERROR"},
                                     {AlertMessage::REMINDER, "REMINDER, ERROR"},
                                     {AlertMessage::EVENT, "TOO LONG"},
                                     {AlertMessage::RESOLVED, "RESOLVED"}}) {
    message_.set_state(state);
    EXPECT_EQ(alert().headline(), "[" + std::string(label) + "] prod: a failed");
  }
  message_.set_state(AlertMessage::OPEN);
  message_.set_is_test(true);
  message_.set_title("a\r\nBcc: =?UTF-8?q?x?=");
  EXPECT_EQ(alert().header_line(), "[TEST] prod: a Bcc: = ?UTF-8?q?x?=");
}

TEST_F(AlertFormats, chats_show_the_text_the_output_and_the_link) {
  const std::string blocks = "\n```\nWhy.\n```\n```\nred\n```\n";
  const std::string link = "https://ui/ui/#/jobs/a%20%281%29";
  EXPECT_EQ(string_at(slack_alert(alert()), "/text"),
            "*[ERROR]* prod: a failed" + blocks + "<" + link + "|Open in dkron>");
  EXPECT_EQ(string_at(discord_alert(alert()), "/content"),
            "**\\[ERROR\\] prod: a failed**" + blocks + "<" + link + ">");
  EXPECT_EQ(string_at(mattermost_alert(alert()), "/text"),
            "**\\[ERROR\\] prod: a failed**" + blocks + "[Open in dkron](" + link + ")");
}

TEST_F(AlertFormats, what_a_job_wrote_stays_text) {
  set_all_texts("<!here> <a|b> @all *x* ```` {{DATE(1)}} ");
  const std::string slack = string_at(slack_alert(alert()), "/text");
  EXPECT_THAT(slack, HasSubstr("]* `prod: &lt;!here&gt; &lt;a|b&gt; @all *x* '''' "));
  const std::string mattermost = string_at(mattermost_alert(alert()), "/text");
  EXPECT_THAT(mattermost, Not(HasSubstr("<")));
  EXPECT_THAT(mattermost.substr(0, mattermost.find('\n')), Not(HasSubstr("@all")));
  for (const std::string& text : {slack, mattermost, string_at(discord_alert(alert()), "/content")})
    EXPECT_THAT(replace_every(text, "\n```", ""), Not(HasSubstr("``")));
  EXPECT_THAT(teams_alert(alert(), message_), Not(HasSubstr("{{DATE(")));
}

TEST_F(AlertFormats, the_longest_message_fits_each_receiver_and_keeps_the_end_of_the_output) {
  message_.set_cluster(std::string(64, '_'));
  message_.set_page(std::string(780, 'p'));
  for (const char* filler : {"x", "`", "&", "<!", "\"", "@", "\xE2\x82\xAC"}) {
    set_all_texts(replace_every(std::string(4'000, '.'), ".", filler));
    const std::string ntfy = ntfy_alert(alert(), message_, "t");
    for (const auto& [text, limit] : {std::pair{string_at(slack_alert(alert()), "/text"), 4'000U},
                                      {string_at(discord_alert(alert()), "/content"), 2'000U},
                                      {string_at(mattermost_alert(alert()), "/text"), 16'383U},
                                      {teams_alert(alert(), message_), 12'000U},
                                      {string_at(ntfy, "/message"), 4'095U},
                                      {ntfy, 8'191U}}) {
      EXPECT_LE(text.size(), limit) << filler;
      EXPECT_TRUE(model::is_valid_utf8(text)) << filler;
      EXPECT_THAT(text, HasSubstr("END")) << filler;
    }
  }
}

TEST_F(AlertFormats, pagerduty_resolves_under_the_key_that_triggered) {
  for (const std::string& key : {std::string("dkron-1/job/\xC3\xA4"), std::string(300, 'k')}) {
    message_.set_key(key);
    message_.set_state(AlertMessage::OPEN);
    const std::string opened = pagerduty_alert(alert(), message_, "R");
    message_.set_state(AlertMessage::RESOLVED);
    const std::string resolved = pagerduty_alert(alert(), message_, "R");
    EXPECT_EQ(string_at(opened, "/payload/custom_details/output"), "red");
    EXPECT_EQ(string_at(resolved, "/event_action"), "resolve");
    EXPECT_EQ(string_at(opened, "/dedup_key"), string_at(resolved, "/dedup_key"));
    EXPECT_EQ(string_at(opened, "/dedup_key").size(), 70U);
  }
}

TEST_F(AlertFormats, pagerduty_is_not_retried_within_30_seconds) {
  reply_with(500, "");
  EXPECT_EQ(send("pagerduty", "/v2/enqueue", "R").error().retry_after, Duration(seconds(30)));
  EXPECT_FALSE(send("slack", "/x").error().retry_after.has_value());
}

TEST_F(AlertFormats, alertmanager_gets_constant_labels_and_an_end_that_resolves) {
  ASSERT_TRUE(send("alertmanager", "/api/v2/alerts", "token").has_value());
  const std::string opened = request_.body;
  EXPECT_EQ(header("Authorization"), "Bearer token");
  EXPECT_EQ(string_at(opened, "/0/endsAt"), "1970-01-08T02:00:00Z");
  message_.set_state(AlertMessage::RESOLVED);
  message_.set_severity("critical");
  const std::string resolved = alertmanager_alert(alert(), message_);
  EXPECT_EQ(boost::json::parse(opened).at_pointer("/0/labels"),
            boost::json::parse(resolved).at_pointer("/0/labels"));
  EXPECT_EQ(string_at(resolved, "/0/startsAt"), "1970-01-01T01:00:00Z");
  EXPECT_EQ(string_at(resolved, "/0/endsAt"), "1970-01-01T01:59:00Z");
  message_.set_at_ns(0);
  EXPECT_EQ(string_at(alertmanager_alert(alert(), message_), "/0/endsAt"), "1970-01-01T01:00:00Z");
}

TEST_F(AlertFormats, ntfy_is_called_at_its_root) {
  reply_with(200, R"({"topic":"ops"})");
  EXPECT_EQ(send("ntfy", "/push/ops", "token").value(), "status 200");
  EXPECT_EQ(request_.target, "/push/");
  EXPECT_EQ(header("Authorization"), "Bearer token");
  EXPECT_EQ(string_at(request_.body, "/topic"), "ops");
}

TEST_F(AlertFormats, a_webhook_gets_a_signed_flat_object) {
  message_.set_output("out");
  ASSERT_TRUE(send("webhook", "/", "whsec_" + std::string(32, 'A')).has_value());
  EXPECT_EQ(request_.body,
            R"({"id":"msg_1","key":"dkron-1/job/a","state":"open","severity":"error",)"
            R"("cluster":"prod","event":"owed","title":"a failed","text":"Why.","output":"out",)"
            R"("jobs":["a"],"link":"https://ui/ui/#/jobs/a%20%281%29",)"
            R"("since":"1970-01-01T01:00:00Z","at":"1970-01-01T02:00:00Z","test":false})");
  EXPECT_EQ(header("webhook-id"), "msg_1");
  EXPECT_THAT(header("webhook-signature"), testing::StartsWith("v1,"));
  EXPECT_THAT(header("X-Hub-Signature-256"), testing::StartsWith("sha256="));
}

TEST_F(AlertFormats, a_template_is_escaped_and_one_that_fails_loses_no_message) {
  message_.set_output("\"\n");
  EXPECT_EQ(
      webhook_alert(alert(), message_, R"({"a":"{{.State}} {{.Output}}","b":{{json .Jobs}}})"),
      R"({"a":"open \"\n","b":["a"]})");
  EXPECT_EQ(string_at(webhook_alert(alert(), message_, "{{index .Jobs 1}}"), "/id"), "msg_1");
}

TEST(AlertTemplate, is_checked_with_and_without_a_job) {
  for (const char* good :
       {"", "{{.Headline}} {{.At.Unix}}", R"({"a":"{{range .Jobs}}{{.}}{{end}}"})"})
    EXPECT_TRUE(check_alert_template(good).has_value()) << good;
  for (const char* bad : {"{{", "{{.JobName}}", R"({"a":{{.Title}}})", "{{index .Jobs 0}}"})
    EXPECT_FALSE(check_alert_template(bad).has_value()) << bad;
}

TEST_F(AlertFormats, a_response_shows_whether_the_address_is_revoked) {
  for (const int status : {400, 401, 403, 404, 410, 413, 429, 500}) {
    reply_with(status, "no");
    EXPECT_EQ(send("slack", "/x").error().is_revoked, status > 400 && status <= 410) << status;
  }
  reply_with(400, R"({"id":"web.incoming_webhook.invalid.app_error"})");
  EXPECT_TRUE(send("mattermost", "/x").error().is_revoked);
  reply_with(400, "Invalid routing key");
  EXPECT_TRUE(send("pagerduty", "/x", "R").error().is_revoked);
}

TEST_F(AlertFormats, a_response_reveals_neither_the_url_nor_the_key) {
  reply_with(404, "Cannot POST /h/ab?t=cd with key ef, by default");
  EXPECT_THAT(send("alertmanager", "/h/ab?t=cd", "ef").error().message,
              testing::EndsWith("Cannot POST ***?t=*** with key ***, by default"));
  reply_with(404, std::string(1'015, '.') + "S3CRETS3CRET");
  EXPECT_THAT(send("slack", "/h/S3CRETS3CRET").error().message, Not(HasSubstr("S3C")));
}

TEST_F(AlertFormats, email_needs_a_mail_server) {
  destination_.set_format("email");
  store::DestinationAddress address;
  address.set_url("mailto:a@x, b@x");
  EXPECT_THAT(compose_alert({destination_, address, message_, settings_}).error().message,
              HasSubstr("mail-host"));
  settings_.mail_host = "127.0.0.1";
  settings_.mail_port = 1;
  settings_.mail_from = "dkron@x";
  EXPECT_THAT(*compose_alert({destination_, address, message_, settings_})->recipients,
              testing::ElementsAre("a@x", "b@x"));
}

TEST_F(AlertFormats, a_thread_lasts_as_long_as_its_incident) {
  const std::string thread = incident_digest(message_);
  message_.set_state(AlertMessage::RESOLVED);
  message_.set_id("msg_2");
  EXPECT_EQ(incident_digest(message_), thread);
  message_.set_since_ns(1);
  EXPECT_NE(incident_digest(message_), thread);
  Mail mail;
  EXPECT_THAT(render_mail(mail), Not(HasSubstr("References")));
  mail.thread_id = "t@dkron";
  EXPECT_THAT(render_mail(mail),
              HasSubstr("\r\nIn-Reply-To: <t@dkron>\r\nReferences: <t@dkron>\r\nMIME"));
}

}  // namespace
}  // namespace dkron::notify
