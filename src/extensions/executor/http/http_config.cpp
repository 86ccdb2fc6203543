#include "extensions/executor/http/http_config.h"

#include <re2/re2.h>

#include <algorithm>
#include <boost/json.hpp>

#include "domain/model/credentials/masked_text.h"
#include "domain/model/unicode.h"
#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "lib/net/http/webhook_signature.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::executor {
namespace {

namespace json = boost::json;

constexpr std::int64_t kTimeoutLimitSeconds = 10L * 366 * 24 * 3600;
constexpr std::int64_t kDefaultTimeoutSeconds = 30;
constexpr std::size_t kUsualRequestHeaders = 8;  // With those that identify the run.
constexpr std::size_t kPemLimitBytes = std::size_t{4} << 20;

void warn(HttpPlan* plan, const std::string& text) {
  plan->preamble += "Warning: " + text + ".\n";
}

bool has_roots(const std::string& file) {
  std::error_code error;
  return std::filesystem::file_size(file, error) <= kPemLimitBytes &&
         net::find_trust(file) != nullptr;
}

void read_tls(const Config& config, HttpPlan* plan) {
  const auto first = config.lower_bound("tls");
  if (first == config.end() || !first->first.starts_with("tls")) return;
  const std::string_view no_verify = find_value(config, "tlsNoVerifyPeer");
  const auto is_off = go::parse_bool(no_verify);
  if (!no_verify.empty() && !is_off)
    warn(plan, "not disabling certificate validation: " + is_off.error().message);
  plan->request.verify_peer = !is_off.value_or(false);
  const auto check = [&config](const char* key) -> Result<std::string> {
    const Path file = std::string(find_value(config, key));
    std::error_code error;
    // Whoever opens a pipe waits until somebody writes to it.
    if (std::filesystem::exists(file, error) && !std::filesystem::is_regular_file(file, error))
      return fail(ErrorCode::InvalidArgument, file.string() + " is not a regular file");
    return read_file(file, kPemLimitBytes);
  };
  const bool has_pair = !find_value(config, "tlsCertificateFile").empty() &&
                        !find_value(config, "tlsCertificateKeyFile").empty();
  if (has_pair) {
    const auto certificate = check("tlsCertificateFile");
    const auto key = check("tlsCertificateKeyFile");
    if (certificate && key) {
      plan->request.certificate_file = find_value(config, "tlsCertificateFile");
      plan->request.key_file = find_value(config, "tlsCertificateKeyFile");
    } else {
      const Error& error = certificate ? key.error() : certificate.error();
      plan->file_error = "cannot use the client certificate: " + error.message;
    }
  }
  if (find_value(config, "tlsRootCAsFile").empty()) return;
  // This parses a new file here, and not on the thread that all requests share.
  if (std::string file(find_value(config, "tlsRootCAsFile")); has_roots(file)) {
    plan->request.ca_file = std::move(file);
    return;
  }
  const auto roots = check("tlsRootCAsFile");
  const bool is_good = roots && roots->find("-----BEGIN CERTIFICATE-----") != std::string::npos;
  if (is_good) {
    plan->request.ca_file = find_value(config, "tlsRootCAsFile");
  } else {
    plan->file_error = "cannot use tlsRootCAsFile: " +
                       (roots ? "it contains no certificates" : roots.error().message);
  }
}

bool has_header(const net::Headers& headers, std::string_view name) {
  return std::any_of(headers.begin(), headers.end(), [name](const auto& header) {
    return net::is_same_header(header.first, name);
  });
}

// A token of RFC 9110; anything else would let a header break out of its line.
bool is_header_name(std::string_view name) {
  constexpr std::string_view kSymbols = "!#$%&'*+-.^_`|~";
  return !name.empty() && std::all_of(name.begin(), name.end(), [&](char c) {
    const bool is_letter = ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z';
    return is_letter || (c >= '0' && c <= '9') || kSymbols.find(c) != std::string_view::npos;
  });
}

bool is_header_value(std::string_view value) {
  return std::all_of(value.begin(), value.end(), [](char c) {
    return c == '\t' || (static_cast<unsigned char>(c) >= 0x20 && c != 0x7f);
  });
}

// `Get "http://h/"`: how Go's client begins its errors.
std::string error_prefix(const net::FetchOptions& request) {
  std::string verb = request.method;
  verb.replace(1, verb.npos, ascii_lower(verb.substr(1)));
  return verb + " " + go::quote(request.url) + ": ";
}

// Adds "Name: value" for a field of a JSON object, whose value may also be a list.
bool add_header_lines(std::string_view name, const json::value& value,
                      std::vector<std::string>* lines) {
  if (const json::array* values = value.if_array()) {
    return std::ranges::all_of(*values, [&](const json::value& one) {
      return !one.is_array() && add_header_lines(name, one, lines);
    });
  }
  if (value.is_object() || value.is_null() || value.is_double()) return false;
  lines->push_back(std::string(name) + ": " +
                   (value.is_string() ? std::string(value.get_string()) : json::serialize(value)));
  return true;
}

Result<void> read_headers(std::string_view text, HttpPlan* plan) {
  if (text.empty()) return {};
  const auto items = parse_header_lines(text);
  if (!items) {
    plan->preamble += "Error: parsing headers failed\n";
    return {};
  }
  for (const std::string_view item : *items) {
    if (item.empty()) continue;
    const std::size_t colon = item.find(':');
    if (colon == std::string_view::npos) {
      plan->preamble += "Error: header without a colon: " + go::quote(item) + "\n";
      continue;
    }
    const std::string_view name = go::trim_space(item.substr(0, colon));
    const std::string_view value = go::trim_space(item.substr(colon + 1));
    if (!is_header_name(name)) {
      return invalid(error_prefix(plan->request) + "net/http: invalid header field name " +
                     go::quote(name));
    }
    if (!is_header_value(value)) {
      return invalid(error_prefix(plan->request) + "net/http: invalid header field value for " +
                     go::quote(name));
    }
    plan->request.headers.emplace_back(name, value);
  }
  return {};
}

void read_request_timeout(const Config& config, HttpPlan* plan) {
  const std::string_view text = find_value(config, "timeout");
  const auto timeout = parse_request_timeout(text);
  plan->request.timeout = timeout.value_or(seconds(kDefaultTimeoutSeconds));
  if (timeout) return;
  plan->preamble += "Warning: invalid timeout value: " + go::quote(text) + " not understood (" +
                    timeout.error().message + "), using default value of 30.\n";
}

Result<void> read_body(const Config& config, HttpPlan* plan) {
  plan->request.body = find_value(config, "body");
  const std::string_view encoded = find_value(config, "bodyBase64");
  if (encoded.empty()) return {};
  auto decoded = decode_base64(encoded);
  if (!decoded) return invalid("bodyBase64: " + decoded.error().message);
  plan->request.body = std::move(*decoded);
  return {};
}

// An empty value turns signing off only if the job itself says so, not if a secret is empty.
Result<void> read_identification(const Config& config, const Config& secret_config,
                                 HttpPlan* plan) {
  if (const std::string_view text = find_value(config, "runHeaders"); !text.empty()) {
    const auto is_on = go::parse_bool(text);
    if (!is_on) return invalid("runHeaders must be true or false");
    plan->sends_run_headers = *is_on;
  }
  const std::string_view secrets = find_value(config, "signingSecret");
  if (secrets.empty() && !secret_config.contains("signingSecret")) return {};
  auto keys = net::parse_signing_secrets(secrets);
  if (!keys) return invalid("signingSecret: " + keys.error().message);
  plan->signing_keys = std::move(*keys);
  return {};
}

std::string expression_without_slashes(const std::string& expression) {
  const bool is_enclosed =
      expression.size() >= 2 && expression.front() == '/' && expression.back() == '/';
  return is_enclosed ? expression.substr(1, expression.size() - 2) : expression;
}

bool body_matches(const std::string& expression, const std::string& body) {
  const RE2 pattern(expression, RE2::Quiet);
  return pattern.ok() && RE2::PartialMatch(body, pattern);
}

// An item that cannot be read accepts nothing; the others still count.
bool code_matches(std::string_view expected, int status) {
  return std::ranges::any_of(split_codes(expected), [status](const std::string& item) {
    const auto set = CodeSet::parse(item, true);
    return set && set->contains(status);
  });
}

std::string redacted_headers(const std::string& text) {
  auto items = parse_header_lines(text);
  if (!items) return "***";
  json::array shown;
  for (const std::string_view item : *items) {
    const std::string_view name = item.substr(0, std::min(item.find(':'), item.size()));
    const std::string_view trimmed = go::trim_space(name);
    const bool is_secret = net::is_same_header(trimmed, "Authorization") ||
                           net::is_same_header(trimmed, "Cookie") ||
                           net::is_same_header(trimmed, "Proxy-Authorization");
    shown.emplace_back(is_secret ? std::string(trimmed) + ": ***" : std::string(item));
  }
  return json::serialize(shown);
}

// http://user:password@host/ with the user info hidden.
std::string redacted_url(const std::string& url) {
  const std::size_t scheme = url.find("://");
  if (scheme == std::string::npos) return url;
  const std::size_t start = scheme + 3;
  const std::size_t authority_end = std::min(url.find_first_of("/?#", start), url.size());
  const std::size_t at = url.substr(0, authority_end).rfind('@');
  return at == std::string::npos || at < start ? url
                                               : url.substr(0, start) + "***" + url.substr(at);
}

std::string redacted(const std::string& key, const std::string& value) {
  if (key == "headers") return redacted_headers(value);
  if (key == "url") return redacted_url(value);
  return key == "password" || key == "signingSecret" ? "***" : value;
}

}  // namespace

std::optional<std::vector<std::string>> parse_header_lines(std::string_view text) {
  boost::system::error_code error;
  const json::value value = json::parse({text.data(), text.size()}, error);
  if (error || !value.is_structured()) return std::nullopt;
  std::vector<std::string> lines;
  if (const json::object* fields = value.if_object()) {
    for (const auto& field : *fields) {
      if (!add_header_lines(field.key(), field.value(), &lines)) return std::nullopt;
    }
    return lines;
  }
  for (const json::value& item : value.get_array()) {
    if (!item.is_string()) return std::nullopt;
    lines.emplace_back(item.get_string());
  }
  return lines;
}

Result<Duration> parse_request_timeout(std::string_view text) {
  if (text.empty()) return seconds(kDefaultTimeoutSeconds);
  text = go::trim_space(text);
  const auto whole = go::parse_int(text);
  if (whole) return seconds(std::clamp<std::int64_t>(*whole, 0, kTimeoutLimitSeconds));
  const auto duration = parse_duration(text);
  if (!duration || *duration < Duration(0)) return fail(whole.error());
  if (*duration == Duration(0)) return *duration;
  return std::clamp<Duration>(*duration, milliseconds(1), seconds(kTimeoutLimitSeconds));
}

Result<void> validate_http(const Config& config) {
  const std::string expression(find_value(config, "expectBody"));
  if (!expression.empty()) {
    const RE2 pattern(expression, RE2::Quiet);
    if (!pattern.ok()) return invalid("expectBody: " + pattern.error());
  }
  if (auto codes = CodeSet::parse(find_value(config, "expectCode"), true); !codes) {
    return invalid("expectCode: " + codes.error().message);
  }
  HttpPlan plan;
  DK_TRY(read_identification(config, {}, &plan));
  return read_body(config, &plan);
}

bool names_http_files(const Config& config) {
  return !find_value(config, "tlsCertificateFile").empty() ||
         !find_value(config, "tlsRootCAsFile").empty();
}

Result<HttpPlan> plan_http(const Config& config, const Config& secret_config) {
  HttpPlan plan;
  if (!find_value(config, "debug").empty()) {
    Config shown = config;
    for (const auto& [key, value] : secret_config) shown[key] = "***";
    plan.preamble = "Config: " + dump_config(shown) + "\n";
  }
  plan.request.headers.reserve(kUsualRequestHeaders);
  plan.request.url = find_value(config, "url");
  plan.request.hides_url = secret_config.contains("url");
  plan.request.method = find_value(config, "method");
  if (plan.request.url.empty()) return invalid("url is empty");
  if (plan.request.method.empty()) return invalid("method is empty");
  if (!is_header_name(plan.request.method)) {
    return invalid("net/http: invalid method " + go::quote(plan.request.method));
  }
  read_request_timeout(config, &plan);
  read_tls(config, &plan);
  if (auto read = read_headers(find_value(config, "headers"), &plan); !read)
    return fail(read.error());
  if (auto read = read_body(config, &plan); !read) return fail(read.error());
  DK_TRY(read_identification(config, secret_config, &plan));
  const std::string_view username = find_value(config, "username");
  if (!username.empty() && !has_header(plan.request.headers, "Authorization")) {
    const std::string pair =
        std::string(username) + ":" + std::string(find_value(config, "password"));
    plan.request.headers.emplace_back("Authorization", "Basic " + encode_base64(pair));
  }
  if (!has_header(plan.request.headers, "User-Agent")) {
    plan.request.headers.emplace_back("User-Agent", "Go-http-client/1.1");
  }
  if (const auto code = find_value(config, "expectCode"); !code.empty()) plan.expect_code = code;
  if (const auto body = find_value(config, "expectBody"); !body.empty()) plan.expect_body = body;
  return plan;
}

std::string check_answer(const HttpPlan& plan, int status, const std::string& body) {
  if (plan.expect_code ? !code_matches(*plan.expect_code, status)
                       : plan.expects_success && status / 100 != 2) {
    return "received response code does not match the expected code";
  }
  if (!plan.expect_body) return "";
  // As in Go, each byte that is not UTF-8 counts as U+FFFD. RE2 would match no such byte.
  const std::string repaired = model::is_valid_utf8(body) ? "" : model::to_valid_utf8(body);
  const std::string& text = repaired.empty() ? body : repaired;
  const std::string bare = expression_without_slashes(*plan.expect_body);
  const bool matches = body_matches(*plan.expect_body, text) ||
                       (bare != *plan.expect_body && body_matches(bare, text));
  return matches ? "" : "received response body did not match the expected body";
}

std::string dump_config(const Config& config) {
  std::string text = "map[string]string{";
  for (const auto& [key, value] : config) {
    if (text.back() != '{') text += ", ";
    text += go::quote(key) + ":" + go::quote(model::mask_text(redacted(key, value), "***"));
  }
  return text + "}";
}

}  // namespace dkron::executor
