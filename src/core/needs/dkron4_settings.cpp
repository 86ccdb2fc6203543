#include "core/needs/dkron4_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <map>

#include "domain/model/unicode.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/http/http_config.h"
#include "extensions/executor/run_environment.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"

namespace dkron::needs {
namespace {

using enum Strength;
using executor::Config;

// Dkron 4 fills the pipe before it starts the process, and waits forever if the pipe is too small.
constexpr std::size_t kDkron4PayloadLimitBytes = std::size_t{64} * 1024;

struct Translation {
  const Config& config;
  Config* rewritten = nullptr;  // Null if only the needs are wanted.
  Needs needs{};

  std::string_view get(std::string_view key) const { return executor::find_value(config, key); }
  bool is_on(std::string_view key) const { return go::parse_bool(get(key)).value_or(false); }
  void set(const std::string& key, std::string_view value) const {
    if (rewritten == nullptr) return;
    rewritten->erase(key);
    if (!value.empty()) rewritten->emplace(key, value);
  }
  void need(std::string what, Strength strength = Required) {
    needs.push_back({std::move(what), strength});
  }
};

void translate_env(Translation& t) {
  if (!t.get("env").starts_with('{') && !t.get("env").starts_with('[')) return;
  const auto entries = executor::parse_env(t.get("env"));
  if (!entries) return;
  if (std::ranges::any_of(*entries, [](const auto& one) { return one.find(',') != one.npos; }))
    return t.need("a comma in a value of env");
  t.set("env", joined(*entries, ","));
}

void translate_shell(Translation& t) {
  translate_env(t);
  if (t.get("payload").size() > kDkron4PayloadLimitBytes &&
      decode_base64(t.get("payload")).value_or("").size() > kDkron4PayloadLimitBytes)
    t.need("a payload of more than 64 KiB");
  if (t.rewritten == nullptr) return;
  // There, a timeout of 0 expires at once, and mem_limit can kill only a job that has a timeout.
  if (t.get("timeout").empty() || parse_duration(t.get("timeout")) == Duration(0))
    t.set("timeout", t.get("mem_limit").empty() ? "" : "876000h");
}

// Dkron 4 keeps only the last header of a name, cuts a value at its first colon, cannot set Host,
// and crashes on a line without a colon.
void translate_headers(Translation& t) {
  const std::string_view text = go::trim_space(t.get("headers"));
  if (text.empty() && t.get("username").empty()) return;
  const auto lines = executor::parse_header_lines(text);
  std::map<std::string, std::string> by_name;
  bool has_colon = false;
  for (const std::string& line : lines.value_or(std::vector<std::string>())) {
    const std::size_t colon = line.find(':');
    if (colon == line.npos) continue;
    const std::string_view name = go::trim_space(std::string_view(line).substr(0, colon));
    const std::string_view value = go::trim_space(std::string_view(line).substr(colon + 1));
    has_colon |= value.find(':') != value.npos;
    const auto [header, is_new] = by_name.try_emplace(ascii_lower(name), name);
    header->second.append(is_new ? ": " : header->first == "cookie" ? "; " : ", ").append(value);
  }
  const Strength strength = text.starts_with('{') ? Required : Preferred;
  if (has_colon) t.need("a colon in the value of a header", strength);
  if (by_name.contains("host")) t.need("the Host header", strength);
  if (t.rewritten == nullptr) return;
  if (!t.get("username").empty()) {
    const std::string pair = fmt::format("{}:{}", t.get("username"), t.get("password"));
    by_name.try_emplace("authorization", "Authorization: Basic " + encode_base64(pair));
    t.set("debug", "");  // It would show the password in the output.
  }
  boost::json::array list;
  for (const auto& [name, line] : by_name) list.emplace_back(line);
  if (lines || !list.empty()) t.set("headers", boost::json::serialize(list));
}

void translate_http(Translation& t) {
  translate_headers(t);
  if (const auto body = decode_base64(t.get("bodyBase64")); body && !body->empty())
    model::is_valid_utf8(*body) ? t.set("body", *body) : t.need("a binary bodyBase64");
  if (t.rewritten == nullptr) return;
  if (const auto codes = executor::CodeSet::parse(t.get("expectCode"), true)) {
    const std::string list =
        joined(codes->members(100, 999), ",", [](auto code) { return std::to_string(code); });
    if (!list.empty()) t.set("expectCode", list);
  }
  // Slashes around the expression are optional here, and literal there. Wherever the expression
  // matches with them, it also does without them, unless one is repeated or escaped.
  const std::string_view body = t.get("expectBody");
  if (body.size() > 2 && body.starts_with('/') && body.ends_with('/') && !body.ends_with("\\/") &&
      std::string_view("*+?{").find(body[1]) == body.npos)
    t.set("expectBody", body.substr(1, body.size() - 2));
}

void translate_grpc(Translation& t) {
  constexpr std::string_view kPlain = "grpc://";
  const std::string_view url = go::trim_space(t.get("url"));
  const std::string scheme = ascii_lower(url.substr(0, kPlain.size() + 1));
  if (scheme == "grpcs://") t.need("gRPC over TLS");
  if (scheme.starts_with(kPlain)) t.set("url", url.substr(kPlain.size()));
  if (executor::split_codes(t.get("expectCode")).size() > 1) t.need("several codes in expectCode");
}

void translate_kafka(Translation& t) {
  for (const char* key : {"tlsEnable", "tlsInsecureSkipVerify"}) {
    if (t.is_on(key)) t.set(key, "true");
  }
  if (t.get("saslMechanism") == "plain" && !t.get("saslUsername").empty())
    t.need("the SASL mechanism plain");
}

void translate_rabbitmq(Translation& t) {
  const bool declares =
      t.config.contains("queue.create") && go::parse_bool(t.get("queue.create")).value_or(true);
  if (!declares) t.set("queue.create", "");
  if (const auto key = t.get("routing_key"); !key.empty() && key != t.get("queue.name"))
    declares ? t.need("routing_key with queue.create") : t.set("queue.name", key);
  if (declares && !t.get("queue.arguments").empty()) t.need("queue.arguments");
  if (t.get("exchange") == "amq.default") t.set("exchange", "");
  const std::string body = "message.base64Body";
  t.set(body, t.get(t.config.contains(body) ? body : "message.base64"));
}

// An agent does not report its plugins, so it may be Dkron Pro or have a plugin of that name.
void translate_container(Translation& t) {
  t.need("this executor without a plugin", Preferred);
  translate_env(t);
}

void translate_docker(Translation& t) {
  translate_container(t);
  if (boost::system::error_code error; boost::json::parse(t.get("command"), error).is_array())
    t.need("command as a JSON list");
}

// The lists are separated by blanks. NAME=VALUE is no need while the setting has that value.
struct ExecutorRule {
  std::string_view executor;
  void (*translate)(Translation&);
  std::string_view handled;  // By Dkron 4, by a translation, or in needs.cpp.
  std::string_view required{};
  std::string_view preferred{};
};

constexpr auto kExecutorRules = std::to_array<ExecutorRule>({
    {"shell", translate_shell,
     "command shell pipefail strict env cwd su payload timeout mem_limit success_codes", "",
     "kill_grace output=merged kill_children=false"},
    {"http", translate_http,
     "method url expectCode expectBody headers body bodyBase64 username password signingSecret "
     "runHeaders timeout tlsRootCAsFile tlsCertificateFile tlsCertificateKeyFile tlsNoVerifyPeer "
     "debug"},
    {"grpc", translate_grpc, "url body headers expectCode timeout debug",
     "expectBody tlsEnable=false tlsRootCAsFile tlsCertificateFile tlsCertificateKeyFile "
     "tlsNoVerifyPeer=false",
     "protoset"},
    {"kafka", translate_kafka,
     "brokerAddress topic key message saslUsername saslPassword saslMechanism tlsEnable "
     "tlsInsecureSkipVerify debug",
     "headers partition tlsCAFile tlsCertFile tlsKeyFile",
     "nullKey=false compression=none idempotent=false timeout"},
    {"nats", [](Translation&) {}, "url subject message userName password debug",
     "request=false headers token credsFile nkey nkeyFile tlsCAFile tlsCertFile tlsKeyFile "
     "tlsInsecureSkipVerify=false",
     "jetstream=false timeout"},
    {"rabbitmq", translate_rabbitmq,
     "url queue.name exchange routing_key queue.create queue.durable queue.auto_delete "
     "queue.exclusive queue.arguments message.body message.base64Body message.base64 "
     "message.content_type message.delivery_mode message.messageId debug",
     "message.correlation_id message.headers message.priority=0 message.expiration tls.server_name "
     "tls.ca_file tls.cert_file tls.key_file tls.insecure_skip_verify=false",
     "confirm=false mandatory=false timeout"},
    {"gcppubsub", [](Translation&) {}, "project topic data attributes debug",
     "orderingKey credentialsFile endpoint", "timeout=15s"},
    {"docker", translate_docker, "image command volumes env",
     "entrypoint network user workdir privileged=false success_codes=0",
     "pull=missing registryAuth mem_limit cpus labels name kill_grace timeout"},
    {"ecs", translate_container,
     "taskdefName taskdefBody cluster region service overrides fargate subnet securityGroup "
     "logGroup maxAttempts enableExecuteCommand propagateTags env",
     "roleArn success_codes=0", "assignPublicIp=no timeout"},
    // No edition of Dkron 4 has it, so what such a plugin reads is unknown.
    {"kubernetes", [](Translation& t) { t.need("this executor without a plugin", Preferred); },
     "image command args namespace cpu memory serviceAccount template context start_timeout "
     "kill_grace env timeout success_codes"},
});

const ExecutorRule* find_rule(std::string_view executor) {
  const auto* const rule = std::ranges::find(kExecutorRules, executor, &ExecutorRule::executor);
  return rule == kExecutorRules.end() ? nullptr : rule;
}

void add_listed_needs(std::string_view list, Strength strength, Translation& t) {
  const auto may_be_listed = [list](const auto& one) { return list.find(one.first) != list.npos; };
  if (list.empty() || std::ranges::none_of(t.config, may_be_listed)) return;
  for (const std::string_view item : go::fields(list)) {
    const std::string_view name = item.substr(0, item.find('='));
    const std::string_view neutral = item.substr(std::min(name.size() + 1, item.size()));
    if (t.get(name).empty() || t.get(name) == neutral) continue;
    if (neutral != "false" || t.is_on(name)) t.need(std::string(name), strength);
  }
}

// The fence and the run ID are left out. They promise that an attempt starts only once, and is
// stopped when it is replaced, which a Dkron 4 agent cannot keep.
void add_run_variables(const state::AttemptOpened& attempt, std::string* env) {
  const auto add = [env](std::string_view name, const std::string& value) {
    if (value.find(',') == value.npos)
      *env += fmt::format("{}DKRON_{}={}", env->empty() ? "" : ",", name, value);
  };
  add("JOB_NAME", attempt.job->name);
  add("NODE_NAME", attempt.node);
  add("EXECUTION_GROUP", std::to_string(attempt.group));
  add("ATTEMPT", std::to_string(attempt.attempt));
  if (!attempt.given_time().is_zero()) add("SCHEDULED_AT", format_rfc3339(attempt.given_time()));
  if (attempt.pipeline != nullptr && !attempt.pipeline->scheduled_at.is_zero())
    add("PIPELINE_SCHEDULED_AT", format_rfc3339(attempt.pipeline->scheduled_at));
}

}  // namespace

Needs find_untranslatable(std::string_view executor, const Config& config) {
  const ExecutorRule* rule = find_rule(executor);
  if (rule == nullptr) return {};
  Translation translation{config};
  rule->translate(translation);
  add_listed_needs(rule->required, Required, translation);
  add_listed_needs(rule->preferred, Preferred, translation);
  return std::move(translation.needs);
}

void translate_for_dkron4(const state::AttemptOpened& attempt, model::Job* job) {
  const ExecutorRule* rule = find_rule(job->executor);
  if (rule == nullptr || !job->executor_config) return;
  const Config original = *job->executor_config;
  Translation translation{original, &*job->executor_config};
  rule->translate(translation);
  if (job->executor == "shell") add_run_variables(attempt, &(*job->executor_config)["env"]);
}

bool has_dkron4_rule(std::string_view executor, std::string_view setting) {
  const ExecutorRule* rule = find_rule(executor);
  if (rule == nullptr) return false;
  const std::string all = fmt::format("{} {} {}", rule->handled, rule->required, rule->preferred);
  return std::ranges::any_of(go::fields(all), [setting](std::string_view item) {
    return item.substr(0, item.find('=')) == setting;
  });
}

}  // namespace dkron::needs
