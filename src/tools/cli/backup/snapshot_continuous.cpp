#include "tools/cli/backup/snapshot_continuous.h"

#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <deque>
#include <set>

#include "core/archive/continuous/catalog.h"
#include "core/archive/continuous/ranges_json.h"
#include "core/archive/continuous/timeline_choice.h"
#include "lib/base/text/numbers.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/backup/snapshot_location.h"
#include "tools/cli/backup/snapshot_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/table.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kBackupLogLimit = 100'000;
// A running leader notices another writer with one upload, and shows itself with the next.
constexpr Duration kTimelineSettleTime = seconds(12);
constexpr std::size_t kListedSegmentsRead = 1'000;
constexpr std::size_t kListedSegmentsDownloaded = 100;
constexpr std::array kSnapshotBuildOptions{kTimeline, kUntilMoment};
constexpr std::array kSnapshotLogOptions{
    Option{"limit", Type::Int, "1000", "Show only this many of the latest changes"},
    Option{"match", Type::String, "",
           "Only changes whose WHO or WHAT contains this text (case-sensitive)"},
    Option{"since", Type::String, "", "First moment to include, in the same form as --until"},
    kTimeline, kUntilMoment};

void print_backup_note(const std::string& text) {
  std::fputs((escape_control_characters(text) + "\n").c_str(), stderr);
}

Result<archive::Timeline> open_timeline(archive::Repository& repository, const Flags& flags,
                                        const archive::Moment& moment) {
  const std::string name = flags.get("timeline", kSnapshotLogOptions);
  DK_ASSIGN(const auto all, select_settled_timelines(repository, name));
  DK_ASSIGN(auto timeline, archive::choose_timeline(all, moment));
  if (name.empty() && all.size() > 1) {
    print_backup_note(fmt::format("Using timeline {}, one of {}; --timeline selects another",
                                  timeline.name(), all.size()));
  }
  return timeline;
}

Result<std::vector<archive::Timeline>> open_timelines(archive::Repository& repository,
                                                      const Flags& flags) {
  return archive::select_timelines(repository, flags.get("timeline", kSnapshotLogOptions));
}

Result<void> note_replay_report(const archive::ReplayReport& report,
                                std::vector<std::string>* notes) {
  for (const std::string& warning : report.warnings)
    notes->push_back("warning: " + escape_control_characters(warning));
  for (const std::string& problem : report.problems)
    notes->push_back("problem: " + escape_control_characters(problem));
  if (report.problems.empty()) return {};
  return fail(ErrorCode::Corrupt,
              "a part of the continuous backup cannot be restored. Save a snapshot now, and move "
              "any damaged file away; the leader then starts a new chain within an hour");
}

Result<Reply> build_snapshot(const Flags& flags) {
  DK_ASSIGN(const auto until, read_backup_moment(flags, "until"));
  DK_ASSIGN(const auto file, SnapshotLocation::of(flags.positional[1]));
  std::error_code error;
  if (std::filesystem::file_size(file.file(), error) > 0 && !error &&
      !archive::Reader::open(file.file()))
    return fail(ErrorCode::Conflict, file.name() + " already exists, and is not a snapshot");
  archive::Repository repository(flags.positional[0]);
  DK_ASSIGN(const auto timeline, open_timeline(repository, flags, until));
  DK_ASSIGN(const auto contents, save_backup_moment(repository, timeline, until, file.file()));
  DK_TRY(file.store());
  return Reply{.data = snapshot_summary_json(file.name(), contents),
               .text = fmt::format("built {} as of {}: {}", file.name(),
                                   exact_time(contents.meta.time), summary_of(contents))};
}

struct TimelineChange {
  std::string timeline;
  archive::UserChange change;
};

constexpr Column kChangeColumns[] = {{"TIMELINE", "timeline", text_of, Column::Shown::OnRequest},
                                     {"INDEX", "index"},
                                     {"TIME", "time", exact_time_of},
                                     {"WHO", "who", text_or_dash},
                                     {"WHAT", "what"}};
constexpr Table kChangeTable{kOwnRows, kChangeColumns, "index"};

json::array user_changes_json(const std::deque<TimelineChange>& changes) {
  json::array objects;
  for (const auto& [timeline, change] : changes) {
    objects.push_back({{"timeline", timeline},
                       {"index", change.position.index},
                       {"time", format_rfc3339(change.position.time)},
                       {"who", change.who},
                       {"what", change.what}});
  }
  return objects;
}

Result<Reply> show_backup_log(const Flags& flags) {
  DK_ASSIGN(const auto since, read_backup_moment(flags, "since", {.index = 0}));
  DK_ASSIGN(const auto until, read_backup_moment(flags, "until"));
  if ((since.index && until.index && *since.index > *until.index) ||
      (since.time && until.time && *since.time > *until.time))
    return usage_error("--since is later than --until");
  const std::string match = flags.get("match", kSnapshotLogOptions);
  const std::uint64_t limit = whole_number(flags.get("limit", kSnapshotLogOptions)).value_or(0);
  if (limit == 0 || limit > kBackupLogLimit) return usage_error("--limit must be from 1 to 100000");
  archive::Repository repository(flags.positional[0]);
  DK_ASSIGN(const auto timelines, open_timelines(repository, flags));

  std::deque<TimelineChange> changes;
  std::set<std::uint64_t> requests;  // One that was sent again is in the log twice.
  std::uint64_t omitted = 0;
  const auto add = [&](const std::string& timeline, archive::UserChange change) {
    if (since.is_after(change.position.index, change.position.time)) return;
    if ((change.who + '\n' + change.what).find(match) == std::string::npos) return;
    if (change.request_id != 0 && !requests.insert(change.request_id).second) return;
    changes.push_back({timeline, std::move(change)});
    if (changes.size() <= limit) return;
    requests.erase(changes.front().change.request_id);
    changes.pop_front();
    ++omitted;
  };
  archive::ReplayReport report;
  for (const archive::Timeline& timeline : timelines) {
    const archive::LogPosition end = timeline.end();
    if (&timeline != &timelines.back() && since.is_after(end.index, end.time)) continue;
    requests.clear();
    const auto part = archive::replay_chains(repository, timeline, since, until,
                                             std::bind_front(add, timeline.name()));
    report.problems.insert(report.problems.end(), part.problems.begin(), part.problems.end());
    report.warnings.insert(report.warnings.end(), part.warnings.begin(), part.warnings.end());
  }
  Reply reply{.data = user_changes_json(changes)};
  if (timelines.size() > 1) reply.extra_columns = {"TIMELINE"};
  if (omitted > 0)
    reply.notes.push_back("Omitted " + count_text(omitted, "earlier change") + "; see --limit");
  const archive::LogPosition end = timelines.back().end();
  reply.notes.push_back(
      fmt::format("The backup ends with index {} at {}", end.index, exact_time(end.time)));
  if (const auto replayed = note_replay_report(report, &reply.notes); !replayed)
    reply.error = replayed.error();
  return reply;
}

// Adds the table's rows, and returns the same as JSON.
json::object describe_timeline(const archive::Timeline& timeline,
                               std::vector<std::vector<std::string>>* rows) {
  const std::string name = timeline.name();
  const std::string writer = timeline.writer().tenure == 0 ? "-" : timeline.written_by();
  const auto ranges = timeline.ranges();
  const archive::LogPosition end = timeline.end();
  std::optional<Instant> gap_until;
  if (ranges.empty()) rows->push_back({name, "no base", "-", "-", "-", writer});
  for (auto range = ranges.begin(); range != ranges.end(); ++range) {
    const std::string until = exact_time(range->until);
    rows->push_back({name, range->is_checked ? "restorable" : "unchecked", exact_time(range->from),
                     until, fmt::format("{}-{}", range->first_index, range->last_index), writer});
    if (range->last_index >= end.index) break;
    const auto next = std::next(range);
    if (next == ranges.end()) gap_until = end.time;
    rows->push_back(
        {name, "gap", until, exact_time(gap_until ? *gap_until : next->from), "-", "-"});
  }
  json::object object{{"timeline", name}, {"written_by", timeline.written_by()}};
  archive::add_ranges_json(ranges, gap_until, &object);
  return object;
}

}  // namespace

Result<std::vector<archive::Timeline>> select_settled_timelines(archive::Repository& repository,
                                                                const std::string& name) {
  DK_ASSIGN(auto timelines, archive::select_timelines(repository, name));
  const archive::Timeline& latest = timelines.back();
  const store::Tenure& writer = latest.lineage.current();
  Instant began_at = timelines.size() > 1 ? latest.began_at() : Instant();
  if (writer.is_copy()) began_at = Instant::from_unix_nanos(writer.began_at_ns());
  const Instant now = system_clock().wall();
  if (!name.empty() || began_at + kTimelineSettleTime <= now ||
      !archive::choose_timeline(timelines, {}))
    return timelines;
  print_backup_note("A recovered or copied cluster has just begun to write; checking for others");
  const Duration wait = std::min(began_at, now) + kTimelineSettleTime - now;
  ::poll(nullptr, 0, static_cast<int>(wait / milliseconds(1)));
  return archive::select_timelines(repository, name);
}

Result<archive::Contents> save_backup_moment(archive::Repository& repository,
                                             const archive::Timeline& timeline,
                                             const archive::Moment& moment, const Path& file) {
  DK_ASSIGN(const auto past, archive::build_state(repository, timeline, moment));
  const Instant time = std::min(moment.time.value_or(past->time()), past->time());
  if (moment.time && *moment.time - time > seconds(10) && past->index() < timeline.end().index) {
    print_backup_note(fmt::format(
        "warning: the backup has no change from {} until the requested time. If a server crashed "
        "then, its last changes have the time of its restart; see `dkron snapshot log --since {}`",
        exact_time(time), past->index() + 1));
  }
  return save_rows(past->rows(), timeline.id.cluster_id, time, file);
}

Result<std::string> list_continuous_backup(const std::string& location, json::array* objects) {
  archive::Repository repository(location);
  DK_ASSIGN(const auto folders, archive::list_folders(repository));
  DK_ASSIGN(auto timelines, archive::read_timelines(repository, folders));
  const auto limit = config::is_s3_url(location) ? kListedSegmentsDownloaded : kListedSegmentsRead;
  std::vector<std::vector<std::string>> rows;
  for (archive::Timeline& timeline : timelines) {
    DK_ASSIGN(const auto damaged, archive::check_links(repository, &timeline, limit));
    for (const auto& [name, error] : damaged) print_backup_note("warning: " + error);
    if (!timeline.head) print_backup_note("warning: " + timeline.head.error().message);
    objects->emplace_back(describe_timeline(timeline, &rows));
  }
  return rows.empty()
             ? ""
             : format_table({"TIMELINE", "STATE", "FROM", "UNTIL", "INDEXES", "WRITER"}, rows);
}

Result<archive::Moment> read_backup_moment(const Flags& flags, const std::string& name,
                                           archive::Moment otherwise) {
  if (!flags.has(name)) return otherwise;
  const std::string text = flags.get(name, kSnapshotLogOptions);
  if (const auto index = whole_number(text)) return archive::Moment{.index = index};
  if (const auto time = read_time_argument(text)) return archive::Moment{.time = *time};
  return usage_error(
      "--" + name +
      " must be an index, a time such as 2026-03-01T09:30:00Z, or an age such as 15m");
}

bool is_backup_location(const std::string& name) {
  std::error_code ignored;
  if (!config::is_s3_url(name)) return std::filesystem::is_directory(name, ignored);
  archive::Repository repository(name);
  const auto ids = archive::list_folders(repository);
  return ids && !ids->empty();
}

Result<json::array> verify_continuous_backup(const Flags& flags, const Path& file) {
  archive::Repository repository(flags.positional[0]);
  DK_ASSIGN(const auto timelines, open_timelines(repository, flags));
  Result<void> verdict;
  json::array valid;
  for (const archive::Timeline& timeline : timelines) {
    const auto report = archive::replay_chains(repository, timeline, {.index = 0}, {});
    std::vector<std::string> notes;
    const auto replayed = note_replay_report(report, &notes);
    std::ranges::for_each(notes, print_backup_note);
    if (!replayed) {
      verdict = replayed;
      continue;
    }
    const std::string name =
        timelines.size() > 1 ? "timeline " + timeline.name() : flags.positional[0];
    for (const archive::RestorableRange& range : timeline.ranges()) {
      print_line(fmt::format("{} is valid from {} to {}, indexes {}-{}", name,
                             exact_time(range.from), exact_time(range.until), range.first_index,
                             range.last_index));
      valid.push_back({{"timeline", timeline.name()},
                       {"from", format_rfc3339(range.from)},
                       {"until", format_rfc3339(range.until)},
                       {"first_index", range.first_index},
                       {"last_index", range.last_index}});
    }
  }
  DK_TRY(verdict);
  if (file.empty()) return valid;
  DK_ASSIGN(const auto latest, archive::choose_timeline(timelines, {}));
  DK_TRY(save_backup_moment(repository, latest, {}, file));
  return valid;
}

Command snapshot_build_command() {
  Command command = snapshot_subcommand(
      "build", "Build a snapshot of any moment from a continuous backup",
      "Replays the continuous backup in a directory or under s3://BUCKET/PREFIX, and writes an\n"
      "ordinary snapshot of one moment, by default the latest. Needs no running server.",
      kSnapshotBuildOptions, build_snapshot);
  command.operands = {"LOCATION FILE",
                      "expected a directory or s3:// prefix, and the snapshot file to write"};
  return command;
}

Command snapshot_log_command() {
  Command command = snapshot_subcommand(
      "log", "List who changed what in a continuous backup",
      "Lists the changes that users made, oldest first. For the state before a change, pass its\n"
      "index minus 1 to `dkron snapshot restore --until`. Needs no running server.",
      kSnapshotLogOptions, show_backup_log);
  command.operands = {"LOCATION", "expected one directory or s3:// prefix"};
  command.output = list_of(kChangeTable);
  return command;
}

}  // namespace dkron::cli
