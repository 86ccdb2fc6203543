#include "coordination/rpc/dispatch/dispatch_service.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/support/server_callback.h>

#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

#include "coordination/rpc/byte_buffer.h"
#include "coordination/rpc/client/client.h"
#include "coordination/rpc/dispatch/dispatch_messages.h"
#include "coordination/rpc/message_pipe.h"
#include "coordination/rpc/server/server.h"
#include "coordination/rpc/status.h"
#include "domain/model/wire.h"
#include "lib/base/clock.h"
#include "lib/base/log_batch.h"

namespace dkron::rpc {
namespace {

using DispatchReport = v1::DispatchReports::Report;
using NodePipeBase = MessagePipe<DispatchCall::Reactor>;

// The runs of one stream. Main loop's thread.
class NodeSession final : public PipeListener, public std::enable_shared_from_this<NodeSession> {
 public:
  NodeSession(TaskLoop& loop, NodePipeBase& pipe, DispatchCall::OnRun on_run)
      : loop_(loop),
        pipe_(pipe),
        on_run_(std::move(on_run)),
        progress_timer_(loop.make_timer()),
        delivery_timer_(loop.make_timer()) {}

  void on_message(grpc::ByteBuffer* bytes) override {
    v1::DispatchRequests message;
    if (!grpc::SerializationTraits<v1::DispatchRequests>::Deserialize(bytes, &message).ok())
      return pipe_.close();
    const log::LineBatch lines;
    for (const v1::DispatchRequests::Request& request : message.requests()) {
      if (request.has_start()) {
        start(request.id(), request.start());
      } else if (request.has_recorded()) {
        complete_delivery(request.id(), read_status(request.recorded()));
      } else if (request.unsubscribe()) {
        subscribed_.erase(request.id());
      }
    }
  }

  void on_writable() override { flush(); }

  void on_end() {
    subscribed_.clear();
    while (!deliveries_.empty())
      complete_delivery(deliveries_.begin()->first, unconfirmed("the leader's stream has closed"));
  }

 private:
  struct Delivery {
    OnDone done;
    Duration deadline{0};
  };

  class Subscription final : public RunStream {
   public:
    Subscription(std::weak_ptr<NodeSession> session, std::uint64_t id)
        : session_(std::move(session)), id_(id) {}
    ~Subscription() override {
      if (const auto session = session_.lock()) session->abandon(id_);
    }

    void send(const model::Execution& execution) override {
      if (const auto session = session_.lock()) session->report_progress(id_, execution);
    }
    bool try_deliver(const model::Execution& result, const OnDone& done) override {
      if (!is_open() || std::exchange(has_delivered_, true)) return false;
      session_.lock()->report_result(id_, result, done);
      return true;
    }
    void finish(const Result<void>& status) override {
      if (const auto session = std::exchange(session_, {}).lock()) session->report_end(id_, status);
    }
    bool is_open() const override {
      const auto session = session_.lock();
      return session != nullptr && session->subscribed_.contains(id_);
    }

   private:
    std::weak_ptr<NodeSession> session_;
    const std::uint64_t id_;
    bool has_delivered_ = false;
  };

  static Result<void> unconfirmed(const char* reason) {
    return fail(ErrorCode::OutcomeUnknown, reason);
  }

  void start(std::uint64_t id, const ::types::v1::AgentRunRequest& message) {
    if (!subscribed_.emplace(id, nullptr).second) return pipe_.close();
    if (subscribed_.size() > Server::kOpenRuns)
      return report_end(id, fail(ErrorCode::Unavailable, "too many runs are open on this node"));
    auto request = read_run_request(message);
    if (!request) return report_end(id, fail(request.error()));
    on_run_(std::move(*request), std::make_shared<Subscription>(weak_from_this(), id));
  }

  DispatchReport& enqueue(std::uint64_t id) {
    DispatchReport& report = queue_.emplace_back();
    report.set_id(id);
    return report;
  }

  void report_progress(std::uint64_t id, const model::Execution& execution) {
    const auto found = subscribed_.find(id);
    if (found == subscribed_.end()) return;
    const bool is_first = queue_.empty();
    if (found->second == nullptr) found->second = &enqueue(id);
    found->second->clear_progress();
    model::to_wire(execution, found->second->mutable_progress());
    if (is_first) progress_timer_->start(DispatchCall::kProgressDelay, [this] { flush(); });
  }

  void report_result(std::uint64_t id, const model::Execution& result, const OnDone& done) {
    model::to_wire(result, enqueue(id).mutable_result());
    deliveries_.emplace(id, Delivery{done, system_clock().steady() + Client::kRepeatableLimit});
    watch_deliveries();
    pipe_.wake_writer();
  }

  void report_end(std::uint64_t id, const Result<void>& status) {
    if (subscribed_.erase(id) == 0) return;
    set_status(status, enqueue(id).mutable_end());
    pipe_.wake_writer();
  }

  // A newer dispatch of the run has replaced this one, so its result should go there at once.
  void abandon(std::uint64_t id) {
    report_end(id, fail(ErrorCode::Internal, "the run ended without a result"));
    if (!deliveries_.contains(id)) return;
    loop_.post([weak = weak_from_this(), id] {
      if (const auto self = weak.lock())
        self->complete_delivery(id, unconfirmed("the run was reattached"));
    });
  }

  void complete_delivery(std::uint64_t id, const Result<void>& status) {
    const auto delivery = deliveries_.extract(id);
    if (!delivery.empty()) delivery.mapped().done(status);
  }

  void watch_deliveries() {
    if (deliveries_.empty() || std::exchange(is_watching_, true)) return;
    delivery_timer_->start(Client::kRepeatableLimit / 8, [this] {
      is_watching_ = false;
      const Duration now = system_clock().steady();
      std::vector<std::uint64_t> expired;
      for (const auto& [id, delivery] : deliveries_) {
        if (delivery.deadline <= now) expired.push_back(id);
      }
      for (const std::uint64_t id : expired)
        complete_delivery(id, unconfirmed("the leader did not respond"));
      watch_deliveries();
    });
  }

  void flush() {
    if (queue_.empty() || !pipe_.is_writable()) return;
    v1::DispatchReports message;
    BatchBudget budget;
    for (; !queue_.empty() && budget.take(queue_.front().ByteSizeLong()); queue_.pop_front()) {
      DispatchReport& report = queue_.front();
      const auto found = subscribed_.find(report.id());
      if (found != subscribed_.end() && found->second == &report) found->second = nullptr;
      *message.add_reports() = std::move(report);
    }
    if (pipe_.write(to_byte_buffer(message)) && !queue_.empty()) pipe_.wake_writer();
  }

  TaskLoop& loop_;
  NodePipeBase& pipe_;  // It owns this session.
  const DispatchCall::OnRun on_run_;
  // By id: the run's progress report in the queue, which a newer one replaces, or null.
  std::unordered_map<std::uint64_t, DispatchReport*> subscribed_;
  std::map<std::uint64_t, Delivery> deliveries_;  // By id: results that await a response.
  std::deque<DispatchReport> queue_;
  std::unique_ptr<Timer> progress_timer_;
  std::unique_ptr<Timer> delivery_timer_;
  bool is_watching_ = false;
};

class NodePipe final : public NodePipeBase, public DispatchCall {
 public:
  NodePipe(TaskLoop& loop, std::shared_ptr<OpenSet<DispatchCall>> open,
           grpc::CallbackServerContext& context)
      : NodePipeBase(loop.poster()), loop_(loop), open_(std::move(open)), context_(context) {}

  DispatchCall::Reactor* reactor() override {
    self_ = std::static_pointer_cast<NodePipe>(shared_from_this());
    return this;
  }

  void serve(OnRun on_run) override {
    post()([self = self_, on_run = std::move(on_run)] {
      self->session_ = std::make_shared<NodeSession>(self->loop_, *self, on_run);
      self->listen(self->session_);
      self->start_reading();
    });
  }

  void finish(const Error& error) override {
    {
      const std::lock_guard lock(error_mutex_);
      if (!error_) error_ = error;
    }
    close();
  }

  void OnCancel() override { close(); }

  void OnDone() override {
    open_->remove(this);
    const Post to_loop = post();
    to_loop([self = std::move(self_)] {
      if (const auto session = std::exchange(self->session_, nullptr)) session->on_end();
    });
  }

 private:
  void release() override {
    std::unique_lock lock(error_mutex_);
    const Error error = error_.value_or(Error{ErrorCode::OutcomeUnknown, "the stream has closed"});
    lock.unlock();
    add_error(context_, error, false);
    Finish(to_status(error));
  }

  TaskLoop& loop_;
  const std::shared_ptr<OpenSet<DispatchCall>> open_;
  grpc::CallbackServerContext& context_;  // Valid until Finish().
  std::shared_ptr<NodePipe> self_;        // Until gRPC is done with the call.
  std::shared_ptr<NodeSession> session_;  // Main loop.
  std::mutex error_mutex_;
  std::optional<Error> error_;
};

}  // namespace

std::shared_ptr<DispatchCall> DispatchCall::make(TaskLoop& loop,
                                                 std::shared_ptr<OpenSet<DispatchCall>> open,
                                                 grpc::CallbackServerContext& context) {
  return std::make_shared<NodePipe>(loop, std::move(open), context);
}

}  // namespace dkron::rpc
