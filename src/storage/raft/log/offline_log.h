// A raft directory that no server uses: what its log holds, and a new one that begins with a
// snapshot.
//
// For recovery. Reading leaves the directory as it is: libraft, which mends what it loads, gets a
// copy. All calls block on the disk; none may be made on a directory that a process works in, save
// for reading, whose answer is then a moment's view or an error.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"

namespace dkron::raft {

struct LoggedEntry {
  enum class Kind { Commands, Barrier, Configuration };
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  Kind kind = Kind::Commands;
  std::string bytes;  // Of Commands: see entry.h.
};

struct LoggedSnapshot {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::vector<Server> configuration;
  std::uint64_t configuration_index = 0;
  std::string manifest;  // Of the state machine.
};

struct LogContents {
  std::uint64_t term = 0;
  std::uint64_t voted_for = 0;  // A server's id; 0: nobody in this term.
  std::optional<LoggedSnapshot> snapshot;
  std::vector<LoggedEntry> entries;  // Without gaps; may begin before the snapshot's index.
  // The newest one in log or snapshot.
  std::vector<Server> configuration;
  std::uint64_t configuration_index = 0;
  // All entries up to here are known to have been committed: by a snapshot, because the leader that
  // made a later entry knew it, or because the server knew it (commit_mark.h). What follows may
  // have been, or not.
  std::uint64_t certain_index = 0;
  // When the server last learned that something was committed; zero: not known.
  Instant news_at;
  // Entries up to here were committed; those behind last_index() are lost by damage. 0: none is.
  std::uint64_t missing_up_to = 0;
  // What read_log_despite_damage() has read past; a server does not start with it. Empty: nothing.
  std::string damage;

  bool is_empty() const { return term == 0 && !snapshot && entries.empty(); }
  // Of the last entry, or of the snapshot when there is none behind it; 0: nothing at all.
  std::uint64_t last_index() const;
  std::uint64_t last_term() const;
};

// `scratch` is a directory that this call makes and removes. Corrupt: libraft's words, for a log
// with a hole, a damaged segment or a damaged snapshot. NotFound: there is no such directory.
Result<LogContents> read_log(const Path& directory, const Path& scratch);

// The same, with what is whole of a damaged log. The name of a damaged snapshot tells where it
// stood, so the entries behind it are read all the same; its manifest and configuration are those
// of the newest one that can be read, or empty. A log with a damaged or missing entry ends before.
Result<LogContents> read_log_despite_damage(const Path& directory, const Path& scratch);

// One of the snapshots that libraft keeps. Index and term are those of its name.
struct FoundSnapshot {
  std::string file_name;
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  Instant taken_at;
  Result<LoggedSnapshot> content;  // Corrupt: why it cannot be read.
};

// Newest first. Errors and `scratch` as above.
Result<std::vector<FoundSnapshot>> list_snapshots(const Path& directory, const Path& scratch);

// Makes `directory`: the term, and one snapshot. Durable when it returns.
Result<void> write_fresh_log(const Path& directory, std::uint64_t term,
                             const LoggedSnapshot& snapshot);

}  // namespace dkron::raft
