// RaftInstruments: the inner work of raft under the names of spec metrics 3, for dashboards of the
// original. What has no counterpart here is listed in docs/migrating-from-dkron.md.
//
// raft::Observer's calls come on the raft thread, which costs them less than a microsecond each.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/telemetry/metrics.h"
#include "storage/raft/observer.h"

namespace dkron::agent {

class RaftInstruments final : public raft::Observer {
 public:
  explicit RaftInstruments(telemetry::Metrics& metrics);

  void count(Count what) override;
  void set(Level what, double value) override;
  void took(Work what, Duration length) override;
  void took(Call what, const std::string& node_name, Duration length) override;
  void sent_entries(const std::string& node_name, std::uint64_t count) override;
  void was_busy(double share) override;

 private:
  // Each twice: with the server as a label, and as the last word of the name.
  struct Server {
    std::vector<telemetry::Timer> calls;  // Two for each Call, in its order.
    std::vector<telemetry::Counter> entries;
  };
  Server& server(const std::string& node_name);

  telemetry::Metrics& metrics_;
  std::vector<telemetry::Counter> counts_;  // These three in the order of their enumerators.
  std::vector<telemetry::Gauge> levels_;
  std::vector<telemetry::Timer> works_;
  telemetry::Timer busy_;
  std::map<std::string, Server> servers_;  // The raft thread's.
};

}  // namespace dkron::agent
