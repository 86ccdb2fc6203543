#include "lib/cloud/cloud.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http_client.h"
#include "lib/net/http/http_url.h"

namespace dkron::cloud {
namespace {

constexpr const char* kUserAgent = "Dkron/" DKRON_VERSION " (+https://dkron.io/;)";
constexpr std::size_t kAnswerLimit = std::size_t{16} * 1024 * 1024;
constexpr std::size_t kRefusalLimit = std::size_t{16} * 1024;  // More of it is not looked at.
constexpr std::size_t kShownLimit = 300;  // Of what a service says, in an error.

std::string without(std::string_view secret, std::string_view text) {
  std::string clean;
  for (std::size_t at = text.find(secret); at != text.npos; at = text.find(secret)) {
    clean.append(text.substr(0, at)).append("***");
    text.remove_prefix(at + secret.size());
  }
  return clean.append(text);
}

std::string joined(std::string_view code, std::string_view message) {
  std::string text(code);
  if (!code.empty() && !message.empty()) text += ": ";
  return text.append(message);
}

}  // namespace

std::string process_environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Google and Azure have an object with `code` or `status`, their token services OAuth's two texts.
std::string explain_json_error(std::string_view body) {
  const auto answer = codec::parse_object(body);
  const boost::json::object* root = answer ? &*answer : nullptr;
  const boost::json::object* error = codec::find_object(root, "error");
  if (error == nullptr)
    return joined(codec::find_text(root, "error"), codec::find_text(root, "error_description"));
  const std::string_view code = codec::find_text(error, "code");
  return joined(code.empty() ? codec::find_text(error, "status") : code,
                codec::find_text(error, "message"));
}

CloudSession::CloudSession(std::string name, const Query& query, Environment environment)
    : name_(std::move(name)), query_(query), environment_(std::move(environment)) {}

std::string CloudSession::setting(std::string_view key,
                                  std::initializer_list<const char*> variables) const {
  if (const std::string_view given = query_.parameter(key); !given.empty()) {
    return std::string(given);
  }
  for (const char* variable : variables) {
    if (std::string value = environment_(variable); !value.empty()) return value;
  }
  return "";
}

void CloudSession::add_secret(std::string text) {
  if (text.empty()) return;
  secrets_.push_back(net::encode_query(text));
  secrets_.push_back(std::move(text));
}

std::string CloudSession::without_secrets(std::string text) const {
  for (const std::string& secret : secrets_) text = without(secret, text);
  return text;
}

std::unexpected<Error> CloudSession::failed(ErrorCode code, const std::string& text) const {
  return fail(code, name_ + ": " + without_secrets(text));
}

// Secrets go first: a part of one, or one with escapes, would not be known any more.
std::string CloudSession::show_answer(const CloudRequest& request, std::string body) const {
  body.resize(std::min(body.size(), kRefusalLimit));
  body = without_secrets(std::move(body));
  const std::string explained = request.explain(body);
  if (!explained.empty()) {
    const std::string quoted = go::quote(explained.substr(0, kShownLimit));
    return quoted.substr(1, quoted.size() - 2);
  }
  return go::quote(body.substr(0, std::min(kShownLimit, body.find('\n'))));
}

Result<std::string> CloudSession::fetch(const CloudRequest& request) const {
  for (Backoff backoff;;) {
    auto body = fetch_once(request, &backoff);
    if (body || body.error().code != ErrorCode::RateLimited || !wait_out(&backoff, body.error()))
      return body;
  }
}

bool CloudSession::wait_out(Backoff* backoff, const Error& error) const {
  if (!query_.wait_out) return false;
  const Duration since = system_clock().steady();
  const bool may_repeat = query_.wait_out(*backoff, error);
  deadline_extension_ += system_clock().steady() - since;
  return may_repeat;
}

Result<std::string> CloudSession::fetch_once(const CloudRequest& request, Backoff* backoff) const {
  Duration left = query_.deadline + deadline_extension_ - system_clock().steady();
  if (left <= Duration(0)) return failed(ErrorCode::Timeout, request.what + ": i/o timeout");
  if (request.is_metadata) left = std::min<Duration>(left, kMetadataTimeout);
  net::FetchOptions options;
  options.method = request.method;
  options.url = request.url;
  options.headers = request.headers;
  options.headers.emplace_back("User-Agent", kUserAgent);
  options.body = request.body;
  options.timeout = left;
  options.body_limit_bytes = kAnswerLimit;
  options.redirect_limit = 0;  // The credentials are for this server.
  options.uses_proxy = !request.is_metadata;
  auto answer = net::http_fetch(options);
  if (!answer) return failed(answer.error().code, request.what + ": " + answer.error().message);
  if (answer->body_truncated) {
    return failed(ErrorCode::TooLarge, request.what + ": the response is larger than " +
                                           std::to_string(kAnswerLimit) + " bytes");
  }
  if (answer->status != 200) {
    const std::string text = show_answer(request, std::move(answer->body));
    backoff->obey(answer->headers);
    return failed(
        is_throttling(answer->status, text) ? ErrorCode::RateLimited : ErrorCode::Unavailable,
        request.what + ": " + std::to_string(answer->status) + " " + text);
  }
  return std::move(answer->body);
}

std::unexpected<Error> fail_with_hint(const Error& error, const std::string& hint) {
  return fail(error.code, error.message + "; " + hint);
}

Result<ApiUrl> split_api_url(std::string_view url) {
  const auto wrong = [](const std::string& text) {
    return fail(ErrorCode::InvalidArgument, "the API address " + text);
  };
  if (!net::check_url_syntax(url) || !net::check_url_target(url)) {
    return wrong("is not an http or https URL");
  }
  const std::size_t begin = url.find("://");
  if (begin == url.npos) return wrong("is not an http or https URL");
  const std::size_t end = std::min(url.size(), url.find_first_of("/?#", begin + 3));
  const std::string scheme = ascii_lower(url.substr(0, begin));
  std::string host = ascii_lower(url.substr(begin + 3, end - begin - 3));
  if (host.find('@') != host.npos) return wrong("must not contain a user name");
  const std::string_view usual_port = scheme == "https" ? ":443" : ":80";
  if (host.ends_with(usual_port)) host.resize(host.size() - usual_port.size());
  std::string path(url.substr(end));
  if (!path.starts_with('/')) path.insert(0, "/");
  return ApiUrl{scheme + "://" + host, std::move(host), std::move(path)};
}

}  // namespace dkron::cloud
