// Any bytes as a policy: reading gives an error or a policy whose decisions are consistent.
#include "domain/auth/policy.h"

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "domain/auth/authorize.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace auth = dkron::auth;
  const auto policy = auth::parse_policy({reinterpret_cast<const char*>(data), size});
  if (!policy) {
    if (policy.error().message.empty()) std::abort();
    return 0;
  }
  const auto holder = std::make_shared<const auth::Principal>(
      auth::Principal{.kind = auth::Principal::Kind::Token,
                      .policies = {std::make_shared<const auth::Policy>(*policy)}});
  if (auth::authorize(holder, {auth::kAdmin, ~0U, "/v1/acl/tokens"})) std::abort();
  const auth::Grant grant(holder);
  dkron::model::Job job;
  job.name = "billing-daily";
  job.executor = "http";
  job.tags = dkron::model::StringMap{{"team", "billing:1"}};
  job.secrets.env = {{"KEY", "billing/key"}};
  const bool may_write = grant.allows(auth::Capability::Write, job.name);
  if (!may_write && (grant.check_definition(job) || grant.allows_all(auth::Capability::Write)))
    std::abort();
  return 0;
}
