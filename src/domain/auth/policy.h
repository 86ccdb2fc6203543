// Policy: a named set of rules that grant access. Nothing is allowed unless a rule grants it.
//
// Path rules are those of Dkron Pro. Job rules grant capabilities by job name. If a policy has a
// `job` section, only that section decides about jobs, so that a broad path cannot undo it.
// Immutable values and pure functions, thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/glob.h"

namespace dkron::auth {

enum class Verb : std::uint8_t { Create, Read, Update, Delete, List };
inline constexpr std::array<std::string_view, 5> kVerbNames{"create", "read", "update", "delete",
                                                            "list"};

// Trigger allows a manual run. Run includes it, and adds backfills and replays.
enum class Capability : std::uint8_t { Read, Logs, Run, Cancel, Toggle, Write, Trigger };
inline constexpr std::array<std::string_view, 7> kCapabilityNames{
    "read", "logs", "run", "cancel", "toggle", "write", "trigger"};

// The bit of a Verb or a Capability in a set of them.
template <class Enum>
constexpr unsigned bit(Enum value) {
  return 1U << static_cast<unsigned>(value);
}

struct PathRule {
  Glob path;
  unsigned verbs = 0;
};

struct JobRule {
  Glob name;
  unsigned capabilities = 0;
  // These limit the definitions that `write` may save. Nullopt: no limit.
  using Allowed = std::optional<std::vector<Glob>>;
  Allowed executors{};
  Allowed processors{};
  Allowed secrets{};
  Allowed users{};       // For the setting `su`.
  Allowed recipients{};  // Email addresses, in lower case.
  Allowed pools{};       // The job must name one, unless the list is empty.
  std::map<std::string, std::vector<Glob>> tags{};  // The job must select nodes by each of them.
  std::vector<Glob> concurrency_keys{};             // In addition to keys that match `name`.

  bool has_limits() const {
    return executors || processors || secrets || users || recipients || pools || !tags.empty();
  }
};

struct Policy {
  std::string text;
  bool is_admin = false;  // Only the built-in policy "admin".
  std::vector<PathRule> paths{};
  std::optional<std::vector<JobRule>> jobs{};
  std::vector<std::string> warnings{};  // About rules that have no effect.
};
using PolicyPtr = std::shared_ptr<const Policy>;

inline constexpr std::size_t kPolicyLimitBytes = std::size_t{64} * 1024;
inline constexpr std::size_t kPolicyNameLimitBytes = 128;
inline constexpr std::string_view kAdminPolicy = "admin";

// What a rule with `write` allows if it has no `secrets` or no `processors`.
enum class Omitted : std::uint8_t {
  Safe,       // No secret, and only the processor `log`.
  Unlimited,  // As stored below cluster version 12.
};

Result<Policy> parse_policy(std::string_view json);
// One that cannot be read is an Error. It may exceed kPolicyLimitBytes; see explicit_limits.h.
Result<Policy> parse_stored_policy(std::string_view json, Omitted omitted);
Result<void> check_policy_name(std::string_view name);

// "admin", "default", "operator" and "readonly". A stored policy can replace any but "admin".
const std::map<std::string, PolicyPtr, std::less<>>& builtin_policies();

}  // namespace dkron::auth
