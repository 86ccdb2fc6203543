#include "core/archive/continuous/timeline.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <tuple>

#include "lib/base/try.h"

namespace dkron::archive {

std::uint64_t to_time_mark(Instant time) {
  return static_cast<std::uint64_t>(time.unix_seconds() * 1000 +
                                    (time.nanos() + 999'999) / 1'000'000);
}

Instant from_time_mark(std::uint64_t mark) {
  return Instant::nearest(static_cast<std::int64_t>(mark / 1000),
                          static_cast<std::int64_t>(mark % 1000) * 1'000'000);
}

std::string TimelineId::name() const {
  return fmt::format("{}-{}", cluster_id, epoch);
}

std::string TimelineId::name_of(const BackupFile& file, const char* extension) const {
  return fmt::format("{}/{:012}-{:012}-{}.{}", name(), file.first, file.last,
                     to_time_mark(file.time), extension);
}

std::vector<RestorableRange> Timeline::ranges() const {
  std::vector<RestorableRange> found;
  auto segment = segments.begin();
  for (const BackupFile& base : bases) {
    if (found.empty() || found.back().last_index < base.last)
      found.push_back({base.last, base.last, base.time, base.time});
    RestorableRange& range = found.back();
    range.until = std::max(range.until, base.time);
    for (; segment != segments.end() && segment->first <= range.last_index + 1; ++segment) {
      if (segment->last <= range.last_index) continue;
      range.last_index = segment->last;
      range.until = segment->time;
    }
    if (head && head->index == range.last_index) range.until = std::max(range.until, head->time);
  }
  return found;
}

LogPosition Timeline::end() const {
  LogPosition last = head.value_or(LogPosition());
  for (const auto* files : {&bases, &segments, &gaps}) {
    for (const BackupFile& file : *files)
      last = {std::max(last.index, file.last), 0, std::max(last.time, file.time)};
  }
  return last;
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

std::vector<std::string> Timeline::expired_files(Instant cutoff) const {
  const BackupFile* kept = base_at(cutoff);
  return files_before(kept == nullptr ? 0 : kept->last);
}

std::vector<std::string> Timeline::files_before(std::uint64_t base_index) const {
  std::vector<std::string> names;
  for (const BackupFile& base : bases) {
    if (base.last < base_index) names.push_back(id.name_of(base, "base"));
  }
  for (const BackupFile& segment : segments) {
    if (segment.last <= base_index) names.push_back(id.name_of(segment, "segment"));
  }
  for (const BackupFile& gap : gaps) {
    if (gap.last <= base_index) names.push_back(id.name_of(gap, "gap"));
  }
  return names;
}

Result<std::vector<TimelineId>> list_timelines(Repository& repository) {
  DK_ASSIGN(const auto names, repository.list(""));
  const RE2 pattern(R"((\d+)-(\d+))");
  std::vector<TimelineId> ids;
  for (const std::string& name : names) {
    TimelineId id;
    if (RE2::FullMatch(name, pattern, &id.cluster_id, &id.epoch)) ids.push_back(id);
  }
  std::ranges::sort(ids);
  return ids;
}

Result<Timeline> read_timeline(Repository& repository, const TimelineId& id) {
  // The head is read first, so that the listing has every segment that it vouches for.
  Timeline timeline{id, read_head(repository, id)};
  DK_ASSIGN(const auto names, repository.list(id.name()));
  const RE2 pattern(R"((\d{12,19})-(\d{12,19})-(\d+)\.(base|segment|gap))");
  for (const std::string& name : names) {
    std::uint64_t first = 0, last = 0, mark = 0;
    std::string kind;
    if (!RE2::FullMatch(name, pattern, &first, &last, &mark, &kind)) continue;
    auto& files = kind == "base"  ? timeline.bases
                  : kind == "gap" ? timeline.gaps
                                  : timeline.segments;
    files.push_back({first, last, from_time_mark(mark)});
  }
  for (auto* files : {&timeline.bases, &timeline.segments, &timeline.gaps})
    std::ranges::sort(*files, {},
                      [](const BackupFile& file) { return std::tie(file.first, file.time); });
  return timeline;
}

Result<LogPosition> read_head(Repository& repository, const TimelineId& id) {
  LogPosition head;
  DK_TRY(repository.read(id.name() + "/head", [&](std::string_view key, std::string_view) {
    head = {packed_number(key, 0), packed_number(key, 1), from_time_mark(packed_number(key, 2))};
    return Result<void>();
  }));
  return head;
}

Result<void> write_head(Repository& repository, const TimelineId& id, const LogPosition& head) {
  const std::string name = id.name() + "/head";
  RecordWriter writer(name);
  writer.add(pack_numbers({head.index, head.history, to_time_mark(head.time)}), "");
  return repository.put(name, writer.finish());
}

}  // namespace dkron::archive
