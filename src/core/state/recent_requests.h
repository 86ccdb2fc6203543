// RecentRequests: the outcomes of the newest commands that had a request id, for who asks again.
//
// Part of the replicated state. The requests of one entry share one row (q/), so that they cost the
// store one write and later one erasure, however many they are. Which id stands in which row is
// kept in memory, about 50 bytes a request: an id that is new, as nearly all are, costs no read.
// The oldest row is forgotten when kRememberedRequests remain without it. Owned by the Machine;
// raft thread only.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

class RecentRequests {
 public:
  // Forgets what is in memory, what was not written included, and reads the rows.
  Result<void> load(const store::Reader& reader);

  // Also finds what was added and not yet written.
  Result<std::optional<store::RememberedOutcome>> find(const store::Reader& reader,
                                                       std::uint64_t request_id) const;
  // To be filled in. The id is not 0, and was not found.
  store::RememberedOutcome* add(std::uint64_t request_id);
  // At the end of each entry.
  void write(store::Batch* batch);

 private:
  struct Row {
    std::uint64_t sequence = 0;
    std::uint32_t requests = 0;
    bool is_apart = false;  // Its one outcome has a row of its own (r/).
  };
  void forget_oldest(store::Batch* batch);

  std::deque<Row> rows_;                                        // Oldest first.
  std::deque<std::uint64_t> ids_;                               // Of all rows, in their order.
  boost::unordered_flat_map<std::uint64_t, std::uint64_t> sequences_;  // By id.
  std::uint64_t next_sequence_ = 1;
  store::RememberedOutcomes unwritten_;
};

}  // namespace dkron::state
