// The handlers of the DkronPro service, which exists only while the ACL system is on.
#include <utility>

#include "coordination/rpc/server/handler_support.h"
#include "coordination/rpc/server/handlers.h"
#include "core/state/access/access_admin.h"
#include "domain/auth/authenticator.h"
#include "domain/model/wire.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "types/v1/pro.pb.h"

namespace dkron::rpc {
namespace {

namespace pro = ::types::v1;

// For so long after a bootstrap, the Dkron Pro command may still send its default policy.
constexpr Duration kBootstrapGrace = minutes(1);

void set_token(const auth::Token& token, pro::Token* message) {
  message->set_accessor(token.accessor);
  message->set_name(token.name);
  message->set_type(token.is_management ? pro::TOKEN_TYPE_MANAGEMENT : pro::TOKEN_TYPE_CLIENT);
  model::set_wire_time(message->mutable_create_time(), token.created_at);
  if (!token.expires_at.is_zero())
    model::set_wire_time(message->mutable_expire_time(), token.expires_at);
  message->mutable_policies()->Add(token.policies.begin(), token.policies.end());
}

// Dkron Pro lists the policy "default" for management tokens, on which it has no effect.
state::IssuedToken read_token(const pro::Token& message) {
  auth::Token token{.accessor = message.accessor(),
                    .name = message.name(),
                    .is_management = message.type() == pro::TOKEN_TYPE_MANAGEMENT,
                    .policies = {message.policies().begin(), message.policies().end()},
                    .expires_at = model::get_wire_time(message.expire_time())};
  if (token.is_management) std::erase(token.policies, "default");
  return {std::move(token), message.secret()};
}

void set_policy(const auth::NamedPolicy& named, pro::Policy* message) {
  message->set_name(named.name);
  message->set_rules(named.policy->text);
  message->set_builtin(named.is_builtin);
}

template <class Response>
void reply_success(const CallPtr& call, const Result<void>& done) {
  if (!done) return call->fail(done.error());
  Response response;
  response.set_success(true);
  call->reply(response);
}

// False: the call has been refused.
bool require_admin(const CallPtr& call) {
  const auto allowed = auth::authorize(call->grant().shared_principal(), {auth::kAdmin});
  if (!allowed) call->fail(allowed.error());
  return allowed.has_value();
}

bool may_skip_login(const CallPtr& call, const auth::Authenticator& authenticator) {
  return !authenticator.has_password() && !call->grant().principal().is_admin &&
         call->grant().principal().kind == auth::Principal::Kind::Anonymous;
}

void note_token(const CallPtr& call, const auth::Token& token) {
  if (call->caller() == nullptr) return;
  call->caller()->audit.target = token.accessor;
  call->caller()->audit.detail = token.name;
}

}  // namespace

void Handlers::on_acl(const CallPtr& call, AclWork work) const {
  on_loop(call, [work = std::move(work), state = state_](ServerService& server) {
    const auth::Authenticator& authenticator = *state->access.authenticator;
    state::AccessAdmin admin(server.control(false), authenticator.table(),
                             state->access.data_directory);
    work(admin, authenticator);
  });
}

void Handlers::upsert_policy(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLPolicyUpsertRequest>(call, bytes);
  if (!request) return;
  on_acl(call, [call, policy = request->policy(), state = state_](
                   state::AccessAdmin& admin, const auth::Authenticator& authenticator) {
    const bool is_bootstrapping =
        admin.may_bootstrap() || system_clock().steady() < state->bootstrapping_until;
    if (policy.name() == "default" && is_bootstrapping && may_skip_login(call, authenticator)) {
      log::warning(
          "acl: Ignored the default policy of an anonymous bootstrap; apply it with the new token");
      call->caller()->audit.kind = auth::AuditKind::Read;
      pro::ACLPolicyUpsertResponse response;
      response.set_success(true);
      response.set_ignored(true);
      return call->reply(response);
    }
    if (!require_admin(call)) return;
    admin.save_policy(policy.name(), policy.rules(), write_options_of(call),
                      [call](const Result<state::SavedPolicy>& saved) {
                        reply_success<pro::ACLPolicyUpsertResponse>(
                            call, saved.transform([](const auto&) {}));
                      });
  });
}

void Handlers::delete_policy(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLPolicyDeleteRequest>(call, bytes);
  if (!request) return;
  on_acl(call, [call, name = request->name()](state::AccessAdmin& admin, const auto&) {
    admin.delete_policy(name, write_options_of(call),
                        std::bind_front(reply_success<pro::ACLPolicyDeleteResponse>, call));
  });
}

void Handlers::get_policy(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLPolicyInfoRequest>(call, bytes);
  if (!request) return;
  on_acl(call, [call, name = request->name()](auto&, const auth::Authenticator& authenticator) {
    if (authenticator.table().find_policy(name) == nullptr)
      return call->fail({ErrorCode::NotFound, "policy not found"});
    pro::ACLPolicyInfoResponse response;
    const auth::AccessTable& table = authenticator.table();
    set_policy({name, table.find_policy(name), table.is_builtin(name)}, response.mutable_policy());
    call->reply(response);
  });
}

void Handlers::list_policies(const CallPtr& call, const grpc::ByteBuffer&) const {
  on_acl(call, [call, state = state_](auto&, const auth::Authenticator& authenticator) {
    reply_on_worker(*state->server, [call, policies = authenticator.table().policies()] {
      pro::ACLPolicyListResponse response;
      for (const auth::NamedPolicy& one : policies) set_policy(one, response.add_policies());
      call->reply(response);
    });
  });
}

void Handlers::upsert_token(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLTokenUpsertRequest>(call, bytes);
  if (!request) return;
  on_acl(call,
         [call, wanted = read_token(request->token()), insists = request->bootstrap(),
          state = state_](state::AccessAdmin& admin, const auth::Authenticator& authenticator) {
           const bool is_first = wanted.token.is_management && admin.may_bootstrap() &&
                                 call->grant().principal().accessor.empty();
           const bool is_bootstrap = insists || is_first;
           if (!(is_bootstrap && may_skip_login(call, authenticator)) && !require_admin(call))
             return;
           const bool exists = authenticator.table().find_token(wanted.token.accessor) != nullptr;
           if (wanted.secret.empty() && (is_bootstrap || !exists))
             return refuse(call, "a new token needs a secret, because no response contains one");
           auto done = [call, is_bootstrap, state](const Result<state::IssuedToken>& issued) {
             if (!issued) return call->fail(issued.error());
             if (is_bootstrap)
               state->bootstrapping_until = system_clock().steady() + kBootstrapGrace;
             note_token(call, issued->token);
             pro::ACLTokenUpsertResponse response;
             response.set_success(true);
             set_token(issued->token, response.mutable_token());
             call->reply(response);
           };
           if (is_bootstrap)
             return admin.bootstrap(wanted, write_options_of(call), std::move(done));
           admin.save_token(wanted, write_options_of(call), std::move(done));
         });
}

void Handlers::delete_token(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLTokenDeleteRequest>(call, bytes);
  if (!request) return;
  on_acl(call, [call, accessor = request->accessor()](state::AccessAdmin& admin,
                                                      const auth::Authenticator& authenticator) {
    // An unknown accessor is not recorded, because it may be a secret that was given by mistake.
    if (const auth::Token* token = authenticator.table().find_token(accessor))
      note_token(call, *token);
    admin.delete_token(accessor, write_options_of(call),
                       std::bind_front(reply_success<pro::ACLTokenDeleteResponse>, call));
  });
}

void Handlers::get_token(const CallPtr& call, const grpc::ByteBuffer& bytes) const {
  const auto request = parse<pro::ACLTokenInfoRequest>(call, bytes);
  if (!request) return;
  on_acl(
      call, [call, wanted = request->accessor()](auto&, const auth::Authenticator& authenticator) {
        const std::string& own = call->grant().principal().accessor;
        const std::string& accessor = wanted.empty() ? own : wanted;
        if (accessor != own && !require_admin(call)) return;
        const auth::Token* token = authenticator.table().find_token(accessor);
        if (token == nullptr) {
          if (accessor.empty())
            return call->fail({ErrorCode::NotFound, "the caller did not use a stored token"});
          return call->fail({ErrorCode::NotFound, "token not found", ErrorDetail::TokenNotFound});
        }
        pro::ACLTokenInfoResponse response;
        set_token(*token, response.mutable_token());
        call->reply(response);
      });
}

void Handlers::list_tokens(const CallPtr& call, const grpc::ByteBuffer&) const {
  on_acl(call, [call, state = state_](auto&, const auth::Authenticator& authenticator) {
    const auto tokens =
        std::make_shared<std::vector<auth::TokenPtr>>(authenticator.table().tokens());
    reply_on_worker(*state->server, [call, tokens] {
      auth::sort_oldest_first(tokens.get());
      pro::ACLTokenListResponse response;
      for (const auth::TokenPtr& token : *tokens) set_token(*token, response.add_tokens());
      call->reply(response);
    });
  });
}

}  // namespace dkron::rpc
