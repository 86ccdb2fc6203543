// Outputs of runs: read from their spool files, and put together with what is said of their ends.
//
// Functions that take a path block; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "extensions/executor/executor.h"

namespace dkron::node {

// The last line of an output of which a part is missing.
inline constexpr std::string_view kOutputGapText =
    "node: part of this output is missing because the disk was full";

// The last line of an output that was still open NodeRuns::kOutputGrace behind the end of its run.
inline constexpr std::string_view kOutputHeldText =
    "node: a background process still has the output open 5s after the run finished; further "
    "output is not recorded";

// The stored output: error line, the last bytes of the spool file, trailer; at most
// executor::kOutputLimitBytes, of which the error line is never cut.
struct CollectedOutput {
  std::string text;
  std::uint64_t total_bytes = 0;
  bool truncated = false;
};
// Of a run of which nobody knows how it ended.
executor::RunResult lost_result(std::string_view text);
void add_note(std::string* trailer, std::string_view note);
// What an output says of its run's end, beside what the run has written.
std::string note_of(const executor::RunResult& result);
// The last `limit_bytes` of the file, empty when there is none; `*total_bytes` is its length.
std::string read_tail(const Path& path, std::size_t limit_bytes, std::uint64_t* total_bytes);
// What stands from `*offset` on, which grows when the spool keeper took the head away.
std::string read_part(const Path& path, std::size_t limit_bytes, std::uint64_t* offset);
// Does not touch `spool` if the result holds the output.
CollectedOutput collect_output(const Path& spool, const executor::RunResult& result);

}  // namespace dkron::node
