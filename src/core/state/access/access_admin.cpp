#include "core/state/access/access_admin.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/state/access/access_rows.h"
#include "domain/model/unicode.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "security.pb.h"

namespace dkron::state {
namespace {

OnWritten without_payload(OnDone done) {
  return [done = std::move(done)](const Result<std::string>& written) {
    done(written.transform([](const std::string&) {}));
  };
}

// A directory must not count, because the `files` processor can create one anywhere.
bool is_reset_file(const Path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(std::filesystem::symlink_status(path, ignored));
}

}  // namespace

void AccessAdmin::save_token(IssuedToken wanted, WriteOptions options, OnToken done) {
  const auth::Token& token = wanted.token;
  if (!token.is_management && !token.is_session && token.policies.empty()) {
    return done(
        invalid("a client token needs at least one policy; list it in policies, such as "
                "\"readonly\". \"default\" allows writing every job and using every secret"));
  }
  submit_token(std::move(wanted), std::nullopt, std::move(options), std::move(done));
}

void AccessAdmin::submit_token(IssuedToken wanted, std::optional<std::uint64_t> earlier_bootstraps,
                               WriteOptions options, OnToken done) {
  auth::Token& token = wanted.token;
  if (!model::is_valid_utf8(token.name) ||
      !std::ranges::all_of(token.policies, [](auto& name) { return model::is_valid_utf8(name); }))
    return done(invalid("the token's name and policies must be valid UTF-8"));
  if (token.accessor.empty()) token.accessor = auth::random_uuid();
  if (wanted.secret.empty() && table_.find_token(token.accessor) == nullptr)
    wanted.secret = auth::random_uuid();
  if (!wanted.secret.empty()) {
    if (auto valid = auth::check_chosen_secret(wanted.secret); !valid)
      return done(fail(valid.error()));
    if (wanted.secret == token.accessor)
      return done(invalid("a token's secret must differ from its accessor, which is not secret"));
  }
  token.secret_hash = wanted.secret.empty() ? "" : auth::hash_secret(wanted.secret);
  store::SetTokenCommand command;
  *command.mutable_token() = to_row(token);
  if (earlier_bootstraps) command.set_earlier_bootstraps(*earlier_bootstraps);
  // A repeated request would be answered with a secret that was never stored.
  options.repeatable = {};
  control_.submit({Kind::SetToken, command.SerializeAsString(), std::move(options)},
                  [wanted, done = std::move(done)](const Result<std::string>& payload) mutable {
                    if (!payload) return done(fail(payload.error()));
                    store::AclToken stored;
                    if (!payload->empty() && stored.ParseFromString(*payload))
                      wanted.token = to_token(stored);
                    done(std::move(wanted));
                  });
}

void AccessAdmin::delete_token(const std::string& accessor, WriteOptions options, OnDone done) {
  if (!auth::check_policy_name(accessor))
    return done(fail(ErrorCode::NotFound, "token not found", ErrorDetail::TokenNotFound));
  // A secret that is given by mistake must not reach the log.
  if (const auth::PrincipalPtr holder = table_.principal_of_secret(accessor))
    return done(invalid("that is the token's secret; its accessor is " + holder->accessor));
  store::DeleteTokenCommand command;
  command.set_accessor(accessor);
  control_.submit({Kind::DeleteToken, command.SerializeAsString(), std::move(options)},
                  without_payload(std::move(done)));
}

bool AccessAdmin::may_bootstrap() const {
  return table_.bootstraps() == 0 || is_reset_file(reset_file_);
}

void AccessAdmin::bootstrap(IssuedToken wanted, WriteOptions options, OnToken done) {
  // The file is removed first, so that it cannot allow a second bootstrap.
  std::error_code error;
  const bool was_reset = is_reset_file(reset_file_) && std::filesystem::remove(reset_file_, error);
  if (error)
    return done(fail(ErrorCode::Io, "cannot remove the bootstrap reset file: " + error.message()));
  if (table_.bootstraps() != 0 && !was_reset) {
    return done(
        fail(ErrorCode::Forbidden,
             "the ACL system has already been bootstrapped. If you have lost all management "
             "tokens, create the file " +
                 std::string(kBootstrapResetFile) +
                 " in this server's data directory and bootstrap again"));
  }
  if (was_reset) log::warning("acl: Bootstrapping again because the reset file was found");
  wanted.token.is_management = true;
  wanted.token.policies.clear();
  if (wanted.token.name.empty()) wanted.token.name = "bootstrap";
  submit_token(std::move(wanted), table_.bootstraps(), std::move(options),
               [was_reset, done = std::move(done)](Result<IssuedToken> issued) {
                 if (!issued && was_reset)
                   issued.error().message += ". Create the reset file again before you retry";
                 done(std::move(issued));
               });
}

void AccessAdmin::save_policy(const std::string& name, const std::string& rules,
                              WriteOptions options, OnPolicy done) {
  if (auto valid = auth::check_policy_name(name); !valid) return done(fail(valid.error()));
  auto policy = auth::parse_policy(rules);
  if (!policy) return done(fail(policy.error().code, "invalid policy: " + policy.error().message));
  store::SetPolicyCommand command;
  command.mutable_policy()->set_name(name);
  command.mutable_policy()->set_rules(rules);
  control_.submit({Kind::SetPolicy, command.SerializeAsString(), std::move(options)},
                  [saved = SavedPolicy{rules, std::move(policy->warnings)},
                   done = std::move(done)](const Result<std::string>& payload) mutable {
                    if (!payload) return done(fail(payload.error()));
                    store::AclPolicy stored;
                    if (!payload->empty() && stored.ParseFromString(*payload))
                      saved.rules = stored.rules();
                    done(std::move(saved));
                  });
}

void AccessAdmin::delete_policy(const std::string& name, WriteOptions options, OnDone done) {
  if (!auth::check_policy_name(name)) return done(fail(ErrorCode::NotFound, "policy not found"));
  if (table_.is_builtin(name))
    return done(invalid("the built-in policy \"" + name + "\" cannot be deleted"));
  store::DeletePolicyCommand command;
  command.set_name(name);
  control_.submit({Kind::DeletePolicy, command.SerializeAsString(), std::move(options)},
                  without_payload(std::move(done)));
}

}  // namespace dkron::state
