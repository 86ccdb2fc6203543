#include "domain/auth/explicit_limits.h"

#include <map>
#include <optional>
#include <vector>

#include "domain/auth/policy.h"
#include "lib/base/assert.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/codec/json.h"

namespace dkron::auth {
namespace {

// A job rule with `write`, as parts of the policy's text.
struct WriteRule {
  std::string pattern;
  std::size_t end = 0;  // The offset after its last value.
  std::optional<codec::JsonValue> secrets{};
  std::optional<codec::JsonValue> processors{};
};

std::optional<WriteRule> read_write_rule(std::string_view text, const codec::JsonEntry& entry) {
  WriteRule rule{entry.key.text()};
  bool may_write = false;
  for (const auto [key, value] : entry.value) {
    rule.end = value.offset_in(text) + value.raw().size();
    if (key.text() == "secrets") rule.secrets = value;
    if (key.text() == "processors") rule.processors = value;
    if (key.text() != "capabilities") continue;
    for (const codec::JsonEntry capability : value)
      may_write = may_write || capability.value.text() == "write";
  }
  return may_write ? std::optional(rule) : std::nullopt;
}

// In the order of the text, which must be a valid policy.
std::vector<WriteRule> list_write_rules(std::string_view text) {
  std::size_t offset = 0;
  const auto root = codec::read_json_value(text, &offset);
  DK_ASSERT(root && *root);
  std::vector<WriteRule> rules;
  for (const auto [key, section] : **root) {
    if (key.text() != "job") continue;
    for (const codec::JsonEntry entry : section) {
      if (auto rule = read_write_rule(text, entry)) rules.push_back(std::move(*rule));
    }
  }
  return rules;
}

// By the offset at which each is inserted.
using Insertions = std::map<std::size_t, std::string>;

std::string with_insertions(std::string_view text, const Insertions& insertions) {
  std::string result;
  std::size_t copied = 0;
  for (const auto& [offset, inserted] : insertions) {
    result.append(text.substr(copied, offset - copied)).append(inserted);
    copied = offset;
  }
  return result.append(text.substr(copied));
}

bool is_empty_list(const codec::JsonValue& value) {
  return value.is(codec::ValueKind::List) && value.begin() == value.end();
}

}  // namespace

std::string with_explicit_limits(std::string_view rules) {
  if (!parse_stored_policy(rules, Omitted::Unlimited)) return std::string(rules);
  Insertions insertions;
  for (const WriteRule& rule : list_write_rules(rules)) {
    if (!rule.secrets) insertions[rule.end] += R"(, "secrets": ["**"])";
    if (!rule.processors) insertions[rule.end] += R"(, "processors": ["**"])";
  }
  return with_insertions(rules, insertions);
}

Result<std::string> with_kept_limits(std::string_view wanted, std::string_view stored) {
  DK_TRY(parse_policy(wanted));
  if (!parse_stored_policy(stored, Omitted::Safe)) return std::string(wanted);
  std::map<std::string, WriteRule> earlier;
  for (const WriteRule& rule : list_write_rules(stored)) earlier.emplace(rule.pattern, rule);
  Insertions insertions;
  for (const WriteRule& rule : list_write_rules(wanted)) {
    const auto found = earlier.find(rule.pattern);
    if (found == earlier.end()) continue;
    const WriteRule& before = found->second;
    if (!rule.secrets && before.secrets && !is_empty_list(*before.secrets)) {
      return invalid("the rule for " + go::quote(rule.pattern) +
                     R"( has no "secrets", so it would lose those that it may use now. To keep )"
                     R"(them, add "secrets": )" +
                     std::string(before.secrets->raw()) +
                     R"( to the rule; to remove them, add "secrets": [])");
    }
    if (!rule.processors && before.processors)
      insertions[rule.end].append(R"(, "processors": )").append(before.processors->raw());
  }
  std::string kept = with_insertions(wanted, insertions);
  if (kept.size() <= kPolicyLimitBytes) return kept;
  return fail(ErrorCode::TooLarge,
              "with the processors that its rules keep, the policy would exceed 64 KiB; split it");
}

}  // namespace dkron::auth
