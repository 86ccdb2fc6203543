// Ending runs early because somebody wants it. Who and that is part of the state, so that a new
// leader goes on telling the nodes, and no retry follows.
#include <algorithm>
#include <utility>

#include "core/state/features.h"
#include "core/state/machine.h"
#include "core/state/runs/rules.h"
#include "core/state/start/facts.h"
#include "core/state/subject.h"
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

// The keys of the runs that the command is about: the first one, and the one after the last.
std::pair<std::string, std::string> rows_to_cancel(const store::CancelRunsCommand& command,
                                                   bool has_range) {
  const auto key_after = [&command](std::int64_t group) {
    return keys::group(command.uid(), group) + '\0';
  };
  if (command.group() != 0)
    return {keys::group(command.uid(), command.group()), key_after(command.group())};
  const std::string all = keys::groups_of(command.uid());
  return {has_range && command.after_group() != 0 ? key_after(command.after_group()) : all,
          has_range && command.until_group() != 0 ? key_after(command.until_group())
                                                  : keys::end_of(all)};
}

Result<store::CancelRunsAnswer> cancel_groups(Txn& txn, const store::CancelRunsCommand& command,
                                              bool is_replacement,
                                              const store::JobDefinition& definition,
                                              store::JobState* state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const bool is_batched = version >= kBatchedCancelVersion;
  // No further command continues a replacement, so it takes all runs, as an edit of the job does.
  const std::uint32_t limit = is_replacement && is_batched ? UINT32_MAX : kRunsCanceledAtOnce;
  std::vector<store::OpenGroup> touched;
  std::uint32_t count = 0;
  const auto [from, to] = rows_to_cancel(command, is_batched);
  DK_TRY(scan_rows<store::OpenGroup>(
      txn.batch(), from, std::max(from, to), [&](std::string_view, store::OpenGroup&& group) {
        const auto canceled =
            std::count_if(group.targets().begin(), group.targets().end(),
                          [&command](const auto& target) { return is_meant(command, target); });
        count += static_cast<std::uint32_t>(canceled);
        if (canceled > 0) touched.push_back(std::move(group));
        return count < limit;
      }));
  store::CancelRunsAnswer answer;
  answer.set_count(count);
  if (is_batched && count >= limit) answer.set_next_group(touched.back().group());
  for (store::OpenGroup& group : touched) {
    if (is_replacement) group.set_is_replaced(true);
    DK_TRY(cancel_targets(txn, command, definition.name(), &group));
    DK_TRY(keep_or_complete(txn, definition, group, state));
  }
  return answer;
}

// An attempt that waits for its turn never begins; the failed one before it was the last, and is
// told as such.
Result<void> cancel_retry(Txn& txn, const store::CancelRunsCommand& command,
                          const std::string& job_name, const store::OpenGroup& group,
                          const store::Target& target) {
  DK_ASSERT(target.phase() == store::Target::FINAL);
  const std::string key =
      keys::execution(command.uid(), group.group(), target.node(), target.attempt());
  DK_ASSIGN(auto found, txn.find<store::Execution>(key));
  store::Execution row = found.value_or(store::Execution());
  row.set_has_retry(false);
  row.set_canceled_by(command.by());
  if (found) {
    txn.put(key, row);
  } else {  // The job's executions were deleted meanwhile.
    row.set_job_name(job_name);
    row.set_group(group.group());
    row.set_node(target.node());
    row.set_attempt(target.attempt());
  }
  txn.publish(AttemptFinished{command.uid(), model::to_execution(row, {}), is_complete(group), true,
                              false});
  return {};
}

}  // namespace

Result<Outcome> apply_cancel_runs(Txn& txn, const store::CancelRunsCommand& command) {
  txn.result_time() = model::get_time(command.now());
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  // The queue comes first, because the end of a run starts the next one.
  store::CancelRunsAnswer queued;
  if (version >= kDequeueVersion && command.has_dequeue_at())
    DK_TRY(call_hooks(&Hooks::queue_canceled, txn, command.uid(),
                      model::get_time(command.dequeue_at()), &queued));
  if (queued.is_dequeuing()) return accept(queued);
  DK_ASSIGN(auto found, txn.find_job(command.uid()));
  if (!found) return refuse(ErrorCode::NotFound, "the job was deleted");
  auto& [definition, state] = *found;
  DK_ASSIGN(auto answer, cancel_groups(txn, command, false, definition, &state));
  answer.set_dequeued(queued.dequeued());
  if (answer.count() == 0 && answer.dequeued() == 0) {
    return refuse(ErrorCode::Conflict,
                  "job " + definition.name() + " has no matching run in progress");
  }
  return accept(answer);
}

// Concurrency `replace`: a new run takes the place of those that are under way.
Result<void> replace_runs(Txn& txn, const store::JobDefinition& definition,
                          store::JobState* state) {
  store::CancelRunsCommand command;
  command.set_uid(definition.uid());
  command.set_by(std::string(model::kReplacedText));
  DK_TRY(cancel_groups(txn, command, true, definition, state));
  return {};
}

Result<void> cancel_targets(Txn& txn, const store::CancelRunsCommand& command,
                            const std::string& job_name, store::OpenGroup* group) {
  for (store::Target& target : *group->mutable_targets()) {
    if (!is_meant(command, target)) continue;
    if (target.phase() == store::Target::RETRY_PENDING) {
      target.set_phase(store::Target::FINAL);
      target.clear_retry_at();
      DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
      if (version >= 8) target.set_canceled_by(command.by());
      DK_TRY(cancel_retry(txn, command, job_name, *group, target));
      continue;
    }
    // Asked again the node is told again. Who was first has ended it.
    if (target.canceled_by().empty()) target.set_canceled_by(command.by());
    txn.publish(CancelOrdered{command.uid(), job_name, group->group(), target.node(),
                              target.attempt(), target.canceled_by()});
  }
  return {};
}

}  // namespace dkron::state
