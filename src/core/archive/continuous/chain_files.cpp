#include "core/archive/continuous/chain_files.h"

#include <fcntl.h>

#include <set>

#include "core/state/history_checksum.h"
#include "core/state/typed_rows.h"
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

Result<BackupFile> write_base(const store::Reader& rows, Instant now, const WriterId& id,
                              const Path& file, const std::atomic<bool>& canceled) {
  DK_ASSIGN(const auto row, rows.get(store::keys::kApplied));
  const std::string applied = row.value_or("");
  const BackupFile base =
      BackupFile::at(BackupFile::Kind::Base, id.tenure,
                     {packed_number(applied, 0), packed_number(applied, 1), now});
  DK_ASSIGN(const auto fd, open_file(file, O_CREAT | O_TRUNC | O_WRONLY));
  RecordWriter writer(id.folder.name_of(base));
  Result<void> written;
  DK_TRY(scan_all_generations(rows, [&](std::string_view key, std::string_view value) {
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
  DK_TRY(repository.read(id.name_of(base), [&](std::string_view key, std::string_view value) {
    store.batch().put(key, value);
    bytes += key.size() + value.size();
    if (bytes < kBaseBatchBytes) return Result<void>();
    bytes = 0;
    return store.commit();
  }));
  return store.commit();
}

Result<void> append_slice(Repository& repository, const WriterId& id, const LogPosition& head,
                          const EntryBuffer::Slice& slice) {
  const LogPosition& start = slice.start;
  if (!slice.follows(head)) {
    return fail(ErrorCode::Conflict,
                repository.path_of(id.folder.name()) +
                    " has changes that this server lacks. If the cluster was started from an old "
                    "copy of its data, move that folder away");
  }
  if (start.index > head.index && head.index != 0) {
    const std::string name =
        id.folder.name_of(BackupFile::between(BackupFile::Kind::Gap, id.tenure, head, start));
    DK_TRY(repository.put(name, RecordWriter(name).finish()));
  }
  if (slice.entries.empty()) return {};
  const std::string name = id.folder.name_of(
      BackupFile::between(BackupFile::Kind::Segment, id.tenure, start, slice.end));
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
  DK_TRY(repository.read(id.name_of(segment), add));
  if (!entries.empty()) return entries;
  return fail(ErrorCode::Corrupt, repository.path_of(id.name_of(segment)) + ": it is empty");
}

// A state from before there were checksums has 0.
bool fits_history(const std::vector<BackupEntry>& entries, LogPosition position) {
  for (const BackupEntry& entry : entries) {
    const auto [index, history, time] = entry.position;
    if (index < position.index) continue;
    if (entry.previous < position.index && index > position.index) return false;
    if (entry.previous <= position.index && history != 0 && position.history != 0) {
      const std::uint64_t expected =
          index == position.index ? position.history
                                  : state::history_after(position.history, index, entry.commands());
      if (history != expected) return false;
    }
    position = entry.position;
  }
  return true;
}

Result<BackupFile> write_mark(Repository& repository, const WriterId& id, const LogPosition& head) {
  const BackupFile mark = BackupFile::at(BackupFile::Kind::Mark, id.tenure, head);
  const std::string name = id.folder.name_of(mark);
  RecordWriter writer(name);
  writer.add(pack_numbers({head.index, head.history, to_time_mark(head.time)}), "");
  DK_TRY(repository.put(name, writer.finish()));
  return mark;
}

Result<LogPosition> read_mark(Repository& repository, const TimelineId& id,
                              const BackupFile& mark) {
  LogPosition head;
  DK_TRY(repository.read(id.name_of(mark), [&](std::string_view key, std::string_view) {
    head = {packed_number(key, 0), packed_number(key, 1), from_time_mark(packed_number(key, 2))};
    return Result<void>();
  }));
  return head;
}

Result<void> write_lineage(Repository& repository, const std::string& name,
                           const state::Lineage& lineage) {
  RecordWriter writer(name);
  writer.add(state::kTenuresKey, lineage.tenures().SerializeAsString());
  return repository.put(name, writer.finish());
}

Result<state::Lineage> read_lineage(Repository& repository, const WriterId& id) {
  if (id.tenure == 0) return state::Lineage();
  store::Tenures tenures;
  const auto parse = [&tenures](std::string_view, std::string_view value) -> Result<void> {
    if (state::parse_into(value, &tenures)) return {};
    return fail(ErrorCode::Corrupt, "the lineage cannot be decoded");
  };
  if (const auto read = repository.read(id.lineage_file(), parse);
      !read && !repository.read(id.announcement(), parse))
    return fail(read.error());
  state::Lineage lineage(std::move(tenures));
  if (lineage.current().id() == id.tenure) return lineage;
  return fail(ErrorCode::Corrupt,
              repository.path_of(id.lineage_file()) + ": it names another writer");
}

}  // namespace dkron::archive
