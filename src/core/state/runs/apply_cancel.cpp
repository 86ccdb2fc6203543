// Ending runs early because somebody wants it. Who and that is part of the state, so that a new
// leader goes on telling the nodes, and no retry follows.
#include <algorithm>

#include "core/state/applier.h"
#include "core/state/features.h"
#include "core/state/machine.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;

namespace {

bool is_meant(const store::CancelRunsCommand& command, const store::Target& target) {
  return target.phase() != store::Target::FINAL &&
         (command.node().empty() || command.node() == target.node());
}

}  // namespace

Result<raft::Outcome> Applier::cancel_runs(const store::CancelRunsCommand& command) {
  auto found = find_job(command.uid());
  if (!found) return fail(found.error());
  if (!*found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = **found;
  const auto count = cancel_groups(command, false, definition, &state);
  if (!count) return fail(count.error());
  if (*count == 0) {
    return refuse(ErrorCode::Conflict,
                  "job " + definition.name() + " has no matching run in progress");
  }
  store::CancelRunsAnswer answer;
  answer.set_count(*count);
  return accept(answer);
}

// Concurrency `replace`: a new run takes the place of those that are under way.
Result<void> Applier::replace_runs(const store::JobDefinition& definition, store::JobState* state) {
  store::CancelRunsCommand command;
  command.set_uid(definition.uid());
  command.set_by(std::string(model::kReplacedText));
  const auto count = cancel_groups(command, true, definition, state);
  if (!count) return fail(count.error());
  return {};
}

Result<std::uint32_t> Applier::cancel_groups(const store::CancelRunsCommand& command,
                                             bool is_replacement,
                                             const store::JobDefinition& definition,
                                             store::JobState* state) {
  std::vector<store::OpenGroup> touched;
  std::uint32_t count = 0;
  bool readable = true;
  const std::string rows = keys::groups_of(command.uid());
  auto scanned =
      batch_.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view value) {
        store::OpenGroup group;
        readable = group.ParseFromArray(value.data(), static_cast<int>(value.size()));
        if (!readable) return false;
        if (command.group() != 0 && command.group() != group.group()) return true;
        const auto canceled =
            std::count_if(group.targets().begin(), group.targets().end(),
                          [&command](const auto& target) { return is_meant(command, target); });
        count += static_cast<std::uint32_t>(canceled);
        if (canceled > 0) touched.push_back(std::move(group));
        return count < kRunsCanceledAtOnce;
      });
  if (!scanned) return fail(scanned.error());
  if (!readable) return fail(ErrorCode::Corrupt, "store: unreadable run row");
  for (store::OpenGroup& group : touched) {
    if (is_replacement) group.set_is_replaced(true);
    if (auto canceled = cancel_targets(command, definition.name(), &group); !canceled)
      return fail(canceled.error());
    if (auto kept = keep_or_complete(definition, group, state); !kept) return fail(kept.error());
  }
  return count;
}

Result<void> Applier::cancel_targets(const store::CancelRunsCommand& command,
                                     const std::string& job_name, store::OpenGroup* group) {
  for (store::Target& target : *group->mutable_targets()) {
    if (!is_meant(command, target)) continue;
    if (target.phase() == store::Target::RETRY_PENDING) {
      target.set_phase(store::Target::FINAL);
      target.clear_retry_at();
      const auto cluster_state = cluster();
      if (!cluster_state) return fail(cluster_state.error());
      if (cluster_version_of(*cluster_state) >= 8) target.set_canceled_by(command.by());
      if (auto ended = cancel_retry(command, job_name, *group, target); !ended) return ended;
      continue;
    }
    // Asked again the node is told again. Who was first has ended it.
    if (target.canceled_by().empty()) target.set_canceled_by(command.by());
    changes_.push_back(CancelOrdered{command.uid(), job_name, group->group(), target.node(),
                                     target.attempt(), target.canceled_by()});
  }
  return {};
}

// An attempt that waits for its turn never begins; the failed one before it was the last, and is
// told as such.
Result<void> Applier::cancel_retry(const store::CancelRunsCommand& command,
                                   const std::string& job_name, const store::OpenGroup& group,
                                   const store::Target& target) {
  const std::string key =
      keys::execution(command.uid(), group.group(), target.node(), target.attempt());
  auto found = find<store::Execution>(key);
  if (!found) return fail(found.error());
  store::Execution row = found->value_or(store::Execution());
  row.set_has_retry(false);
  row.set_canceled_by(command.by());
  if (*found) {
    put(key, row);
  } else {  // The job's executions were deleted meanwhile.
    row.set_job_name(job_name);
    row.set_group(group.group());
    row.set_node(target.node());
    row.set_attempt(target.attempt());
  }
  changes_.push_back(AttemptFinished{command.uid(), model::to_execution(row, {}),
                                     is_complete(group), true, false});
  return {};
}

}  // namespace dkron::state
