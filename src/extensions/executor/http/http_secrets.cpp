// What the http executor masks beyond the values of a run's secrets.
#include "extensions/executor/http/http_config.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http.h"
#include "lib/process/masker.h"

namespace dkron::executor {

// Servers echo, and errors quote, the parts of a request rather than the settings that made it.
std::vector<std::string> http_mask_patterns(const SecretValues& secrets, const HttpPlan& plan) {
  std::vector<std::string> values = secrets.all();
  if (values.empty()) return {};
  const auto add_part = [&values](std::string_view part) {
    if (go::trim_space(part).size() >= process::kShortestMaskedLineBytes) values.emplace_back(part);
  };
  const auto add_credentials = [&add_part](std::string_view value) {
    value = go::trim_space(value);
    add_part(value);
    add_part(value.substr(value.rfind(' ') + 1));  // Without a scheme such as "Bearer".
  };
  const Config& config = secrets.config;
  if (config.contains("bodyBase64")) values.push_back(plan.request.body);
  if (config.contains("headers")) {
    for (const std::string& line :
         parse_header_lines(config.at("headers")).value_or(std::vector<std::string>()))
      add_credentials(std::string_view(line).substr(line.find(':') + 1));
  }
  if (config.contains("username") || config.contains("password")) {
    for (const auto& [name, value] : plan.request.headers) {
      if (name == "Authorization") add_credentials(value);
    }
  }
  if (config.contains("url") && config.at("url").find("//") != std::string::npos) {
    const std::string_view url = config.at("url");
    const std::size_t start = url.find("//") + 2;
    const std::size_t path = url.find_first_of("/?", start);
    if (path != url.npos) add_part(url.substr(path));
    const std::string_view authority = url.substr(start, path - start);
    if (const std::size_t at = authority.rfind('@'); at != url.npos) {
      std::string login;
      net::decode_segment(authority.substr(0, at), &login);
      add_part(std::string_view(login).substr(login.find(':') + 1));
      add_part(encode_base64(login.find(':') == url.npos ? login + ":" : login));
    }
  }
  return process::mask_patterns(values);
}

}  // namespace dkron::executor
