#include "fencing_witness.h"

#include <algorithm>

#include "report.h"

namespace dkron::sim {

std::string describe_epoch(std::uint64_t epoch) {
  return std::to_string(raft::recovery_count(epoch)) + "." + std::to_string(epoch % 1000);
}

void FencingWitness::note(const std::string& event) {
  events_ += "\n  " + std::to_string(time_.now() / milliseconds(1)) + " ms: " + event;
}

void FencingWitness::fail(const std::string& what) const {
  fail_simulation(what + ", at " + std::to_string(time_.now() / milliseconds(1)) + " ms" + events_);
}

void FencingWitness::on_stale_start(const std::string& name, const std::string& informed,
                                    Duration round_trip) {
  stale_starts_[name] = {informed, time_.now() + round_trip};
  ++counts_["stale starts"];
}

void FencingWitness::on_stop(const std::string& name) {
  stale_starts_.erase(name);
  std::erase_if(stale_starts_, [&](const auto& start) {
    return start.second.informed == name && time_.now() <= start.second.response_due;
  });
}

void FencingWitness::on_network_change() {
  std::erase_if(stale_starts_,
                [this](const auto& start) { return time_.now() <= start.second.response_due; });
}

void FencingWitness::on_leading(const std::string& name) {
  if (fenced_by_.contains(name)) fail(name + " leads with data that was fenced");
}

void FencingWitness::on_acknowledged(const std::string& name, std::uint64_t epoch,
                                     const std::string& write) {
  if (const auto start = stale_starts_.find(name); start != stale_starts_.end()) {
    fail(name + " acknowledges a write, although " + start->second.informed +
         " knew a later epoch and was reachable when it started");
  }
  acknowledged_[epoch].insert(write);
  ++counts_["writes"];
}

void FencingWitness::on_fenced(const std::string& name, std::uint64_t by_epoch) {
  note(name + " is fenced by epoch " + describe_epoch(by_epoch));
  if (fenced_by_.insert_or_assign(name, by_epoch).second) ++counts_["fenced"];
}

void FencingWitness::on_inspected(const InspectedSurvivor& server) {
  inspected_[{server.report.node_name, server.report.recovery_epoch, server.report.digest}] =
      server;
}

void FencingWitness::on_planned(const recover::Plan& plan) {
  const auto add = [&](const auto& server) {
    planned_[plan.id][server.node] =
        inspected_.at({server.node, plan.recovery_epoch, server.digest});
  };
  add(plan.chosen);
  std::ranges::for_each(plan.others, add);
}

void FencingWitness::on_order_accepted(const rpc::RecoveryOrder& order) {
  std::string followers;
  for (const auto& [name, end] : order.followers)
    followers += ", " + name + " at index " + std::to_string(end.index);
  note(order.node_name + " accepts a plan at index " + std::to_string(order.log_end.index) +
       followers);
  accepted_[order.node_name] = {order, planned_.at(order.plan_id)};
}

void FencingWitness::on_recovered(const FreshLog& log) {
  const std::string& name = log.identity.node_name;
  const std::uint64_t epoch = log.identity.recovery_epoch;
  note(name + " recovers into epoch " + describe_epoch(epoch));
  const Plan& plan = plans_[epoch] = accepted_.at(name);
  const Writes kept = client_writes_of(log.commands);
  for (const auto& [other, survivor] : plan.survivors) {
    if (!std::ranges::includes(kept, survivor.committed))
      fail("the recovery loses a write that the survivor " + other + " knew to be committed");
  }
  const auto fenced = fenced_by_.extract(name);
  if (epoch <= (fenced ? fenced.mapped() : plan.order.recovery_epoch))
    fail("the recovery does not supersede an epoch that " + name + " knew");
  ++counts_[fenced ? "undos" : "recoveries"];
}

void FencingWitness::on_automatic_reset(const recover::Inspection& log, std::uint64_t by_epoch) {
  const std::string& name = log.node_name;
  note(name + " is reset by epoch " + describe_epoch(by_epoch) + " at index " +
       std::to_string(log.last_index));
  const Plan& plan = plans_.at(by_epoch);
  const auto named = plan.order.followers.find(name);
  if (named == plan.order.followers.end() || log.recovery_epoch != plan.order.recovery_epoch)
    fail(name + " is reset, but the plan did not name it");
  // A plan does not list a server that has been adopted and has received nothing yet.
  const recover::Inspection planned =
      plan.survivors.contains(name) ? plan.survivors.at(name).report : recover::Inspection();
  if (log.last_index != named->second.index ||
      (log.last_index == planned.last_index && log.last_term != planned.last_term))
    fail(name + " is reset, but its log has changed since the plan");
  ++counts_["resets"];
}

void FencingWitness::on_emptied(const std::string& name) {
  note(name + " is emptied");
  fenced_by_.erase(name);
}

std::string FencingWitness::summary() const {
  std::string text;
  for (const auto& [what, count] : counts_) text += std::to_string(count) + " " + what + ", ";
  return text + "epoch " + describe_epoch(latest_epoch());
}

}  // namespace dkron::sim
