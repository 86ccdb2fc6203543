#include "extensions/executor/pubsub/pubsub_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/pubsub/pubsub_endpoint.h"
#include "lib/base/text/go_text.h"
#include "lib/cloud/throttling.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http_session.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

constexpr milliseconds kPubSubShortestRequest{100};
constexpr milliseconds kPubSubLongestBackoff{5'000};
constexpr std::size_t kPubSubResponseLimitBytes = std::size_t{64} * 1024;
constexpr std::size_t kPubSubShownBytes = 300;  // Of a response, in an error.

// False if no time is left for another request.
bool wait_before_retry(BlockingCall& call, cloud::Backoff& backoff) {
  const auto wait = std::chrono::ceil<milliseconds>(backoff.next());
  if (call.remaining() < wait + kPubSubShortestRequest) return false;
  call.wait_for(wait);
  return !call.is_abandoned();
}

class PubSubClient final : public BlockingConnection {
 public:
  explicit PubSubClient(PubSubSettings settings) : settings_(std::move(settings)) {}

  // libcurl checks a connection before it reuses it.
  bool is_open() override { return true; }
  bool responds(milliseconds) override { return true; }

  Result<void> open() {
    auto endpoint = choose_pubsub_endpoint(settings_.endpoint, cloud::process_environment);
    if (!endpoint) return invalid(opening_prefix() + ": " + endpoint.error().message);
    endpoint_ = std::move(*endpoint);
    if (endpoint_.kind == PubSubEndpoint::Kind::JobOnly && !settings_.credentials_file.empty()) {
      return invalid(opening_prefix() +
                     ": credentialsFile cannot be used: " + explain_untrusted_pubsub_endpoint());
    }
    return {};
  }

  Result<void> publish(BlockingCall& call, const PubSubMessage& message) {
    may_be_published_ = false;
    if (auto found = find_token(call); !found) return found;
    const auto id = publish_with_retries(call, message);
    if (id) {
      call.write(*id);
      return {};
    }
    const Error error{id.error().code, fmt::format("publish message to topic {}: {}",
                                                   go::quote(message.topic), id.error().message)};
    return may_be_published_ ? fail_unconfirmed(error) : fail(error);
  }

 private:
  std::string opening_prefix() const {
    return "create client for project " + go::quote(settings_.project);
  }

  // Once the message may have been published, the error of a timeout must keep saying so.
  void enter(BlockingCall& call, const char* stage) const {
    call.set_stage(may_be_published_ ? kConfirmationStage : stage);
  }

  Result<void> find_token(BlockingCall& call) {
    if (endpoint_.kind != PubSubEndpoint::Kind::Trusted) return {};
    access_ = settings_.tokens->find(settings_.credentials_file);
    is_token_reused_ = access_.has_value();
    return access_ ? Result<void>() : renew_token(call, opening_prefix());
  }

  Result<void> renew_token(BlockingCall& call, const std::string& error_prefix) {
    enter(call, "getting an access token");
    auto access =
        settings_.tokens->renew(settings_.credentials_file, error_prefix, call.remaining(),
                                [&call](cloud::Backoff& backoff, const Error&) {
                                  return wait_before_retry(call, backoff);
                                });
    if (!access) return fail(access.error());
    access_ = std::move(*access);
    is_token_reused_ = false;
    return {};
  }

  Result<std::string> publish_with_retries(BlockingCall& call, const PubSubMessage& message) {
    for (cloud::Backoff backoff(kPubSubLongestBackoff);;) {
      const auto response = post(call, message);
      if (!response) return fail(response.error());
      const int status = response->status;
      if (status == 200) return read_message_id(response->body);
      // A token can be revoked before it expires.
      if (status == 401 && is_token_reused_) {
        if (auto renewed = renew_token(call, "the token was refused"); !renewed)
          return fail(renewed.error());
        continue;
      }
      if (status >= 500) may_be_published_ = true;
      enter(call, "waiting to retry");
      backoff.obey(response->headers);
      if ((status != 429 && status < 500) || !wait_before_retry(call, backoff))
        return fail(ErrorCode::Unavailable, describe_refusal(*response));
    }
  }

  Result<net::FetchResult> post(BlockingCall& call, const PubSubMessage& message) {
    net::FetchOptions options;
    options.method = "POST";
    options.url = fmt::format("{}/v1/projects/{}/topics/{}:publish", endpoint_.origin,
                              message.project, net::encode_segment(message.topic));
    options.headers = {{"Content-Type", "application/json"}, {"User-Agent", "dkron"}};
    if (access_) options.headers.emplace_back("Authorization", "Bearer " + access_->token);
    if (access_ && !access_->quota_project.empty())
      options.headers.emplace_back("X-Goog-User-Project", access_->quota_project);
    options.body = message.request;
    options.timeout = call.remaining();
    options.body_limit_bytes = kPubSubResponseLimitBytes;
    options.redirect_limit = 0;  // The token is only for this server.
    options.uses_proxy = endpoint_.kind != PubSubEndpoint::Kind::Emulator;
    options.canceled = &call.abandoned_flag();
    bool is_sent = false;
    options.on_connected = [this, &call, &is_sent] {
      // libcurl repeats a request if a reused connection closes without a response.
      if (std::exchange(is_sent, true)) may_be_published_ = true;
      call.set_stage(kConfirmationStage);
    };
    enter(call, "connecting");
    auto response = session_.fetch(options);
    if (response) return response;
    if (is_sent) may_be_published_ = true;
    return fail(response.error().code, without_token(response.error().message));
  }

  Result<std::string> read_message_id(const std::string& body) {
    const auto response = codec::parse_object(body);
    const auto* ids = codec::find_array(response ? &*response : nullptr, "messageIds");
    const auto* id = ids != nullptr && ids->size() == 1 ? ids->front().if_string() : nullptr;
    if (id != nullptr && !id->empty()) return without_token(*id);
    may_be_published_ = true;
    return fail(ErrorCode::Corrupt, "the response contains no message ID");
  }

  std::string describe_refusal(const net::FetchResult& response) const {
    const std::string explained = cloud::explain_json_error(response.body);
    // The token is masked first, because a part of it would not be recognized.
    const std::string quoted = go::quote(
        without_token(explained.empty() ? response.body : explained).substr(0, kPubSubShownBytes));
    std::string text = std::to_string(response.status);
    if (!response.body.empty()) text.append(" ").append(quoted, 1, quoted.size() - 2);
    const bool wants_credentials = response.status == 401 || response.status == 403;
    if (wants_credentials && endpoint_.kind == PubSubEndpoint::Kind::JobOnly)
      text.append("; ").append(explain_untrusted_pubsub_endpoint());
    return text;
  }

  std::string without_token(std::string_view text) const {
    return access_ ? process::mask_text({access_->token}, text) : std::string(text);
  }

  PubSubSettings settings_;
  PubSubEndpoint endpoint_;
  net::HttpSession session_;
  std::optional<cloud::GoogleAccess> access_;  // Only for a trusted endpoint.
  bool is_token_reused_ = false;
  bool may_be_published_ = false;
};

}  // namespace

ConnectResult open_pubsub_client(const PubSubSettings& settings) {
  auto client = std::make_unique<PubSubClient>(settings);
  if (auto opened = client->open(); !opened) return fail(std::move(opened.error()));
  return client;
}

Result<void> publish_to_pubsub(BlockingCall& call, BlockingConnection& client,
                               const PubSubMessage& message) {
  return static_cast<PubSubClient&>(client).publish(call, message);
}

}  // namespace dkron::executor
