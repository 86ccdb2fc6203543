#include "domain/alerts/selector.h"

#include <algorithm>
#include <utility>

#include "domain/auth/definition_limits.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::alerts {
namespace {

using Alternative = auth::Glob::Alternative;

bool includes_alternative(const Alternative& wide, const Alternative& narrow) {
  return wide.pattern == narrow.pattern ||
         (wide.kind == Alternative::Kind::Prefix && narrow.prefix.starts_with(wide.prefix));
}

Result<auth::Glob> parse_job_pattern(const std::string& pattern) {
  const auto is_foreign = [](char c) { return c == '/' || c == ' ' || (c >= 'A' && c <= 'Z'); };
  if (pattern.empty() || std::ranges::any_of(pattern, is_foreign)) {
    return invalid("the pattern " + go::quote(pattern) +
                   " matches no job; names have no slashes, spaces or capital letters");
  }
  if (pattern.contains(',') && !pattern.contains('{'))
    return invalid("the pattern " + go::quote(pattern) +
                   " has a comma; give each pattern by itself");
  auto glob = auth::Glob::parse(pattern);
  if (!glob) return invalid("invalid pattern for jobs: " + glob.error().message);
  return glob;
}

}  // namespace

Result<JobSelector> JobSelector::parse(const std::vector<std::string>& patterns) {
  if (patterns.size() > kPatternsLimit) return invalid("jobs can have at most 32 patterns");
  JobSelector selector;
  for (const std::string& pattern : patterns) {
    const bool excludes = pattern.starts_with('!');
    DK_ASSIGN(auto glob, parse_job_pattern(pattern.substr(excludes ? 1 : 0)));
    (excludes ? selector.excluded_ : selector.included_).push_back(std::move(glob));
  }
  if (selector.included_.empty() && !selector.excluded_.empty())
    return invalid("jobs only excludes names; add the pattern \"*\" to select all others");
  return selector;
}

bool JobSelector::matches(std::string_view job) const {
  return auth::matches_any(included_, job) && !auth::matches_any(excluded_, job);
}

bool JobSelector::has_wildcard() const {
  return std::ranges::any_of(included_, &auth::Glob::matches_every_name);
}

Result<void> JobSelector::check_allowed(const auth::Grant& grant,
                                        auth::Capability capability) const {
  const auth::Grant own(grant.shared_principal());
  if (own.allows_all(capability)) return {};
  std::vector<Alternative> allowed;
  for (const auth::Glob* rule : own.patterns(capability))
    std::ranges::move(rule->expand(), std::back_inserter(allowed));
  for (const auth::Glob& glob : included_) {
    for (const Alternative& wanted : glob.expand()) {
      const bool is_allowed = wanted.kind == Alternative::Kind::Literal
                                  ? own.allows(capability, wanted.pattern)
                                  : std::ranges::any_of(allowed, [&wanted](const auto& one) {
                                      return includes_alternative(one, wanted);
                                    });
      if (is_allowed) continue;
      return auth::deny(own.principal(),
                        "needs the " +
                            go::quote(auth::kCapabilityNames.at(std::size_t(capability))) +
                            " capability on all jobs that match " + go::quote(glob.text()) +
                            "; select fewer jobs");
    }
  }
  return {};
}

}  // namespace dkron::alerts
