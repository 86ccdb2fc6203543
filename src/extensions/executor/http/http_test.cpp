// The http executor over a fetcher of the test; the transport has its own tests in net/.
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <condition_variable>
#include <mutex>

#include "extensions/executor/builtin.h"
#include "extensions/executor/http/http_config.h"
#include "lib/base/test_source_path.h"
#include "lib/process/test_support.h"

namespace dkron::executor {
namespace {

namespace json = boost::json;

// Hands each request to a function; what that keeps is answered when it is canceled.
class FakeFetcher final : public net::Fetcher {
 public:
  using Answer = std::function<std::optional<Result<net::FetchResult>>(const net::FetchOptions&)>;
  explicit FakeFetcher(Answer answer) : answer_(std::move(answer)) {}
  void fetch(std::uint64_t id, net::FetchOptions options, Done done) override {
    if (auto answer = answer_(options)) {
      done(std::move(*answer));
      return;
    }
    std::lock_guard lock(mutex_);
    if (is_stopped_) return;
    kept_.emplace(id, std::move(done));
    changed_.notify_all();
  }
  void cancel(std::uint64_t id) override {
    std::unique_lock lock(mutex_);
    const auto found = kept_.extract(id);
    lock.unlock();
    if (!found.empty()) found.mapped()(fail(ErrorCode::Canceled, "broken off"));
  }
  void stop() override {
    std::lock_guard lock(mutex_);
    is_stopped_ = true;
    kept_.clear();
  }
  void wait_for(std::size_t count) {
    std::unique_lock lock(mutex_);
    ASSERT_TRUE(changed_.wait_for(lock, std::chrono::seconds(20),
                                  [this, count] { return kept_.size() >= count; }));
  }

 private:
  Answer answer_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::uint64_t, Done> kept_;
  bool is_stopped_ = false;
};

class HttpTest : public testing::Test {
 protected:
  void SetUp() override {
    executor_ =
        make_http_executor(loop_, std::make_shared<FakeFetcher>([this](const auto& options) {
                             std::lock_guard lock(mutex_);
                             request_ = options;
                             return answer_;
                           }));
    answer_ = net::FetchResult{200, {}, "{\"status\":\"healthy\"}", false};
  }
  void start(Config config) {
    RunContext context;
    context.job_name = "job-1";
    context.config = std::move(config);
    context.spool_path = spool_path();
    result_.reset();
    Events events;
    events.started = [this](const Handle& handle) {
      EXPECT_TRUE(handle.is_empty()) << "there is no process";
      EXPECT_FALSE(result_) << "began behind its end";
    };
    events.finished = [this](RunResult result) {
      EXPECT_FALSE(result_) << "finished twice";
      result_ = std::move(result);
      loop_.stop();
    };
    run_ = executor_->start(std::move(context), std::move(events));
  }
  RunResult wait() {
    testing_support::run_until(loop_, [this] { return result_.has_value(); });
    return result_.value_or(RunResult{});
  }
  RunResult run(Config config) {
    std::filesystem::remove(spool_path());
    start(std::move(config));
    return wait();
  }
  // With method and url.
  RunResult get(Config config) {
    config.emplace("method", "GET");
    config.emplace("url", "http://127.0.0.1:1/health");
    return run(std::move(config));
  }
  std::string header(std::string_view name) const {
    for (const auto& [key, value] : request_.headers) {
      if (key == name) return value;
    }
    return "(none)";
  }
  Path spool_path() const { return directory_.path() / "spool"; }
  std::string output() const {
    return result_ && result_->output ? *result_->output
                                      : testing_support::content_of(spool_path());
  }
  std::string refused(const Config& config) {
    const auto valid = http_descriptor(loop_).validate(config);
    return valid ? "" : valid.error().message;
  }

  testing_support::TemporaryDirectory directory_;
  net::Loop loop_;
  std::mutex mutex_;
  net::FetchOptions request_;
  Result<net::FetchResult> answer_;
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<executor::Run> run_;
  std::optional<RunResult> result_;
};

// The recorded jobs; what the transport says of wrong URLs and refused connections is told in net/.
TEST_F(HttpTest, gives_the_recorded_results) {
  const auto text =
      read_file(source_path("tests/golden/executions/http.json"), 1 << 20);
  ASSERT_TRUE(text);
  int replayed = 0;
  const json::value recorded = json::parse(*text);
  for (const json::value& entry : recorded.at("entries").as_array()) {
    const std::string name(entry.at("name").as_string());
    if (name == "http.bad_url" || name == "http.refused") continue;
    Config config;
    std::string expected;
    bool success = false;
    for (const json::value& step : entry.at("steps").as_array()) {
      const auto* request = step.as_object().if_contains("request");
      if (request == nullptr) continue;
      const std::string_view path = request->at("path").as_string();
      if (path == "/v1/jobs") {
        const json::value job = json::parse(request->at("body").as_string());
        for (const auto& member : job.at("executor_config").as_object()) {
          config[std::string(member.key())] = member.value().as_string();
        }
      } else if (path.ends_with("/executions")) {
        std::string body(step.at("response").at("body").as_string());
        // A placeholder that stands where a number was.
        const std::string number = ":<ns>";
        body.replace(body.find(number), number.size(), ":0");
        const json::value list = json::parse(body);
        const json::object& execution = list.as_array().at(0).as_object();
        success = execution.at("success").as_bool();
        expected = execution.at("output").as_string();
      }
    }
    if (const auto port = config["url"].find("${HTTP_PORT}"); port != std::string::npos) {
      config["url"].replace(port, 12, "<http-port-1>");
    }
    answer_ = config["url"].ends_with("/nope")
                  ? net::FetchResult{404, {}, "404 page not found", false}
                  : net::FetchResult{200, {}, "{\"leader\":true,\"status\":\"healthy\"}", false};
    if (name == "http.not_found_no_expect") {  // Only 2xx succeeds by default.
      success = false;
      expected.insert(0, "received response code does not match the expected code\n");
    }
    EXPECT_EQ(refused(config), "") << name;
    if (config["url"].empty()) config.erase("url");
    const RunResult result = run(config);
    EXPECT_EQ(result.success, success) << name;
    const std::string head = result.error.empty() ? "" : result.error + "\n";
    EXPECT_EQ(head + output(), expected) << name;
    ++replayed;
  }
  EXPECT_GE(replayed, 10);
}

TEST_F(HttpTest, sends_what_the_job_says) {
  run({{"method", "POST"},
       {"url", "http://h/"},
       {"body", "data"},
       {"timeout", "5"},
       {"headers", R"(["X-A: http://b:1/", "Content-Type:text/plain", "", "nonsense"])"}});
  EXPECT_EQ(request_.method, "POST");
  EXPECT_EQ(request_.url, "http://h/");
  EXPECT_EQ(request_.body, "data");
  EXPECT_EQ(request_.timeout, seconds(5));
  EXPECT_EQ(header("X-A"), "http://b:1/");
  EXPECT_EQ(header("Content-Type"), "text/plain");
  EXPECT_EQ(header("User-Agent"), "Go-http-client/1.1");
  EXPECT_EQ(output(), "Error: header without a colon: \"nonsense\"\n{\"status\":\"healthy\"}");
}

TEST_F(HttpTest, knows_credentials_and_encoded_bodies) {
  get({{"username", "user"}, {"password", "secret"}, {"bodyBase64", "AAE="}});
  EXPECT_EQ(header("Authorization"), "Basic dXNlcjpzZWNyZXQ=");
  EXPECT_EQ(request_.body, std::string("\0\1", 2));
}

TEST_F(HttpTest, a_header_cannot_break_out_of_its_line) {
  EXPECT_EQ(get({{"headers", R"(["X-A: b\r\nX-Evil: 1"])"}}).error,
            "Get \"http://127.0.0.1:1/health\": net/http: invalid header field value for \"X-A\"");
  EXPECT_EQ(get({{"headers", R"(["X A: b"])"}}).error,
            "Get \"http://127.0.0.1:1/health\": net/http: invalid header field name \"X A\"");
  EXPECT_EQ(run({{"method", "GE T"}, {"url", "http://h/"}}).error,
            "net/http: invalid method \"GE T\"");
}

TEST_F(HttpTest, reads_the_timeout_in_whole_seconds) {
  get({});
  EXPECT_EQ(request_.timeout, seconds(30));
  get({{"timeout", "0"}});
  EXPECT_EQ(request_.timeout, seconds(0));
  get({{"timeout", "-3"}});
  EXPECT_EQ(request_.timeout, seconds(0));
  get({{"timeout", "1m"}});
  EXPECT_EQ(request_.timeout, seconds(60));
  get({{"timeout", "1x"}});
  EXPECT_EQ(request_.timeout, seconds(30));
  EXPECT_EQ(output(),
            "Warning: invalid timeout value: \"1x\" not understood (\"1x\" is not a whole number), "
            "using default value of 30.\n{\"status\":\"healthy\"}");
}

TEST_F(HttpTest, compares_codes_exactly) {
  constexpr const char* kMismatch = "received response code does not match the expected code";
  EXPECT_TRUE(get({{"expectCode", "200, 206"}}).success);
  EXPECT_TRUE(get({{"expectCode", "2xx"}}).success);
  EXPECT_TRUE(get({{"expectCode", "500,200-299"}}).success);
  EXPECT_EQ(get({{"expectCode", "1200"}}).error, kMismatch);
  EXPECT_EQ(get({{"expectCode", "x,404"}}).error, kMismatch);
  EXPECT_TRUE(get({{"expectCode", "x,200"}}).success);
}

TEST_F(HttpTest, matches_the_body) {
  constexpr const char* kMismatch = "received response body did not match the expected body";
  EXPECT_TRUE(get({{"expectBody", "heal+"}}).success);
  EXPECT_TRUE(get({{"expectBody", "/healthy/"}}).success);
  EXPECT_EQ(get({{"expectBody", "^healthy"}}).error, kMismatch);
  EXPECT_EQ(get({{"expectBody", "("}}).error, kMismatch);
  EXPECT_EQ(get({{"expectBody", "x"}, {"expectCode", "500"}}).error,
            "received response code does not match the expected code");
}

TEST_F(HttpTest, matches_a_body_that_is_not_utf8) {
  answer_->body = "Gr\xfc\xdf" "e: ok";
  EXPECT_EQ(get({{"expectBody", "^Gr..e: ok$"}}).error, "");
  EXPECT_EQ(get({{"expectBody", "^[^:]*: ok"}}).error, "");
  EXPECT_FALSE(get({{"expectBody", "^Gr.e"}}).success);
}

TEST(HttpConfig, takes_the_files_of_tls_and_fails_for_those_that_it_cannot_use) {
  const testing_support::TemporaryDirectory directory;
  const std::string good = (directory.path() / "good").string();
  const std::string bad = (directory.path() / "bad").string();
  ASSERT_TRUE(write_file_durably(good, "-----BEGIN CERTIFICATE-----\n"));
  ASSERT_TRUE(write_file_durably(bad, "x"));
  const auto plan = [](Config more) {
    more.insert({{"url", "https://x"}, {"method", "GET"}});
    return *plan_http(more);
  };
  HttpPlan one = plan({{"tlsNoVerifyPeer", "true"},
                       {"tlsCertificateFile", good},
                       {"tlsCertificateKeyFile", bad},
                       {"tlsRootCAsFile", good}});
  EXPECT_FALSE(one.request.verify_peer);
  EXPECT_EQ(one.request.certificate_file, good);
  EXPECT_EQ(one.request.key_file, bad);
  EXPECT_EQ(one.request.ca_file, good);
  EXPECT_EQ(one.preamble, "");
  one = plan({{"tlsNoVerifyPeer", "x"}, {"tlsRootCAsFile", bad}});
  EXPECT_TRUE(one.request.verify_peer);
  EXPECT_EQ(one.preamble,
            "Warning: not disabling certificate validation: \"x\" is not a boolean; use true or "
            "false.\n");
  EXPECT_EQ(one.file_error, "cannot use tlsRootCAsFile: it contains no certificates");
  const std::string pipe = (directory.path() / "pipe").string();
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  EXPECT_EQ(plan({{"tlsRootCAsFile", pipe}}).file_error,
            "cannot use tlsRootCAsFile: " + pipe + " is not a regular file");
}

TEST_F(HttpTest, refuses_wrong_configs_when_the_job_is_saved) {
  EXPECT_EQ(refused({{"expectBody", "("}}), "expectBody: missing ): (");
  EXPECT_EQ(refused({{"expectCode", "x"}}), "expectCode: \"x\" is not a valid number or range");
  EXPECT_EQ(refused({{"bodyBase64", "!"}}), "bodyBase64: illegal base64 data at input byte 0");
  EXPECT_EQ(refused({{"proxy", "x"}, {"retries", "3"}}), "") << "not known, as in the original";
}

TEST_F(HttpTest, hides_secrets_in_the_debug_dump) {
  get({{"debug", "false"},
       {"url", "http://user:pw@h/a@b"},
       {"password", "pw"},
       {"username", "u"},
       {"headers", R"(["Authorization: Bearer pw","X-A: 1"])"}});
  EXPECT_EQ(output().find("pw"), std::string::npos) << output();
  EXPECT_NE(output().find("http://***@h/a@b"), std::string::npos) << output();
  EXPECT_NE(output().find("X-A: 1"), std::string::npos) << output();
}

TEST_F(HttpTest, reports_errors_of_the_transport) {
  answer_ = fail(ErrorCode::Io, "Get \"x\": EOF");
  EXPECT_EQ(get({}).error, "Get \"x\": EOF");
}

TEST_F(HttpTest, keeps_the_start_and_the_end_of_a_long_body) {
  std::string body;
  executor_ = make_http_executor(
      loop_, std::make_shared<FakeFetcher>([&body](const net::FetchOptions& options) {
        EXPECT_TRUE(options.reads_to_end);
        options.on_part(body);
        return Result<net::FetchResult>({200, {}, body.substr(0, options.body_limit_bytes), true});
      }));
  body = "start" + std::string(std::size_t{17} << 20, '.') + "end";
  EXPECT_EQ(get({}).trailer, "");
  EXPECT_TRUE(output() == body);
  body.insert(5, std::size_t{7} << 20, '.');
  const RunResult result = get({{"expectBody", "end$"}});
  EXPECT_EQ(result.error, "");
  EXPECT_EQ(result.trailer,
            "Warning: the response body has 25165832 bytes; 8 in the middle were not kept or "
            "searched for expectBody.");
}

TEST_F(HttpTest, reports_an_output_file_that_cannot_be_written) {
  ASSERT_TRUE(std::filesystem::create_directory(spool_path()));
  answer_->body.assign(kReturnedOutputLimitBytes + 1, 'x');
  start({{"method", "GET"}, {"url", "http://h/"}});
  EXPECT_EQ(wait().error.substr(0, 30), "cannot write the output file: ");
}

TEST_F(HttpTest, creates_a_file_only_for_a_long_output) {
  answer_->body.assign(kReturnedOutputLimitBytes, 'x');
  EXPECT_EQ(get({}).output, answer_->body);
  EXPECT_FALSE(std::filesystem::exists(spool_path()));
  answer_->body += 'x';
  EXPECT_EQ(get({}).output, std::nullopt);
  EXPECT_EQ(output(), answer_->body);
}

// Requests that last until they are canceled.
class SlowHttpTest : public HttpTest {
 protected:
  void SetUp() override { executor_ = make_http_executor(loop_, fetcher_); }
  std::shared_ptr<FakeFetcher> fetcher_ =
      std::make_shared<FakeFetcher>([this](const auto& options) {
        std::lock_guard lock(mutex_);
        request_ = options;
        return std::nullopt;
      });
};

TEST_F(SlowHttpTest, shows_the_beginning_of_a_long_answer_without_gaps) {
  start({{"method", "GET"}, {"url", "http://h/"}});
  fetcher_->wait_for(1);
  request_.on_part("begin");
  request_.on_part(std::string(std::size_t{2} * 1024 * 1024, 'x'));
  request_.on_part("end");
  // The file is written on another thread, which tells nobody.
  const auto look = loop_.make_timer();
  const std::function<void()> look_again = [&] {
    if (!output().empty()) return loop_.stop();
    look->start(milliseconds(10), look_again);
  };
  look_again();
  testing_support::run_until(loop_, [this] { return !output().empty(); });
  EXPECT_EQ(output(), "begin");
}

TEST_F(SlowHttpTest, breaks_off_a_canceled_request) {
  start({{"method", "GET"}, {"url", "http://h/"}});
  fetcher_->wait_for(1);
  run_->cancel("enough");
  run_->cancel("twice");
  EXPECT_EQ(wait().error, "canceled: enough");
}

TEST_F(SlowHttpTest, ends_with_requests_under_way) {
  start({{"method", "GET"}, {"url", "http://h/"}});
  fetcher_->wait_for(1);
  executor_.reset();
  EXPECT_FALSE(result_);
}

TEST_F(SlowHttpTest, a_request_that_waits_holds_up_no_other) {
  constexpr std::size_t kCount = 200;
  std::vector<std::unique_ptr<executor::Run>> runs;
  for (std::size_t i = 0; i < kCount; ++i) {
    start({{"method", "GET"}, {"url", "http://h/"}});
    runs.push_back(std::move(run_));
  }
  fetcher_->wait_for(kCount);
  runs.back()->cancel("enough");
  EXPECT_EQ(wait().error, "canceled: enough");
}

}  // namespace
}  // namespace dkron::executor
