// SnapshotLocation: a snapshot that is named on the command line, as a path or an s3:// URL.
//
// Commands always work on a local file. For S3, that is a temporary one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "domain/config/s3_location.h"
#include "lib/base/file.h"
#include "lib/base/scratch.h"

namespace dkron::cli {

class SnapshotLocation {
 public:
  // Does not touch the snapshot.
  static Result<SnapshotLocation> of(const std::string& name);
  // Downloads it if necessary.
  static Result<SnapshotLocation> fetch(const std::string& name);

  const std::string& name() const { return name_; }
  const Path& file() const { return file_; }
  // Uploads file() if necessary.
  Result<void> store() const;

 private:
  std::string name_;
  Path file_;
  std::optional<config::S3Location> remote_;
  std::shared_ptr<Scratch> scratch_;
};

}  // namespace dkron::cli
