#include "coordination/rpc/server/handlers.h"

#include <google/protobuf/empty.pb.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

#include <exception>

#include "cluster.pb.h"
#include "coordination/rpc/metadata.h"
#include "coordination/rpc/run_messages.h"
#include "coordination/rpc/server/handler_support.h"
#include "coordination/rpc/standing.h"
#include "coordination/rpc/status.h"
#include "coordination/rpc/write_options.h"
#include "core/state/access/job_access.h"
#include "domain/model/twin_messages.h"
#include "domain/model/wire.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"
#include "types/v1/dkron.pb.h"

namespace dkron::rpc {
namespace {

constexpr std::string_view kBadSchedule = "can't parse job schedule: ";
// Callers take no longer message.
constexpr std::size_t kActiveRunsBytes = Server::kMessageLimitBytes;

namespace cluster = dkron::v1;
using google::protobuf::Empty;
using grpc::ByteBuffer;

// What escapes here is a bug of ours; the caller learns of it and the process lives on.
void guard(const CallPtr& call, const Task& work) {
  try {
    work();
  } catch (const std::exception& error) {
    log::error("rpc: A handler failed", {{"error", error.what()}});
    call->fail({ErrorCode::Internal, error.what()}, {}, grpc::StatusCode::INTERNAL);
  }
}

// The form that the original gives to errors of its state machine.
std::string text_of_apply(const char* method, const Error& error) {
  if (error.code != ErrorCode::NotFound && error.code != ErrorCode::Conflict) return "";
  return std::string("grpc: Error wrong response from apply in ") + method + ": " +
         (error.code == ErrorCode::NotFound ? "not found" : error.message);
}

std::string_view text_of_missing(const Error& error) {
  return error.code == ErrorCode::NotFound ? "not found" : "";
}

void set_visible_job(const CallPtr& call, const model::Job& job, types::v1::Job* message) {
  const auto visible = state::redacted(call->grant(), job);
  model::to_wire(visible ? *visible : job, message);
}

// Calls between nodes have no audit record.
void note_in_audit(const CallPtr& call, std::string detail) {
  if (call->caller() != nullptr) call->caller()->audit.detail = std::move(detail);
}

template <class Response>
void reply_job(const CallPtr& call, const model::Job& job) {
  Response response;
  set_visible_job(call, job, response.mutable_job());
  call->reply(response);
}

state::ToggleWish to_wish(types::v1::ToggleJobRequest::Wish wish) {
  switch (wish) {
    case types::v1::ToggleJobRequest::ENABLE: return state::ToggleWish::Enable;
    case types::v1::ToggleJobRequest::DISABLE: return state::ToggleWish::Disable;
    default: return state::ToggleWish::Flip;
  }
}

void set_outcome(const Result<model::SharedJob>& stored,
                 cluster::SetJobsResponse::Outcome* outcome) {
  if (stored) return model::to_wire(**stored, outcome->mutable_job());
  outcome->set_error_code(std::string(to_string(stored.error().code)));
  outcome->set_error_text(stored.error().message);
  outcome->set_error_detail(std::string(to_string(stored.error().detail)));
}

template <class Message>
std::vector<raft::InitialVoter> voters_of(const Message& message) {
  std::vector<raft::InitialVoter> voters;
  for (const auto& voter : message.voters())
    voters.push_back({voter.node_name(), voter.address(), voter.directory_id()});
  return voters;
}

}  // namespace

Handlers::Handlers(TaskLoop& loop, const Server::Services& services)
    : post_(loop.poster()), is_server_(services.server != nullptr) {
  state_->node = &services.node;
  state_->server = services.server;
  state_->recovery = services.recovery;
  state_->survey = services.survey;
  state_->report_health = services.report_health;
  state_->access = services.access;
}

void Handlers::close() {
  *state_ = State();
}

void Handlers::check_health(const CallPtr& call, const grpc::ByteBuffer&) const {
  on_node(call, [call, state = state_](NodeService&) {
    if (!state->report_health) return call->fail({ErrorCode::Unsupported, "no health checks"});
    v1::NodeReport report;
    state->report_health(&report);
    call->reply(report);
  });
}

void Handlers::on_loop(const CallPtr& call, Work work) const {
  if (!is_server_) {
    call->fail({ErrorCode::Unsupported, "this node is not a server; send the request to a server"});
    return;
  }
  post_([call, work = std::move(work), state = state_] {
    if (state->server != nullptr) guard(call, [&] { work(*state->server); });
  });
}

void Handlers::after_check(const CallPtr& call, ServerService::StoreCheck check, Work work) const {
  if (!check) return on_loop(call, std::move(work));
  on_loop(call, [call, check = std::move(check), work = std::move(work),
                 state = state_](ServerService& server) {
    server.check_stored(check, [call, work, state](const Result<void>& allowed) {
      if (!allowed) return call->fail(allowed.error());
      if (state->server != nullptr) guard(call, [&] { work(*state->server); });
    });
  });
}

void Handlers::on_node(const CallPtr& call, std::function<void(NodeService&)> work) const {
  post_([call, work = std::move(work), state = state_] {
    if (state->node != nullptr) guard(call, [&] { work(*state->node); });
  });
}

void Handlers::State::run(RunRequest&& request, const std::shared_ptr<RunStream>& stream) const {
  if (node == nullptr) return;
  try {
    node->run(std::move(request), stream);
  } catch (const std::exception& error) {
    log::error("rpc: A handler failed", {{"error", error.what()}});
    stream->finish(fail(ErrorCode::Internal, error.what()));
  }
}

void Handlers::run(RunRequest request, std::shared_ptr<RunStream> stream) const {
  post_([request = std::move(request), stream = std::move(stream), state = state_]() mutable {
    state->run(std::move(request), stream);
  });
}

DispatchCall::OnRun Handlers::run_starter() const {
  return [state = state_](RunRequest&& request, const std::shared_ptr<RunStream>& stream) {
    if (state->refuses_runs) return stream->finish(fail(ErrorCode::Unavailable, kShuttingDown));
    state->run(std::move(request), stream);
  };
}

void Handlers::get_job(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::GetJobRequest>(call, bytes);
  if (!request) return;
  on_loop(call, [call, name = request->job_name()](ServerService& server) {
    server.find_job(name, [call](const Result<model::Job>& job) {
      if (!job) {
        call->fail(job.error(), text_of_missing(job.error()));
        return;
      }
      const auto visible = state::redacted(call->grant(), *job);
      const auto& settings = (visible ? *visible : *job).executor_config;
      types::v1::GetJobResponse response;
      response.mutable_job()->set_name(job->name);
      response.mutable_job()->set_executor(job->executor);
      auto& config = *response.mutable_job()->mutable_executor_config();
      if (settings) config.insert(settings->begin(), settings->end());
      call->reply(response);
    });
  });
}

void Handlers::execution_done(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::ExecutionDoneRequest>(call, bytes);
  if (!request) return;
  if (!request->has_execution()) return refuse(call, "the execution is missing");
  RunResult result{model::from_wire(request->execution()), request->uid()};
  on_loop(call, [call, result](ServerService& server) {
    server.take_result(result, call->info().is_forwarded,
                       [call](const Result<RunResultAnswer>& answer) {
                         if (!answer) {
                           call->fail(answer.error(), text_of_missing(answer.error()));
                         } else if (answer->was_forwarded && call->info().from.empty()) {
                           call->fail(not_leader_error(kServerIsNotLeader));
                         } else {
                           types::v1::ExecutionDoneResponse response;
                           response.set_from(answer->from);
                           response.set_payload(answer->payload);
                           call->reply(response);
                         }
                       });
  });
}

void Handlers::leave(const CallPtr& call, const ByteBuffer&) const {
  const bool is_forced = call->metadata(kForceKey) == "true";
  if (is_forced) note_in_audit(call, "forced");
  on_node(call, [call, is_forced](NodeService& node) { node.leave(is_forced, reply_empty(call)); });
}

void Handlers::set_job(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::SetJobRequest>(call, bytes);
  if (!request) return;
  if (!request->has_job()) return refuse(call, "the job is missing");
  model::Job wanted = model::from_wire(request->job());
  wanted.has_former_defaults = false;  // The leader decides that.
  state::stamp_with_caller(call->grant(), &wanted);
  state::SaveJob save{std::move(wanted), write_options_of(call),
                      call->info().is_server && call->metadata(kRestoreKey) == "true"};
  ServerService::StoreCheck check;
  if (!call->grant().principal().is_admin)
    check = [grant = call->grant(), job = save.job](auto& rows) {
      return state::authorize_save(rows, grant, *job);
    };
  after_check(call, std::move(check), [call, save = std::move(save)](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(save, [call](const Result<model::SharedJob>& stored) {
          if (stored) {
            note_in_audit(call, (*stored)->disabled ? "saved as disabled" : "saved as enabled");
            reply_job<types::v1::SetJobResponse>(call, **stored);
          } else {
            // Others see the reason only, as the reference's gRPC side gives it.
            std::string_view text = stored.error().message;
            if (text.starts_with(kBadSchedule)) text.remove_prefix(kBadSchedule.size());
            call->fail(stored.error(), std::string(text));
          }
        });
  });
}

void Handlers::delete_job(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::DeleteJobRequest>(call, bytes);
  if (!request) return;
  on_loop(call, [call, name = request->job_name(), state = state_](ServerService& server) {
    // The answer shows the job as it was. Whether it exists is decided by the deletion alone.
    server.find_job(name, [call, name, state](const Result<model::Job>& found) {
      if (state->server == nullptr) return;
      model::Job job;
      job.name = name;
      if (found) job = *found;
      state->server->control(call->info().is_forwarded)
          .submit(state::DeleteJob{name, write_options_of(call)},
                  [call, job](const Result<void>& done) {
                    if (done) {
                      reply_job<types::v1::DeleteJobResponse>(call, job);
                    } else {
                      call->fail(done.error(), text_of_apply("DeleteJob", done.error()));
                    }
                  });
    });
  });
}

void Handlers::run_job(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::RunJobRequest>(call, bytes);
  if (!request) return;
  state::RunJob start{request->job_name()};
  start.wait = call->metadata(kWaitKey) == "true";
  if (const auto respects = call->metadata(kRespectConcurrencyKey); !respects.empty())
    start.respect_concurrency = respects != "false";
  start.inputs = model::get_inputs(*request);
  start.repeats = request->repeats();
  start.refuses_duplicate = call->metadata(kRefuseDuplicateKey) == "true";
  start.scheduled_at = model::get_wire_time(request->scheduled_at());
  start.options = write_options_of(call);
  const auth::Grant& grant = call->grant();
  if (!grant.principal().is_admin && (!start.repeats.empty() || !start.scheduled_at.is_zero()))
    return call->fail(
        auth::deny(grant.principal(), "must use the REST API to replay a run").error());
  ServerService::StoreCheck check;
  if (state::needs_store(grant, start.inputs)) {
    check = [grant, name = request->job_name(), inputs = start.inputs](auto& rows) {
      return state::authorize_inputs(rows, grant, name, inputs);
    };
  }
  after_check(
      call, std::move(check), [call, name = request->job_name(), start](ServerService& server) {
        const auto done = [call, name](const Result<state::StartedRun>& run) {
          if (!run) {
            const bool is_missing = run.error().code == ErrorCode::NotFound;
            const bool is_conflict = run.error().code == ErrorCode::Conflict;
            call->fail(run.error(),
                       is_missing
                           ? "agent: Run error retrieving job: " + name + " from store: not found"
                           : "",
                       is_conflict ? grpc::StatusCode::FAILED_PRECONDITION : -1);
            return;
          }
          note_in_audit(call, "group " + std::to_string(run->group));
          types::v1::RunJobResponse response;
          set_visible_job(call, run->job, response.mutable_job());
          response.set_group(run->group);
          call->reply(response);
        };
        server.control(call->info().is_forwarded).submit(start, done);
      });
}

void Handlers::delete_executions(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::DeleteExecutionsRequest>(call, bytes);
  if (!request) return;
  on_loop(call, [call, name = request->job_name(), state = state_](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(state::DeleteExecutions{name, write_options_of(call)},
                [=](const Result<void>& done) {
                  if (!done) {
                    call->fail(done.error(), text_of_apply("DeleteExecutions", done.error()));
                    return;
                  }
                  if (state->server == nullptr) return;
                  state->server->find_job(name, [call, name](const Result<model::Job>& found) {
                    model::Job job;
                    job.name = name;
                    reply_job<types::v1::DeleteExecutionsResponse>(call, found ? *found : job);
                  });
                });
  });
}

void Handlers::toggle_job(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::ToggleJobRequest>(call, bytes);
  if (!request) return;
  const state::ToggleWish wish = to_wish(request->wish());
  on_loop(call, [call, name = request->job_name(), wish](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(state::ToggleJob{name, wish, write_options_of(call)},
                [call](const Result<model::Job>& job) {
                  if (job) {
                    note_in_audit(call, job->disabled ? "disabled" : "enabled");
                    reply_job<types::v1::ToggleJobResponse>(call, *job);
                  } else {
                    call->fail(job.error(), text_of_missing(job.error()));
                  }
                });
  });
}

void Handlers::raft_configuration(const CallPtr& call, const ByteBuffer&) const {
  on_loop(call, [call](ServerService& server) {
    const RaftConfiguration configuration = server.raft_configuration();
    types::v1::RaftGetConfigurationResponse response;
    response.set_index(configuration.index);
    response.set_answered_by(configuration.answered_by);
    response.set_why_no_leader(configuration.why_no_leader);
    for (const std::string& recovery : configuration.recoveries) response.add_recoveries(recovery);
    for (const RaftServer& one : configuration.servers) {
      auto* message = response.add_servers();
      message->set_id(one.id);
      message->set_node(one.node_name);
      message->set_address(one.address);
      message->set_leader(one.is_leader);
      message->set_voter(one.is_voter);
      message->set_raft_protocol(one.protocol);
      message->set_member_status(one.member_status);
      if (one.lag_entries) message->set_lag_entries(*one.lag_entries);
      if (one.silent_for) {
        const auto silent = std::chrono::duration_cast<milliseconds>(*one.silent_for).count();
        message->set_silent_ms(static_cast<std::uint64_t>(silent));
      }
    }
    call->reply(response);
  });
}

void Handlers::remove_peer(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::RaftRemovePeerByIDRequest>(call, bytes);
  if (!request) return;
  const bool is_forced = call->metadata(kForceKey) == "true";
  if (is_forced) note_in_audit(call, "forced");
  on_loop(call, [call, id = request->id(), is_forced](ServerService& server) {
    const auto answer = [call, id](const Result<void>& done) {
      if (done) {
        call->reply(Empty());
        return;
      }
      const bool is_missing = done.error().code == ErrorCode::NotFound;
      call->fail(done.error(), is_missing ? "id " + go::quote(fit_error_text(id)) +
                                                " was not found in the Raft configuration"
                                          : "");
    };
    server.remove_peer(id, is_forced, call->info().is_forwarded, answer);
  });
}

void Handlers::active_executions(const CallPtr& call, const ByteBuffer&) const {
  on_loop(call, [call](ServerService& server) {
    const auto active = std::make_shared<ActiveRuns>(server.active_executions());
    const Task reply = [call, active] {
      const auth::Grant& grant = call->grant();
      std::erase_if(active->executions, [&grant](const model::Execution& run) {
        return !grant.allows(auth::Capability::Read, run.job_name);
      });
      for (model::Execution& run : active->executions) state::redact(grant, &run);
      call->reply(to_message(*active, kActiveRunsBytes));
    };
    if (active->executions.size() <= call->grant().principal().names_per_turn()) return reply();
    reply_on_worker(server, reply);
  });
}

void Handlers::set_execution(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<types::v1::Execution>(call, bytes);
  if (!request) return;
  on_loop(call, [call, execution = model::from_wire(*request)](ServerService& server) {
    server.set_execution(execution, reply_empty(call));
  });
}

void Handlers::promise(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::PromiseRequest>(call, bytes);
  if (!request) return;
  Founding founding{request->candidate(),
                    {request->members().begin(), request->members().end()},
                    request->cluster_id(),
                    voters_of(*request)};
  on_loop(call, [call, founding = std::move(founding)](ServerService& server) {
    server.promise(founding, reply_empty(call));
  });
}

void Handlers::adopt(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::AdoptRequest>(call, bytes);
  if (!request) return;
  Adoption adoption{request->cluster_id(), request->recovery_epoch(), request->leader_name(),
                    voters_of(*request)};
  on_loop(call, [call, adoption = std::move(adoption)](ServerService& server) {
    server.adopt(adoption, reply_empty(call));
  });
}

void Handlers::request_leave(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::RequestLeaveRequest>(call, bytes);
  if (!request) return;
  on_loop(call, [call, name = request->node_name()](ServerService& server) {
    server.request_leave(name, reply_empty(call));
  });
}

void Handlers::submit(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::SubmitRequest>(call, bytes);
  if (!request) return;
  if (request->kind() > UINT16_MAX) return refuse(call, "the kind of the write is out of range");
  state::Write write{static_cast<state::Kind>(request->kind()), request->payload(),
                     write_options_of(call)};
  on_loop(call, [call, write = std::move(write)](ServerService& server) {
    server.control(call->info().is_forwarded).submit(write, [call](Result<std::string> payload) {
      if (!payload) return call->fail(payload.error());
      cluster::SubmitResponse response;
      response.set_payload(std::move(*payload));
      call->reply(response);
    });
  });
}

void Handlers::restore(const CallPtr& call, const ByteBuffer& bytes) const {
  auto request = parse<cluster::RestoreRequest>(call, bytes);
  if (!request) return;
  if (!cluster::RestoreRequest::Kind_IsValid(request->kind()))
    return refuse(call, "unknown restore step");
  state::RestoreStep step{static_cast<state::RestoreStep::Kind>(request->kind()), request->id(),
                          request->page(), std::move(*request->mutable_rows())};
  on_loop(call, [call, step = std::move(step)](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(state::RestoreSnapshot{step, {.by = write_options_of(call).by}}, reply_empty(call));
  });
}

void Handlers::restore_jobs(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::RestoreJobsRequest>(call, bytes);
  if (!request) return;
  std::vector<model::Job> jobs;
  for (const auto& job : request->jobs()) jobs.push_back(model::from_wire(job));
  on_loop(call, [call, jobs = std::move(jobs)](ServerService& server) {
    server.control(call->info().is_forwarded)
        .submit(state::RestoreJobs{jobs, write_options_of(call)}, reply_empty(call));
  });
}

void Handlers::set_jobs(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::SetJobsRequest>(call, bytes);
  if (!request) return;
  if (request->writes().empty()) return refuse(call, "the request contains no writes");
  std::vector<state::SaveJob> writes;
  writes.reserve(static_cast<std::size_t>(request->writes_size()));
  for (const auto& write : request->writes()) {
    const auto option = [&write](const char* key) {
      const auto found = write.options().find(key);
      return found == write.options().end() ? std::string() : found->second;
    };
    writes.push_back({model::from_wire(write.job()),
                      read_write_options(option(kOnlyIfKey), option(kRepeatableKey), option(kByKey),
                                         option(kProofKey)),
                      option(kRestoreKey) == "true"});
  }
  on_loop(call, [call, writes = std::move(writes)](ServerService& server) mutable {
    const auto response = std::make_shared<cluster::SetJobsResponse>();
    for (std::size_t i = 0; i < writes.size(); ++i) response->add_outcomes();
    const auto open = std::make_shared<std::size_t>(writes.size());
    state::Control& control = server.control(call->info().is_forwarded);
    server.together([&] {
      int i = 0;
      for (state::SaveJob& save : writes) {
        control.submit(std::move(save),
                       [call, response, open, i = i++](const Result<model::SharedJob>& stored) {
                         set_outcome(stored, response->mutable_outcomes(i));
                         if (--*open == 0) call->reply(*response);
                       });
      }
    });
  });
}

void Handlers::transfer_leadership(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::TransferLeadershipRequest>(call, bytes);
  if (!request) return;
  on_loop(call, [call, name = request->node_name()](ServerService& server) {
    server.transfer_leadership(name, call->info().is_forwarded, reply_empty(call));
  });
}

void Handlers::force_leave(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::ForceLeaveRequest>(call, bytes);
  if (!request) return;
  if (request->force()) note_in_audit(call, "forced");
  on_loop(call,
          [call, name = request->node_name(), force = request->force()](ServerService& server) {
            server.force_leave(name, force, call->info().is_forwarded, reply_empty(call));
          });
}

void Handlers::read_index(const CallPtr& call, const ByteBuffer&) const {
  on_loop(call, [call](ServerService& server) {
    server.read_index(call->info().is_forwarded, [call](const Result<std::uint64_t>& index) {
      if (!index) {
        call->fail(index.error());
        return;
      }
      cluster::ReadIndexResponse response;
      response.set_index(*index);
      call->reply(response);
    });
  });
}

void Handlers::standing(const CallPtr& call, const ByteBuffer& bytes) const {
  const auto request = parse<cluster::ServerStanding>(call, bytes);
  if (!request) return;
  // What the caller says about itself can fence this server.
  on_loop(call, [call, asker = call->info().is_server ? to_standing(*request) : Standing()](
                    ServerService& server) { call->reply(to_message(server.standing(asker))); });
}

}  // namespace dkron::rpc
