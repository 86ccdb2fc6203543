#include "tools/cli/access/access_changes.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "domain/auth/access_table.h"
#include "domain/auth/authorize.h"
#include "domain/auth/explicit_limits.h"
#include "domain/model/credentials/masks.h"
#include "domain/model/credentials/processor_paths.h"
#include "extensions/executor/file_settings.h"

namespace dkron::cli {
namespace {

using auth::Capability;

// The tokens that have the same policies, none of them an administrator's.
struct TokenGroup {
  auth::Grant grant;
  std::vector<const auth::Token*> tokens{};
  bool loses_credentials = false;
  bool loses_inputs = false;
  bool writes_jobs = false;
};

std::vector<TokenGroup> group_client_tokens(std::span<const ListedPolicy> policies,
                                            std::span<const auth::Token> tokens) {
  auth::AccessTable table;
  for (const ListedPolicy& policy : policies) {
    if (!policy.is_builtin) table.set_policy(policy.name, policy.rules, auth::Omitted::Unlimited);
  }
  std::map<std::vector<std::string>, std::vector<const auth::Token*>> by_policies;
  for (const auth::Token& token : tokens) {
    if (!token.is_management) by_policies[token.policies].push_back(&token);
  }
  std::vector<TokenGroup> groups;
  for (auto& [names, members] : by_policies) {
    auto holder = std::make_shared<const auth::Principal>(
        table.with_policies({.kind = auth::Principal::Kind::Token, .policy_names = names}));
    if (holder->is_admin) continue;
    TokenGroup& group = groups.emplace_back(auth::Grant(std::move(holder)), std::move(members));
    group.writes_jobs = group.grant.allows_all(Capability::Write) ||
                        !group.grant.patterns(Capability::Write).empty();
  }
  return groups;
}

bool names_node_files(const executor::Registry& executors, model::Job job) {
  job.is_confined = true;
  executor::drop_needless_confinement(executors, &job);
  return job.is_confined;
}

void add_job_access_changes(const model::Job& job, const executor::Registry& executors,
                            std::vector<TokenGroup>* groups, std::vector<AccessChange>* changes) {
  model::Job masked = job;
  const bool has_credentials = model::mask_credentials(&masked);
  bool is_masked = false;
  bool has_unconfined_writer = false;
  for (TokenGroup& group : *groups) {
    if (group.grant.allows(Capability::Write, job.name)) {
      group.writes_jobs = true;
      has_unconfined_writer = has_unconfined_writer || !group.grant.is_team();
      continue;
    }
    const bool reads = group.grant.allows(Capability::Read, job.name);
    group.loses_inputs |= reads || group.grant.allows(Capability::Logs, job.name);
    group.loses_credentials |= reads && has_credentials;
    is_masked |= reads && has_credentials;
  }
  if (is_masked) {
    changes->push_back({"job", job.name, "its credentials are masked for callers without write",
                        "export and compare it with a token that may write it"});
  }
  if (has_unconfined_writer && !job.is_confined && names_node_files(executors, job)) {
    changes->push_back({"job", job.name,
                        "once a caller who is no administrator saves it, its file settings cannot "
                        "name a node's credentials, and it does not run on Dkron 4 agents",
                        "if it needs either, have an administrator save it"});
  }
  if (job.processors.contains("files")) {
    changes->push_back(
        {"job", job.name,
         "the processor files creates directories with mode 0750 and files with 0640",
         "add log shippers to the group of the server's user"});
  }
}

void add_token_access_changes(const TokenGroup& group, std::vector<AccessChange>* changes) {
  for (const auth::Token* token : group.tokens) {
    const std::string name =
        token->name.empty() ? token->accessor : token->name + " (" + token->accessor + ")";
    if (group.loses_credentials || group.loses_inputs) {
      changes->push_back({"token", name,
                          std::string(group.loses_credentials ? "credentials and " : "") +
                              "the variables of runs are masked in jobs that it may not write",
                          "export and back up jobs with a token that may write them"});
    }
    if (group.writes_jobs) {
      changes->push_back(
          {"token", name,
           std::string(group.grant.is_team() ? "" : "the jobs that it saves are confined, and ") +
               "it cannot point a processor at a Unix socket, or at a directory outside " +
               std::string(model::kLogDirectory),
           "have an administrator save such jobs"});
    }
    if (!token->is_session && token->policies == std::vector<std::string>{"default"}) {
      changes->push_back({"token", name,
                          "it keeps the policy default, but a new token gets no policy by itself",
                          "add --policy default to the script that creates it"});
    }
  }
}

}  // namespace

std::vector<AccessChange> find_access_changes(std::span<const ListedPolicy> policies,
                                              std::span<const auth::Token> tokens,
                                              std::span<const model::Job> jobs,
                                              const executor::Registry& executors) {
  std::vector<AccessChange> changes;
  for (const ListedPolicy& policy : policies) {
    if (policy.is_builtin || auth::with_explicit_limits(policy.rules) == policy.rules) continue;
    changes.push_back(
        {"policy", policy.name,
         R"(rules with write but without secrets or processors get ["**"] for them, and keep )"
         "their meaning; saving such a rule without secrets is then refused",
         R"(add "secrets" to those rules in the policy's file: ["**"] keeps all secrets)"});
  }
  std::vector<TokenGroup> groups = group_client_tokens(policies, tokens);
  for (const model::Job& job : jobs) add_job_access_changes(job, executors, &groups, &changes);
  for (const TokenGroup& group : groups) add_token_access_changes(group, &changes);
  return changes;
}

}  // namespace dkron::cli
