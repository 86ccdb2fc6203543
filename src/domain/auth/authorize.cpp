#include "domain/auth/authorize.h"

#include <algorithm>

#include "domain/model/news.h"
#include "lib/base/text/go_text.h"

namespace dkron::auth {
namespace {

bool matches_any(const std::vector<Glob>& globs, std::string_view text) {
  return std::ranges::any_of(globs, [text](const Glob& glob) { return glob.matches(text); });
}

bool has_path(const Policy& policy, std::string_view path, unsigned verbs) {
  return std::ranges::any_of(policy.paths, [&](const PathRule& rule) {
    return (rule.verbs & verbs) != 0 && rule.path.matches(path);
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
  return std::ranges::any_of(rule.name.alternatives(), [](const Glob::Alternative& one) {
    return one.kind == Glob::Alternative::Kind::Prefix && one.prefix.empty();
  });
}

// Completes "token ci ..."; empty if the rule allows the definition.
std::string find_violation(const JobRule& rule, const model::Job& job) {
  if (rule.executors && !matches_any(*rule.executors, job.executor))
    return "may not use the executor " + go::quote(job.executor);
  for (const auto& [name, settings] : job.processors) {
    if (rule.processors && !matches_any(*rule.processors, name))
      return "may not use the processor " + go::quote(name);
  }
  // Like a processor, a job's own webhook makes the leader send its output somewhere.
  if (rule.processors && job.metadata && job.metadata->contains(model::kWebhookKey) &&
      !matches_any(*rule.processors, "webhook"))
    return "may not set notify_webhook";
  for (const model::StringMap* references : {&job.secrets.env, &job.secrets.config}) {
    for (const auto& [key, name] : *references) {
      if (rule.secrets && !matches_any(*rule.secrets, name))
        return "may not use the secret " + go::quote(name);
    }
  }
  for (const auto& [key, values] : rule.tags) {
    const bool has_tag = job.tags && job.tags->contains(key);
    const auto filter = model::parse_tag_filter(has_tag ? job.tags->at(key) : "");
    if (has_tag && filter && matches_any(values, filter->value)) continue;
    std::string allowed;
    for (const Glob& value : values) allowed += (allowed.empty() ? "" : " or ") + value.text();
    return "must set the tag " + go::quote(key) + " to " + allowed;
  }
  return {};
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
  const bool is_allowed = any_job_rule(*principal, capability, [&](const JobRule& rule) {
    if (kind == Rule::Kind::Job) return rule.name.matches(action.job);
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

}  // namespace

std::string as_one_segment(std::string parameter) {
  for (std::size_t at = 0; (at = parameter.find('/', at)) != std::string::npos;)
    parameter.replace(at, 1, "%2F");
  return parameter;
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
      for (const PolicyPtr& policy : principal->policies) {
        if (has_path(*policy, action.path, action.verbs)) return Grant(principal);
      }
      return deny(*principal,
                  "lacks the " + quoted_first_verb(action.verbs) + " capability on " + action.path);
    default: return deny(*principal, "is not an administrator; use a management token");
  }
}

bool may(const Principal& principal, Capability capability, std::string_view job) {
  return principal.is_admin ||
         any_job_rule(principal, capability,
                      [job](auto& rule) { return rule.name.matches(job); }) ||
         any_path_policy(principal, [&](auto& p) { return paths_reach_job(p, capability, job); });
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
  if (principal_->is_admin || any_path_policy(*principal_, by_paths)) return {};
  std::string violation;
  const bool is_allowed = any_job_rule(*principal_, Capability::Write, [&](const JobRule& rule) {
    if (!rule.name.matches(job.name)) return false;
    violation = find_violation(rule, job);
    return violation.empty();
  });
  if (is_allowed) return {};
  if (violation.empty()) return deny(*principal_, Capability::Write, job.name);
  return deny(*principal_, violation + " in job " + go::quote(job.name));
}

bool Grant::lists_concurrency_key(std::string_view key) const {
  return Grant(principal_).allows_all(Capability::Write) ||
         any_job_rule(*principal_, Capability::Write,
                      [key](auto& rule) { return matches_any(rule.concurrency_keys, key); });
}

tl::unexpected<Error> deny(const Principal& principal, const std::string& reason) {
  return fail(ErrorCode::Forbidden, "permission denied: " + principal.describe() + " " + reason);
}

tl::unexpected<Error> deny(const Principal& principal, Capability capability,
                           std::string_view job) {
  return deny(principal, "lacks the " + quoted_capability(capability) + " capability on job " +
                             go::quote(job));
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
