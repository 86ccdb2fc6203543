// JobSelector: the jobs that a destination gets, or that a silence mutes, by patterns for their
// names. A pattern that starts with `!` excludes its jobs. An immutable value.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "domain/auth/authorize.h"

namespace dkron::alerts {

class JobSelector {
 public:
  static constexpr std::size_t kPatternsLimit = 32;

  JobSelector() = default;  // Selects nothing.
  static Result<JobSelector> parse(const std::vector<std::string>& patterns);

  bool matches(std::string_view job) const;
  bool matches_all() const { return has_wildcard() && excluded_.empty(); }
  // Whether it has all jobs but those that it excludes.
  bool has_wildcard() const;
  const std::vector<auth::Glob>& included() const { return included_; }
  const std::vector<auth::Glob>& excluded() const { return excluded_; }

  // Forbidden unless the caller has the capability on every name that this could select.
  // It can be slow: worker threads only.
  Result<void> check_allowed(const auth::Grant& grant, auth::Capability capability) const;

 private:
  std::vector<auth::Glob> included_;
  std::vector<auth::Glob> excluded_;
};

}  // namespace dkron::alerts
