// Contexts: the addresses, CA and token of each cluster, in dkron/contexts below the user's
// configuration directory. Blocking; no state.
#pragma once

#include <string>
#include <vector>

#include "lib/base/file.h"

namespace dkron::cli {

struct ClusterContext {
  std::string name{};
  std::string addresses{};     // As for --api-addr.
  std::string trusted_file{};  // Empty: the system's CAs.
  std::string token{};
  std::string backup{};  // The location of the cluster's backup, if it is known.

  // Whether every one of these addresses belongs to the context.
  bool covers(const std::string& others) const;
};

// Both fail for an invalid name. The second is for a context that has its own copy of the CA.
Result<Path> context_file(const std::string& name);
Result<Path> context_ca_file(const std::string& name);

// DKRON_CONTEXT, or else the last use_context(). Empty if there is none.
std::string current_context_name();
std::vector<std::string> context_names();

// NotFound if there is no such context.
Result<ClusterContext> read_context(const std::string& name);
Result<void> save_context(const ClusterContext& context);
Result<void> use_context(const std::string& name);
Result<void> delete_context(const std::string& name);

}  // namespace dkron::cli
