// Files of the raft directory that are ours, and what can be read off libraft's.
//
//   LOCK            held with flock while a process uses the directory
//   acknowledged    "dkron-acknowledged 1 <index> <checksum>": the last index at the last clean
//                   end; removed once a start has seen a log that is long enough, because from
//                   then on a new leader may rightly shorten the uncommitted tail
//   committed       see commit_mark.h
//   fenced          see recover/fence.h
//   unclean-<time>/ copies of open segments found at start: libraft cuts what it takes for a torn
//                   write, and if that was damage instead, the bytes are needed
//
// All calls block on the disk and belong to opening and closing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::raft {

// Of segments that libraft writes to; they have no other name until they are full.
inline constexpr std::string_view kOpenPrefix = "open-";

// No log, no snapshot and no term: nothing was ever written here by libraft.
Result<bool> is_pristine(const Path& directory);

// The files of libraft in it: metadata, segments, snapshots; sorted. NotFound: no such directory.
Result<std::vector<std::string>> list_log_files(const Path& directory);

// Removes what a founding that was interrupted has left: the term and a log of one entry. Corrupt,
// and nothing is removed, when there is more, since then the group was at work.
Result<void> clear_unfinished_founding(const Path& directory);

// 0 when there is no such file.
Result<std::uint64_t> read_acknowledged(const Path& directory);
Result<void> write_acknowledged(const Path& directory, std::uint64_t index);
Result<void> remove_acknowledged(const Path& directory);

// As the unused part of an open segment is.
bool is_all_zero(std::string_view block);

// Copies open segments that hold data to unclean-<now>/ and keeps the newest kUncleanCopies of such
// directories. Returns whether there were any.
constexpr std::size_t kUncleanCopies = 2;
Result<bool> save_open_segments(const Path& directory, Instant now);

}  // namespace dkron::raft
