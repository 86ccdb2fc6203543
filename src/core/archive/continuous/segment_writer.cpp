#include "core/archive/continuous/segment_writer.h"

#include <array>

#include "core/archive/continuous/catalog.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::archive {

SegmentWriter::SegmentWriter(const BackupSource& source, const WriterId& id)
    : source_(source), id_(id), progress_{{.time = source.clock.wall()}, source.clock.steady()} {
  DK_ASSERT(id.tenure != 0);  // That would be format 1, which is only read.
}

SegmentWriter::Progress SegmentWriter::progress() const {
  const std::lock_guard lock(progress_mutex_);
  return progress_;
}

Result<void> SegmentWriter::upload(Repository& repository) {
  const std::lock_guard uploading(upload_mutex_);
  auto uploaded = upload_all(repository);
  const std::lock_guard lock(progress_mutex_);
  if (!has_ended_) note_backup_result(uploaded, &progress_.error);
  progress_.failures = uploaded ? 0 : progress_.failures + 1;
  if (uploaded) progress_.uploaded_at = source_.clock.steady();
  return uploaded;
}

Result<void> SegmentWriter::upload_all(Repository& repository) {
  DK_TRY(announce(repository));
  if (!mark_) {
    DK_ASSIGN(head_, find_start(repository));
  }
  while (true) {
    DK_ASSIGN(const auto slice, next_slice());
    if (!slice) return {};
    DK_TRY(append(repository, *slice));
    if (!slice->has_more) return {};
  }
}

// Before any other file, because a reader cannot place the files of a writer without its lineage.
Result<void> SegmentWriter::announce(Repository& repository) {
  const std::array names{id_.lineage_file(), id_.announcement()};
  for (; lineage_copies_ < names.size(); ++lineage_copies_) {
    DK_ASSIGN(const auto lineage, source_.store.read(state::Lineage::read));
    if (lineage.current().id() != id_.tenure)
      return fail(ErrorCode::Canceled, "this server no longer leads");
    DK_TRY(write_lineage(repository, names.at(lineage_copies_), lineage));
  }
  return {};
}

// Where the files of the cluster's own history end; index 0 if there are none. Unless there is a
// gap, that is among the buffered entries, so the first listing is short.
Result<LogPosition> SegmentWriter::find_start(Repository& repository) const {
  DK_ASSIGN(const auto lineage, source_.store.read(state::Lineage::read));
  const std::uint64_t buffered = source_.entries.after(0, 0).start.index;
  LogPosition start;
  for (const std::uint64_t from : {buffered, std::uint64_t{0}}) {
    DK_ASSIGN(const auto folder, list_folder(repository, id_.folder, from));
    for (const BackupFile& file : folder.files) {
      if (file.last >= start.index && lineage.contains(file.tenure, file.last))
        start = {file.last, file.after, file.time};
    }
    if (start.index >= from) break;
  }
  // Files of format 1 do not say whose they are.
  const bool is_foreign = !source_.entries.after(start.index, 0).follows(start);
  return is_foreign ? LogPosition() : start;
}

// A file that reached into the next tenure would look like that of a copy. The lineage is read
// after the buffer's end, so it knows every tenure up to there.
Result<std::optional<EntryBuffer::Slice>> SegmentWriter::next_slice() const {
  EntryBuffer::Slice slice = source_.entries.after(head_.index);
  DK_ASSIGN(const auto lineage, source_.store.read(state::Lineage::read));
  if (lineage.current().id() != id_.tenure) {
    slice = source_.entries.after(head_.index, lineage.last_index_of(id_.tenure));
  } else if (!has_ended_) {
    return slice;
  }
  // A deposed leader cannot tell that nothing has changed since its last entry.
  if (slice.entries.empty()) return std::nullopt;
  slice.end = slice.entries.back()->position;
  DK_ASSERT(lineage.contains(id_.tenure, slice.end.index));
  return slice;
}

Result<void> SegmentWriter::append(Repository& repository, const EntryBuffer::Slice& slice) {
  const bool has_gap = slice.start.index != head_.index;
  const bool is_new_chain = has_gap || !mark_;
  const bool needs_mark = !mark_ || slice.end.index != head_.index ||
                          source_.clock.steady() - marked_at_ >= kIdleMarkInterval;
  // Writing would hide that the folder was deleted, or that its volume was exchanged.
  const bool has_vanished =
      needs_mark && mark_ &&
      read_mark(repository, id_.folder, *mark_).value_or(LogPosition()).index < head_.index;
  DK_TRY(append_slice(repository, id_, head_, slice));
  if (needs_mark) {
    DK_ASSIGN(mark_, write_mark(repository, id_, slice.end));
    marked_at_ = source_.clock.steady();
  }
  if (has_gap && head_.index != 0) {
    log::warning(
        "backup: The continuous backup has a gap, because this server no longer has some changes",
        {{"after_index", head_.index}, {"until_index", slice.start.index}});
  }
  head_ = slice.end;
  const std::lock_guard lock(progress_mutex_);
  if (is_new_chain) progress_.unbroken_from = slice.start.index;
  if (is_new_chain || has_vanished) ++progress_.breaks;
  progress_.head = slice.end;
  return {};
}

void note_backup_result(const Result<void>& result, std::string* error) {
  if (!result && error->empty())
    log::warning("backup: The continuous backup failed; retrying", {{"error", result.error()}});
  if (result && !error->empty()) log::info("backup: The continuous backup works again");
  *error = result ? "" : result.error().message;
}

}  // namespace dkron::archive
