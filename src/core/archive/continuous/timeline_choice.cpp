#include "core/archive/continuous/timeline_choice.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/archive/continuous/catalog.h"
#include "lib/base/assert.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

std::unexpected<Error> ask_for_timeline(std::string text, const std::vector<Timeline>& candidates) {
  text += ". Choose one with --timeline; `dkron status` shows that of a running cluster:";
  for (const Timeline& timeline : candidates) {
    const LogPosition end = timeline.end();
    text += fmt::format("\n  {}  from {} until {}, index {}", timeline.name(),
                        format_rfc3339(timeline.began_at().floor_seconds()),
                        format_rfc3339(end.time.floor_seconds()), end.index);
    if (timeline.writer().tenure != 0)
      text += ", written by " + escape_control_characters(timeline.written_by());
    if (timeline.id.epoch > candidates.front().id.epoch) text += ", after a recovery";
  }
  return invalid(std::move(text));
}

// Two timelines of a folder are the same up to the last file that they share.
bool agree_on(const Timeline& one, const Timeline& other, const Moment& moment) {
  return one.id == other.id && std::ranges::any_of(one.segments, [&](const BackupFile& file) {
           return other.has(file) && !moment.is_after(file.last, file.time);
         });
}

bool has_begun_by(const Timeline& timeline, const Moment& moment) {
  if (timeline.bases.empty()) return moment.is_latest();
  return !moment.is_before(timeline.bases.front().last, timeline.bases.front().time);
}

}  // namespace

Result<std::vector<Timeline>> select_timelines(Repository& repository, const std::string& name) {
  DK_ASSIGN(auto folders, list_folders(repository));
  const bool is_empty = folders.empty();
  const auto named = WriterId::parse(name);
  if (!name.empty())
    std::erase_if(folders, [&](const TimelineId& id) { return !named || id != named->folder; });
  DK_ASSIGN(auto timelines, read_timelines(repository, folders));
  if (named && name != named->folder.name()) {
    const auto exact = std::ranges::find(timelines, *named, &Timeline::writer);
    if (exact != timelines.end()) return std::vector{*exact};
    std::erase_if(timelines,
                  [&](const Timeline& one) { return one.lineage.find(named->tenure) == nullptr; });
  }
  if (timelines.empty() && (is_empty || name.empty()))
    return fail(ErrorCode::NotFound, "there is no continuous backup in " + repository.path_of(""));
  if (timelines.empty()) {
    return fail(ErrorCode::NotFound,
                "there is no such timeline; `dkron snapshot list` shows those for --timeline");
  }
  if (timelines.front().id.cluster_id != timelines.back().id.cluster_id)
    return ask_for_timeline("the location has the timelines of several clusters", timelines);
  return timelines;
}

Result<Timeline> choose_timeline(const std::vector<Timeline>& timelines, const Moment& moment) {
  DK_ASSERT(!timelines.empty());
  const Timeline* chosen = nullptr;
  for (const Timeline& timeline : timelines) {
    if (!has_begun_by(timeline, moment)) continue;
    if (chosen == nullptr || timeline.end().time >= chosen->end().time) chosen = &timeline;
  }
  if (chosen == nullptr) return timelines.front();
  std::vector<Timeline> candidates;
  std::ranges::copy_if(timelines, std::back_inserter(candidates), [&](const Timeline& other) {
    if (&other == chosen) return true;
    if (!has_begun_by(other, moment) || agree_on(*chosen, other, moment)) return false;
    return moment.index ? find_range(other, moment).has_value() : other.overlaps(*chosen);
  });
  if (candidates.size() == 1) return *chosen;
  // Each history reuses the indexes of the entries that it lacks.
  if (moment.index)
    return ask_for_timeline("this index is ambiguous between timelines", candidates);
  return ask_for_timeline(
      "the backup has histories that overlap in time, as after a rehearsal on a copy or a split "
      "brain",
      candidates);
}

}  // namespace dkron::archive
