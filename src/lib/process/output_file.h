// OutputFile: the file that holds a run's output, with secrets masked and its size limited.
//
// When it takes more than kLimitBytes of disk, all but the last kKeptBytes are dropped; its length
// and the offsets of what remains do not change. Bytes that do not fit on the disk are dropped, so
// that the run continues, and the file is marked (has_gap()). While it is open, has_writer() is
// true. Blocking; used by one thread at a time.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/process/masker.h"

namespace dkron::process {

class OutputFile {
 public:
  static constexpr std::uint64_t kLimitBytes = std::uint64_t{32} * 1024 * 1024;
  static constexpr std::uint64_t kKeptBytes = std::uint64_t{16} * 1024 * 1024;

  // Creates the file, or appends to it. For `spare`, see use_spare().
  static Result<OutputFile> open(const Path& path, const Path& spare,
                                 const std::vector<std::string>& mask_patterns);

  void write(std::string_view bytes);
  // Writes what the masker has held back.
  void finish();

  // Overwrites the file from its beginning. Readers notice nothing if the bytes are the same.
  void rewind(const std::vector<std::string>& mask_patterns);
  // Removes what was written before the last rewind() and has not been overwritten.
  void truncate();

 private:
  OutputFile() = default;
  void store(std::string_view bytes);
  void mark_gap();
  void drop_head();
  void rewrite_end();

  UniqueFd file_;
  std::unique_ptr<Masker> masker_;  // Null if the run has no secrets.
  std::uint64_t begin_ = 0;         // The bytes before it were dropped.
  std::uint64_t end_ = 0;
  bool has_gap_ = false;
};

enum class StreamKind { Output, Errors };
inline constexpr std::array kStreams{StreamKind::Output, StreamKind::Errors};

// The OutputFile that holds only this stream. A run has these only if its output is parsed.
Path stream_path(const Path& output_path, StreamKind stream);

}  // namespace dkron::process
