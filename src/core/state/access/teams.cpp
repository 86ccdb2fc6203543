#include "core/state/access/teams.h"

#include "core/state/access/access_rows.h"
#include "core/state/typed_rows.h"
#include "domain/auth/authorize.h"
#include "lib/base/bounded_cache.h"
#include "lib/base/checksum.h"

namespace dkron::state {
namespace {

// Every step of a pipeline run asks about all policies, so each thread keeps those that it has
// parsed. They are compared by their text, so the cache can never be out of date.
auth::PolicyPtr parse_cached_policy(const std::string& rules) {
  constexpr std::size_t kCachedTextBytes = std::size_t{2} * 1024 * 1024;
  thread_local BoundedCache<std::uint64_t, auth::PolicyPtr> cache(kCachedTextBytes);
  const std::uint64_t key = checksum64(rules);
  if (const auto* known = cache.find(key); known != nullptr && (*known)->text == rules)
    return *known;
  // As in auth::AccessTable, a policy that cannot be read grants nothing. Limits do not matter
  // here.
  auto policy = std::make_shared<const auth::Policy>(
      auth::parse_stored_policy(rules, auth::Omitted::Safe).value_or(auth::Policy{rules}));
  cache.put(key, policy, rules.size());
  return policy;
}

bool owns_job(const auth::Principal& holder, std::string_view job) {
  return auth::may(holder, auth::Capability::Write, job) ||
         auth::may(holder, auth::Capability::Logs, job);
}

// `holds` gets the holder of one stored policy at a time.
template <class Predicate>
Result<bool> holds_for_each_policy(const store::Reader& reader, const Predicate& holds) {
  bool holds_for_all = true;
  DK_TRY(scan_prefix<store::AclPolicy>(
      reader, std::string(kPolicyRows), [&](std::string_view, const store::AclPolicy& row) {
        holds_for_all = holds(auth::Principal{.policies = {parse_cached_policy(row.rules())}});
        return holds_for_all;
      }));
  return holds_for_all;
}

}  // namespace

Result<bool> are_of_one_team(const store::Reader& reader, std::string_view job,
                             std::string_view other) {
  DK_ASSERT(!job.empty() && !other.empty());
  return holds_for_each_policy(reader, [&](const auth::Principal& holder) {
    return owns_job(holder, job) == owns_job(holder, other);
  });
}

Result<bool> may_owners_read(const store::Reader& reader, std::string_view job,
                             std::string_view other) {
  DK_ASSERT(!job.empty() && !other.empty());
  return holds_for_each_policy(reader, [&](const auth::Principal& holder) {
    return !owns_job(holder, job) || owns_job(holder, other) ||
           auth::may(holder, auth::Capability::Read, other);
  });
}

}  // namespace dkron::state
