#include "coordination/rpc/server/method_table.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <array>
#include <optional>

#include "cluster.pb.h"
#include "domain/model/jobs/job_size.h"
#include "domain/model/wire.h"
#include "types/v1/dkron.pb.h"
#include "types/v1/pro.pb.h"

namespace dkron::rpc {
namespace {

namespace wire = ::types::v1;
using auth::AuditKind;
using auth::Capability;
using auth::Verb;
using Callers = MethodRule::Callers;

template <class Request>
std::optional<Request> decode(const grpc::ByteBuffer& bytes) {
  grpc::ByteBuffer copy(bytes);  // Shares the memory.
  Request request;
  if (!grpc::SerializationTraits<Request>::Deserialize(&copy, &request).ok()) return std::nullopt;
  return request;
}

// Follows the getters from the request to one of its strings.
template <class Request, auto Getter, auto... Inner>
std::string target_in(const grpc::ByteBuffer& bytes) {
  const auto decoded = decode<Request>(bytes);
  if (!decoded) return {};
  const Request& request = *decoded;
  if constexpr (sizeof...(Inner) == 0) {
    return (request.*Getter)();
  } else {
    return (((request.*Getter)().*Inner)(), ...);
  }
}

template <class Request>
constexpr MethodRule::ReadTarget kJobIn = &target_in<Request, &Request::job_name>;
template <class Request>
constexpr MethodRule::ReadTarget kNodeIn = &target_in<Request, &Request::node_name>;

constexpr MethodRule kServersOnly{Callers::Servers};

constexpr MethodRule like_route(auth::Rule route, Verb verb, std::string_view path,
                                MethodRule::ReadTarget read_target = nullptr) {
  const AuditKind change =
      route.capability == Capability::Trigger ? AuditKind::Run : AuditKind::Write;
  return {Callers::Clients,
          read_target,
          route,
          verb,
          path,
          verb == Verb::Read ? AuditKind::Read : change};
}

template <class Request>
constexpr MethodRule like_job_route(Capability capability, Verb verb, std::string_view path) {
  return like_route(auth::on_job(capability), verb, path, kJobIn<Request>);
}

constexpr auth::Rule kMembershipChange = auth::with_current_token(auth::kByPath);

Result<void> check_job_size(const grpc::ByteBuffer& bytes) {
  if (bytes.Length() <= model::kJobLimitBytes) return {};
  const auto request = decode<wire::SetJobRequest>(bytes);
  return request ? model::check_size(model::from_wire(request->job())) : Result<void>();
}

constexpr MethodRule set_job_rule() {
  MethodRule rule =
      like_route(auth::on_some_jobs(Capability::Write), Verb::Create, "/v1/jobs",
                 &target_in<wire::SetJobRequest, &wire::SetJobRequest::job, &wire::Job::name>);
  rule.check_size = &check_job_size;
  return rule;
}

constexpr std::array kDkronMethods{
    MethodRow{"GetJob", &Handlers::get_job,
              like_job_route<wire::GetJobRequest>(Capability::Read, Verb::Read, "/v1/jobs/{}")},
    MethodRow{"ExecutionDone",
              &Handlers::execution_done,
              {.callers = Callers::AgentForItself,
               .read_target =
                   &target_in<wire::ExecutionDoneRequest, &wire::ExecutionDoneRequest::execution,
                              &wire::Execution::node_name>,
               .is_called_by_dkron4_agents = true}},
    MethodRow{"Leave",
              &Handlers::leave,
              {Callers::ClientsAndOwnAgent, nullptr, auth::kByPath, Verb::Create, "/v1/leave",
               AuditKind::Write}},
    MethodRow{"SetJob", &Handlers::set_job, set_job_rule()},
    MethodRow{
        "DeleteJob", &Handlers::delete_job,
        like_job_route<wire::DeleteJobRequest>(Capability::Write, Verb::Delete, "/v1/jobs/{}")},
    MethodRow{
        "RunJob", &Handlers::run_job,
        like_job_route<wire::RunJobRequest>(Capability::Trigger, Verb::Create, "/v1/jobs/{}/run")},
    MethodRow{"DeleteExecutions", &Handlers::delete_executions,
              like_job_route<wire::DeleteExecutionsRequest>(Capability::Write, Verb::Delete,
                                                            "/v1/jobs/{}/executions")},
    MethodRow{"ToggleJob", &Handlers::toggle_job,
              like_job_route<wire::ToggleJobRequest>(Capability::Toggle, Verb::Create,
                                                     "/v1/jobs/{}/toggle")},
    MethodRow{"RaftGetConfiguration", &Handlers::raft_configuration,
              like_route(auth::kByPath, Verb::Read, "/v1/peers")},
    MethodRow{
        "RaftRemovePeerByID", &Handlers::remove_peer,
        like_route(
            kMembershipChange, Verb::Delete, "/v1/peers/{}",
            &target_in<wire::RaftRemovePeerByIDRequest, &wire::RaftRemovePeerByIDRequest::id>)},
    MethodRow{"GetActiveExecutions", &Handlers::active_executions,
              like_route(auth::on_some_jobs(Capability::Read), Verb::Read, "/v1/busy")},
    MethodRow{"SetExecution", &Handlers::set_execution, kServersOnly},
};

// The handlers of the two upserts require an administrator, except during the bootstrap. That of
// ACLTokenInfo does, except for the caller's own token.
constexpr std::array kProMethods{
    MethodRow{"ACLPolicyUpsert", &Handlers::upsert_policy,
              like_route(auth::kOpen, Verb::Create, "",
                         &target_in<wire::ACLPolicyUpsertRequest,
                                    &wire::ACLPolicyUpsertRequest::policy, &wire::Policy::name>)},
    MethodRow{
        "ACLPolicyDelete", &Handlers::delete_policy,
        like_route(auth::kAdmin, Verb::Delete, "",
                   &target_in<wire::ACLPolicyDeleteRequest, &wire::ACLPolicyDeleteRequest::name>)},
    MethodRow{"ACLPolicyInfo", &Handlers::get_policy, like_route(auth::kAdmin, Verb::Read, "")},
    MethodRow{"ACLPolicyList", &Handlers::list_policies, like_route(auth::kAdmin, Verb::Read, "")},
    MethodRow{"ACLTokenUpsert", &Handlers::upsert_token, like_route(auth::kOpen, Verb::Create, "")},
    MethodRow{"ACLTokenDelete", &Handlers::delete_token,
              like_route(auth::kAdmin, Verb::Delete, "")},
    MethodRow{"ACLTokenInfo", &Handlers::get_token,
              like_route(auth::kAuthenticated, Verb::Read, "")},
    MethodRow{"ACLTokenList", &Handlers::list_tokens, like_route(auth::kAdmin, Verb::Read, "")},
};

constexpr std::array kClusterMethods{
    MethodRow{"Promise", &Handlers::promise, kServersOnly},
    MethodRow{"Adopt", &Handlers::adopt, kServersOnly},
    MethodRow{"RequestLeave", &Handlers::request_leave, kServersOnly},
    MethodRow{"TransferLeadership", &Handlers::transfer_leadership,
              like_route(kMembershipChange, Verb::Create, "/v1/leader/transfer",
                         kNodeIn<dkron::v1::TransferLeadershipRequest>)},
    MethodRow{"ForceLeave", &Handlers::force_leave,
              like_route(kMembershipChange, Verb::Delete, "/v1/members/{}",
                         kNodeIn<dkron::v1::ForceLeaveRequest>)},
    MethodRow{"ReadIndex", &Handlers::read_index, kServersOnly},
    // Agents call it for a Survey, and `dkron recover` does. Only a server's request is believed.
    MethodRow{"Standing", &Handlers::standing, {Callers::AgentsAndClients, nullptr, auth::kAdmin}},
    MethodRow{"Restore", &Handlers::restore, kServersOnly},
    MethodRow{"CancelRuns", &Handlers::cancel_runs, kServersOnly},
    MethodRow{"StopRun", &Handlers::stop_run, kServersOnly},
    MethodRow{"ReadOutput", &Handlers::read_output, kServersOnly},
    MethodRow{"FindUnwanted",
              &Handlers::find_unwanted,
              {Callers::AgentForItself, kNodeIn<dkron::v1::FindUnwantedRequest>}},
    MethodRow{"ListRuns", &Handlers::list_runs, kServersOnly},
    MethodRow{"RestoreJobs", &Handlers::restore_jobs, kServersOnly},
    MethodRow{"SetJobs", &Handlers::set_jobs, kServersOnly},
    MethodRow{"Submit", &Handlers::submit, kServersOnly},
    MethodRow{"CheckHealth", &Handlers::check_health, kServersOnly},
    MethodRow{"Survey", &Handlers::survey, kServersOnly},
    MethodRow{"Inspect", &Handlers::inspect, kServersOnly},
    MethodRow{"Recover", &Handlers::recover, kServersOnly},
    MethodRow{"ListObjects", &Handlers::list_objects, kServersOnly},
    MethodRow{"Rejoin", &Handlers::rejoin, kServersOnly},
};

constexpr MethodRow kAgentRunMethod{"AgentRun", nullptr, kServersOnly};
constexpr MethodRow kDispatchMethod{"Runs", nullptr, kServersOnly};

}  // namespace

std::span<const MethodRow> dkron_methods() {
  return kDkronMethods;
}
std::span<const MethodRow> pro_methods() {
  return kProMethods;
}
std::span<const MethodRow> cluster_methods() {
  return kClusterMethods;
}
const MethodRow& agent_run_method() {
  return kAgentRunMethod;
}
const MethodRow& dispatch_method() {
  return kDispatchMethod;
}

}  // namespace dkron::rpc
