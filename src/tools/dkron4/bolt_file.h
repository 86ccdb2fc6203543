// BoltFile: reads a file of BoltDB, in which servers of Dkron 4 keep their raft log (raft.db).
//
// The file is a tree of pages, each with a header of 16 bytes; two pages at its beginning name the
// root, and the newer one that is whole counts. Buckets are trees of their own. Reads only; the
// original's lock is respected, so nothing changes meanwhile. Every offset is checked, every page
// visited once at most. Free of threads.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::dkron4 {

class BoltFile {
 public:
  // The views hold until it returns; an error ends the reading.
  using OnPair = std::function<Result<void>(std::string_view key, std::string_view value)>;

  // Conflict: a server is at work with it. Corrupt: it is no such file, or its beginning is gone.
  static Result<BoltFile> open(const Path& path);

  // All pairs of a bucket in the order of their keys; none when there is no such bucket.
  Result<void> read_bucket(std::string_view name, const OnPair& on_pair) const;

 private:
  struct Item;
  struct Walk;

  BoltFile(Path path, UniqueFd file, std::uint64_t size_bytes)
      : path_(std::move(path)), file_(std::move(file)), size_bytes_(size_bytes) {}

  Result<void> read_meta();
  Result<std::string> read(std::uint64_t offset, std::uint64_t bytes) const;
  Result<std::string> read_page(std::uint64_t id) const;
  Result<void> walk_page(std::uint64_t id, Walk& walk) const;
  Result<void> walk_items(std::string_view page, Walk& walk) const;
  std::unexpected<Error> damaged(const std::string& what) const;

  Path path_;
  UniqueFd file_;
  std::uint64_t size_bytes_;
  std::uint64_t page_bytes_ = 0;
  std::uint64_t root_ = 0;  // The page of the list of buckets.
};

}  // namespace dkron::dkron4
