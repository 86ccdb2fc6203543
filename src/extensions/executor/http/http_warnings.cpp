// Settings of an http job that do not do what they seem to.
#include <algorithm>

#include "extensions/executor/http/http_config.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

void check_request_line(const Config& config, std::vector<std::string>* warnings) {
  const std::string_view method = find_value(config, "method");
  if (std::ranges::any_of(method, [](char c) { return c >= 'a' && c <= 'z'; })) {
    warnings->emplace_back(
        "method is sent as written, and servers expect upper case; write it like GET");
  }
  const std::string_view url = find_value(config, "url");
  if (url.find("{{") != url.npos || url.find("${") != url.npos)
    warnings->emplace_back("url is sent as written; templates and variables are not expanded");
}

void add_dropped_headers(const Config& config, std::vector<Dropped>* dropped) {
  const std::string_view text = find_value(config, "headers");
  if (go::trim_space(text).empty() || text == "null") return;
  const auto lines = parse_header_lines(text);
  if (!lines) {
    return dropped->push_back(
        {"headers",
         R"(headers is not understood, so none are sent; write JSON such as ["Accept: */*"])"});
  }
  if (std::ranges::any_of(*lines, [](const std::string& line) {
        return !line.empty() && line.find(':') == line.npos;
      })) {
    dropped->push_back(
        {"headers", "a header without a colon is dropped; write each as \"Name: value\""});
  }
  const bool has_authorization = std::ranges::any_of(*lines, [](const std::string& line) {
    return ascii_lower(line).starts_with("authorization:");
  });
  if (has_authorization && !find_value(config, "username").empty()) {
    dropped->push_back(
        {"username", "the Authorization header overrides username and password; set only one"});
  }
}

void add_dropped_halves(const Config& config, std::vector<Dropped>* dropped) {
  static constexpr std::pair<std::string_view, std::string_view> kNeeds[] = {
      {"password", "username"},
      {"tlsCertificateFile", "tlsCertificateKeyFile"},
      {"tlsCertificateKeyFile", "tlsCertificateFile"}};
  for (const auto& [key, needed] : kNeeds) {
    if (find_value(config, key).empty() || !find_value(config, needed).empty()) continue;
    dropped->push_back(
        {std::string(key), std::string(key) + " is ignored; also set " + std::string(needed)});
  }
  if (!find_value(config, "body").empty() && !find_value(config, "bodyBase64").empty())
    dropped->push_back({"body", "bodyBase64 overrides body; set only one"});
}

}  // namespace

std::vector<Dropped> find_dropped_in_http(const Config& config) {
  std::vector<Dropped> dropped;
  add_dropped_headers(config, &dropped);
  add_dropped_halves(config, &dropped);
  if (!parse_request_timeout(find_value(config, "timeout"))) {
    dropped.push_back({"timeout",
                       "timeout is not understood, so it is 30 seconds; write seconds, or a "
                       "duration such as 10m"});
  }
  return dropped;
}

std::vector<std::string> http_warnings(const Config& config) {
  std::vector<std::string> warnings;
  check_request_line(config, &warnings);
  if (go::trim_space(find_value(config, "timeout")).starts_with('-'))
    warnings.emplace_back("a negative timeout means no limit; write 0 for that");
  const std::string_view expected = find_value(config, "expectCode");
  const auto codes = CodeSet::parse(expected, true);
  if (codes && !expected.empty() &&
      (split_codes(expected).empty() || !codes->is_possible(100, 599)))
    warnings.emplace_back("expectCode must list HTTP status codes, such as 200,204 or 2xx");
  if (!go::parse_bool(find_value(config, "debug")).value_or(true))
    warnings.emplace_back("any value of debug turns it on; remove the setting to turn it off");
  return warnings;
}

}  // namespace dkron::executor
