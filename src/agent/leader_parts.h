// LeaderParts: the Leader of a real server, together with the duties and helpers that the simulator
// leaves out because they need threads, sockets or gossip. It only constructs and connects them.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "agent/core.h"
#include "agent/metrics/instruments.h"
#include "coordination/cluster/group_keeper.h"
#include "coordination/cluster/hand_over.h"
#include "coordination/cluster/regions/region_keeper.h"
#include "coordination/cluster/version_keeper.h"
#include "coordination/recover/online/epoch_guard.h"
#include "core/archive/continuous/uploader.h"
#include "core/archive/tenure_keeper.h"
#include "core/runner/due/due_indexer.h"
#include "core/runner/zone_watch.h"
#include "extensions/processor/pro_processors.h"
#include "roles/leader/calendar_extender.h"
#include "roles/leader/incidents/incident_watch.h"
#include "roles/leader/leader.h"
#include "roles/leader/notifications/courier.h"
#include "roles/leader/notifications/network_transport.h"
#include "roles/leader/processing.h"
#include "roles/leader/run_news.h"
#include "roles/leader/sample_sender.h"
#include "roles/leader/snapshot_schedule.h"
#include "roles/server/replica.h"

namespace dkron::agent {

struct LeaderParts {
  struct Services {
    Core& core;
    server::Replica& replica;
    Instruments& instruments;
    const cluster::VersionGate& version_gate;
    Core::Deliver deliver_result;
    std::function<bool()> is_stalled;
    recover::EpochGuard& epoch_guard;
    std::shared_ptr<archive::EntryBuffer> backup_entries;
  };
  explicit LeaderParts(const Services& services);

  void reload(const config::Config& config);

  const std::string local_url;  // See config::Notifications.
  const std::shared_ptr<processor::Entries> processor_entries;
  leader::Processing processing;
  leader::RouterSource router;
  leader::RunNews notifications;
  leader::SampleSender samples;
  leader::Leader leader;
  leader::NetworkTransport transport;
  leader::Courier courier;
  leader::IncidentWatch incidents;
  cluster::HandOver hand_over;
  cluster::VersionKeeper version_keeper;
  cluster::GroupKeeper group_keeper;
  cluster::RegionKeeper region_keeper;
  archive::TenureKeeper tenure;
  leader::SnapshotSchedule snapshots;
  std::unique_ptr<archive::Uploader> backup;  // Null without snapshot-continuous.
  leader::CalendarExtender calendar_extender;
  runner::ZoneWatch zone_watch;
  runner::DueIndexer due_indexer;
};

}  // namespace dkron::agent
