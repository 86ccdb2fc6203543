#include "core/archive/continuous/replay.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/state/author.h"
#include "core/state/check.h"
#include "core/state/command_teller.h"
#include "core/state/subject.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::archive {
namespace {

std::unexpected<Error> restorable_only_until(std::uint64_t index, const Error& error) {
  return fail(error.code,
              fmt::format("{}. `dkron snapshot restore --until {}` restores the state before that",
                          error.message, index));
}

bool has_moment(const RestorableRange& range, const Moment& moment) {
  return !moment.is_before(range.first_index, range.from) &&
         !moment.is_after(range.last_index, range.until);
}

Error no_base_in(const Timeline& timeline) {
  return {ErrorCode::NotFound,
          "timeline " + timeline.name() +
              " has no base; `dkron snapshot list` shows any others for --timeline"};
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
        const std::string file = repository_.path_of(timeline_.id.name_of(segment));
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
    return invalid(
        fmt::format("{}, so the end of the backup is unknown. `dkron snapshot restore --until {}` "
                    "restores all that is there",
                    timeline.head.error().message, range.last_index));
  }
  if (moment.is_latest()) return range;
  return invalid(
      fmt::format("the backup ends earlier, with index {} at {}; omit --until for the latest state",
                  range.last_index, format_rfc3339(range.until)));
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
      if (past) passes(check_against_base(*past, **loaded, timeline.id.name_of(*base)));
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

ReplayReport replay_chain(Repository& repository, const Timeline& timeline, std::size_t base) {
  const auto& bases = timeline.bases;
  DK_ASSERT(base < bases.size());
  const Moment until = base + 1 < bases.size() ? Moment{bases[base + 1].last} : Moment();
  // Of two bases with the same index, the first has an empty chain.
  const bool is_empty = until.index == bases[base].last;
  return replay_chains(repository, timeline, {bases[base].last + (is_empty ? 0 : 1)}, until);
}

}  // namespace dkron::archive
