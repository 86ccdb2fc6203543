#include "extensions/executor/docker/docker_image.h"

#include <algorithm>
#include <boost/json.hpp>

#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr std::string_view kDefaultRegistry = "docker.io";
constexpr std::size_t kDockerConfigLimitBytes = std::size_t{1024} * 1024;
constexpr std::size_t kPullErrorLimitBytes = 1024;
constexpr Duration kPullLimit = hours(1);
constexpr Duration kLongestPullBackoff = minutes(1);

// The host in an address such as "https://host/v1/".
std::string_view registry_in_address(std::string_view address) {
  if (const std::size_t end = address.find("://"); end != std::string_view::npos)
    address.remove_prefix(end + 3);
  const std::string_view host = address.substr(0, address.find('/'));
  return host.ends_with(".docker.io") ? kDefaultRegistry : host;
}

std::string_view registry_of_image(std::string_view image) {
  const std::string_view first = image.substr(0, image.find('/'));
  const bool is_host = first.find_first_of(".:") != std::string_view::npos || first == "localhost";
  return first != image && is_host ? registry_in_address(first) : kDefaultRegistry;
}

// From USER:PASSWORD. Empty for any other text.
boost::json::object split_login(std::string_view login) {
  const std::size_t colon = login.find(':');
  if (colon == std::string_view::npos) return {};
  return {{"username", login.substr(0, colon)}, {"password", login.substr(colon + 1)}};
}

boost::json::object read_stored_login(std::string_view image,
                                      const cloud::Environment& environment) {
  std::string directory = environment("DOCKER_CONFIG");
  if (directory.empty()) directory = environment("HOME") + "/.docker";
  const auto text = read_file(directory + "/config.json", kDockerConfigLimitBytes);
  return text ? find_registry_login(*text, image) : boost::json::object();
}

std::string registry_auth_header(boost::json::object login, std::string_view image) {
  login["serveraddress"] = registry_of_image(image);
  std::string text = encode_base64(boost::json::serialize(login));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

// Without a tag, the engine would pull every tag of the repository.
std::string with_image_tag(const std::string& image) {
  const std::size_t name = image.rfind('/') + 1;
  return image.find_first_of(":@", name) == std::string::npos ? image + ":latest" : image;
}

Result<void> pull_once(DockerEngine& engine, const RemoteCall& call, const DockerRequest& request) {
  const auto progress = engine.send(call, request);
  if (!progress) return fail(progress.error());
  // A failure that happens after the status line is the last line of the progress report.
  const std::string_view lines = go::trim_space(*progress);
  const auto last = codec::parse_object(lines.substr(lines.rfind('\n') + 1));
  const boost::json::object* line = last ? &*last : nullptr;
  std::string_view error = codec::find_text(line, "error");
  if (error.empty()) error = codec::find_text(codec::find_object(line, "errorDetail"), "message");
  if (error.empty()) return {};
  return fail(ErrorCode::Unavailable,
              request.what + ": " + std::string(error.substr(0, kPullErrorLimitBytes)));
}

}  // namespace

Result<void> pull_image(DockerEngine& engine, RemoteCall& call, const DockerLaunch& launch,
                        const cloud::Environment& environment) {
  DockerRequest request{
      .what = "cannot pull the image " + launch.image,
      .method = "POST",
      .path = "/images/create?fromImage=" + net::encode_query(with_image_tag(launch.image)),
      .timeout = kPullLimit};
  const boost::json::object login = launch.registry_auth.empty()
                                        ? read_stored_login(launch.image, environment)
                                        : split_login(launch.registry_auth);
  if (!login.empty())
    request.headers.emplace_back("X-Registry-Auth", registry_auth_header(login, launch.image));
  for (cloud::Backoff backoff(kLongestPullBackoff);;) {
    const auto pulled = pull_once(engine, call, request);
    if (pulled) return {};
    // Engines pass on the text of the registry's refusal, but seldom its status.
    const bool is_throttled = pulled.error().code == ErrorCode::RateLimited ||
                              cloud::is_throttling(0, pulled.error().message);
    if (!is_throttled || !call.wait_out(backoff, pulled.error()))
      return fail(ErrorCode::Unavailable, pulled.error().message);
  }
}

boost::json::object find_registry_login(std::string_view config_json, std::string_view image) {
  const auto config = codec::parse_object(config_json);
  const boost::json::object* logins = codec::find_object(config ? &*config : nullptr, "auths");
  if (logins == nullptr) return {};
  for (const auto& entry : *logins) {
    if (registry_in_address(entry.key()) != registry_of_image(image)) continue;
    const boost::json::object* stored = entry.value().if_object();
    auto login = split_login(decode_base64(codec::find_text(stored, "auth")).value_or(""));
    for (const char* key : {"username", "password", "identitytoken", "registrytoken"}) {
      const std::string_view value = codec::find_text(stored, key);
      if (!value.empty()) login.emplace(key, value);
    }
    if (!login.empty()) return login;
  }
  return {};
}

}  // namespace dkron::executor
