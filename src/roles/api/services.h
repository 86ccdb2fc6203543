// What the HTTP API needs from the rest of the program; filled in by agent/.
//
// The store, the index and the executors' descriptors may be read from any thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/state/control.h"
#include "core/state/index/job_index.h"
#include "extensions/executor/registry.h"
#include "lib/base/clock.h"
#include "lib/base/file.h"
#include "lib/net/http/http.h"
#include "lib/net/loop.h"
#include "lib/net/worker_pool.h"
#include "roles/api/backend.h"
#include "roles/api/router.h"
#include "storage/store/store.h"

namespace dkron::cluster {
class RegionMonitor;
}

namespace dkron::leader {
class SampleSender;
}

namespace dkron::plugin {
class Host;
}

namespace dkron::recover {
class Coordinator;
}

namespace dkron::secrets {
class Vault;
}

namespace dkron::trust {
class Authority;
}

namespace dkron::api {

struct Services {
  net::Loop& loop;
  net::WorkerPool& workers;
  const Clock& clock;
  state::Control& control;
  const state::JobIndex& index;
  const store::Store& store;
  const executor::Registry& executors;
  ClusterBackend& cluster;
  JobBackend& jobs;
  RunBackend& runs;
  StatusBackend& status;
  MetricsBackend* metrics = nullptr;  // Null: /metrics is switched off.
  OnAnswered on_answered{};           // See router.h.
  std::string node_name{};
  std::string version{};
  bool ui_enabled = true;
  Path data_directory{};                     // Snapshots are also staged there.
  recover::Coordinator* recovery = nullptr;  // Null while a peers.json recovery is in progress.
  const secrets::Vault* vault = nullptr;     // Null then too. Main loop's thread.
  const plugin::Host* plugins = nullptr;     // Null then too.
  trust::Authority* authority = nullptr;     // Also null without managed credentials.
  cluster::RegionMonitor* regions = nullptr;  // Null on a server that does not run Raft.
  leader::SampleSender* samples = nullptr;    // Null there too.
};

}  // namespace dkron::api
