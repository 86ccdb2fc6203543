#include "domain/auth/authorize.h"

#include <algorithm>

#include "domain/auth/decision_cache.h"
#include "domain/auth/definition_limits.h"
#include "lib/base/text/go_text.h"

namespace dkron::auth {
namespace {

constexpr std::string_view kPoolPath = "/v1/pools/";

bool has_path(const Policy& policy, std::string_view path, unsigned verbs) {
  const Glob::Text text(path);
  return std::ranges::any_of(policy.paths, [&](const PathRule& rule) {
    return (rule.verbs & verbs) != 0 && rule.path.matches(text);
  });
}

// For a policy without job rules.
bool paths_reach_all_jobs(const Policy& policy, Capability capability) {
  if (capability == Capability::Read)
    return has_path(policy, "/v1/jobs", bit(Verb::Read) | bit(Verb::List));
  return capability == Capability::Write &&
         (has_path(policy, "/v1/jobs", bit(Verb::Create) | bit(Verb::Update)) ||
          has_path(policy, "/v1/restore", bit(Verb::Create)));
}

bool paths_reach_job(const Policy& policy, Capability capability, std::string_view job) {
  if (paths_reach_all_jobs(policy, capability)) return true;
  const std::string path = "/v1/jobs/" + std::string(job);
  switch (capability) {
    case Capability::Read: return has_path(policy, path, bit(Verb::Read));
    case Capability::Logs:
      return has_path(policy, path + "/executions", bit(Verb::Read) | bit(Verb::List));
    case Capability::Run:
    case Capability::Trigger:
      return has_path(policy, path + "/run", bit(Verb::Create)) ||
             has_path(policy, path, bit(Verb::Create));
    case Capability::Cancel: return has_path(policy, path + "/cancel", bit(Verb::Create));
    case Capability::Toggle: return has_path(policy, path + "/toggle", bit(Verb::Create));
    case Capability::Write: return has_path(policy, path, bit(Verb::Update));
  }
  return false;
}

template <class Test>
bool any_job_rule(const Principal& principal, Capability capability, Test test) {
  return std::ranges::any_of(principal.policies, [&](const PolicyPtr& policy) {
    return policy->jobs && std::ranges::any_of(*policy->jobs, [&](const JobRule& rule) {
             return (rule.capabilities & bit(capability)) != 0 && test(rule);
           });
  });
}

template <class Test>
bool any_path_policy(const Principal& principal, Test test) {
  return std::ranges::any_of(
      principal.policies, [&](const PolicyPtr& policy) { return !policy->jobs && test(*policy); });
}

bool matches_every_name(const JobRule& rule) {
  return rule.name.matches_every_name();
}

std::string quoted_capability(Capability capability) {
  return go::quote(kCapabilityNames.at(static_cast<std::size_t>(capability)));
}

std::string quoted_first_verb(unsigned verbs) {
  for (std::size_t i = 0; i < kVerbNames.size(); ++i) {
    if ((verbs & bit(i)) != 0) return go::quote(kVerbNames.at(i));
  }
  return "required";
}

Result<Grant> authorize_jobs(const PrincipalPtr& principal, const Action& action) {
  const Capability capability = action.rule.capability;
  if (any_path_policy(*principal, [&](auto& p) { return has_path(p, action.path, action.verbs); }))
    return Grant(principal, capability);
  const Rule::Kind kind = action.rule.kind;
  const Glob::Text job(action.job);
  const bool is_allowed = any_job_rule(*principal, capability, [&](const JobRule& rule) {
    if (kind == Rule::Kind::Job) return rule.name.matches(job);
    return kind == Rule::Kind::SomeJobs || matches_every_name(rule);
  });
  if (is_allowed) return Grant(principal);
  if (std::ranges::none_of(principal->policies, [](auto& p) { return p->jobs.has_value(); })) {
    return deny(*principal,
                "lacks the " + quoted_first_verb(action.verbs) + " capability on " + action.path);
  }
  if (kind == Rule::Kind::Job) return deny(*principal, capability, action.job);
  return deny(*principal, "needs the " + quoted_capability(capability) + " capability on " +
                              (kind == Rule::Kind::AllJobs ? "all jobs" : "at least one job"));
}

// The handler of the list leaves out the pools that the caller may not read.
bool reads_own_pool(const Principal& principal, const Action& action) {
  if ((action.verbs & bit(Verb::Read)) == 0) return false;
  const bool is_list = action.path == "/v1/pools";
  if (!is_list && !action.path.starts_with(kPoolPath)) return false;
  return any_job_rule(principal, Capability::Write, [&](const JobRule& rule) {
    return rule.pools &&
           (is_list || matches_any(*rule.pools, action.path.substr(kPoolPath.size())));
  });
}

// A broad path rule must not let a team raise its own quota.
bool would_change_quota(const PrincipalPtr& principal, const Action& action) {
  return action.path.starts_with(kPoolPath) && (action.verbs & bit(Verb::Read)) == 0 &&
         any_job_rule(*principal, Capability::Write,
                      [](auto& rule) { return rule.pools.has_value(); }) &&
         Grant(principal).is_team();
}

}  // namespace

std::string as_one_segment(std::string parameter) {
  const auto slashes = static_cast<std::size_t>(std::ranges::count(parameter, '/'));
  if (slashes == 0) return parameter;
  std::string segment(parameter.size() + 2 * slashes, '\0');
  auto out = segment.begin();
  for (const char byte : parameter) {
    if (byte == '/') {
      out = std::copy_n("%2F", 3, out);
    } else {
      *out++ = byte;
    }
  }
  return segment;
}

Result<Grant> authorize(const PrincipalPtr& principal, const Action& action) {
  if (principal->is_admin || action.rule.kind == Rule::Kind::Open) return Grant(principal);
  if (principal->kind == Principal::Kind::Anonymous)
    return fail(ErrorCode::Unauthenticated, "authentication required");
  switch (action.rule.kind) {
    case Rule::Kind::Authenticated: return Grant(principal);
    case Rule::Kind::Job:
    case Rule::Kind::SomeJobs:
    case Rule::Kind::AllJobs: return authorize_jobs(principal, action);
    case Rule::Kind::Path:
      if (reads_own_pool(*principal, action)) return Grant(principal);
      if (would_change_quota(principal, action))
        return deny(*principal,
                    "may not change pools, because a policy limits the pools of its jobs");
      for (const PolicyPtr& policy : principal->policies) {
        if (has_path(*policy, action.path, action.verbs)) return Grant(principal);
      }
      return deny(*principal,
                  "lacks the " + quoted_first_verb(action.verbs) + " capability on " + action.path);
    default: return deny(*principal, "is not an administrator; use a management token");
  }
}

// An apply rule asks about Write and Logs (state/access/teams.h). Changing what a stored policy
// grants of those two therefore needs a new cluster version.
bool may(const Principal& principal, Capability capability, std::string_view job) {
  if (principal.is_admin) return true;
  const auto decide = [&] {
    const Glob::Text name(job);
    return any_job_rule(principal, capability,
                        [&name](auto& rule) { return rule.name.matches(name); }) ||
           any_path_policy(principal, [&](auto& p) { return paths_reach_job(p, capability, job); });
  };
  if (principal.decisions == nullptr) return decide();
  return principal.decisions->find_or_decide(
      std::string(1, static_cast<char>(capability)).append(job), decide);
}

unsigned capabilities_on(const Principal& principal, std::string_view job) {
  if (principal.is_admin) return bit(kCapabilityNames.size()) - 1;
  const Glob::Text name(job);
  unsigned found = 0;
  for (const PolicyPtr& policy : principal.policies) {
    if (policy->jobs) {
      for (const JobRule& rule : *policy->jobs) {
        if ((rule.capabilities & ~found) != 0 && rule.name.matches(name))
          found |= rule.capabilities;
      }
      continue;
    }
    for (std::size_t i = 0; i < kCapabilityNames.size(); ++i) {
      if ((found & bit(i)) == 0 && paths_reach_job(*policy, static_cast<Capability>(i), job))
        found |= bit(i);
    }
  }
  return found;
}

bool Grant::allows(Capability capability, std::string_view job) const {
  return by_path_ == capability || may(*principal_, capability, job);
}

bool Grant::allows_all(Capability capability) const {
  return principal_->is_admin || by_path_ == capability ||
         any_job_rule(*principal_, capability, matches_every_name) ||
         any_path_policy(*principal_, [&](auto& p) { return paths_reach_all_jobs(p, capability); });
}

std::vector<const Glob*> Grant::patterns(Capability capability) const {
  std::vector<const Glob*> found;
  any_job_rule(*principal_, capability, [&found](const JobRule& rule) {
    found.push_back(&rule.name);
    return false;
  });
  return found;
}

// One rule must allow all of the definition. The limits of different rules do not add up.
Result<void> Grant::check_definition(const model::Job& job) const {
  const auto by_paths = [&job](auto& p) { return paths_reach_job(p, Capability::Write, job.name); };
  for (const std::string& name : job.notify) {
    if (is_team() && !authorize(principal_, {kByPath, bit(Verb::Read), "/v1/destinations/" + name}))
      return deny(*principal_, "may not notify the destination " + go::quote(name));
  }
  if (principal_->is_admin || any_path_policy(*principal_, by_paths)) return {};
  std::string violation;
  const Glob::Text name(job.name);
  const bool is_allowed = any_job_rule(*principal_, Capability::Write, [&](const JobRule& rule) {
    if (!rule.name.matches(name)) return false;
    violation = find_violation(rule, job);
    return violation.empty();
  });
  if (is_allowed) return {};
  if (violation.empty()) return deny(*principal_, Capability::Write, job.name);
  return deny(*principal_, violation + " in job " + go::quote(job.name));
}

Result<void> Grant::check_receiver(const std::optional<std::string>& recipients) const {
  if (!is_team()) return {};
  std::string violation;
  const bool is_allowed = any_job_rule(*principal_, Capability::Write, [&](const JobRule& rule) {
    violation = find_receiver_violation(rule, recipients);
    return violation.empty();
  });
  if (is_allowed || violation.empty()) return {};
  return deny(*principal_, violation);
}

bool Grant::is_team() const {
  const auto is_unlimited = [](auto& rule) {
    return matches_every_name(rule) && !rule.has_limits();
  };
  const auto by_paths = [](auto& p) { return paths_reach_all_jobs(p, Capability::Write); };
  return !principal_->is_admin && !any_job_rule(*principal_, Capability::Write, is_unlimited) &&
         !any_path_policy(*principal_, by_paths);
}

bool Grant::lists_concurrency_key(std::string_view key) const {
  return Grant(principal_).allows_all(Capability::Write) ||
         any_job_rule(*principal_, Capability::Write,
                      [key](auto& rule) { return matches_any(rule.concurrency_keys, key); });
}

std::unexpected<Error> deny(const Principal& principal, const std::string& reason) {
  return fail(ErrorCode::Forbidden, "permission denied: " + principal.describe() + " " + reason);
}

std::unexpected<Error> deny(const Principal& principal, Capability capability,
                            std::string_view job) {
  const bool has_two = capability == Capability::Trigger;
  return deny(principal, "lacks the " + quoted_capability(has_two ? Capability::Run : capability) +
                             " capability on job " + go::quote(job) +
                             (has_two ? ", and the narrower \"trigger\"" : ""));
}

// A name is checked in at most 10 ns for each byte of the policies.
std::size_t Principal::names_per_turn() const {
  constexpr std::size_t kBytesPerTurn = std::size_t{2} * 1024 * 1024;
  std::size_t size_bytes = 1;
  for (const PolicyPtr& policy : policies) size_bytes += is_admin ? 0 : policy->text.size();
  return std::max<std::size_t>(kBytesPerTurn / size_bytes, 1);
}

std::string Principal::describe() const {
  switch (kind) {
    case Kind::Anonymous: break;
    case Kind::Password:
    case Kind::Session: return "user " + name;
    case Kind::Token: return "token " + (name.empty() ? accessor : name);
    case Kind::Jwt: return "jwt " + name;
    case Kind::Certificate: return "certificate " + name;
  }
  return "anonymous";
}

const PrincipalPtr& unrestricted_principal() {
  static const auto kPrincipal = std::make_shared<const Principal>(Principal{.is_admin = true});
  return kPrincipal;
}

const PrincipalPtr& anonymous_principal() {
  static const auto kPrincipal = std::make_shared<const Principal>();
  return kPrincipal;
}

}  // namespace dkron::auth
