#include "coordination/rpc/server/gate.h"

#include <utility>

#include "coordination/rpc/metadata.h"
#include "domain/auth/audit_log.h"
#include "domain/auth/authenticator.h"
#include "lib/base/text/go_text.h"

namespace dkron::rpc {
namespace {

// Far above the limit of any name. The main loop copies the target several times.
constexpr std::size_t kTargetLimitBytes = std::size_t{64} * 1024;

Result<void> check_request_size(const MethodRule& rule, const grpc::ByteBuffer& request,
                                std::string_view target) {
  if (target.size() > kTargetLimitBytes) {
    return fail(ErrorCode::InvalidArgument,
                "the name is too long: it has " + std::to_string(target.size()) + " bytes");
  }
  return rule.check_size != nullptr ? rule.check_size(request) : Result<void>();
}

bool is_open_to_clients(const MethodRule& rule) {
  return rule.callers != MethodRule::Callers::Servers &&
         rule.callers != MethodRule::Callers::AgentForItself;
}

Result<auth::Credentials> read_credentials(const Call& call) {
  const std::string token(go::trim_space(call.metadata(kTokenKey)));
  return auth::parse_authorization(token.empty() ? call.metadata(kAuthorizationKey)
                                                 : "Bearer " + token);
}

auth::Action action_of(const MethodRule& rule, const std::string& target) {
  auth::Action action{rule.route, auth::bit(rule.verb), std::string(rule.path), target};
  const std::size_t at = action.path.find("{}");
  if (at == std::string::npos) {
    if (rule.verb == auth::Verb::Read) action.verbs |= auth::bit(auth::Verb::List);
    return action;
  }
  action.path.replace(at, 2, auth::as_one_segment(target));
  return action;
}

Error refusal_of(const MethodRow& method, const Peer& peer, const auth::Principal& caller) {
  const std::string name = method.name;
  const bool is_for_nodes = method.rule.callers == MethodRule::Callers::AgentForItself;
  if (peer.trust != Trust::Agent) {
    return auth::deny(caller, "may not call " + name + ", which needs the certificate of a " +
                                  (is_for_nodes ? "node" : "server"))
        .error();
  }
  return auth::deny(caller, "has the role agent, which may not call " + name +
                                (is_for_nodes ? " for another node" : " on this node"))
      .error();
}

}  // namespace

// The part that lives on the main loop.
class Gate::Checker : public std::enable_shared_from_this<Checker> {
 public:
  struct Request {
    const MethodRow& method;
    PeerPtr peer;
    CallPtr call;
    std::string target;
    Task proceed;
  };

  Checker(Post post, const Server::Services& services)
      : post_(std::move(post)),
        access_(services.access),
        node_name_(services.node_name),
        is_agent_(services.server == nullptr) {}
  void close() { is_closed_ = true; }

  void check(const Request& request) {
    if (is_closed_) return;
    const Peer& peer = *request.peer;
    request.call->set_caller(make_caller(request));
    if (request.call->info().is_server) return authorize(request, principal_of(peer));
    if (peer.trust == Trust::Agent || access_.authenticator == nullptr)
      return request.call->fail(refusal_of(request.method, peer, *principal_of(peer)));
    if (is_agent_) return check_at_agent(request);
    const auto credentials = access_.authenticator->is_required() ? read_credentials(*request.call)
                                                                  : Result<auth::Credentials>();
    if (!credentials) return request.call->fail(credentials.error());
    access_.authenticator->authenticate(
        request.method.rule.route, *credentials, peer.identity.address,
        [self = shared_from_this(), request](const Result<auth::PrincipalPtr>& principal) {
          if (self->is_closed_) return;
          if (!principal) return request.call->fail(principal.error());
          self->authorize(request, *principal);
        });
  }

  void record(const auth::AuditEvent& event) const {
    if (!is_closed_ && access_.audit != nullptr) access_.audit->record(event);
  }

  static auth::AuditEvent event_of(const MethodRow& method, const Peer& peer) {
    return {.kind = method.rule.audit_kind,
            .caller = principal_of(peer),
            .address = peer.identity.address,
            .action = std::string("gRPC ") + method.name};
  }

 private:
  std::shared_ptr<Caller> make_caller(const Request& request) {
    auto caller = std::make_shared<Caller>();
    caller->audit = event_of(request.method, *request.peer);
    caller->audit.target = request.method.rule.path == "/v1/leave" ? node_name_ : request.target;
    caller->on_end = [self = shared_from_this()](auth::AuditEvent event) {
      if (event.kind == auth::AuditKind::Read && event.outcome != auth::AuditOutcome::Denied)
        return;
      self->post_([self, event = std::move(event)] { self->record(event); });
    };
    return caller;
  }

  // An agent has no tokens to check, so only certificates count.
  void check_at_agent(const Request& request) const {
    const Peer& peer = *request.peer;
    if (peer.identity.certificate && !access_.authenticator->is_required())
      return authorize(request, auth::unrestricted_principal());
    request.call->fail({ErrorCode::Forbidden,
                        "permission denied: an agent cannot check tokens; use its own certificate "
                        "or that of a server"});
  }

  static void authorize(const Request& request, const auth::PrincipalPtr& principal) {
    Caller& caller = *request.call->caller();
    const MethodRule& rule = request.method.rule;
    if (principal->kind != auth::Principal::Kind::Anonymous) caller.audit.caller = principal;
    if (!request.call->info().is_server && !is_open_to_clients(rule))
      return request.call->fail(refusal_of(request.method, *request.peer, *caller.audit.caller));
    auto grant = auth::authorize(principal, action_of(rule, request.target));
    if (!grant) return request.call->fail(grant.error());
    caller.grant = std::move(*grant);
    request.proceed();
  }

  const Post post_;
  const Server::Access access_;
  const std::string node_name_;
  const bool is_agent_;
  bool is_closed_ = false;
};

Gate::Gate(TaskLoop& loop, const Server::Services& services)
    : checker_(std::make_shared<Checker>(loop.poster(), services)),
      post_(loop.poster()),
      own_agent_name_(services.server == nullptr ? services.node_name : "") {}

void Gate::close() {
  checker_->close();
}

// Without TLS an agent can verify nobody, neither by a certificate nor by a token.
bool Gate::is_server(const Peer& peer, const CallInfo& claimed) const {
  if (peer.trust != Trust::Unverified) return peer.trust == Trust::Server;
  return !claimed.from.empty() || !own_agent_name_.empty();
}

bool Gate::admits_node(const MethodRow& method, const Peer& peer, const CallInfo& info,
                       const grpc::ByteBuffer& request) const {
  const MethodRule& rule = method.rule;
  // A command that uses a server's certificate sends no node name, and is audited as a client.
  if (info.is_server) return !info.from.empty() || !is_open_to_clients(rule);
  if (peer.trust == Trust::Unverified) return rule.is_called_by_dkron4_agents;
  if (peer.trust != Trust::Agent) return false;
  const std::string& name = peer.identity.certificate->name;
  if (name.empty()) return false;
  switch (rule.callers) {
    case MethodRule::Callers::AgentForItself: return rule.read_target(request) == name;
    case MethodRule::Callers::AgentsAndClients: return true;
    case MethodRule::Callers::ClientsAndOwnAgent: return name == own_agent_name_;
    default: return false;
  }
}

void Gate::check(const MethodRow& method, const PeerPtr& peer, const CallPtr& call,
                 const grpc::ByteBuffer& request, Task proceed) const {
  const MethodRule::ReadTarget read_target = method.rule.read_target;
  const std::string target = read_target == nullptr ? "" : read_target(request);
  // The refusal waits until the caller is known, so that it is audited.
  if (const auto fits = check_request_size(method.rule, request, target); !fits)
    proceed = [call, error = fits.error()] { call->fail(error); };
  // A longer target was refused above, so truncating it cannot grant access.
  Checker::Request checked{method, peer, call, target.substr(0, kTargetLimitBytes),
                           std::move(proceed)};
  post_([checker = checker_, checked = std::move(checked)] { checker->check(checked); });
}

void Gate::refuse_stream(const MethodRow& method, const PeerPtr& peer,
                         std::function<void(const Error&)> refuse) const {
  post_([checker = checker_, &method, peer, refuse = std::move(refuse)] {
    auth::AuditEvent event = Checker::event_of(method, *peer);
    event.outcome = auth::AuditOutcome::Denied;
    checker->record(event);
    refuse(refusal_of(method, *peer, *event.caller));
  });
}

}  // namespace dkron::rpc
