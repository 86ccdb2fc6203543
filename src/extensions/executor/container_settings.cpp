#include "extensions/executor/container_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>
#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <utility>

#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/shell_words.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::executor {
namespace {

constexpr Duration kContainerDurationLimit = hours(24 * 365);
constexpr std::size_t kAttemptIdBytes = 15;
constexpr std::string_view kSecretNamesPrefix = "DKRON_SECRET_NAMES=";

std::unexpected<Error> too_many_items(std::string_view key) {
  return invalid(fmt::format("{}: list at most {} items", key, kContainerListLimit));
}

}  // namespace

Descriptor make_container_descriptor(Descriptor descriptor, Descriptor::Check<RunContext> check) {
  using enum Setting::Type;
  using enum Setting::Use;
  descriptor.capabilities.passes_environment = true;
  descriptor.settings.insert(
      descriptor.settings.end(),
      {{"env", "Environment", Text, Common,
        "Variables, as A=1,B=2. If a value contains a comma, use a JSON object.", "", false,
        "environment"},
       {"timeout", "Timeout", Duration, Rare,
        "The time limit for one attempt, including the start of the container, in seconds or with "
        "a unit."},
       {"success_codes", "Successful exit codes", Text, Rare,
        "The exit codes that count as success, such as 0,3,10-20.", "0"}});
  descriptor.check_plan = [check = std::move(check)](const Config& config) {
    RunContext context;
    context.config = config;
    return check(context);
  };
  descriptor.check_inputs = [name = descriptor.name](const model::RunInputs& inputs) {
    if (!inputs.payload) return check_environment_inputs(inputs);
    return Result<void>(invalid("the " + name + " executor takes no payload; use env or args"));
  };
  return descriptor;
}

Result<RemoteRules> read_remote_rules(const Config& config) {
  DK_ASSIGN(const auto timeout, read_duration(config, "timeout", Duration(0)));
  const std::string_view text = find_value(config, "success_codes");
  auto codes = CodeSet::parse(text.empty() ? "0" : text, false);
  if (!codes) return invalid("success_codes: " + codes.error().message);
  return RemoteRules{.timeout = timeout, .success_codes = std::move(*codes)};
}

Config keep_settings(const Config& config, std::initializer_list<std::string_view> keys) {
  Config kept;
  for (const auto& [key, value] : config) {
    if (key == "timeout" || key == "success_codes" || std::ranges::contains(keys, key))
      kept.emplace(key, value);
  }
  return kept;
}

Result<Duration> read_duration(const Config& config, std::string_view key, Duration when_empty) {
  std::string text(go::trim_space(find_value(config, key)));
  if (text.empty()) return when_empty;
  if (go::parse_int(text)) text += 's';
  const auto duration = parse_duration(text);
  if (duration && *duration >= Duration(0) && *duration <= kContainerDurationLimit)
    return *duration;
  return invalid(
      fmt::format("{}: use a number of seconds or a duration such as 1m30s, up to 365d", key));
}

Result<bool> read_yes_or_no(const Config& config, std::string_view key) {
  const std::string text = ascii_lower(go::trim_space(find_value(config, key)));
  if (text.empty() || text == "no") return false;
  if (text == "yes") return true;
  if (const auto value = go::parse_bool(text)) return *value;
  return invalid(fmt::format("{}: use yes, no, true or false", key));
}

Result<std::vector<std::string>> read_list(const Config& config, std::string_view key) {
  std::vector<std::string> items = split_trimmed(find_value(config, key), ',');
  if (items.size() > kContainerListLimit) return too_many_items(key);
  return items;
}

Result<std::vector<std::string>> read_pairs(const Config& config, std::string_view key) {
  auto pairs = parse_env(find_value(config, key));
  const auto is_pair = [](std::string& entry) {
    entry.erase(0, entry.find_first_not_of(' '));
    return entry.contains('=') && entry[0] != '=' && !entry.contains('\0');
  };
  if (!pairs || !std::ranges::all_of(*pairs, is_pair))
    return invalid(fmt::format("{}: use A=1,B=2 or a JSON object of strings", key));
  if (pairs->size() > kContainerListLimit) return too_many_items(key);
  return pairs;
}

Result<std::vector<std::string>> read_container_words(const Config& config, std::string_view key) {
  // As in a Dockerfile, the words can be a JSON list.
  boost::system::error_code error;
  const boost::json::value list = boost::json::parse(find_value(config, key), error);
  if (list.is_array()) {
    if (auto words = boost::json::try_value_to<std::vector<std::string>>(list))
      return std::move(*words);
    return invalid(fmt::format("{}: the items of a JSON list must be strings", key));
  }
  auto split = split_shell_words(find_value(config, key));
  if (!split) return invalid(fmt::format("{}: a quote or parenthesis is not closed", key));
  if (split->lossy_operator.empty()) return std::move(split->words);
  return invalid(fmt::format("{}: no shell interprets {}; quote it, or use sh -c '...'", key,
                             go::quote(split->lossy_operator)));
}

std::string attempt_id(const RunContext& context) {
  const std::string text = fmt::format("{}/{}/{}/{}/{}", context.job_name.size(), context.job_name,
                                       context.group, context.attempt, context.node_name);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest.begin(), digest.begin() + kAttemptIdBytes, ""));
}

Result<std::vector<std::string>> container_environment(const RunContext& context) {
  DK_ASSIGN(auto own, read_pairs(context.config, "env"));
  std::vector<std::string> entries = make_environment({}, own, context);
  if (context.secrets.env.empty()) return entries;
  std::string names(kSecretNamesPrefix);
  for (const auto& [name, value] : context.secrets.env) names.append(name).push_back(' ');
  names.pop_back();
  entries.push_back(std::move(names));
  return merge_environment(std::move(entries));
}

std::vector<std::string> find_secrets(const std::vector<std::string>& environment) {
  std::vector<std::string_view> names;
  for (const std::string_view entry : environment) {
    if (entry.starts_with(kSecretNamesPrefix))
      names = go::fields(entry.substr(kSecretNamesPrefix.size()));
  }
  std::vector<std::string> values;
  for (const std::string_view entry : environment) {
    const std::size_t end = entry.find('=');
    if (end != std::string_view::npos && std::ranges::contains(names, entry.substr(0, end)))
      values.emplace_back(entry.substr(end + 1));
  }
  return values;
}

}  // namespace dkron::executor
