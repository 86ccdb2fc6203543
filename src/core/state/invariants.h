// check_invariants: whether a state is one that the apply rules can produce.
//
// The simulator calls it after every entry, and `dkron snapshot verify` calls it once. A server
// does not, because a violation would then stop every replica at every start. Each subject supplies
// its own invariants. It blocks while it reads the state, which must not change meanwhile.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/typed_rows.h"

namespace dkron::state {

// Returns the first violations, as sentences. `checked_index` is for repeated checks of one state:
// it skips the ledgers and executions of jobs that have not changed since that index, and the
// search for rows without a job.
Result<std::vector<std::string>> check_invariants(const store::Reader& reader,
                                                  std::uint64_t checked_index = 0);

// What a subject's invariants work with.
class InvariantCheck {
 public:
  void expect(bool holds, std::string_view violation);
  void expect_count(std::uint64_t found, std::uint64_t recorded, std::string_view what);
  Result<void> expect_rows(std::string_view prefix, std::uint64_t recorded, std::string_view what);

  // Calls `visit(key, message)` for each row, until it returns an error.
  template <class Message, class Visit>
  Result<void> for_each(std::string_view prefix, Visit visit) const {
    Result<void> visited;
    DK_TRY(scan_prefix<Message>(reader, std::string(prefix),
                                [&](std::string_view key, const Message& message) {
                                  visited = visit(key, message);
                                  return visited.has_value();
                                }));
    return visited;
  }

  const store::Reader& reader;
  const store::ClusterState cluster;
  const bool is_live;  // False for an archive, which lacks the rows of Restore::NotArchived.
  const std::uint64_t checked_index;
  std::string job_name{};  // Set while a job is checked.
  std::vector<std::string> violations{};
};

}  // namespace dkron::state
