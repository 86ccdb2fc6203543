// What a node remembers of runs whose results are committed, so that a late dispatch starts
// nothing, and a cluster that has lost a result can get it again.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>

#include "domain/model/execution.h"
#include "domain/model/run_origin.h"
#include "roles/node/run_key_hash.h"

namespace dkron::node {

// What is remembered of a run whose result is committed.
struct EndedRun {
  std::uint64_t job = 0;  // Checksum of its name.
  Instant scheduled_at;
  Instant started_at;
  Instant finished_at;  // Zero: it never began.
  std::optional<std::int32_t> exit_code{};
  bool success = false;
  bool lost = false;
  bool timed_out = false;
  model::RunOrigin origin{};
  bool was_canceled = false;
  std::shared_ptr<const model::Values> values{};
  std::uint32_t http_status = 0;
};

class EndedRuns {
 public:
  static constexpr std::size_t kLimit = 32'768;
  // An older run that had values is reported as lost, so that no child starts without them.
  static constexpr std::size_t kWithValuesLimit = 1'024;

  void add(const model::RunKey& key, EndedRun run);
  const boost::unordered_flat_map<model::RunKey, EndedRun, RunKeyHash>& all() const {
    return runs_;
  }
  const std::deque<model::RunKey>& oldest_first() const { return order_; }
  // Without the job, the node and the output.
  std::optional<model::Execution> find_result(const model::RunKey& key) const;

 private:
  boost::unordered_flat_map<model::RunKey, EndedRun, RunKeyHash> runs_;
  std::deque<model::RunKey> order_;
  std::deque<model::RunKey> with_values_;
};

}  // namespace dkron::node
