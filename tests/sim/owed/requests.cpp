#include "owed/requests.h"

#include <algorithm>

#include "core/state/owed/owed_rows.h"
#include "core/state/typed_rows.h"
#include "report.h"

namespace dkron::sim {

void request_owed_change(Random& random, const store::Reader& reader, state::Control& leader) {
  auto jobs = must(state::list_messages<store::JobState>(reader, "s/"));
  std::erase_if(jobs, [](const store::JobState& job) { return !job.has_owed(); });
  if (jobs.empty()) return;
  const std::uint64_t uid = jobs[random.below(jobs.size())].uid();
  const auto entries =
      must(state::list_messages<state::OwedEntry>(reader, state::owed_rows_of(uid)));
  const state::OwedEntry& entry = entries[random.below(entries.size())];
  const std::uint64_t choice = random.below(8);
  if (choice == 0) {
    store::MarkTimeCommand mark;
    mark.set_uid(uid);
    mark.set_time(entry.last());
    mark.set_reason("done by hand");
    return leader.submit(state::make_write(state::Kind::MarkTime, mark), [](const auto&) {});
  }
  store::ChangeOwedCommand command;
  command.set_uid(uid);
  if (choice == 1) command.set_action(store::ChangeOwedCommand::CANCEL);
  if (choice == 2) command.set_action(store::ChangeOwedCommand::DISMISS);
  store::OwedRange& range = *command.add_ranges();
  range.set_kind(entry.kind());
  range.set_first(entry.first());
  range.set_last(entry.interval_ns() == 0
                     ? entry.last()
                     : std::min(entry.last(), entry.first() + 2 * entry.interval_ns()));
  leader.submit(state::make_write(state::Kind::ChangeOwed, command), [](const auto&) {});
}

}  // namespace dkron::sim
