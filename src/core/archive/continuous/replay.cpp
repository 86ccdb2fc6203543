#include "core/archive/continuous/replay.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/state/author.h"
#include "core/state/check.h"
#include "core/state/command_teller.h"
#include "core/state/subject.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

std::string with_timeline_hint(const std::string& problem) {
  return problem + "; choose one with --timeline, as `dkron snapshot list` shows them";
}

tl::unexpected<Error> restorable_only_until(std::uint64_t index, const Error& error) {
  return fail(error.code,
              fmt::format("{}. `--until {}` restores the state before that", error.message, index));
}

bool has_moment(const RestorableRange& range, const Moment& moment) {
  return !moment.is_before(range.first_index, range.from) &&
         !moment.is_after(range.last_index, range.until);
}

Error no_base_in(const Timeline& timeline) {
  return {ErrorCode::NotFound,
          "timeline " + timeline.id.name() +
              " has no base; `dkron snapshot list` shows any others for --timeline"};
}

Result<RestorableRange> find_range(const Timeline& timeline, const Moment& moment) {
  auto ranges = timeline.ranges();
  if (ranges.empty()) return fail(no_base_in(timeline));
  while (moment.is_before(ranges.back().first_index, ranges.back().from)) {
    if (ranges.size() == 1) {
      return invalid(fmt::format("the backup starts later, with index {} at {}",
                                 ranges[0].first_index, format_rfc3339(ranges[0].from)));
    }
    ranges.pop_back();
  }
  const RestorableRange& range = ranges.back();
  if (has_moment(range, moment)) return range;
  if (range.last_index < timeline.end().index)
    return restorable_only_until(range.last_index,
                                 {ErrorCode::NotFound, timeline.explain_gap(range)});
  if (!timeline.head) {
    return invalid(fmt::format(
        "{}, so the end of the backup is unknown. `--until {}` restores all that is there",
        timeline.head.error().message, range.last_index));
  }
  if (moment.is_latest()) return range;
  return invalid(
      fmt::format("the backup ends earlier, with index {} at {}; omit --until for the latest state",
                  range.last_index, format_rfc3339(range.until)));
}

Result<std::string> digest_archived_rows(const store::Reader& rows) {
  Sha256 sum;
  DK_TRY(rows.scan("", "\xff", [&](std::string_view key, std::string_view value) {
    if (!state::is_archived(key)) return true;
    sum.add(key);
    sum.add(value);
    return true;
  }));
  return sum.hex();
}

Result<void> check_against_base(const PastState& replayed, const PastState& base,
                                const std::string& name) {
  if (replayed.index() != base.index()) return {};
  DK_ASSIGN(const auto found, digest_archived_rows(replayed.rows()));
  DK_ASSIGN(const auto expected, digest_archived_rows(base.rows()));
  if (found == expected) return {};
  return fail(ErrorCode::Corrupt, name + " differs from the replay of the chain before it");
}

Result<void> check_restorable(const PastState& past) {
  DK_ASSIGN(const auto report, state::check_state(past.rows(), TimeZone::local()));
  if (report.problems.empty()) return {};
  return fail(ErrorCode::Corrupt, fmt::format("the state at index {} cannot be restored: {}",
                                              past.index(), report.problems.front()));
}

}  // namespace

Result<std::unique_ptr<PastState>> PastState::load(Repository& repository, const Timeline& timeline,
                                                   const BackupFile& base) {
  std::unique_ptr<PastState> past(new PastState(repository, timeline));
  DK_ASSIGN(past->scratch_, Scratch::make());
  DK_ASSIGN(past->store_, store::Store::open(past->scratch_->path()));
  DK_TRY(load_base(repository, timeline.id, base, *past->store_));
  DK_ASSIGN(past->machine_,
            state::Machine::open(*past->store_, [](const state::Changes&, std::uint64_t) {}));
  past->time_ = base.time;
  return past;
}

Result<void> PastState::advance(const Moment& until, const OnUserChange& on_change) {
  Result<void> damage;  // An overlapping segment may still make up for it.
  std::uint64_t damaged_until = 0;
  for (const BackupFile& segment : timeline_.segments) {
    if (until.index && *until.index <= index()) return {};
    if (segment.last <= index()) continue;
    if (segment.first > index() + 1) break;
    const auto entries = read_segment(repository_, timeline_.id, segment);
    if (!entries) {
      damage = fail(entries.error());
      damaged_until = std::max(damaged_until, segment.last);
      continue;
    }
    for (const BackupEntry& entry : *entries) {
      if (entry.position.index <= index()) continue;
      if (until.is_before(entry.position.index, entry.position.time)) return {};
      const std::uint64_t before = index();
      if (const auto applied = apply(entry, on_change); !applied) {
        const std::string file = repository_.path_of(timeline_.id.name_of(segment, "segment"));
        return restorable_only_until(before,
                                     {applied.error().code, file + ": " + applied.error().message});
      }
    }
    time_ = segment.time;
    if (until.is_before(index(), time_)) return {};
  }
  if (index() >= damaged_until || !until.is_after(index(), time_)) return {};
  return restorable_only_until(index(), damage.error());
}

Result<void> PastState::apply(const BackupEntry& entry, const OnUserChange& on_change) {
  using state::CommandTeller;
  if (entry.previous != index())
    return fail(ErrorCode::Corrupt, "it does not continue the entries before it");
  const auto commands = entry.commands();
  std::vector<std::string> texts(commands.size());
  if (on_change) {
    CommandTeller teller(&rows(), CommandTeller::State::Before);
    for (std::size_t i = 0; i < commands.size(); ++i) {
      if (CommandTeller::is_by_people(commands[i])) texts[i] = teller.tell(commands[i]);
    }
  }
  DK_ASSIGN(const auto outcomes, machine_->apply(entry.position.index, commands));
  machine_->publish();
  const std::uint64_t history = machine_->history();
  if (history != entry.position.history && history != 0 && entry.position.history != 0)
    return fail(ErrorCode::Corrupt, "its history checksum does not match");
  time_ = entry.position.time;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (texts[i].empty() || outcomes[i].code != ErrorCode::Ok) continue;
    on_change({entry.position, commands[i].request_id, state::author_of(commands[i]),
               std::move(texts[i])});
  }
  return {};
}

Result<std::vector<TimelineId>> select_timelines(Repository& repository, const std::string& name) {
  DK_ASSIGN(auto ids, list_timelines(repository));
  if (ids.empty())
    return fail(ErrorCode::NotFound, "there is no continuous backup in " + repository.path_of(""));
  if (!name.empty()) std::erase_if(ids, [&](const TimelineId& id) { return id.name() != name; });
  if (ids.empty())
    return fail(ErrorCode::NotFound, with_timeline_hint("there is no such timeline"));
  if (ids.front().cluster_id != ids.back().cluster_id)
    return invalid(with_timeline_hint("the location has the timelines of several clusters"));
  return ids;
}

Result<Timeline> choose_timeline(Repository& repository, const std::string& name,
                                 const Moment& moment) {
  DK_ASSIGN(const auto ids, select_timelines(repository, name));
  if (moment.is_latest()) return read_timeline(repository, ids.back());
  Timeline chosen;
  int matches = 0;
  for (const TimelineId& id : ids) {
    DK_ASSIGN(auto timeline, read_timeline(repository, id));
    const auto& bases = timeline.bases;
    if (find_range(timeline, moment)) ++matches;
    const bool has_begun = !bases.empty() && !moment.is_before(bases[0].last, bases[0].time);
    if (has_begun || id == ids.front()) chosen = std::move(timeline);
  }
  // Each epoch reuses the indexes of the entries that its recovery lost.
  if (moment.index && matches > 0 && (matches > 1 || !find_range(chosen, moment)))
    return invalid(
        with_timeline_hint("a recovery has made this index ambiguous between timelines"));
  return chosen;
}

Result<std::unique_ptr<PastState>> build_state(Repository& repository, const Timeline& timeline,
                                               const Moment& moment) {
  DK_ASSIGN(const auto range, find_range(timeline, moment));
  Result<std::unique_ptr<PastState>> past = fail(no_base_in(timeline));
  // An earlier base of the same range stands in for a damaged one.
  for (auto base = timeline.bases.rbegin(); !past && base != timeline.bases.rend(); ++base) {
    if (base->last < range.first_index || base->last > range.last_index) continue;
    if (!moment.is_before(base->last, base->time))
      past = PastState::load(repository, timeline, *base);
  }
  DK_TRY(past);
  DK_TRY((*past)->advance(moment));
  return past;
}

ReplayReport replay_chains(Repository& repository, const Timeline& timeline, const Moment& since,
                           const Moment& until, const OnUserChange& on_change) {
  ReplayReport report;
  const auto passes = [&report](const auto& result) {
    if (!result) report.problems.push_back(result.error().message);
    return result.has_value();
  };
  passes(timeline.head);
  if (timeline.bases.empty()) report.problems.push_back(no_base_in(timeline).message);
  const auto ranges = timeline.ranges();
  const std::uint64_t end = timeline.end().index;
  std::unique_ptr<PastState> past;
  for (auto base = timeline.bases.begin(); base != timeline.bases.end(); ++base) {
    const auto next = std::next(base);
    const bool is_last = next == timeline.bases.end();
    if (!is_last && since.is_after(next->last, next->time)) continue;
    if (until.is_before(base->last, base->time)) break;
    if (auto loaded = PastState::load(repository, timeline, *base); passes(loaded)) {
      if (past) passes(check_against_base(*past, **loaded, timeline.id.name_of(*base, "base")));
      past = std::move(*loaded);
    }
    if (past == nullptr) continue;
    const Moment stop{std::min(until.index.value_or(end), is_last ? end : next->last), until.time};
    if (!passes(past->advance(stop, on_change))) {
      past.reset();
      continue;
    }
    const auto range = std::ranges::find(ranges, past->index(), &RestorableRange::last_index);
    if (range != ranges.end() && stop.is_after(range->last_index, range->until)) {
      const bool is_past_gap = !is_last && timeline.is_recorded_gap(range->last_index + 1);
      (is_past_gap ? report.warnings : report.problems).push_back(timeline.explain_gap(*range));
    }
  }
  if (past) passes(check_restorable(*past));
  return report;
}

}  // namespace dkron::archive
