#include "core/archive/continuous/chain_files.h"

#include <fcntl.h>

#include <set>

#include "core/state/views.h"
#include "lib/base/try.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::archive {
namespace {

constexpr std::size_t kSegmentLimitBytes = 4 * EntryBuffer::kSliceBytes;
constexpr std::size_t kBaseBatchBytes = std::size_t{4} << 20;

// The current generation comes first, because it decides where the plain keys are stored. The
// others belong to a restore in progress, or are being erased.
Result<void> scan_all_generations(const store::Reader& rows, const store::Reader::Visitor& visit) {
  DK_ASSIGN(const auto current, rows.get(store::kGenerationKey));
  if (current) visit(store::kGenerationKey, *current);
  DK_TRY(rows.scan("", store::kGenerationKey, visit));
  DK_ASSIGN(const auto restore, state::read_restore(rows));
  std::set<std::uint32_t> others(restore.doomed().begin(), restore.doomed().end());
  if (restore.id() != 0) others.insert(restore.generation());
  for (const std::uint32_t other : others)
    DK_TRY(rows.scan(store::in_generation(other, ""), store::in_generation(other + 1, ""), visit));
  return {};
}

}  // namespace

Result<BackupFile> write_base(const store::Store& store, const Clock& clock, const TimelineId& id,
                              const Path& file, const std::atomic<bool>& canceled) {
  const auto rows = store.snapshot();
  const Instant now = clock.wall();
  DK_ASSIGN(const auto applied, rows->get(store::keys::kApplied));
  const std::uint64_t index = store::keys::read_u64(applied.value_or(""));
  const BackupFile base{index, index, from_time_mark(to_time_mark(now))};
  DK_ASSIGN(const auto fd, open_file(file, O_CREAT | O_TRUNC | O_WRONLY));
  RecordWriter writer(id.name_of(base, "base"));
  Result<void> written;
  DK_TRY(scan_all_generations(*rows, [&](std::string_view key, std::string_view value) {
    if (canceled) written = fail(ErrorCode::Canceled, "the server is shutting down");
    writer.add(key, value);
    if (written) written = write_all(fd.get(), writer.take(), file);
    return written.has_value();
  }));
  DK_TRY(written);
  DK_TRY(write_all(fd.get(), writer.finish(), file));
  return base;
}

Result<void> load_base(Repository& repository, const TimelineId& id, const BackupFile& base,
                       store::Store& store) {
  std::size_t bytes = 0;
  DK_TRY(
      repository.read(id.name_of(base, "base"), [&](std::string_view key, std::string_view value) {
        store.batch().put(key, value);
        bytes += key.size() + value.size();
        if (bytes < kBaseBatchBytes) return Result<void>();
        bytes = 0;
        return store.commit();
      }));
  return store.commit();
}

Result<void> append_slice(Repository& repository, const TimelineId& id, const LogPosition& head,
                          const EntryBuffer::Slice& slice) {
  const LogPosition& start = slice.start;
  // A state from before there were checksums has 0.
  const bool differs = start.history != head.history && start.history != 0 && head.history != 0;
  if (start.index < head.index || (start.index == head.index && differs)) {
    return fail(ErrorCode::Conflict,
                repository.path_of(id.name()) +
                    " has changes that this server lacks. If the cluster was started from an old "
                    "copy of its data, move that folder away");
  }
  if (start.index > head.index && head.index != 0) {
    const std::string name = id.name_of({head.index + 1, start.index, start.time}, "gap");
    DK_TRY(repository.put(name, RecordWriter(name).finish()));
  }
  if (slice.entries.empty()) return {};
  const std::string name =
      id.name_of({start.index + 1, slice.end.index, slice.end.time}, "segment");
  RecordWriter writer(name);
  for (const auto& entry : slice.entries) {
    const LogPosition& at = entry->position;
    writer.add(pack_numbers({at.index, at.history, to_time_mark(at.time), entry->previous}),
               entry->packed_commands);
  }
  return repository.put(name, writer.finish());
}

Result<std::vector<BackupEntry>> read_segment(Repository& repository, const TimelineId& id,
                                              const BackupFile& segment) {
  std::vector<BackupEntry> entries;
  std::size_t bytes = 0;
  const auto add = [&](std::string_view key, std::string_view value) -> Result<void> {
    bytes += sizeof(BackupEntry) + value.size();
    if (bytes > kSegmentLimitBytes) return fail(ErrorCode::Corrupt, "the segment exceeds 16 MiB");
    const LogPosition at{packed_number(key, 0), packed_number(key, 1),
                         from_time_mark(packed_number(key, 2))};
    entries.push_back({packed_number(key, 3), at, std::string(value)});
    return {};
  };
  DK_TRY(repository.read(id.name_of(segment, "segment"), add));
  return entries;
}

}  // namespace dkron::archive
