// Archive: the state of a cluster at one index of its log, as one file for people to keep.
//
// A gzip-compressed tar of three members, in this order:
//
//   meta.json    Meta, see below
//   state.bin    the rows of the store in the order of their keys, each
//                  key length (4, big-endian), value length (4), key, value
//   SHA256SUMS   "<hex>  <name>\n" for the two
//
// Rows are those of store/keys.h without what belongs to the group instead of its state: the
// applied index, remembered requests, recoveries. An archive may come from anywhere: whoever reads
// one believes nothing, and holds no more than one row in memory. All calls block on the disk; an
// object belongs to one thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::archive {

inline constexpr std::uint32_t kFormat = 1;
inline constexpr std::size_t kKeyLimitBytes = 1'024;
inline constexpr std::size_t kValueLimitBytes = std::size_t{64} * 1024 * 1024;
inline constexpr std::size_t kMetaLimitBytes = std::size_t{1024} * 1024;
// Of state.bin.
inline constexpr std::uint64_t kStateLimitBytes = std::uint64_t{1} << 40;

struct Meta {
  std::uint32_t format = kFormat;
  std::string version;  // Of the program that wrote it.
  std::uint64_t cluster_id = 0;
  std::uint64_t index = 0;  // Of the last entry that the state holds.
  std::uint64_t term = 0;   // In which it was written.
  std::vector<raft::Server> servers;
  Instant time;
  std::uint64_t jobs = 0;
  std::uint64_t executions = 0;
  std::string region{};  // The active one, if the cluster has ever had a standby.
  std::uint64_t tenure = 0;          // See state::Lineage.
  std::uint64_t key_generation = 0;  // See trust::key_generation().
  std::string written_by{};          // The leader of that tenure, for people.
  // The pauses and drains that were in force, for people. The rows do not have them.
  std::string restrictions{};
  // The last index of each of the latest tenures before it.
  static constexpr std::size_t kEarlierTenuresLimit = 100;
  std::map<std::uint64_t, std::uint64_t> earlier_tenures{};
};

struct Row {
  std::string key;
  std::string value;
};

// Writes the rows of `state`, which must not change meanwhile (Store::snapshot()). Index and counts
// of `meta` are filled in; the answer has them.
Result<Meta> write(const store::Reader& state, Meta meta, int file, const Path& path_for_errors);

class Reader {
 public:
  // Corrupt, with a text for people: no archive, or one that is damaged at its beginning.
  static Result<std::unique_ptr<Reader>> open(const Path& path);
  // `bytes` outlive the reader.
  static Result<std::unique_ptr<Reader>> open_bytes(std::string_view bytes);
  virtual ~Reader() = default;

  virtual const Meta& meta() const = 0;
  // The next row, in ascending order of keys. False: there is none, and all checksums were right.
  // What was read before is worth nothing when an error follows.
  virtual Result<bool> next(Row* row) = 0;
};

}  // namespace dkron::archive
