#include "domain/model/secrets.h"

#include <algorithm>

#include "domain/model/unicode.h"
#include "lib/base/text/go_text.h"
#include "lib/codec/json.h"

namespace dkron::model {
namespace {

constexpr std::size_t kSecretTargetLimitBytes = 128;

bool is_identifier_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

bool is_secret_name_part(std::string_view part) {
  return !part.empty() && part != "." && part != ".." && std::ranges::all_of(part, [](char c) {
    return is_identifier_character(c) || c == '-' || c == '.';
  });
}

bool is_secret_variable(std::string_view name) {
  return !name.empty() && name.size() <= kSecretTargetLimitBytes &&
         (name[0] < '0' || name[0] > '9') && std::ranges::all_of(name, is_identifier_character);
}

std::unexpected<Error> bad_reference(std::string_view field, std::string_view key,
                                     std::string_view why) {
  return invalid("secrets." + std::string(field) + ": " +
                 go::quote(key.substr(0, kSecretTargetLimitBytes)) + " " + std::string(why));
}

Result<void> read_secret_references(const codec::JsonValue& value, const std::string& field,
                                    StringMap* references) {
  if (value.is(codec::ValueKind::Null)) return {};
  if (!value.is(codec::ValueKind::Map))
    return invalid("Job.secrets." + field + " must be an object whose values are secret names");
  for (const auto& [key, entry] : value) {
    if (!entry.is(codec::ValueKind::String))
      return bad_reference(field, key.text(), "must have the name of a secret as its value");
    (*references)[to_valid_utf8(key.text())] = to_valid_utf8(entry.text());
  }
  return {};
}

Result<void> check_referenced_names(std::string_view field, const StringMap& references) {
  for (const auto& [key, name] : references) {
    if (const auto valid = check_secret_name(name); !valid)
      return bad_reference(field, key, "does not name a secret: " + valid.error().message);
  }
  return {};
}

}  // namespace

Result<void> check_secret_name(std::string_view name) {
  bool is_valid = name.size() <= kSecretNameLimitBytes;
  for (std::size_t from = 0; is_valid && from <= name.size();) {
    const std::size_t to = std::min(name.find('/', from), name.size());
    is_valid = is_secret_name_part(name.substr(from, to - from));
    from = to + 1;
  }
  if (is_valid) return {};
  return invalid(
      "a secret's name must have 1 to 128 letters, digits, \"_\", \"-\" or \".\", in parts "
      "separated by single slashes, such as db/password");
}

std::set<std::string> secret_names(const JobSecrets& secrets) {
  std::set<std::string> names;
  for (const StringMap* references : {&secrets.env, &secrets.config}) {
    for (const auto& [key, name] : *references) names.insert(name);
  }
  return names;
}

// An unknown field is an error, because the job would run without the secret.
Result<void> read_job_secrets(const codec::JsonValue& value, JobSecrets* secrets) {
  if (value.is(codec::ValueKind::Null)) return {};
  if (!value.is(codec::ValueKind::Map))
    return invalid(R"(Job.secrets must be an object such as {"env": {"TOKEN": "api/token"}})");
  for (const auto& [key, entry] : value) {
    const std::string field = key.text();
    if (field != "env" && field != "config") {
      return invalid("Job.secrets: unknown field " +
                     go::quote(field.substr(0, kSecretTargetLimitBytes)) +
                     "; the valid fields are env and config");
    }
    auto read =
        read_secret_references(entry, field, field == "env" ? &secrets->env : &secrets->config);
    if (!read) return read;
  }
  return {};
}

Result<void> validate_secrets(const Job& job) {
  const JobSecrets& secrets = job.secrets;
  if (secrets.env.size() + secrets.config.size() > kJobSecretsLimit)
    return invalid("secrets can have at most " + std::to_string(kJobSecretsLimit) + " entries");
  for (const auto& [variable, name] : secrets.env) {
    if (!is_secret_variable(variable)) {
      return bad_reference("env", variable,
                           "is not a variable name; use up to 128 letters, digits and "
                           "underscores, and do not start with a digit");
    }
    if (variable.starts_with("DKRON_") || variable == "ENV_JOB_NAME")
      return bad_reference("env", variable, "is reserved; use another name");
    if (job.inputs.contains(variable))
      return bad_reference("env", variable, "is also declared in inputs; remove one of them");
  }
  for (const auto& [key, name] : secrets.config) {
    if (key.empty() || key.size() > kSecretTargetLimitBytes)
      return bad_reference("config", key, "is not the name of an executor setting");
    // Forms send empty settings.
    const auto& config = job.executor_config;
    if (config && config->contains(key) && !config->at(key).empty())
      return bad_reference("config", key, "is also set in executor_config; remove one of them");
  }
  if (auto named = check_referenced_names("env", secrets.env); !named) return named;
  return check_referenced_names("config", secrets.config);
}

Result<void> check_inputs_against_secrets(const JobSecrets& secrets, const RunInputsPtr& inputs) {
  if (inputs == nullptr) return {};
  for (const auto& [variable, value] : inputs->env) {
    if (secrets.env.contains(variable))
      return invalid("env: " + variable + " comes from a secret, so a run cannot set it");
  }
  return {};
}

}  // namespace dkron::model
