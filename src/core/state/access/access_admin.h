// AccessAdmin: the writes to tokens and policies, shared by REST, gRPC and logins.
//
// It does not check the caller's permissions. It creates secrets, so that only their hashes leave
// this server. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/control.h"
#include "domain/auth/access_table.h"
#include "lib/base/file.h"

namespace dkron::state {

inline constexpr std::string_view kBootstrapResetFile = "acl-bootstrap-reset";

// A token with its secret, which is known only when it has just been set.
struct IssuedToken {
  auth::Token token{};
  std::string secret{};
};

struct SavedPolicy {
  std::string rules;  // As stored, with the limits that the update has kept.
  std::vector<std::string> warnings;
};

class AccessAdmin {
 public:
  AccessAdmin(Control& control, const auth::AccessTable& table, const Path& data_directory)
      : control_(control), table_(table), reset_file_(data_directory / kBootstrapResetFile) {}

  // A token without an accessor gets a random one, and a new token without a secret does too. A
  // token that exists keeps its secret unless another is given.
  using OnToken = std::function<void(Result<IssuedToken>)>;
  void save_token(IssuedToken wanted, WriteOptions options, OnToken done);
  void delete_token(const std::string& accessor, WriteOptions options, OnDone done);

  // Before the first bootstrap, and while the reset file is in this server's data directory.
  bool may_bootstrap() const;
  // Saves a management token, and uses up the reset file. Forbidden unless may_bootstrap().
  void bootstrap(IssuedToken wanted, WriteOptions options, OnToken done);

  using OnPolicy = std::function<void(Result<SavedPolicy>)>;
  void save_policy(const std::string& name, const std::string& rules, WriteOptions options,
                   OnPolicy done);
  // Deleting a policy that replaces a built-in one brings the built-in one back.
  void delete_policy(const std::string& name, WriteOptions options, OnDone done);

 private:
  void submit_token(IssuedToken wanted, std::optional<std::uint64_t> earlier_bootstraps,
                    WriteOptions options, OnToken done);

  Control& control_;
  const auth::AccessTable& table_;
  const Path reset_file_;
};

}  // namespace dkron::state
