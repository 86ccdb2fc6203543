#include "coordination/rpc/dispatch/dispatcher.h"

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "coordination/rpc/byte_buffer.h"
#include "coordination/rpc/client/client_call.h"
#include "coordination/rpc/client/client_run.h"
#include "coordination/rpc/dispatch/dispatch_messages.h"
#include "coordination/rpc/message_pipe.h"
#include "coordination/rpc/metadata.h"
#include "domain/model/wire.h"

namespace dkron::rpc {
namespace {

using DispatchRequest = v1::DispatchRequests::Request;

class LeaderPipe final
    : public MessagePipe<grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>>,
      public Activity {
 public:
  LeaderPipe(const std::shared_ptr<ClientCore>& core, Post post, Channels::Lease lease)
      : MessagePipe(std::move(post)), core_(core), lease_(std::move(lease)) {}

  // `on_end` runs on the main loop. Its error applies to the runs that were sent, unless the node
  // has reported anything.
  void open(std::function<void(const Error&)> on_end) {
    on_end_ = std::move(on_end);
    add_metadata(context_, *core_, {});
    self_ = std::static_pointer_cast<LeaderPipe>(shared_from_this());
    core_->begin(self_);
    grpc::GenericStub stub(lease_.channel());
    stub.PrepareBidiStreamingCall(&context_, kDispatchPath, {}, this);
    AddHold();
    start_reading();
    StartCall();
  }

  bool uses(const Channels::Lease& lease) const { return lease_.channel() == lease.channel(); }

  const Channels::Lease& lease() const override { return lease_; }
  void cancel() override {
    context_.TryCancel();
    close();
  }

  void OnDone(const grpc::Status& status) override {
    const std::shared_ptr<ClientCore> core = core_;
    core->end(this, [error = to_run_error(status), self = std::move(self_)] {
      if (!self->core_->is_closed()) self->on_end_(error);
    });
  }

 private:
  void release() override { RemoveHold(); }

  Error to_run_error(const grpc::Status& status) const {
    if (status.ok()) return {ErrorCode::OutcomeUnknown, "the node closed the stream"};
    Error error = read_error(context_, status, lease_.target());
    const bool is_from_node = context_.GetServerTrailingMetadata().contains(kCodeKey);
    // A node that was downgraded lacks the service until gossip reports its version.
    if (error.code == ErrorCode::Unsupported ||
        (is_from_node && error.code == ErrorCode::Overloaded)) {
      error.code = ErrorCode::Unavailable;
    } else if (!is_from_node && error.code != ErrorCode::Unavailable) {
      error.code = ErrorCode::OutcomeUnknown;
    }
    return error;
  }

  const std::shared_ptr<ClientCore> core_;
  Channels::Lease lease_;
  grpc::ClientContext context_;
  std::function<void(const Error&)> on_end_;
  std::shared_ptr<LeaderPipe> self_;  // Until gRPC is done with the call.
};

}  // namespace

// One stream. It lives as long as the Dispatcher or one of its runs refers to it.
class Dispatcher::Session final : public PipeListener,
                                  public std::enable_shared_from_this<Session> {
 public:
  Session(TaskLoop& loop, std::shared_ptr<ClientCore> core, Channels::Lease lease)
      : core_(std::move(core)),
        pipe_(std::make_shared<LeaderPipe>(core_, loop.poster(), std::move(lease))),
        confirm_timer_(loop.make_timer()) {}
  ~Session() override { pipe_->cancel(); }

  void open() {
    pipe_->listen(weak_from_this());
    pipe_->open([weak = weak_from_this()](const Error& error) {
      if (const auto self = weak.lock()) self->on_end(error);
    });
  }

  bool accepts_runs_for(const Channels::Lease& lease) const {
    return !has_ended_ && pipe_->uses(lease);
  }

  // True if no run was dispatched since the last call, and none is in progress.
  bool check_idle() {
    return std::exchange(last_checked_id_, last_id_) == last_id_ && runs_.empty();
  }

  std::unique_ptr<RemoteRun> add(const RunRequest& request, RunClient::RunHandlers handlers) {
    const std::uint64_t id = ++last_id_;
    Subscription& run = runs_[id];
    run.handlers = std::make_shared<RunClient::RunHandlers>(std::move(handlers));
    run.request.set_id(id);
    set_run_request(request, run.request.mutable_start());
    pipe_->wake_writer();
    return std::make_unique<RunHandle>(shared_from_this(), id);
  }

  void on_message(grpc::ByteBuffer* bytes) override {
    if (core_->is_closed()) return;
    has_reported_ = true;
    v1::DispatchReports message;
    if (!grpc::SerializationTraits<v1::DispatchReports>::Deserialize(bytes, &message).ok())
      return pipe_->cancel();
    for (const v1::DispatchReports::Report& report : message.reports()) on_report(report);
  }

  void on_writable() override { flush(); }

 private:
  struct Subscription {
    // Shared, because a handler may destroy its own run.
    std::shared_ptr<RunClient::RunHandlers> handlers;
    DispatchRequest request;  // Until it is sent.
  };

  class RunHandle final : public RemoteRun {
   public:
    RunHandle(std::shared_ptr<Session> session, std::uint64_t id)
        : session_(std::move(session)), id_(id) {}
    ~RunHandle() override { session_->unsubscribe(id_); }

   private:
    const std::shared_ptr<Session> session_;
    const std::uint64_t id_;
  };

  DispatchRequest& enqueue(std::uint64_t id) {
    DispatchRequest& request = queue_.emplace_back();
    request.set_id(id);
    return request;
  }

  void unsubscribe(std::uint64_t id) {
    if (runs_.erase(id) == 0 || id > last_sent_id_) return;
    if (!has_reported_ && runs_.empty()) {
      // The stream may still be connecting, and would start the run much later.
      has_ended_ = true;
      return pipe_->cancel();
    }
    enqueue(id).set_unsubscribe(true);
    flush_later();
  }

  void on_report(const v1::DispatchReports::Report& report) {
    const auto found = runs_.find(report.id());
    if (found == runs_.end()) {
      if (report.has_result())
        confirm(report.id(), fail(ErrorCode::Unavailable, "this server no longer tracks the run"));
      return;
    }
    const auto handlers = found->second.handlers;
    if (report.has_progress()) {
      handlers->on_message(model::from_wire(report.progress()));
    } else if (report.has_result()) {
      handlers->on_result(model::from_wire(report.result()),
                          [weak = weak_from_this(), id = report.id()](const Result<void>& status) {
                            if (const auto self = weak.lock()) self->confirm(id, status);
                          });
    } else if (report.has_end()) {
      runs_.erase(found);
      handlers->on_end(read_status(report.end()));
    }
  }

  void confirm(std::uint64_t id, const Result<void>& status) {
    if (has_ended_) return;
    set_status(status, enqueue(id).mutable_recorded());
    if (!status || ++confirmations_ >= kConfirmBatch) return pipe_->wake_writer();
    flush_later();
  }

  void flush_later() {
    if (std::exchange(is_timer_running_, true)) return;
    confirm_timer_->start(kConfirmDelay, [this] {
      is_timer_running_ = false;
      flush();
    });
  }

  void flush() {
    auto unsent = runs_.upper_bound(last_sent_id_);
    if ((queue_.empty() && unsent == runs_.end()) || has_ended_ || core_->is_closed() ||
        !pipe_->is_writable())
      return;
    v1::DispatchRequests message;
    BatchBudget budget;
    for (; !queue_.empty() && budget.take(queue_.front().ByteSizeLong()); queue_.pop_front())
      *message.add_requests() = std::move(queue_.front());
    confirmations_ = 0;
    std::uint64_t last_id = last_sent_id_;
    for (; unsent != runs_.end() && budget.take(unsent->second.request.ByteSizeLong()); ++unsent) {
      message.add_requests()->Swap(&unsent->second.request);
      last_id = unsent->first;
    }
    if (!pipe_->write(to_byte_buffer(message))) return;
    last_sent_id_ = last_id;
    if (!queue_.empty() || unsent != runs_.end()) pipe_->wake_writer();
  }

  void on_end(Error error) {
    has_ended_ = true;
    queue_.clear();
    if (has_reported_) error.code = ErrorCode::OutcomeUnknown;
    while (!runs_.empty()) {
      const auto run = runs_.extract(runs_.begin());
      const ErrorCode code = run.key() <= last_sent_id_ ? error.code : ErrorCode::Unavailable;
      run.mapped().handlers->on_end(fail(code, error.message));
    }
  }

  const std::shared_ptr<ClientCore> core_;
  const std::shared_ptr<LeaderPipe> pipe_;
  std::map<std::uint64_t, Subscription> runs_;  // By id.
  std::uint64_t last_id_ = 0;
  std::uint64_t last_sent_id_ = 0;  // Runs are sent in the order of their IDs.
  std::uint64_t last_checked_id_ = 0;
  std::deque<DispatchRequest> queue_;  // Requests other than starts.
  std::size_t confirmations_ = 0;      // In the queue.
  std::unique_ptr<Timer> confirm_timer_;
  bool is_timer_running_ = false;
  bool has_reported_ = false;
  bool has_ended_ = false;
};

Dispatcher::Dispatcher(TaskLoop& loop, std::shared_ptr<ClientCore> core)
    : loop_(loop), core_(std::move(core)), idle_timer_(loop.make_timer()) {}

std::unique_ptr<RemoteRun> Dispatcher::run(const std::string& address, const RunRequest& request,
                                           RunClient::RunHandlers handlers) {
  auto lease = core_->channels().lease_to_node(address, request.execution.node_name, true);
  // AgentRun reports the same failure in the way that the caller expects.
  if (!lease) return start_run(core_, address, request, std::move(handlers));
  if (sessions_.empty()) idle_timer_->start(Client::kIdleLimit, [this] { close_idle_sessions(); });
  std::shared_ptr<Session>& session = sessions_[address];
  // The channel changes with the node's name and with this server's certificates.
  if (session == nullptr || !session->accepts_runs_for(*lease)) {
    session = std::make_shared<Session>(loop_, core_, std::move(*lease));
    session->open();
  }
  return session->add(request, std::move(handlers));
}

void Dispatcher::close_idle_sessions() {
  std::erase_if(sessions_, [](const auto& entry) { return entry.second->check_idle(); });
  if (!sessions_.empty()) idle_timer_->start(Client::kIdleLimit, [this] { close_idle_sessions(); });
}

}  // namespace dkron::rpc
