// Pages: the rows of an archive in portions that fit into an entry of the log, in their order.
// Blocks; one thread.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/archive/archive.h"

namespace dkron::archive {

class Pages {
 public:
  static Result<Pages> open(const Path& path);

  const Meta& meta() const { return reader_->meta(); }
  // False: there is none any more, and the archive was whole. TooLarge: a row that no page can
  // hold.
  Result<bool> next(std::string* page);

 private:
  explicit Pages(std::unique_ptr<Reader> reader) : reader_(std::move(reader)) {}

  std::unique_ptr<Reader> reader_;
  std::string ahead_;  // A row that did not fit any more.
};

}  // namespace dkron::archive
