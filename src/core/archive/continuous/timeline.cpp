#include "core/archive/continuous/timeline.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/archive/writer_text.h"

namespace dkron::archive {

std::string Timeline::written_by() const {
  return describe_writer(lineage.current());
}

bool Timeline::includes(const Timeline& other) const {
  return id == other.id &&
         std::ranges::all_of(other.files(), [this](const BackupFile& file) { return has(file); });
}

std::vector<BackupFile> Timeline::files() const {
  std::vector<BackupFile> all;
  for (const auto* list : {&bases, &segments, &damaged, &gaps, &marks})
    all.insert(all.end(), list->begin(), list->end());
  return all;
}

std::vector<RestorableRange> Timeline::ranges() const {
  std::vector<RestorableRange> found;
  auto segment = segments.begin();
  Link link = 0;
  for (const BackupFile& base : bases) {
    if (found.empty() || found.back().last_index < base.last) {
      found.push_back({base.last, base.last, base.time, base.time, base.last >= unchecked_until});
      link = base.after;
    }
    RestorableRange& range = found.back();
    range.until = std::max(range.until, base.time);
    for (; segment != segments.end() && segment->first <= range.last_index + 1; ++segment) {
      if (segment->last <= range.last_index) continue;
      if (segment->first > range.last_index && !links_fit(link, segment->before)) continue;
      link = segment->after;
      range.last_index = segment->last;
      range.until = segment->time;
    }
    if (head && head->index == range.last_index) range.until = std::max(range.until, head->time);
  }
  return found;
}

Instant Timeline::began_at() const {
  const auto all = files();
  return all.empty() ? Instant() : std::ranges::min(all, {}, &BackupFile::time).time;
}

LogPosition Timeline::end() const {
  LogPosition last;
  for (const BackupFile& file : files())
    last = {std::max(last.index, file.last), 0, std::max(last.time, file.time)};
  return last;
}

bool Timeline::overlaps(const Timeline& other) const {
  // A copy with a short retention soon deletes the files that show when it began.
  const auto start_of = [](const Timeline& one, const Timeline& rival) {
    Instant start = one.began_at();
    for (const store::Tenure* tenure : one.lineage.list_possible_copies()) {
      if (rival.lineage.find(tenure->id()) == nullptr)
        start = std::min(start, Instant::from_unix_nanos(tenure->began_at_ns()));
    }
    return start;
  };
  return start_of(*this, other) < other.end().time && start_of(other, *this) < end().time;
}

bool Timeline::is_recorded_gap(std::uint64_t index) const {
  return std::ranges::any_of(
      gaps, [index](const BackupFile& gap) { return gap.first <= index && index <= gap.last; });
}

std::string Timeline::explain_gap(const RestorableRange& before) const {
  const std::uint64_t next = before.last_index + 1;
  return fmt::format("the backup has a gap after index {} at {}: {}", before.last_index,
                     format_rfc3339(before.until),
                     is_recorded_gap(next)
                         ? "the leader could not upload the next changes"
                         : fmt::format("{}/{:012}-*.segment is missing", id.name(), next));
}

const BackupFile* Timeline::base_at(Instant cutoff) const {
  const BackupFile* found = nullptr;
  for (const BackupFile& base : bases) {
    if (base.time > cutoff) break;
    found = &base;
  }
  return found;
}

std::vector<BackupFile> Timeline::expired_files(Instant cutoff) const {
  const BackupFile* kept = base_at(cutoff);
  if (kept == nullptr) return {};
  auto expired = files();
  std::erase_if(expired, [&](const BackupFile& file) {
    if (file.kind == BackupFile::Kind::Base) return file.last >= kept->last;
    if (file.kind != BackupFile::Kind::Mark) return file.last > kept->last;
    return file.last > kept->last || file.time >= std::min(cutoff, marks.back().time);
  });
  return expired;
}

}  // namespace dkron::archive
