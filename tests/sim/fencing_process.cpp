#include "fencing_process.h"

#include "coordination/recover/online/online_plan.h"
#include "coordination/recover/online/recovery_service.h"

namespace dkron::sim {
namespace {

constexpr Duration kRecoveryCallTimeout = seconds(5);

}  // namespace

FencingProcess::FencingProcess(FencingWorld& world, FencingHost& host)
    : world_(world), host_(host), loop_(world.time) {}

void FencingProcess::recover_cluster() {
  recover::take_survey(*this, standing(), survey_targets(), [this](const recover::Survey& found) {
    const auto survivors = recover::find_survivors(found);
    if (!survivors) return;
    const auto inspected = std::make_shared<InspectedSurvivors>();
    for (const rpc::Standing& server : *survivors) {
      const auto on_report = [this, found, inspected, name = server.node_name,
                              count = survivors->size()](const Result<InspectedSurvivor>& report) {
        if (!report) return;
        inspected->emplace(name, *report);
        if (inspected->size() == count) plan(found, *inspected);
      };
      call<InspectedSurvivor>(
          server.address, kRecoveryCallTimeout, on_report,
          [](FencingProcess& other, const auto& respond) { respond(other.inspect_self()); });
    }
  });
}

InspectedSurvivor FencingProcess::inspect_self() const {
  recover::Inspection report = inspect_disk(host_.disk);
  report.has_leader = standing().has_leader;
  report.fenced_by = host_.fence ? host_.fence->epoch : 0;
  return {report, client_writes_of(read_commands(host_.disk, report.certain_index))};
}

void FencingProcess::plan(const recover::Survey& survey, const InspectedSurvivors& survivors) {
  std::vector<recover::Inspection> reports;
  for (const auto& [name, survivor] : survivors) reports.push_back(survivor.report);
  const auto made = recover::make_online_plan(survey, reports, world_.clock.wall());
  if (!made || made->chosen_address.empty()) return;
  const auto accept = [order = made->order, survivors](FencingProcess& chosen, const auto&) {
    if (chosen.is_ending_ || !recover::check_order(order, chosen.standing())) return;
    chosen.world_.witness.on_order_accepted(order, survivors);
    chosen.begin_transition(order);
  };
  call<void>(
      made->chosen_address, kRecoveryCallTimeout, [](const Result<void>&) {}, accept);
}

void FencingProcess::rejoin_cluster() {
  const std::optional<recover::Reset> way = way_to_rejoin();
  if (!way || is_ending_) return;
  world_.witness.note(host_.name() + " is told to rejoin");
  begin_transition(*way);
}

void FencingProcess::give_way(const recover::Transition& transition) {
  if (is_ending_) return;
  begin_transition(transition);
  if (const auto* fence = std::get_if<recover::Fence>(&transition)) return record_fence(*fence);
  world_.witness.on_automatic_reset(inspect_disk(host_.disk), resetting_epoch_);
}

void FencingProcess::record_fence(const recover::Fence& fence) {
  host_.fence = fence;
  world_.witness.on_fenced(host_.name(), fence.epoch);
}

void FencingProcess::begin_transition(const recover::Transition& transition) {
  is_ending_ = true;
  halt();
  host_.replace_process(transition);
}

void FencingProcess::probe(const std::string& address, const rpc::Standing& own, Duration timeout,
                           std::function<void(Result<rpc::Standing>)> done) {
  call<rpc::Standing>(
      address, timeout,
      [this, done = std::move(done)](const Result<rpc::Standing>& response) {
        if (response && response->resets_asker) resetting_epoch_ = response->recovery_epoch;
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
