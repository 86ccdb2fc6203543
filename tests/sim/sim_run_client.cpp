#include "sim_run_client.h"

namespace dkron::sim {
namespace {

using Handlers = rpc::RunClient::RunHandlers;

constexpr std::uint64_t kBreakPermille = 20;

struct Listener final : rpc::RemoteRun {
  std::shared_ptr<Handlers> handlers;
};

tl::unexpected<Error> broken() {
  return fail(ErrorCode::OutcomeUnknown, "the connection broke");
}

// The node's end of a stream.
Fleet::Stream open_stream(const std::shared_ptr<const SimRunClient::Surroundings>& world,
                          const std::string& node, const std::weak_ptr<Handlers>& listener) {
  const auto is_open = std::make_shared<bool>(true);
  const auto end = [world, is_open, listener](const Result<void>& result) {
    if (!std::exchange(*is_open, false)) return;
    world->post([listener, result] {
      if (const auto handlers = listener.lock()) handlers->on_end(result);
    });
  };
  const auto tell = [world, is_open, listener, node, end](const model::Execution& execution) {
    if (!*is_open || !world->reaches(node)) return end(broken());
    world->post([listener, execution] {
      if (const auto handlers = listener.lock()) handlers->on_message(execution);
    });
  };
  return {tell, end};
}

}  // namespace

std::unique_ptr<rpc::RemoteRun> SimRunClient::run(const std::string& node, rpc::RunRequest request,
                                                  RunHandlers handlers) {
  auto listener = std::make_unique<Listener>();
  listener->handlers = std::make_shared<Handlers>(std::move(handlers));
  const rpc::Launch& launch = *request.launch;
  const Order order{{launch.uid, request.execution.group, request.execution.attempt},
                    node,
                    request.job.name,
                    launch.scheduled_at,
                    launch.fence};
  send([this, world = world_, order, stream = open_stream(world_, node, listener->handlers)] {
    if (happens(world->random, kBreakPermille)) return stream.on_end(broken());
    if (!world->reaches(order.node)) return stream.on_end(fail(ErrorCode::Unavailable, "refused"));
    world->fleet.order(order, stream);
    world->post([this, order] { on_arrival_(order); });
    if (happens(world->random, kBreakPermille)) stream.on_end(broken());
  });
  return listener;
}

void SimRunClient::stop_run(const std::string& node, rpc::StopOrder order, OnStopped done) {
  send([world = world_, node, run = order.run, done = std::move(done)] {
    Result<bool> answer = fail(ErrorCode::Unavailable, "refused");
    if (world->reaches(node)) answer = world->fleet.stop(node, run);
    if (happens(world->random, kBreakPermille)) answer = broken();
    world->post([done, answer] { done(answer); });
  });
}

void SimRunClient::send(Task arrive) {
  world_->time.after(any_duration(world_->random, microseconds(50), milliseconds(5)),
                     std::move(arrive));
}

}  // namespace dkron::sim
