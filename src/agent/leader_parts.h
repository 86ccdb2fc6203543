// LeaderParts: the Leader of a real server, together with the duties and helpers that the simulator
// leaves out because they need threads, sockets or gossip. It only constructs and connects them.
#pragma once

#include <functional>
#include <memory>

#include "agent/core.h"
#include "agent/metrics/instruments.h"
#include "cluster/group_keeper.h"
#include "cluster/hand_over.h"
#include "cluster/version_keeper.h"
#include "leader/calendar_extender.h"
#include "leader/leader.h"
#include "leader/processing.h"
#include "leader/run_news.h"
#include "leader/run_recall.h"
#include "leader/snapshot_schedule.h"
#include "processor/pro_processors.h"
#include "recover/online/epoch_guard.h"
#include "runner/zone_watch.h"
#include "server/replica.h"

namespace dkron::agent {

struct LeaderParts {
  struct Services {
    Core& core;
    server::Replica& replica;
    Instruments& instruments;
    const cluster::VersionGate& version_gate;
    Core::Deliver deliver_result;
    std::function<bool()> is_stalled;
    const recover::EpochGuard& epoch_guard;
  };
  explicit LeaderParts(const Services& services);

  void reload(const config::Config& config);

  const std::shared_ptr<processor::Entries> processor_entries;
  leader::Processing processing;
  leader::RunNews notifications;
  leader::Leader leader;
  leader::RunRecall recall;
  cluster::HandOver hand_over;
  cluster::VersionKeeper version_keeper;
  cluster::GroupKeeper group_keeper;
  leader::SnapshotSchedule snapshots;
  leader::CalendarExtender calendar_extender;
  runner::ZoneWatch zone_watch;
};

}  // namespace dkron::agent
