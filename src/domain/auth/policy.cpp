#include "domain/auth/policy.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/codec/json.h"

namespace dkron::auth {
namespace {

using codec::JsonValue;
using codec::ValueKind;

bool is_job_path(std::string_view path) {
  return path.starts_with("/v1/jobs") || path.starts_with("/v1/busy") || path == "/v1/restore" ||
         path == "/v1/backup" || path == "/v1/events" || path == "/v1/stats" ||
         path == "/v1/waiting" || path == "/v1/runs" || path == "/v1/missed" ||
         path.starts_with("/v1/bulk/jobs") || path == "/v1/notifications" ||
         path == "/v1/deadlines";
}

class PolicyReader {
 public:
  PolicyReader(std::string_view text, Omitted omitted) : text_(text), omitted_(omitted) {}

  Result<Policy> read(const JsonValue& root) {
    policy_.text = text_;
    DK_TRY(each_field(root, "a policy", [this](const JsonValue& key, const JsonValue& value) {
      if (key.text() == "path") return each_rule(value, &PolicyReader::read_path_rule);
      if (key.text() != "job") return unknown_field(key, R"("path" and "job")");
      policy_.jobs.emplace();
      return each_rule(value, &PolicyReader::read_job_rule);
    }));
    for (const PathRule& rule : policy_.paths) {
      if (!policy_.jobs || !is_job_path(rule.path.text())) continue;
      policy_.warnings.push_back("the rule for " + rule.path.text() +
                                 " has no effect, because the policy's job rules replace it");
    }
    return std::move(policy_);
  }

 private:
  Result<void> error_at(const JsonValue& value, const std::string& message) const {
    return invalid(position_in(text_, value.offset_in(text_)).to_string() + ": " + message);
  }

  Result<void> unknown_field(const JsonValue& key, const std::string& known) const {
    return error_at(key, "unknown field " + go::quote(key.text()) + "; expected " + known);
  }

  template <class Visit>
  Result<void> each_field(const JsonValue& object, const std::string& what, Visit visit) const {
    if (!object.is(ValueKind::Map)) return error_at(object, what + " must be a JSON object");
    std::set<std::string> seen;
    for (const auto [key, value] : object) {
      if (!seen.insert(key.text()).second)
        return error_at(key, go::quote(key.text()) + " appears twice");
      DK_TRY(visit(key, value));
    }
    return {};
  }

  using ReadRule = Result<void> (PolicyReader::*)(const JsonValue&, Glob, const JsonValue&);
  Result<void> each_rule(const JsonValue& section, ReadRule read_rule) {
    return each_field(section, "a section", [&](const JsonValue& key, const JsonValue& rule) {
      return read_glob(key).and_then(
          [&](Glob glob) { return (this->*read_rule)(key, std::move(glob), rule); });
    });
  }

  Result<Glob> read_glob(const JsonValue& value) const {
    if (!value.is(ValueKind::String)) return fail(error_at(value, "expected a string").error());
    auto glob = Glob::parse(value.text());
    if (glob) return glob;
    return fail(error_at(value, "invalid pattern: " + glob.error().message).error());
  }

  // A list of patterns, or a single one.
  Result<void> read_globs(const JsonValue& value, std::vector<Glob>* globs) const {
    const auto add = [globs](Glob glob) { globs->push_back(std::move(glob)); };
    if (!value.is(ValueKind::List)) return read_glob(value).transform(add);
    for (const codec::JsonEntry entry : value) {
      DK_TRY(read_glob(entry.value).transform(add));
    }
    return {};
  }

  Result<void> read_capabilities(const JsonValue& list, std::span<const std::string_view> names,
                                 unsigned* bits) const {
    if (!list.is(ValueKind::List)) return error_at(list, "capabilities must be a list");
    for (const codec::JsonEntry entry : list) {
      const auto found = std::ranges::find(names, entry.value.text());
      if (found != names.end()) {
        *bits |= bit(found - names.begin());
        continue;
      }
      const std::string known = joined(names);
      return error_at(entry.value, "unknown capability " + go::quote(entry.value.text()) +
                                       "; this kind of rule has " + known);
    }
    return {};
  }

  Result<void> read_path_rule(const JsonValue& pattern, Glob glob, const JsonValue& value) {
    if (glob.text().find_first_of("/*{") != 0)
      return error_at(pattern, "a path must start with a slash, as in /v1/jobs");
    PathRule& rule = policy_.paths.emplace_back(PathRule{std::move(glob)});
    return each_field(value, "a rule", [&](const JsonValue& key, const JsonValue& list) {
      if (key.text() != "capabilities") return unknown_field(key, R"("capabilities")");
      return read_capabilities(list, kVerbNames, &rule.verbs);
    });
  }

  Result<void> read_job_rule(const JsonValue& pattern, Glob glob, const JsonValue& value) {
    JobRule& rule = policy_.jobs->emplace_back(JobRule{std::move(glob)});
    if (rule.name.text().find_first_of("/ ABCDEFGHIJKLMNOPQRSTUVWXYZ") != std::string::npos)
      return error_at(pattern, "job names contain no slashes, spaces or capital letters");
    auto read = each_field(value, "a rule", [&](const JsonValue& key, const JsonValue& field) {
      return read_job_field(key, field, &rule);
    });
    if ((rule.capabilities & bit(Capability::Run)) != 0)
      rule.capabilities |= bit(Capability::Trigger);
    if (rule.has_limits() && (rule.capabilities & bit(Capability::Write)) == 0) {
      policy_.warnings.push_back("the limits of the rule for " + rule.name.text() +
                                 " have no effect, because they apply only to \"write\"");
    }
    if (omitted_ == Omitted::Safe && (rule.capabilities & bit(Capability::Write)) != 0) {
      if (!rule.secrets) rule.secrets.emplace();
      if (!rule.processors) rule.processors.emplace().push_back(Glob::parse("log").value());
    }
    for (JobRule::Allowed* allowed : {&rule.secrets, &rule.processors}) {
      if (*allowed && std::ranges::contains(**allowed, std::string("**"), &Glob::text))
        allowed->reset();
    }
    return read;
  }

  Result<void> read_job_field(const JsonValue& key, const JsonValue& value, JobRule* rule) const {
    const std::string name = key.text();
    if (name == "capabilities")
      return read_capabilities(value, kCapabilityNames, &rule->capabilities);
    if (name == "executors") return read_globs(value, &rule->executors.emplace());
    if (name == "processors") return read_globs(value, &rule->processors.emplace());
    if (name == "secrets") return read_globs(value, &rule->secrets.emplace());
    if (name == "pools") return read_globs(value, &rule->pools.emplace());
    if (name == "users") return read_globs(value, &rule->users.emplace());
    if (name == "recipients") {
      DK_TRY(read_globs(value, &rule->recipients.emplace()));
      for (Glob& glob : *rule->recipients) glob = Glob::parse(ascii_lower(glob.text())).value();
      return {};
    }
    if (name == "concurrency_keys") return read_globs(value, &rule->concurrency_keys);
    if (name != "tags") {
      return unknown_field(key,
                           "capabilities, executors, processors, tags, secrets, users, recipients, "
                           "pools or concurrency_keys");
    }
    return each_field(value, "tags", [&](const JsonValue& tag, const JsonValue& values) {
      return read_globs(values, &rule->tags[tag.text()]);
    });
  }

  const std::string_view text_;
  const Omitted omitted_;
  Policy policy_;
};

}  // namespace

Result<Policy> parse_policy(std::string_view json) {
  if (json.size() > kPolicyLimitBytes)
    return fail(ErrorCode::TooLarge, "a policy must be at most 64 KiB");
  return parse_stored_policy(json, Omitted::Safe);
}

Result<Policy> parse_stored_policy(std::string_view json, Omitted omitted) {
  constexpr std::size_t kDepthLimit = 8;
  // Explicit limits are less than twice as long as the shortest rule that needs them.
  if (json.size() > (omitted == Omitted::Safe ? 3 : 1) * kPolicyLimitBytes)
    return fail(ErrorCode::TooLarge, "the policy is too large");
  if (const auto position = find_invalid_utf8(json))
    return invalid(position->to_string() + ": the policy is not valid UTF-8");
  std::size_t offset = 0;
  DK_ASSIGN(const auto root, codec::read_json_value(json, &offset, kDepthLimit));
  if (!root) return invalid("the policy is empty");
  if (offset < json.size())
    return invalid(position_in(json, offset).to_string() + ": unexpected text after the policy");
  return PolicyReader(json, omitted).read(*root);
}

Result<void> check_policy_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  if (!name.empty() && name.size() <= kPolicyNameLimitBytes && name.front() != '.' &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return invalid(
      "a policy name must have 1 to 128 letters, digits, hyphens, underscores and periods, and "
      "must not start with a period");
}

}  // namespace dkron::auth
