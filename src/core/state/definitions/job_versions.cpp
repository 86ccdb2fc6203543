#include "core/state/definitions/job_versions.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

Result<JobVersion> read_version(std::string_view row) {
  store::JobDefinition definition;
  if (!definition.ParseFromArray(row.data(), static_cast<int>(row.size())))
    return fail(ErrorCode::Corrupt, "store: unreadable job version");
  JobVersion version;
  model::read_definition(definition, &version.job);
  version.changed_at = model::get_time(definition.changed_at());
  version.changed_by = definition.changed_by();
  return version;
}

}  // namespace

store::JobDefinition without_origin(store::JobDefinition definition) {
  definition.clear_uid();
  definition.clear_revision();
  definition.clear_schedule_revision();
  definition.clear_changed_at();
  definition.clear_changed_by();
  return definition;
}

bool is_same_definition(const store::JobDefinition& a, const store::JobDefinition& b) {
  return google::protobuf::util::MessageDifferencer::Equals(without_origin(a), without_origin(b));
}

Result<void> keep_version(const store::JobDefinition& old, store::Batch* batch) {
  const std::string rows = keys::versions_of(old.uid());
  std::vector<std::pair<std::string, std::size_t>> kept;  // Oldest first, with their sizes.
  DK_TRY(batch->scan(rows, keys::end_of(rows), [&](std::string_view key, std::string_view value) {
    kept.emplace_back(key, value.size());
    return true;
  }));
  const std::string row = to_row_bytes(old);
  std::size_t bytes = row.size();
  std::size_t count = 1;
  for (auto version = kept.rbegin(); version != kept.rend(); ++version) {
    bytes += version->second;
    if (++count > kVersions || bytes > kVersionsBytes) batch->erase(version->first);
  }
  // Not by revisions, which are those of another log behind a restore.
  const std::uint64_t last =
      kept.empty() ? 0 : keys::read_u64(std::string_view(kept.back().first).substr(rows.size()));
  batch->put(keys::version(old.uid(), last + 1), row);
  return {};
}

Result<std::vector<JobVersion>> list_versions(const store::Reader& reader,
                                              const std::string& name) {
  std::vector<JobVersion> versions;
  DK_ASSIGN(auto row, reader.get(keys::definition(name)));
  if (!row) return versions;
  DK_ASSIGN(auto newest, read_version(*row));
  const std::string rows = keys::versions_of(newest.job.uid);
  std::optional<Error> failure;
  DK_TRY(reader.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view old) {
    auto version = read_version(old);
    if (!version) {
      failure = version.error();
      return false;
    }
    versions.push_back(std::move(*version));
    return true;
  }));
  if (failure) return fail(*failure);
  versions.push_back(std::move(newest));
  std::reverse(versions.begin(), versions.end());
  return versions;
}

}  // namespace dkron::state
