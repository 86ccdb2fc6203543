#include "extensions/notify/post.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <utility>

#include "domain/config/sections/read_alerts.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/net/http/http_url.h"
#include "lib/net/http/retry_after.h"
#include "lib/net/http/webhook_signature.h"

namespace dkron::notify {
namespace {

constexpr Duration kWebhookLimit = seconds(10);
constexpr std::size_t kShownAnswerBytes = 1024;
constexpr int kBadRequest = 400;
constexpr int kRequestTimeout = 408;
constexpr int kTooManyRequests = 429;
constexpr std::array kRevokedStatuses{401, 403, 404, 410};
// Parts of a URL that are shorter are words.
constexpr std::size_t kSecretBytes = 8;
constexpr std::string_view kMask = "***";
constexpr std::string_view kUserAgent = "dkron";
constexpr std::string_view kDiscordUserAgent = "DiscordBot (https://dkron.io, " DKRON_VERSION ")";

bool is_json(std::string_view payload) {
  const std::string_view text = go::trim_space(payload);
  return (text.starts_with('{') && text.ends_with('}')) ||
         (text.starts_with('[') && text.ends_with(']'));
}

std::string github_signature(const std::string& secret, const std::string& body) {
  std::string text = "sha256=";
  for (const char byte : net::hmac_sha256(secret, body))
    text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

// Discord also has URLs that take Slack's format.
bool is_discord_webhook(const std::string& url) {
  return config::chat_service_of(url) != config::ChatService::None &&
         !net::url_host(url).starts_with("hooks.slack");
}

std::vector<std::string> secrets_of(const HttpCall& call) {
  std::vector<std::string> secrets = call.secrets;
  std::string_view url = call.request.url;
  url.remove_prefix(std::min(url.size(), url.find("//") + 2));
  url.remove_prefix(std::min(url.size(), url.find_first_of("/?#")));
  while (!url.empty()) {
    const std::size_t end = std::min(url.find_first_of("/?#&="), url.size());
    if (end >= kSecretBytes) secrets.emplace_back(url.substr(0, end));
    url.remove_prefix(std::min(url.size(), end + 1));
  }
  std::erase(secrets, "");
  // Masking a short one first would break up a longer one that contains it.
  std::ranges::sort(secrets, std::greater(), [](const std::string& one) { return one.size(); });
  return secrets;
}

// A short secret is masked only as a whole word, so that the rest of the text stays readable.
void mask_secret(const std::string& secret, std::string* text) {
  const auto is_word_at = [text](std::size_t at) {
    return at < text->size() && std::isalnum(static_cast<unsigned char>((*text)[at])) != 0;
  };
  const auto splits_word = [&](std::size_t at) {
    return at > 0 && is_word_at(at - 1) && is_word_at(at);
  };
  for (std::size_t at = 0; (at = text->find(secret, at)) != text->npos;) {
    if (secret.size() < kSecretBytes && (splits_word(at) || splits_word(at + secret.size()))) {
      ++at;
    } else {
      text->replace(at, secret.size(), kMask);
      at += kMask.size();
    }
  }
}

// Servers like to repeat what they were asked for. A body that was cut can end within a secret.
std::string shown_body(const HttpCall& call, const net::FetchResult& response) {
  if (call.echoes_message && response.status < 300) return "";
  std::string text = response.body;
  const std::vector<std::string> secrets = secrets_of(call);
  for (const std::string& secret : secrets) mask_secret(secret, &text);
  if (!response.body_truncated) return text;
  std::size_t cut_bytes = 0;
  for (const std::string_view secret : secrets) {
    for (std::size_t size = cut_bytes + 1; size < secret.size(); ++size) {
      if (text.ends_with(secret.substr(0, size))) cut_bytes = size;
    }
  }
  return text.substr(0, text.size() - cut_bytes);
}

bool shows_revocation(const HttpCall& call, const net::FetchResult& response) {
  if (response.status != kBadRequest)
    return std::ranges::contains(kRevokedStatuses, response.status);
  const std::string body = ascii_lower(response.body);
  return std::ranges::any_of(call.revocation_texts, [&body](std::string_view text) {
    return body.find(text) != body.npos;
  });
}

// Each try is signed when it is sent, because receivers reject an old timestamp.
SendResult try_call(const HttpCall& call, const std::string& what,
                    const std::atomic<bool>& canceled) {
  net::FetchOptions request = call.request;
  request.canceled = &canceled;
  if (!call.signing_keys.empty())
    net::sign_webhook(call.signing_keys, call.id, system_clock().wall(), &request);
  const auto answer = net::http_fetch(request);
  if (!answer) {
    const ErrorCode code = answer.error().code;
    const bool is_final = code == ErrorCode::InvalidArgument || code == ErrorCode::Canceled;
    return std::unexpected(
        SendError{{is_final ? code : ErrorCode::Unavailable, answer.error().message}});
  }
  const std::string body = shown_body(call, *answer);
  log::debug("notifier: " + what + " call response", {{"status", answer->status}, {"body", body}});
  std::string response = "status " + std::to_string(answer->status);
  const bool is_redirect = answer->status / 100 == 3;
  if (is_redirect) response += ", a redirect, so the message may not have arrived";
  if (!body.empty()) response += ": " + body;
  if (answer->status < 300) return response;
  const bool may_pass = answer->status >= 500 || answer->status == kTooManyRequests ||
                        answer->status == kRequestTimeout;
  SendError error{{may_pass ? ErrorCode::Unavailable : ErrorCode::Io,
                   net::url_origin(request.url) + ": " + response},
                  net::requested_pause(*answer, system_clock().wall()),
                  body.size(),
                  is_redirect,
                  shows_revocation(call, *answer)};
  return std::unexpected(std::move(error));
}

}  // namespace

HttpCall make_get(std::string url, Duration limit) {
  net::FetchOptions request;
  request.url = std::move(url);
  request.hides_url = true;
  request.timeout = limit;
  request.body_limit_bytes = kShownAnswerBytes;
  request.uses_proxy = true;
  return {std::move(request)};
}

HttpCall make_post(const config::Webhook& hook, std::string body, std::string id) {
  HttpCall call = make_get(hook.endpoint, kWebhookLimit);
  net::FetchOptions& request = call.request;
  request.method = "POST";
  request.keeps_body = true;
  request.headers = hook.headers;
  request.body = std::move(body);
  const auto add_unless_set = [&request](std::string_view name, std::string_view value) {
    if (net::find_header(request.headers, name).empty()) request.headers.emplace_back(name, value);
  };
  if (is_json(request.body)) add_unless_set("Content-Type", "application/json");
  add_unless_set("User-Agent", kUserAgent);
  if (hook.secret.empty()) {
    add_unless_set("webhook-id", id);
  } else {
    request.headers.emplace_back("X-Hub-Signature-256",
                                 github_signature(hook.secret, request.body));
    call.signing_keys = net::parse_signing_secrets(hook.secret).value_or(std::vector{hook.secret});
    call.id = std::move(id);
  }
  if (is_discord_webhook(hook.endpoint)) adapt_to_discord(&call);
  return call;
}

void adapt_to_discord(HttpCall* call) {
  std::string& url = call->request.url;
  url.resize(std::min(url.size(), url.find('#')));
  const std::size_t path_end = std::min(url.size(), url.find('?'));
  std::vector<std::string> query =
      split_nonempty(std::string_view(url).substr(std::min(url.size(), path_end + 1)), '&');
  std::erase_if(query, [](const std::string& entry) { return entry.starts_with("wait="); });
  query.emplace_back("wait=true");
  url.resize(path_end);
  const std::size_t webhooks = url.rfind("/webhooks/");
  if (const std::size_t api = url.rfind("/api/", webhooks); webhooks != url.npos && api != url.npos)
    url.replace(api, webhooks - api, "/api/v10");
  url += "?" + joined(query, "&");
  for (auto& [name, value] : call->request.headers) {
    if (name == "User-Agent" && value == kUserAgent) value = kDiscordUserAgent;
  }
  call->echoes_message = true;
}

Notification http_notification(const std::string& what, std::string destination, HttpCall call) {
  const std::size_t size_bytes = call.request.body.size();
  return {what, std::move(destination), size_bytes,
          [call = std::move(call), what](const std::atomic<bool>& canceled) {
            SendResult result = try_call(call, what, canceled);
            if (!result && result.error().is_temporary() && call.least_retry_pause > Duration(0)) {
              auto& pause = result.error().retry_after;
              pause = std::max(pause.value_or(Duration(0)), call.least_retry_pause);
            }
            return result;
          }};
}

}  // namespace dkron::notify
