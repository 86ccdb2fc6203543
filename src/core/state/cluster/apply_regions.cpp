// Which region is active: the leader's updates, planned switches and takeovers.
#include "core/state/cluster/regions.h"
#include "core/state/cluster/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {
namespace {

void forget_region(const std::string& name, store::Regions* regions) {
  auto& former = *regions->mutable_former();
  former.erase(std::remove(former.begin(), former.end(), name), former.end());
}

void remember_region(const std::string& name, store::Regions* regions) {
  forget_region(name, regions);
  regions->add_former(name);
  if (regions->former_size() > kRegionsLimit) regions->mutable_former()->DeleteSubrange(0, 1);
}

void activate_region(const std::string& name, store::Regions* regions) {
  if (!regions->active().empty()) remember_region(regions->active(), regions);
  forget_region(name, regions);
  regions->set_active(name);
  regions->clear_unfinished_switch();
}

void put_regions(Txn& txn, const store::Regions& regions) {
  txn.put(store::keys::kRegions, regions);
  txn.publish(RegionsChanged{regions});
}

}  // namespace

Result<Outcome> apply_update_regions(Txn& txn, const store::UpdateRegionsCommand& command) {
  DK_ASSIGN(auto regions, read_regions(txn.batch()));
  const auto before = std::exchange(*regions.mutable_servers(), command.servers());
  *regions.mutable_updated_at() = command.now();
  const std::string& own = command.leader_region();
  if (!regions.has_unfinished_switch()) {
    if (!has_servers_in(regions, regions.active())) activate_region(own, &regions);
  } else if (!has_servers_in(regions, regions.unfinished_switch().to())) {
    regions.mutable_unfinished_switch()->set_to(own);
  } else if (command.completes_switch() && regions.unfinished_switch().to() == own) {
    activate_region(own, &regions);
  }
  // Outside a recovery, only an operator removes the last server of a region.
  for (const store::Regions::Server& server : before) {
    if (server.has_synced_at() && !has_servers_in(regions, server.region()))
      forget_region(server.region(), &regions);
  }
  put_regions(txn, regions);
  return Outcome{};
}

Result<void> prepare_switch_region(const PrepareContext& context, store::Regions::Switch* command) {
  model::set_time(command->mutable_since(), context.now);
  command->set_by(context.by);
  return {};
}

Result<Outcome> apply_switch_region(Txn& txn, const store::Regions::Switch& command) {
  DK_ASSIGN(auto regions, read_regions(txn.batch()));
  const bool is_switching = regions.has_unfinished_switch();
  if (command.to() == (is_switching ? regions.unfinished_switch().to() : regions.active()))
    return Outcome{};
  if (!has_servers_in(regions, command.to()))
    return refuse(ErrorCode::NotFound, "region " + go::quote(command.to()) + " has no servers");
  if (is_switching && command.to() != regions.active())
    return refuse(ErrorCode::Conflict, "another switch is unfinished");
  *regions.mutable_unfinished_switch() = command;
  regions.mutable_unfinished_switch()->DiscardUnknownFields();  // See author.h.
  put_regions(txn, regions);
  return Outcome{};
}

bool is_takeover_at(const store::Reader& reader, Instant recovered_at) {
  const auto state = read_scheduler(reader);
  return state && state->has_takeover_at() && model::get_time(state->takeover_at()) == recovered_at;
}

bool is_takeover(const store::Regions& regions, const store::Recovery& recovery) {
  // The recovery of a fenced server skips the epoch that fenced it.
  return is_takeover(
      regions, recovery.node(),
      raft::recovery_count(recovery.epoch()) > raft::recovery_count(recovery.old_epoch()) + 1);
}

Result<void> recover_regions(Txn& txn, const store::Recovery& recovery) {
  DK_ASSIGN(auto regions, read_regions(txn.batch()));
  const store::Regions::Server survivor = listed_server(regions, recovery.node());
  if (survivor.name().empty()) return {};
  if (is_takeover(regions, recovery))
    DK_TRY(record_takeover(txn, recovery.has_stopped_at() ? recovery.stopped_at() : recovery.at()));
  for (const store::Regions::Server& server : regions.servers())
    remember_region(server.region(), &regions);
  activate_region(survivor.region(), &regions);
  regions.clear_servers();
  *regions.add_servers() = survivor;
  put_regions(txn, regions);
  return {};
}

Result<bool> forget_lost_region(Txn& txn, const std::string& name) {
  DK_ASSIGN(auto regions, read_regions(txn.batch()));
  if (!std::ranges::contains(regions.former(), name) || has_servers_in(regions, name)) return false;
  forget_region(name, &regions);
  put_regions(txn, regions);
  return true;
}

}  // namespace dkron::state
