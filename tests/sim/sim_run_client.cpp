#include "sim_run_client.h"

namespace dkron::sim {
namespace {

using Handlers = rpc::RunClient::RunHandlers;

constexpr std::uint64_t kBreakPermille = 20;

struct Listener final : rpc::RemoteRun {
  std::shared_ptr<Handlers> handlers;
};

std::unexpected<Error> broken() {
  return fail(ErrorCode::OutcomeUnknown, "the connection broke");
}

// The node's end of a stream.
class SimStream final : public rpc::RunStream {
 public:
  SimStream(std::shared_ptr<const SimRunClient::Surroundings> world, std::string node,
            std::weak_ptr<Handlers> listener)
      : world_(std::move(world)), node_(std::move(node)), listener_(std::move(listener)) {}
  ~SimStream() override { finish(broken()); }

  void send(const model::Execution& execution) override {
    if (has_ended_ || !world_->reaches(node_)) return finish(broken());
    world_->post([listener = listener_, execution] {
      if (const auto handlers = listener.lock()) handlers->on_message(execution);
    });
  }
  void finish(const Result<void>& status) override {
    if (std::exchange(has_ended_, true)) return;
    world_->post([listener = listener_, status] {
      if (const auto handlers = listener.lock()) handlers->on_end(status);
    });
  }
  bool is_open() const override { return !has_ended_ && !listener_.expired(); }

 private:
  const std::shared_ptr<const SimRunClient::Surroundings> world_;
  const std::string node_;
  const std::weak_ptr<Handlers> listener_;
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<rpc::RemoteRun> SimRunClient::run(const std::string& node, rpc::RunRequest request,
                                                  RunHandlers handlers) {
  auto listener = std::make_unique<Listener>();
  listener->handlers = std::make_shared<Handlers>(std::move(handlers));
  const RunKey key{request.launch->uid, request.execution.group, request.execution.attempt};
  const bool is_canceled = canceled_.contains({node, key});
  send([this, world = world_, node, key, is_canceled, request = std::move(request),
        stream = std::make_shared<SimStream>(world_, node, listener->handlers)] {
    if (happens(world->random, kBreakPermille)) return stream->finish(broken());
    if (!world->reaches(node)) return stream->finish(fail(ErrorCode::Unavailable, "refused"));
    const std::size_t waiting = world->fleet.runs(node).waiting();
    world->fleet.order(node, request, stream);
    if (is_canceled && world->fleet.runs(node).waiting() > waiting)
      fail_simulation("run " + std::to_string(key.group) + " starts on " + node +
                      " although it was canceled before it was dispatched");
    world->post([this, node, key] { on_arrival_(node, key); });
    if (happens(world->random, kBreakPermille)) stream->finish(broken());
  });
  return listener;
}

void SimRunClient::stop_run(const std::string& node, rpc::StopOrder order, OnStopped done) {
  send([world = world_, node, order = std::move(order), done = std::move(done)] {
    Result<bool> answer = fail(ErrorCode::Unavailable, "refused");
    if (world->reaches(node)) answer = world->fleet.stop(order);
    if (happens(world->random, kBreakPermille)) answer = broken();
    world->post([done, answer] { done(answer); });
  });
}

void SimRunClient::list_runs(const std::string& node, Instant since, OnRuns done) {
  send([world = world_, node, since, done = std::move(done)] {
    Result<std::vector<model::KnownRun>> runs = fail(ErrorCode::Unavailable, "refused");
    if (world->reaches(node)) runs = world->fleet.runs(node).list_known(since);
    if (happens(world->random, kBreakPermille)) runs = broken();
    world->post([done, runs] { done(runs); });
  });
}

void SimRunClient::send(Task arrive) {
  world_->time.after(any_duration(world_->random, microseconds(50), milliseconds(5)),
                     std::move(arrive));
}

}  // namespace dkron::sim
