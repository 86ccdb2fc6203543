#include "extensions/notify/notifications.h"

#include <gtest/gtest.h>

#include "extensions/notify/router.h"
#include "extensions/notify/template.h"
#include "lib/net/http/http_server.h"
#include "lib/net/test_support.h"

namespace dkron::notify {
namespace {

using model::News;

Report report(News news = News::Success) {
  Report report;
  report.news = news;
  report.reporting_node = "s1";
  report.job.name = "j";
  report.job.owner_email = "a@b";
  report.execution.job_name = "j";
  report.execution.node_name = "n1";
  report.execution.started_at = Instant::from_unix(1'766'226'491);
  report.execution.finished_at = Instant::from_unix(1'766'226'493);
  report.execution.success = news != News::Failure;
  report.execution.output = "out";
  report.execution.group = 7;
  report.group = {report.execution};
  return report;
}

std::vector<std::string> names(const std::vector<Notification>& all) {
  std::vector<std::string> names;
  for (const Notification& one : all) names.push_back(one.what);
  return names;
}

std::vector<Notification> tell(const config::Notifications& settings, const Report& about) {
  return Router(std::make_shared<config::Notifications>(settings)).compose_all(about, {});
}

TEST(Notifications, go_to_those_who_are_set_in_a_fixed_order) {
  config::Notifications settings;
  EXPECT_TRUE(tell(settings, report()).empty());
  settings.mail_host = "localhost";
  settings.mail_port = 25;
  settings.cronitor_endpoint = "http://localhost:1";
  settings.webhook = {"http://localhost:1", "{{.JobName}}", {}};
  settings.pre_webhook.endpoint = "http://localhost:1";  // Without a payload: off.
  EXPECT_EQ(names(tell(settings, report(News::Begin))), (std::vector<std::string>{"cronitor"}));
  EXPECT_EQ(names(tell(settings, report())),
            (std::vector<std::string>{"cronitor", "email", "Webhook"}));
  Report quiet = report();
  quiet.job.metadata = model::StringMap{{"notify", "failure"}};
  EXPECT_EQ(names(tell(settings, quiet)), (std::vector<std::string>{"cronitor"}));
  quiet.news = News::Failure;
  EXPECT_EQ(tell(settings, quiet).size(), 3U);
}

TEST(Notifications, tell_what_the_job_asks_for) {
  config::Notifications settings;
  settings.webhook = {"http://localhost:1", "{{.News}}", {}};
  const auto is_told = [&settings](News news, std::vector<std::string> notify_on) {
    Report about = report(news);
    about.job.notify_on = std::move(notify_on);
    return !tell(settings, about).empty();
  };
  // A recovery is a success to those who do not ask for it.
  EXPECT_TRUE(is_told(News::Recovery, {}));
  EXPECT_TRUE(is_told(News::Recovery, {"success"}));
  EXPECT_TRUE(is_told(News::Recovery, {"recovery"}));
  EXPECT_FALSE(is_told(News::Recovery, {"failure"}));
  EXPECT_FALSE(is_told(News::Success, {"recovery", "failure"}));
  for (const News news : {News::Missed, News::Late, News::TooLong}) {
    EXPECT_EQ(is_told(news, {}), news == News::Missed);
    EXPECT_TRUE(is_told(news, {std::string(to_string(news))}));
  }
  EXPECT_FALSE(is_told(News::Failure, {"none"}));
}

// Answers every request with the same.
class Web {
 public:
  explicit Web(int status) {
    loop_.run([this, status] {
      net::HttpServerOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      server_ = *net::HttpServer::listen(
          loop_.loop(), options, [status](const net::Request& request, net::Responder responder) {
            net::Response response;
            response.status = status;
            response.body = "Cannot " + request.method_text + " " + request.target;
            responder(std::move(response));
          });
    });
  }
  ~Web() {
    loop_.run([this] { server_.reset(); });
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(server_->port()); }

 private:
  net::test::LoopThread loop_;
  std::unique_ptr<net::HttpServer> server_;
};

TEST(Notifications, are_worth_another_try_when_the_answer_says_so) {
  const std::atomic<bool> canceled = false;
  for (const auto& [status, code] : {std::pair{429, ErrorCode::Unavailable},
                                     {503, ErrorCode::Unavailable},
                                     {404, ErrorCode::Io}}) {
    const Web web(status);
    config::Notifications settings;
    settings.webhook = {web.url(), "{{.News}}", {}};
    const auto all = tell(settings, report());
    ASSERT_EQ(all.size(), 1U);
    EXPECT_EQ(all[0].send(canceled).error().code, code) << status;
  }
}

TEST(Notifications, keep_the_secrets_of_their_urls) {
  const std::atomic<bool> canceled = false;
  const auto web = std::make_unique<Web>(404);
  for (const std::string& host : {web->url(), std::string("http://127.0.0.1:1")}) {
    config::Notifications settings;
    settings.webhook = {host + "/hooks/T0KENT0KEN?key=S3CRETS3CRET", "{{.News}}", {}};
    settings.cronitor_endpoint = host + "/T0KENT0KEN";
    for (const Notification& one : tell(settings, report())) {
      const std::string text = one.send(canceled).error().message;
      EXPECT_NE(text.find(host), text.npos) << text;
      EXPECT_EQ(text.find("T0KEN"), text.npos) << text;
      EXPECT_EQ(text.find("S3CRET"), text.npos) << text;
    }
  }
}

TEST(Notifications, faults_in_the_settings_are_found_before_a_run) {
  config::Notifications settings;
  settings.mail_from = "Dkron <dkron@localhost>";
  settings.webhook = {"", R"({"a":{{.Output}},"b":"{{slice .Output 0 99}}"})", {{"A", "b c"}}};
  EXPECT_EQ(find_faults(settings), std::vector<std::string>());
  settings.mail_from = "dkron";
  settings.mail_payload = "{{if not .IsSuccess}}{{.Nope}}{{end}}";
  settings.webhook = {"", R"({"a":{{.JobName}}})", {{"Bad Name", "b"}}};
  settings.pre_webhook.headers = {{"A", "b\nc"}};
  std::string names;
  for (const std::string& fault : find_faults(settings)) names += fault.substr(0, fault.find(' '));
  EXPECT_EQ(names, "mail-from:mail-payload:webhook-payload:webhook-headers:pre-webhook-headers:");
}

TEST(Notifications, the_report_has_the_labels_of_the_original) {
  EXPECT_EQ(render_or_say_why("{{.Report}}", template_data(report())),
            "Executed: j\nReporting node: s1\nStart time: 2025-12-20 10:28:11 +0000 UTC\n"
            "End time: 2025-12-20 10:28:13 +0000 UTC\nSuccess: true\nNode: n1\nOutput: out\n"
            "Execution group: 7\n\t[Node]: n1 [Start]: 2025-12-20 10:28:11 +0000 UTC "
            "[End]: 2025-12-20 10:28:13 +0000 UTC [Success]: true\n");
  EXPECT_EQ(render_or_say_why(R"({{if eq .Success "true"}}{{.Duration}}{{end}})",
                              template_data(report())),
            "2s");
}

}  // namespace
}  // namespace dkron::notify
