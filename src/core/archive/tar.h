// Tar: writes a gzip-compressed tar archive to a file descriptor, which the caller keeps open.
//
// Every member is a regular file with mode 0600. All calls block; one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "lib/base/time.h"

struct archive;

namespace dkron::archive {

class Tar {
 public:
  // `time` is the modification time of the members. `path` is used only in errors.
  Tar(int file, Instant time, std::string path);

  // Starts a member. The calls of add() that follow must supply exactly `size_bytes`.
  Result<void> begin(const char* name, std::uint64_t size_bytes);
  Result<void> add(std::string_view bytes);
  Result<void> add_member(const char* name, std::string_view bytes);
  Result<void> close();

 private:
  Result<void> checked(bool is_written) const;

  const Instant time_;
  const std::string path_;
  const std::unique_ptr<::archive, int (*)(::archive*)> archive_;
  bool is_open_ = false;
};

}  // namespace dkron::archive
