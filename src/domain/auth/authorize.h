// Decides whether a principal may do something. REST routes and gRPC methods share these rules; a
// gRPC method is checked as the REST route that does the same. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/auth/principal.h"
#include "domain/model/jobs/job.h"

namespace dkron::auth {

// What a route requires of its callers.
struct Rule {
  enum class Kind : std::uint8_t {
    Open,           // Nothing.
    Authenticated,  // Any valid credentials.
    Path,           // A path rule.
    // The next three need a job rule with the capability, or a path rule of a policy that has no
    // job rules.
    Job,       // For the job in the path.
    SomeJobs,  // For any job. The handler limits itself to the jobs of the Grant.
    AllJobs,
    Admin,  // A management token, the policy "admin" or the password.
  };
  Kind kind;
  Capability capability = Capability::Read;
  // For changes that reach the leader without the caller's proof; see
  // Authenticator::authenticate_after_catch_up().
  bool needs_current_token = false;
};
inline constexpr Rule kOpen{Rule::Kind::Open};
inline constexpr Rule kAuthenticated{Rule::Kind::Authenticated};
inline constexpr Rule kByPath{Rule::Kind::Path};
inline constexpr Rule kAdmin{Rule::Kind::Admin};
constexpr Rule with_current_token(Rule rule) {
  return {rule.kind, rule.capability, true};
}
constexpr Rule on_job(Capability capability) {
  return {Rule::Kind::Job, capability};
}
constexpr Rule on_some_jobs(Capability capability) {
  return {Rule::Kind::SomeJobs, capability};
}
constexpr Rule on_all_jobs(Capability capability) {
  return {Rule::Kind::AllJobs, capability};
}

struct Action {
  Rule rule;
  unsigned verbs = 0;  // A path rule must have one of them.
  std::string path{};  // Decoded. A slash within a parameter stays encoded.
  std::string job{};   // For Rule::Kind::Job.
};
// The parameter as Action::path has it.
std::string as_one_segment(std::string parameter);

// The permission for one request.
class Grant {
 public:
  Grant() = default;  // Allows nothing.
  explicit Grant(PrincipalPtr principal, std::optional<Capability> by_path = std::nullopt)
      : principal_(std::move(principal)), by_path_(by_path) {}

  const Principal& principal() const { return *principal_; }
  const PrincipalPtr& shared_principal() const { return principal_; }

  bool allows(Capability capability, std::string_view job) const;
  bool allows_all(Capability capability) const;
  // The patterns of the job rules that have the capability. They live as long as the principal.
  std::vector<const Glob*> patterns(Capability capability) const;

  // Whether the caller may save this definition: its name, and the limits of the job rules.
  // Parents and concurrency keys depend on stored jobs; see state/job_access.h.
  Result<void> check_definition(const model::Job& job) const;
  // Whether the caller may make the leader send to these email addresses, or else to a URL: a rule
  // would have to allow the same for a job.
  Result<void> check_receiver(const std::optional<std::string>& recipients) const;
  // Whether the caller's jobs are kept away from the nodes' own files. See model::Job::is_confined.
  bool is_confined() const { return !principal_->is_admin; }
  // False if the caller's rules allow any definition under any name, as those of `operator` do.
  bool is_team() const;
  // Whether a rule lists the key, or the caller may write every job.
  bool lists_concurrency_key(std::string_view key) const;

 private:
  PrincipalPtr principal_ = anonymous_principal();
  // The capability of the route, if a path rule granted the route. It then holds for every job that
  // the route reaches, as in Dkron Pro.
  std::optional<Capability> by_path_;
};

// Unauthenticated or Forbidden, with the permission that is missing.
Result<Grant> authorize(const PrincipalPtr& principal, const Action& action);

// Whether the principal has the capability on that job, by a job rule or by a path rule for the
// route that Dkron Pro has for it.
bool may(const Principal& principal, Capability capability, std::string_view job);
// The same for all capabilities at once, as a set of bits.
unsigned capabilities_on(const Principal& principal, std::string_view job);

// "permission denied: token ci " followed by `reason`.
std::unexpected<Error> deny(const Principal& principal, const std::string& reason);
std::unexpected<Error> deny(const Principal& principal, Capability capability,
                            std::string_view job);

}  // namespace dkron::auth
