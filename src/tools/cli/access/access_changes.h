// What an upgrade from release 1.3.0 changes for a cluster's policies, tokens and jobs in access
// control, masking and processors. For `dkron upgrade check`. Pure function.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "domain/auth/token.h"
#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::cli {

// An entry of GET /v1/acl/policies.
struct ListedPolicy {
  std::string name;
  std::string rules;
  bool is_builtin = false;
};

// None of these makes a job fail.
struct AccessChange {
  std::string kind;  // "policy", "token" or "job".
  std::string name;  // Of a token: its name and accessor.
  std::string change;
  std::string step;
};

// The jobs must have been read by an administrator. Without ACLs there are no policies and tokens.
std::vector<AccessChange> find_access_changes(std::span<const ListedPolicy> policies,
                                              std::span<const auth::Token> tokens,
                                              std::span<const model::Job> jobs,
                                              const executor::Registry& executors);

}  // namespace dkron::cli
