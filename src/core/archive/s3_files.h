// Snapshot files in an S3 bucket. All calls block, and hold at most one part of a file in memory.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/archive/s3_client.h"
#include "core/archive/snapshot_files.h"
#include "domain/config/s3_location.h"

namespace dkron::archive {

// Succeeds only if the object, read back, has the content of the file.
Result<void> upload_file(S3Client& client, const Path& file, const config::S3Location& to);
Result<void> download_file(S3Client& client, const config::S3Location& from, const Path& file);

// The objects directly under the prefix, ordered by name. Their paths are s3:// URLs.
Result<std::vector<SnapshotFile>> list_objects(S3Client& client, const config::S3Location& prefix);
// The same as bare names in any order, including those of folders, that sort after `from`.
Result<std::vector<std::string>> list_names(S3Client& client, const config::S3Location& prefix,
                                            const std::string& from);

}  // namespace dkron::archive
