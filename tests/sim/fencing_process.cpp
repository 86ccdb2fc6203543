#include "fencing_process.h"

namespace dkron::sim {
namespace {

constexpr Duration kRecoveryCallTimeout = seconds(5);

}  // namespace

FencingProcess::FencingProcess(FencingWorld& world, FencingHost& host)
    : world_(world), host_(host), loop_(world.time), workers_(loop_, world.random, world.faults) {}

recover::OnlineRecovery::Process FencingProcess::recovery_process(const store::Store& store) {
  const auto write_fence = [this](const recover::Fence& fence) {
    host_.fence = fence;
    world_.witness.on_fenced(host_.name(), fence.epoch);
    return Result<void>();
  };
  const auto on_halt = [this] {
    is_ending_ = true;
    halt();
    world_.on_transition(host_);
  };
  return {.loop = loop_,
          .clock = world_.clock,
          .workers = [this]() -> Workers& { return workers_; },
          .client = client_,
          .store = store,
          .node_name = host_.name(),
          .last_error = host_.transition_error,
          .inspect = [this](Instant) { return inspect_self(); },
          .write_fence = write_fence,
          .is_stopping = [] { return false; },
          .halt = on_halt,
          .close_api =
              [this](Task closed) {
                loop_.post_after(world_.any(milliseconds(700)), std::move(closed));
              },
          .replace_daemon = std::bind_front(&FencingProcess::on_replaced, this)};
}

void FencingProcess::Client::send(const std::string& address, state::Request request,
                                  state::OnResponse done) {
  FakeClient::send(address, std::move(request), std::move(done));
  for (auto& [to, on_written] : std::exchange(writes, {})) {
    process_.call<std::string>(
        to, kRecoveryCallTimeout, std::move(on_written),
        [](FencingProcess&, const auto& respond) { respond(std::string()); });
  }
}

void FencingProcess::recover_cluster() {
  online().coordinator().plan({}, [this](const Result<recover::OnlinePlan>& made) {
    if (!made) return;
    world_.witness.on_planned(made->plan);
    online().coordinator().apply({made->plan.id, false, "operator"}, [](const auto&) {});
  });
}

void FencingProcess::rejoin_cluster() {
  online().coordinator().rejoin("", [this](const Result<std::string>& accepted) {
    if (!accepted) return;
    is_told_to_rejoin_ = true;
    world_.witness.note(host_.name() + " is told to rejoin");
  });
}

recover::Inspection FencingProcess::inspect_self() {
  recover::Inspection report = inspect_disk(host_.disk);
  report.fenced_by = host_.fence ? host_.fence->epoch : 0;
  world_.witness.on_inspected(
      {report, client_writes_of(read_commands(host_.disk, report.certain_index))});
  return report;
}

void FencingProcess::on_replaced(const recover::Transition& transition) {
  if (const auto* order = std::get_if<rpc::RecoveryOrder>(&transition))
    world_.witness.on_order_accepted(*order);
  if (std::holds_alternative<recover::Reset>(transition) && !is_told_to_rejoin_)
    world_.witness.on_automatic_reset(inspect_disk(host_.disk), resetting_epoch_);
  host_.replace_process(transition);
}

void FencingProcess::inspect(const std::string& address, rpc::OnReport done) {
  call<std::string>(address, kRecoveryCallTimeout, std::move(done),
                    [](FencingProcess& other, const auto& respond) {
                      other.online().service().inspect(respond);
                    });
}

void FencingProcess::recover(const std::string& address, const rpc::RecoveryOrder& order,
                             rpc::OnDone done) {
  call<void>(address, kRecoveryCallTimeout, std::move(done),
             [order](FencingProcess& other, const auto& respond) {
               other.online().service().recover(order, respond);
             });
}

void FencingProcess::probe(const std::string& address, const rpc::Standing& own, Duration timeout,
                           std::function<void(Result<rpc::Standing>)> done) {
  call<rpc::Standing>(
      address, timeout,
      [this, done = std::move(done)](const Result<rpc::Standing>& response) {
        if (response && response->resets_asker && !is_ending_)
          resetting_epoch_ = response->recovery_epoch;
        done(response);
      },
      [own](FencingProcess& other, const auto& respond) { respond(other.on_standing(own)); });
}

void FencingProcess::survey(const std::string& address, Duration timeout,
                            std::function<void(Result<std::vector<rpc::Standing>>)> done) {
  call<std::vector<rpc::Standing>>(
      address, timeout, std::move(done), [](FencingProcess& other, const auto& respond) {
        recover::probe_servers(other, other.survey_targets().live_servers, respond);
      });
}

}  // namespace dkron::sim
