// The settings that decide who may call a node, and what is recorded of their calls.
#pragma once

#include <string>
#include <vector>

#include "lib/base/file.h"

namespace dkron::config {

struct Security {
  std::string username;  // Empty: no basic authentication.
  std::string password;
  bool acl_enabled = false;
  bool is_acl_turned_off = false;        // Explicitly, not by default.
  bool allows_insecure_cluster = false;  // No authentication, or one that can be bypassed.
  bool is_service = false;               // It needs authentication even on loopback.
  // In lower case, as browsers send them. Either list may contain "*". Empty: not set.
  std::vector<std::string> allowed_origins;  // "self" matches no other origin.
  std::vector<std::string> allowed_hosts;    // Without ports.
  bool audit_enabled = true;
  Path audit_file;  // Empty: none.

  bool requires_authentication() const { return acl_enabled || !username.empty(); }
};

}  // namespace dkron::config
