#include "extensions/executor/broker_settings.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <array>
#include <boost/json.hpp>
#include <utility>

#include "domain/model/credentials/masked_text.h"
#include "extensions/executor/config_text.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/net/http/http.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

Result<Duration> parse_broker_timeout(std::string_view text) {
  const bool is_seconds = go::parse_int(text).has_value();
  const auto timeout = parse_duration(std::string(text).append(is_seconds ? "s" : ""));
  if (timeout && *timeout >= milliseconds(1) && *timeout <= kBrokerTimeoutLimit) return *timeout;
  return invalid("timeout: use a number of seconds, or a duration from 1ms to 24h such as 1m30s");
}

// A setting that can come from a secret is treated as one, whether or not it does.
std::string describe_broker_settings(const Descriptor& descriptor, const Config& config) {
  std::string text = "Settings:";
  for (const Setting& setting : descriptor.settings) {
    const std::string_view value = find_value(config, setting.name);
    if (value.empty()) continue;
    const bool is_hidden = descriptor.secret_examples.contains(std::string(setting.name));
    text.append(" ").append(setting.name).append("=");
    text.append(is_hidden ? std::string(process::kMaskText)
                          : go::quote(model::mask_text(value, "***")));
  }
  return text + "\n";
}

Result<BlockingWork> plan_broker_run(const Descriptor& descriptor, const Planner& planner,
                                     const RunContext& context) {
  std::string_view timeout_text = go::trim_space(find_value(context.config, "timeout"));
  for (const Setting& setting : descriptor.settings) {
    if (setting.name == "timeout" && timeout_text.empty()) timeout_text = setting.default_value;
    // The libraries take C strings, except for a message and its key.
    if (setting.type != Setting::Type::MultilineText && setting.name != "key" &&
        find_value(context.config, setting.name).find('\0') != std::string_view::npos) {
      return invalid(std::string(setting.name).append(" must not contain a NUL character"));
    }
  }
  auto work = planner(context);
  if (!work) return work;
  const auto timeout = parse_broker_timeout(timeout_text);
  if (!timeout) return fail(timeout.error());
  work->timeout = *timeout;
  if (!find_value(context.config, "debug").empty())
    work->preamble = describe_broker_settings(descriptor, context.config);
  // Not an error of check_inputs, because earlier versions stored such jobs with declared inputs.
  if (context.inputs != nullptr && !(context.inputs->env.empty() && context.inputs->args.empty()))
    work->preamble += "Warning: the " + descriptor.name + " executor ignores env and args.\n";
  return work;
}

std::optional<BrokerField> to_broker_field(std::string_view name, const boost::json::value& value) {
  if (value.is_string()) {
    const std::string text(value.get_string());
    return BrokerField{std::string(name), text, text};
  }
  BrokerField field{std::string(name), false, boost::json::serialize(value)};
  if (value.is_int64()) {
    field.value = value.get_int64();
  } else if (value.is_double()) {
    field.value = value.get_double();
    field.text = fmt::format("{}", value.get_double());
  } else if (value.is_bool()) {
    field.value = value.get_bool();
  } else {
    return std::nullopt;
  }
  return field;
}

}  // namespace

std::unexpected<Error> fail_unconfirmed(const Error& error) {
  return fail(error.code, error.message + "; the message may have been published");
}

Descriptor make_broker_descriptor(TaskLoop& loop, Descriptor descriptor,
                                  std::string_view default_timeout, const Planner& planner,
                                  const BlockingLimits& limits) {
  descriptor.settings.push_back(
      {"timeout", "Timeout", Setting::Type::Duration, Setting::Use::Rare,
       "The time limit for connecting, publishing and the confirmation, in seconds or with a unit.",
       default_timeout});
  descriptor.settings.push_back(
      {"debug", "Debug", Setting::Type::Text, Setting::Use::Rare,
       "Any value adds these settings to the output, with credentials and the message masked."});
  const Planner plan = [described = descriptor, planner](const RunContext& context) {
    return plan_broker_run(described, planner, context);
  };
  descriptor.make = [&loop, name = descriptor.name, plan, limits] {
    return make_blocking_executor(loop, name, plan, limits);
  };
  descriptor.check_plan = [plan](const Config& config) {
    RunContext context;
    context.config = config;
    const auto work = plan(context);
    return work ? Result<void>() : fail(work.error());
  };
  return descriptor;
}

std::vector<Setting> with_tls_settings(const TlsSettings& tls, std::vector<Setting> settings) {
  using enum Setting::Type;
  using enum Setting::Use;
  const std::string_view about_ca =
      tls.keeps_system_cas
          ? "A PEM file with the CA certificates used to verify the server, in addition to the "
            "system's."
          : "A PEM file with the CA certificates used to verify the server. The default is the "
            "system's.";
  settings.push_back(file_setting(tls.ca_file, "CA file", about_ca));
  settings.push_back(file_setting(tls.certificate_file, "Client certificate file",
                                  "A PEM file with a client certificate."));
  settings.push_back(file_setting(tls.key_file, "Client key file",
                                  "A PEM file with the client certificate's unencrypted key."));
  settings.push_back({tls.skip_verification, "Skip TLS verification", Boolean, Rare,
                      "Do not verify the server's certificate.", "false"});
  return settings;
}

std::string deduplication_key(const RunContext& context) {
  const std::string target = context.target_number != 0 ? std::to_string(context.target_number)
                                                        : net::encode_segment(context.node_name);
  std::string key =
      net::encode_segment(context.job_name) + "/" + std::to_string(context.group) + "/" + target;
  if (key.size() <= kShortTextBytes) return key;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), digest.data());
  return encode_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::string message_body(const RunContext& context, std::string_view configured) {
  if (context.inputs != nullptr && context.inputs->payload) return *context.inputs->payload;
  return std::string(configured);
}

bool read_flag(const Config& config, std::string_view key, bool when_empty) {
  const std::string_view text = find_value(config, key);
  return text.empty() ? when_empty : go::parse_bool(text).value_or(false);
}

Result<std::optional<std::int64_t>> read_number(const Config& config, std::string_view key,
                                                std::int64_t highest) {
  const std::string_view text = find_value(config, key);
  if (text.empty()) return std::nullopt;
  const auto number = go::parse_int(text);
  if (number && *number >= 0 && *number <= highest) return *number;
  return invalid(std::string(key) + ": use a whole number from 0 to " + std::to_string(highest));
}

Result<std::vector<std::string>> read_servers(const Config& config, std::string_view key) {
  std::vector<std::string> servers = split_trimmed(find_value(config, key), ',');
  if (servers.empty()) return invalid(std::string(key) + " is empty");
  if (servers.size() <= kBrokerServerLimit) return servers;
  return invalid(std::string(key) + ": list at most " + std::to_string(kBrokerServerLimit) +
                 " servers");
}

Result<void> check_pair(const Config& config, std::string_view first, std::string_view second) {
  if (find_value(config, first).empty() == find_value(config, second).empty()) return {};
  return invalid(fmt::format("set both {} and {}, or neither", first, second));
}

Result<std::vector<BrokerField>> read_fields(const RunContext& context, const std::string& key,
                                             std::vector<std::string>* hidden) {
  std::vector<BrokerField> fields;
  const std::string_view text = find_value(context.config, key);
  if (text.empty()) return fields;
  const auto wrong_shape = [&key] {
    return invalid(fmt::format(
        "{}: use a JSON object of at most {} strings, numbers or booleans, whose names have 1 to "
        "{} bytes",
        key, kBrokerFieldLimit, kShortTextBytes));
  };
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(text, error);
  if (error || !parsed.is_object() || parsed.get_object().size() > kBrokerFieldLimit)
    return wrong_shape();
  for (const auto& entry : parsed.get_object()) {
    auto field = to_broker_field(entry.key(), entry.value());
    if (!field || field->name.empty() || field->name.size() > kShortTextBytes) return wrong_shape();
    if (context.secrets.config.contains(key) &&
        field->text.size() >= process::kShortestMaskedLineBytes) {
      hidden->push_back(field->text);
    }
    fields.push_back(std::move(*field));
  }
  return fields;
}

std::string join_settings(const Config& config, std::initializer_list<std::string_view> keys) {
  std::string joined;
  for (const std::string_view key : keys) joined.append(find_value(config, key)).push_back('\0');
  return joined;
}

}  // namespace dkron::executor
