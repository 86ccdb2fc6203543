#include "roles/node/own_runs.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>

#include "domain/model/execution_cause.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/checksum.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "roles/node/run_spans.h"
#include "storage/raft/node.h"

namespace dkron::node {
namespace {

// Runs that a leader of the original ordered have no uid of a job; they get one from its name, out
// of the reach of those that the state machine gives.
constexpr std::uint64_t kForeignBit = std::uint64_t{1} << 63;

bool is_foreign(const node::RunKey& key) {
  return (key.uid & kForeignBit) != 0;
}

model::Execution describe(const std::string& node, const node::RunKey& key, Instant started_at) {
  model::Execution execution;
  execution.node_name = node;
  execution.group = key.group;
  execution.attempt = key.attempt;
  execution.started_at = started_at;
  return execution;
}

// Where the last `newest_bytes` of a file begin, but not before `offset`; 0: there.
std::uint64_t newest_from(std::uint64_t size, std::uint64_t offset, std::uint64_t newest_bytes) {
  return newest_bytes == 0 || size <= newest_bytes ? offset : std::max(offset, size - newest_bytes);
}

std::uint64_t newest_from(const Path& path, std::uint64_t offset, std::uint64_t newest_bytes) {
  std::error_code error;
  const std::uint64_t size = newest_bytes == 0 ? 0 : std::filesystem::file_size(path, error);
  return error ? offset : newest_from(size, offset, newest_bytes);
}

// Whoever starts the run by hand may have put it into a trace of his own.
model::RunInputsPtr with_trace(const node::RunOrder& order, const std::string& node) {
  auto inputs = order.inputs != nullptr ? std::make_shared<model::RunInputs>(*order.inputs)
                                        : std::make_shared<model::RunInputs>();
  inputs->env.emplace("TRACEPARENT",
                      telemetry::to_traceparent(
                          span_context(order.job_name, order.key.group, node, order.key.attempt)));
  return inputs;
}

}  // namespace

Result<std::unique_ptr<OwnRuns>> OwnRuns::open(Options options) {
  std::unique_ptr<OwnRuns> own(new OwnRuns(std::move(options)));
  OwnRuns* self = own.get();
  node::NodeRuns::Callbacks callbacks;
  callbacks.on_began = [self](const node::RunKey& key, const model::Execution& execution) {
    self->on_began(key, execution);
  };
  callbacks.on_started = [self](const node::RunKey& key, Instant at) { self->on_started(key, at); };
  callbacks.on_finished = [self](const node::RunKey& key, model::Execution execution) {
    self->on_finished(key, std::move(execution));
  };
  callbacks.on_stall = self->options_.on_journal_stall;
  auto runs = node::NodeRuns::open(self->options_.environment, std::move(callbacks));
  if (!runs) return fail(runs.error());
  self->runs_ = std::move(*runs);
  self->streams_.emplace(RunStreams::Services{
      self->options_.environment.loop, self->options_.environment.workers,
      [self](const node::RunKey& key) { return self->runs_->find_running(key); },
      [self](const node::RunKey& key) { return self->runs_->spool_path(key); }});
  self->again_timer_ = self->options_.environment.loop.make_timer();
  return own;
}

// ---- Orders

void OwnRuns::order(const state::AttemptOpened& attempt, const model::RunSecrets& secrets,
                    Instant start_by) {
  node::RunOrder order;
  order.key = {attempt.job->uid, attempt.group, attempt.attempt};
  order.job_name = attempt.job->name;
  order.executor = attempt.job->executor;
  if (attempt.job->executor_config) order.config = *attempt.job->executor_config;
  order.fence = attempt.fence;
  order.origin = attempt.origin;
  order.start_by = start_by;
  order.scheduled_at = attempt.given_time();
  order.journal = attempt.journal;
  order.started_at = attempt.started_at;
  order.inputs = attempt.inputs;
  order.pipeline = attempt.pipeline;
  if (attempt.job->outputs) order.outputs = *attempt.job->outputs;
  order.max_run_time = attempt.job->max_run_time;
  order.is_confined = attempt.job->is_confined;
  order.has_former_defaults = attempt.job->has_former_defaults;
  order.secrets = executor::resolve_secrets(attempt.job->secrets, secrets);
  start(std::move(order));
}

// The lines are the original's, which people's alerts look for.
node::NodeRuns::Known OwnRuns::start(node::RunOrder order) {
  const node::RunKey key = order.key;
  const std::string job_name = order.job_name;
  const executor::Descriptor* descriptor = options_.environment.executors.find(order.executor);
  if (options_.has_traces && descriptor != nullptr && descriptor->capabilities.passes_environment)
    order.inputs = with_trace(order, options_.environment.node_name);
  const bool is_untold = told_.insert(key).second;
  const auto known = runs_->start(std::move(order));
  if (known == node::NodeRuns::Known::New) {
    log::info("grpc_agent: Starting job", {{"job", job_name}});
  } else if (is_untold) {
    told_.erase(key);
  }
  // Only a leader that does not know of the end orders it again.
  if (known == node::NodeRuns::Known::Ended && !is_foreign(key)) {
    untaken_ends_.emplace(key, job_name);
    runs_->tell_end(key, job_name);
  }
  return known;
}

void OwnRuns::order(const rpc::RunRequest& request, std::shared_ptr<rpc::RunStream> stream) {
  auto order = read_order(request);
  if (!order) {
    stream->finish(fail(order.error()));
    return;
  }
  const node::RunKey key = order->key;
  streams_->set(key, std::move(stream));
  const auto known = start(std::move(*order));
  if (known == node::NodeRuns::Known::Ended) return streams_->finish(key);
  if (const auto running = runs_->find_running(key)) on_began(key, *running);
}

bool OwnRuns::stop(const node::RunKey& key, const std::string& why) {
  return runs_->cancel(key, why) == node::NodeRuns::Canceled::NeverBegins;
}

Result<bool> OwnRuns::stop(const rpc::StopOrder& order) {
  if (auto meant = check_name(order.node_name); !meant) return fail(meant.error());
  if (order.journal != 0 && order.journal != runs_->journal_id()) return false;
  if (order.only_if_unstarted && runs_->may_have_started(order.run)) return false;
  return stop(order.run, order.why) || order.only_if_unstarted;
}

// This node may have the address of one that is not known to be dead yet.
Result<void> OwnRuns::check_name(const std::string& meant) const {
  const std::string& name = options_.environment.node_name;
  if (meant.empty() || meant == name) return {};
  return fail(ErrorCode::Unavailable, "the node at this address is " + name);
}

void OwnRuns::read_output(const node::RunKey& key, std::uint64_t offset, std::uint64_t newest_bytes,
                          rpc::NodeService::OnOutput done) {
  if (const std::string* output = runs_->find_returned_output(key)) {
    const std::uint64_t size = output->size();
    offset = newest_from(size, offset, newest_bytes);
    return done(model::OutputPart{offset, output->substr(std::min(offset, size)), true});
  }
  const bool is_known = runs_->is_known(key);
  const auto shared = std::make_shared<rpc::NodeService::OnOutput>(std::move(done));
  const bool is_taken = options_.environment.workers.try_post(
      [shared, offset, newest_bytes, is_known,
       paths = std::array{runs_->spool_path(key), runs_->kept_path(key)},
       post = options_.environment.loop.poster()] {
        // Another thread moves the file some time after the result is committed.
        model::OutputPart part{offset, {}, is_known};
        for (const Path& path : paths) {
          part.offset = newest_from(path, offset, newest_bytes);
          part.text = node::read_part(path, model::OutputPart::kLimitBytes, &part.offset);
          if (!part.text.empty()) break;
        }
        post([shared, part = std::move(part)] { (*shared)(part); });
      });
  if (!is_taken)
    (*shared)(
        fail(ErrorCode::Overloaded, "too many requests are waiting for the disk; retry later"));
}

Result<node::RunOrder> OwnRuns::read_order(const rpc::RunRequest& request) {
  if (is_stopping_) return fail(ErrorCode::Unavailable, "the node is shutting down");
  if (request.job.name.empty()) return fail(ErrorCode::InvalidArgument, "the job has no name");
  node::RunOrder order;
  order.key.group = request.execution.group;
  order.key.attempt = request.execution.attempt;
  order.job_name = request.job.name;
  order.executor = request.job.executor;
  if (request.job.executor_config) order.config = *request.job.executor_config;
  order.max_run_time = request.job.max_run_time;
  order.is_confined = request.job.is_confined;
  order.has_former_defaults = request.job.has_former_defaults;
  order.secrets = executor::resolve_secrets(
      request.job.secrets, request.launch ? request.launch->secrets : model::RunSecrets());
  if (!request.launch) {
    order.key.uid = checksum64(request.job.name) | kForeignBit;
    return order;
  }
  if (auto meant = check_name(request.execution.node_name); !meant) return fail(meant.error());
  const rpc::Launch& launch = *request.launch;
  if (options_.cluster_id != 0 && launch.cluster_id != options_.cluster_id) {
    return fail(ErrorCode::Conflict, "this node belongs to cluster " +
                                         std::to_string(options_.cluster_id) + ", not to cluster " +
                                         std::to_string(launch.cluster_id));
  }
  if (launch.required_version > state::kMaxClusterVersion) {
    return fail(ErrorCode::Conflict, "this run needs a node that supports cluster version " +
                                         std::to_string(launch.required_version) +
                                         "; upgrade this node");
  }
  if (launch.uid == 0 || (launch.uid & kForeignBit) != 0) {
    return fail(ErrorCode::InvalidArgument, "the launch has no job ID");
  }
  // One that was recovered apart from a cluster at work has given way to it.
  const auto& is_alive = options_.is_epoch_alive;
  if (launch.recovery_epoch < recovery_epoch_ && is_alive && !is_alive(recovery_epoch_))
    recovery_epoch_ = launch.recovery_epoch;
  const std::uint64_t count = raft::recovery_count(launch.recovery_epoch);
  const std::uint64_t known = raft::recovery_count(recovery_epoch_);
  // Either may be over in a moment, so these leaders are to ask again.
  if (count < known) {
    return fail(ErrorCode::Unavailable,
                "this leader is from an earlier recovery epoch; stop its servers");
  }
  // Of two that were recovered apart only one is obeyed until the other side has stopped.
  if (count == known && launch.recovery_epoch < recovery_epoch_) {
    return fail(ErrorCode::Unavailable,
                "split brain: this node follows the leader of another recovery of the same "
                "cluster. Stop this leader, or every job will run twice");
  }
  recovery_epoch_ = launch.recovery_epoch;
  if (!launch.start_by.is_zero() && options_.environment.clock.wall() > launch.start_by)
    return fail(ErrorCode::Unavailable, std::string(rpc::kDispatchExpired),
                ErrorDetail::DispatchExpired);
  order.key.uid = launch.uid;
  order.fence = launch.fence;
  order.origin = launch.origin;
  order.start_by = launch.start_by;
  order.scheduled_at = launch.scheduled_at;
  order.journal = launch.journal;
  order.started_at = request.execution.started_at;
  order.inputs = launch.inputs;
  order.pipeline = launch.pipeline;
  if (request.job.outputs) order.outputs = *request.job.outputs;
  return order;
}

// ---- News of runs

void OwnRuns::on_began(const node::RunKey& key, const model::Execution& execution) {
  if (streams_->contains(key) || !options_.on_began) {
    streams_->send(key, execution);
  } else {
    options_.on_began(key.uid, execution);
  }
}

void OwnRuns::on_started(const node::RunKey& key, Instant started_at) {
  if (is_foreign(key) || streams_->contains(key) || !options_.on_started) return;
  options_.on_started(key.uid, describe(options_.environment.node_name, key, started_at));
}

void OwnRuns::on_finished(const node::RunKey& key, model::Execution execution) {
  const bool is_news = told_.erase(key) > 0;
  if (is_news && options_.on_over) options_.on_over(execution);
  if (is_news && !execution.success) {
    log::error(
        "grpc_agent: command error output",
        {{"job", execution.job_name},
         {"error", model::mask_urls(execution.output.substr(0, execution.output.find('\n')))}});
  }
  if (is_foreign(key) && streams_->is_open(key)) {
    streams_->send(key, execution);
    streams_->finish(key);
    runs_->acknowledge(key);
    return;
  }
  if (!on_the_way_.insert(key).second) return;
  to_deliver_.push_back({key, std::move(execution)});
  deliver_next();
}

void OwnRuns::deliver_next() {
  while (delivering_ < options_.deliveries_at_once && !to_deliver_.empty()) {
    Delivery delivery = std::move(to_deliver_.front());
    to_deliver_.pop_front();
    ++delivering_;
    const node::RunKey key = delivery.key;
    rpc::OnDone done = [this, key](const Result<void>& answer) {
      --delivering_;
      on_delivered(key, answer);
      deliver_next();
    };
    if (options_.observe_delivery)
      done = options_.observe_delivery(delivery.execution, std::move(done));
    if (streams_->try_deliver(key, delivery.execution, done)) continue;
    options_.deliver({std::move(delivery.execution), is_foreign(key) ? 0 : key.uid},
                     rpc::ignore_response(std::move(done)));
  }
}

void OwnRuns::on_delivered(const node::RunKey& key, const Result<void>& answer) {
  on_the_way_.erase(key);
  if (!answer && answer.error().code != ErrorCode::NotFound) {
    log::debug("agent: Could not deliver a result; retrying", {{"error", answer.error()}});
    deliver_again_later();
    return;
  }
  if (!answer) log::warning(answer.error().message);
  again_pause_ = kAgain;
  streams_->finish(key);
  untaken_ends_.erase(key);
  runs_->acknowledge(key);
}

void OwnRuns::deliver_again_later() {
  if (again_armed_) return;
  again_armed_ = true;
  again_timer_->start(again_pause_, [this] {
    again_armed_ = false;
    runs_->redeliver();
    for (const auto& [key, job_name] : untaken_ends_) runs_->tell_end(key, job_name);
  });
  again_pause_ = std::min(again_pause_ * 2, kAgainLimit);
}

}  // namespace dkron::node
