#include "core/state/owed/test_commands.h"

#include <vector>

#include "core/state/owed/owed_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state::testing_support {
namespace {

constexpr std::int64_t kOwedStepNs = 1'000'000'000;

struct OwedDraw {
  Random& random;
  Instant now;
  std::uint64_t uid = 0;
  OwedEntry entry{};

  bool one_in(std::uint64_t count) const { return random.below(count) == 0; }

  template <class Command>
  raft::Command complete(Kind kind, Command command) const {
    command.set_uid(uid);
    if constexpr (requires { command.mutable_now(); }) model::set_time(command.mutable_now(), now);
    return make_command(kind, command);
  }

  raft::Command change(bool may_mark) const {
    store::ChangeOwedCommand command;
    if (one_in(2))
      command.set_action(static_cast<store::ChangeOwedCommand::Action>(random.below(3)));
    command.set_include_may_have_run(!one_in(3));
    store::OwedRange& range = *command.add_ranges();
    range.set_kind(entry.kind());
    range.set_first(entry.first() + (one_in(3) ? entry.interval_ns() : 0));
    range.set_last(one_in(2) ? range.first() : INT64_MAX);
    if (!may_mark || !one_in(4)) return complete(Kind::ChangeOwed, command);
    command.set_action(store::ChangeOwedCommand::MARK);
    command.set_by("ann");
    return complete(Kind::MarkOwed, command);
  }

  raft::Command mark() const {
    store::MarkTimeCommand command;
    command.set_time(entry.count() == 0 || one_in(4) ? now.unix_nanos() : entry.last());
    command.set_by("ann");
    return complete(Kind::MarkTime, command);
  }

  raft::Command finish(const store::JobDefinition& job) const {
    store::FinishOwedCommand command;
    command.set_time(time_to_finish(entry));
    command.set_group(now.unix_nanos());
    command.set_job_revision(job.revision());
    command.set_has_limited_node(one_in(8));
    if (!one_in(12)) add_targets(&command, {{"n1", 1}});
    if (one_in(2)) command.add_needs()->set_state(store::NeedStatus::FAILED);
    return complete(Kind::FinishOwed, command);
  }

  raft::Command list() const {
    store::ListOwedTimesCommand command;
    command.mutable_range()->set_first(entry.first());
    command.mutable_range()->set_last(entry.last());
    auto& times = *command.add_times();
    times.set_first(entry.first());
    times.set_interval_ns(one_in(2) ? kOwedStepNs : 3 * kOwedStepNs);
    times.set_count(1 + random.below(5));
    if (one_in(3)) command.set_next(entry.last());
    command.set_is_mismatch(one_in(6));
    return complete(Kind::ListOwedTimes, command);
  }

  raft::Command adopt() const {
    store::AdoptOwedCommand command;
    command.set_includes_attention(true);
    store::LedgerRow& row = *command.add_undecided();
    model::set_time(row.mutable_first(), now - seconds(20 + random.below(20)));
    model::set_time(row.mutable_last(), now - seconds(20));
    row.set_count(one_in(2) ? 2 : 9);
    row.set_reason(store::LedgerRow::RESTORED);
    model::set_time(command.mutable_skips_judged_at(), now + minutes(2));
    return complete(Kind::AdoptOwed, command);
  }
};

}  // namespace

raft::Command random_owed_command(const store::Reader& reader, Random& random, Instant now) {
  OwedDraw draw{random, now};
  const auto jobs = list_messages<store::JobState>(reader, "s/").value();
  for (const store::JobState& job : jobs) {
    const auto requested = find_requested(reader, job).value();
    if (requested && draw.one_in(3))
      return OwedDraw{random, now, job.uid(), *requested}.finish(
          find_job_rows(reader, job.uid()).value()->definition);
  }
  for (int tries = 0; tries < 3 && !jobs.empty() && draw.entry.count() == 0; ++tries) {
    draw.uid = jobs[random.below(jobs.size())].uid();
    const auto entries = list_messages<OwedEntry>(reader, owed_rows_of(draw.uid)).value();
    if (!entries.empty()) draw.entry = entries[random.below(entries.size())];
  }
  if (draw.entry.kind() == OwedEntry::UNLISTED && !draw.one_in(4)) return draw.list();
  if (draw.one_in(8)) return draw.adopt();
  const bool may_mark = cluster_version_of(read_cluster(reader).value()) >= kSafeDefaultsVersion;
  return draw.one_in(5) ? draw.mark() : draw.change(may_mark);
}

}  // namespace dkron::state::testing_support
