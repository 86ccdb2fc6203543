#include "core/state/views.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "core/state/calendars/calendars.h"
#include "core/state/features.h"
#include "core/state/pools/pools.h"
#include "core/state/runs/execution_id.h"
#include "core/state/start/waiting_times.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "domain/model/twin_messages.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;

namespace {

Result<std::optional<model::Job>> with_days(const store::Reader& reader, model::Job job) {
  DK_TRY(read_days(reader, &job));
  return job;
}

Result<std::optional<model::Job>> join(const store::Reader& reader,
                                       Result<std::optional<store::JobDefinition>> definition) {
  if (!definition) return fail(definition.error());
  if (!*definition) return std::nullopt;
  DK_ASSIGN(auto state, find_message<store::JobState>(reader, keys::state((*definition)->uid())));
  // Definition and state are written together; a gap between two reads means that it was deleted.
  if (!state) return std::nullopt;
  return with_days(reader, model::to_job(**definition, *state));
}

bool is_active_on(const store::Target& target, std::string_view node) {
  return target.node() == node && target.phase() != store::Target::FINAL &&
         target.phase() != store::Target::WAITING;
}

// Of the attempts whose next one waits.
void add_retry_times(const store::OpenGroup& group, std::vector<model::Execution>* executions) {
  for (const store::Target& target : group.targets()) {
    if (target.phase() != store::Target::RETRY_PENDING) continue;
    for (model::Execution& e : *executions) {
      if (e.group == group.group() && e.node_name == target.node() && e.attempt == target.attempt())
        e.retry_at = get_time(target.retry_at());
    }
  }
}

void append_running(const store::OpenGroup& group, const std::string& job_name,
                    std::vector<model::Execution>* out) {
  for (const store::Target& target : group.targets()) {
    if (target.phase() != store::Target::OPEN || !target.has_started_at()) continue;
    model::Execution e;
    e.job_name = job_name;
    e.started_at = get_time(target.started_at());
    e.node_name = target.node();
    e.group = group.group();
    e.attempt = target.attempt();
    e.scheduled_at = get_time(group.scheduled_at());
    e.inputs = model::get_inputs(group);
    e.repeats = group.repeats();
    e.is_backfill = group.kind() == store::OpenGroup::BACKFILL;
    e.canceled_by = target.canceled_by();
    e.root_group = group.root().group();
    out->push_back(std::move(e));
  }
}

// The current ID of the attempt that had `id` while it was lost, or else `id`.
Result<std::string> corrected_id(const store::Reader& reader, std::uint64_t uid,
                                 const std::string& id) {
  std::string corrected = id;
  DK_TRY(scan_prefix<store::Execution>(
      reader, keys::executions_of(uid), [&](std::string_view, const store::Execution& row) {
        if (has_execution_id(row, id)) corrected = model::to_execution(row, {}).id();
        return corrected == id;
      }));
  return corrected;
}

}  // namespace

Result<std::optional<model::Job>> find_job(const store::Reader& reader, const std::string& name) {
  return join(reader, find_message<store::JobDefinition>(reader, keys::definition(name)));
}

Result<std::optional<model::Job>> find_job_definition(const store::Reader& reader,
                                                      const std::string& name) {
  DK_ASSIGN(const auto definition,
            find_message<store::JobDefinition>(reader, keys::definition(name)));
  if (!definition) return std::nullopt;
  return with_days(reader, model::to_job(*definition, store::JobState()));
}

Result<store::KeyedJobs> read_keyed_jobs(const store::Reader& reader,
                                         const std::string& concurrency_key) {
  return read_message<store::KeyedJobs>(reader, keys::keyed_jobs(concurrency_key));
}

Result<model::Job> require_job(const store::Reader& reader, const std::string& name) {
  DK_ASSIGN(auto job, find_job(reader, name));
  if (!job) return fail(ErrorCode::NotFound, "job " + name + " not found");
  return std::move(*job);
}

Result<std::optional<model::Job>> find_job(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(auto name, reader.get(keys::name_of(uid)));
  if (!name) return std::nullopt;
  return find_job(reader, *name);
}

Result<void> visit_jobs(const store::Reader& reader, const std::function<bool(model::Job)>& visit,
                        std::string_view from) {
  Error failure;
  bool ok = true;
  DK_TRY(scan_rows<store::JobDefinition>(reader, keys::definition(from), keys::end_of("j/"),
                                         [&](std::string_view, store::JobDefinition definition) {
                                           auto job =
                                               join(reader, std::optional(std::move(definition)));
                                           if (!job) {
                                             ok = false;
                                             failure = job.error();
                                             return false;
                                           }
                                           return !*job || visit(std::move(**job));
                                         }));
  if (!ok) return fail(failure);
  return {};
}

Result<void> visit_definitions(const store::Reader& reader,
                               const std::vector<std::string_view>& names,
                               const std::function<void(std::size_t, const model::Job&)>& visit) {
  constexpr int kSkipped = 16;  // Rows that are read in vain before the next name is looked up.
  std::size_t next = 0;
  bool is_at_end = false;
  while (next < names.size() && !is_at_end) {
    is_at_end = true;
    int skipped = 0;
    DK_TRY(scan_rows<store::JobDefinition>(
        reader, keys::definition(names[next]), keys::end_of("j/"),
        [&](std::string_view, const store::JobDefinition& definition) {
          while (next < names.size() && names[next] < definition.name()) ++next;
          if (next < names.size() && names[next] == definition.name()) {
            model::Job job;
            model::read_definition(definition, &job);
            visit(next++, job);
          } else {
            ++skipped;
          }
          is_at_end = next < names.size() && skipped < kSkipped;
          return is_at_end;
        }));
  }
  return {};
}

Result<std::vector<model::Execution>> list_executions(const store::Reader& reader,
                                                      const model::Job& job, std::uint32_t limit) {
  std::vector<model::Execution> executions;
  auto scanned = scan_prefix<store::Execution>(reader, keys::executions_of(job.uid),
                                               [&](std::string_view, const store::Execution& row) {
                                                 executions.push_back(model::to_execution(row, {}));
                                                 return true;
                                               });
  if (!scanned) return fail(scanned.error());
  // Rows beyond the limit wait to be trimmed; nobody sees them.
  if (executions.size() > limit) {
    executions.erase(executions.begin(), executions.end() - static_cast<std::ptrdiff_t>(limit));
  }
  scanned = scan_prefix<store::OpenGroup>(reader, keys::groups_of(job.uid),
                                          [&](std::string_view, const store::OpenGroup& group) {
                                            add_retry_times(group, &executions);
                                            append_running(group, job.name, &executions);
                                            return true;
                                          });
  if (!scanned) return fail(scanned.error());
  return executions;
}

Result<std::string> read_output(const store::Reader& reader, std::uint64_t uid,
                                const store::Execution& row) {
  if (!row.short_output().empty()) return row.short_output();
  DK_ASSIGN(auto output, reader.get(keys::output(uid, row.group(), row.node(), row.attempt())));
  return std::move(output).value_or("");
}

Result<void> read_output(const store::Reader& reader, std::uint64_t uid,
                         model::Execution* execution) {
  DK_ASSIGN(const auto row, find_message<store::Execution>(reader,
      keys::execution(uid, execution->group, execution->node_name, execution->attempt)));
  if (!row) return {};
  DK_ASSIGN(auto output, read_output(reader, uid, *row));
  if (!output.empty()) execution->output = std::move(output);
  return {};
}

Result<std::optional<model::Execution>> find_execution(const store::Reader& reader,
                                                       const model::Job& job,
                                                       const std::string& id) {
  DK_ASSIGN(auto executions, list_executions(reader, job, UINT32_MAX));
  const std::int64_t run = whole_number<std::int64_t>(id).value_or(0);
  std::string current_id = id;
  if (run <= 0 && std::ranges::count(executions, id, &model::Execution::id) == 0) {
    DK_ASSIGN(current_id, corrected_id(reader, job.uid, id));
  }
  std::erase_if(executions, [&](const model::Execution& e) {
    return run > 0 ? e.group != run && e.root_group != run : e.id() != current_id;
  });
  if (executions.empty()) return std::nullopt;
  const auto rank = [run](const model::Execution& e) {
    return std::tuple(e.group == run, e.group, e.finished_at.is_zero(), e.attempt, !e.success);
  };
  model::Execution& found =
      run > 0 ? *std::ranges::max_element(executions, {}, rank) : executions.front();
  DK_TRY(read_output(reader, job.uid, &found));
  return std::optional(std::move(found));
}

Result<std::vector<model::Execution>> list_started_attempts(const store::Reader& reader,
                                                            std::size_t limit) {
  std::vector<model::Execution> attempts;
  Result<std::optional<std::string>> name;
  DK_TRY(scan_prefix<store::OpenGroup>(reader, "g/", [&](std::string_view, store::OpenGroup&& run) {
    run.clear_inputs();
    name = reader.get(keys::name_of(run.uid()));
    if (name && *name) append_running(run, **name, &attempts);
    return name && attempts.size() < limit;
  }));
  if (!name) return fail(name.error());
  return attempts;
}

namespace {

// Whether the job wants its runs to replace each other, and a later one has begun. Runs by hand are
// beside the others.
Result<bool> is_replaced(const store::Reader& reader, const store::Execution& run,
                         std::uint64_t uid) {
  DK_ASSIGN(const auto definition,
            find_message<store::JobDefinition>(reader, keys::definition(run.job_name())));
  if (!definition || definition->uid() != uid || definition->concurrency() != "replace")
    return false;
  bool has_next = false;
  auto scanned = scan_prefix<store::OpenGroup>(
      reader, keys::groups_of(uid), [&](std::string_view, const store::OpenGroup& other) {
        has_next = other.group() > run.group() && other.kind() != store::OpenGroup::MANUAL &&
                   other.kind() != store::OpenGroup::BACKFILL;
        return !has_next;
      });
  if (!scanned || has_next) return scanned ? Result<bool>(true) : fail(scanned.error());
  scanned = scan_rows<store::Execution>(
      reader, keys::executions_from(uid, run.group() + 1), keys::end_of(keys::executions_of(uid)),
      [&](std::string_view, const store::Execution& other) {
        const bool is_due =
            other.has_scheduled_at() && other.repeats().empty() && !other.is_backfill();
        has_next = is_due || other.root_group() != 0;
        return !has_next;
      });
  return scanned ? Result<bool>(has_next) : fail(scanned.error());
}

}  // namespace

Result<std::string> why_unwanted(const store::Reader& reader, const model::RunKey& run,
                                 const std::string& node) {
  const std::string key = keys::execution(run.uid, run.group, node, run.attempt);
  DK_ASSIGN(const auto execution, read_message<store::Execution>(reader, key));
  if (!execution.lost()) return std::string();
  if (!execution.canceled_by().empty()) return execution.canceled_by();
  if (execution.has_retry())
    return std::string("the attempt was recorded as lost and is being retried");
  DK_ASSIGN(const auto replaced, is_replaced(reader, execution, run.uid));
  return std::string(replaced ? model::kReplacedText : "");
}

Result<bool> awaits_result(const store::Reader& reader, const model::RunKey& run,
                           const std::string& node) {
  DK_ASSIGN(const auto group,
            read_message<store::OpenGroup>(reader, keys::group(run.uid, run.group)));
  for (const store::Target& target : group.targets()) {
    if (target.node() == node && target.attempt() == run.attempt &&
        target.phase() == store::Target::OPEN)
      return true;
  }
  const std::string key = keys::execution(run.uid, run.group, node, run.attempt);
  return read_message<store::Execution>(reader, key).transform(&store::Execution::lost);
}

Result<bool> has_run(const store::Reader& reader, std::uint64_t uid, std::int64_t group) {
  DK_ASSIGN(const auto open, reader.get(keys::group(uid, group)));
  DK_ASSIGN(const auto state, find_message<store::JobState>(reader, keys::state(uid)));
  if (open || (state && (group < state->oldest_group() || group <= state->erased_group())))
    return true;
  const std::string rows = keys::executions_from(uid, group);
  return has_rows(reader, rows, keys::end_of(rows));
}

Result<std::set<std::string>> find_busy_jobs(const store::Reader& reader, std::string_view node) {
  std::set<std::string> busy;
  Result<void> named;
  DK_TRY(scan_prefix<store::OpenGroup>(
      reader, "g/", [&](std::string_view, const store::OpenGroup& group) {
        const bool is_meant = std::ranges::any_of(group.targets(), [node](const store::Target& t) {
          return node.empty() ? t.phase() != store::Target::FINAL : is_active_on(t, node);
        });
        if (!is_meant) return true;
        auto name = reader.get(keys::name_of(group.uid()));
        if (!name) named = fail(name.error());
        if (name && *name) busy.insert(std::move(**name));
        return named.has_value();
      }));
  if (!named) return fail(named.error());
  return busy;
}

Result<LedgerPage> list_ledger(const store::Reader& reader, std::uint64_t uid, std::uint64_t start,
                               std::uint64_t count) {
  LedgerPage page;
  DK_TRY(scan_prefix<store::LedgerRow>(reader, keys::ledger_of(uid),
                                       [&](std::string_view, store::LedgerRow row) {
                                         if (page.total >= start && page.total - start < count)
                                           page.rows.push_back(std::move(row));
                                         ++page.total;
                                         return true;
                                       }));
  return page;
}

Result<std::optional<store::LedgerRow>> find_outcome(const store::Reader& reader, std::uint64_t uid,
                                                     Instant instant) {
  // Keys run from new to old by the newest instant of a row, so the row that covers `instant` is
  // the last one whose newest instant is not older.
  const std::string to = keys::ledger(uid, instant);
  DK_ASSIGN(auto covering, find_message<store::LedgerRow>(reader, to));
  if (covering) return covering;
  const std::string from = keys::ledger_of(uid);
  DK_TRY(scan_rows<store::LedgerRow>(reader, from, to, [&](std::string_view, store::LedgerRow row) {
    covering = std::move(row);
    return true;
  }));
  if (covering && get_time(covering->first()) > instant) covering.reset();
  return covering;
}

Result<bool> has_outcomes_before(const store::Reader& reader, std::uint64_t uid, Instant instant) {
  // Keys run from new to old.
  return has_rows(reader, keys::ledger(uid, instant) + '\0', keys::end_of(keys::ledger_of(uid)));
}

Result<std::vector<DayCount>> list_statistics(const store::Reader& reader, Instant today,
                                              int days) {
  std::map<std::string, store::DailyStatistics> rows;
  DK_TRY(scan_prefix<store::DailyStatistics>(
      reader, "d/", [&](std::string_view key, store::DailyStatistics row) {
        rows.emplace(std::string(key.substr(2)), std::move(row));
        return true;
      }));
  std::vector<DayCount> counts;
  for (int back = days - 1; back >= 0; --back) {
    DayCount count;
    count.date = keys::statistics(today - hours(24 * back)).substr(2);
    if (const auto row = rows.find(count.date); row != rows.end()) {
      count.success_count = row->second.success_count();
      count.failed_count = row->second.failed_count();
    }
    counts.push_back(std::move(count));
  }
  return counts;
}

Result<OpenWork> list_open_work(const store::Reader& reader) {
  OpenWork work;
  DK_ASSIGN(work.groups, list_messages<store::OpenGroup>(reader, "g/"));
  DK_ASSIGN(work.follow_ups, list_messages<store::FollowUp>(reader, "f/"));
  DK_ASSIGN(const auto deleted, list_messages<store::DeletedRuns>(reader, keys::kDeletedRunsByUid));
  for (const store::DeletedRuns& runs : deleted) work.deleted_runs.MergeFrom(runs);
  DK_ASSIGN(const auto restore, read_restore(reader));
  work.decided_until = get_time(restore.decided_until());
  DK_ASSIGN(work.scheduler, read_scheduler(reader));
  DK_ASSIGN(work.pools, list_pools(reader));
  DK_ASSIGN(work.cluster_version, read_cluster(reader).transform(cluster_version_of));
  DK_TRY(scan_prefix<store::WaitingTime>(reader, std::string(kWaitingTimeRows),
                                         [&work](std::string_view, const auto& waiting) {
                                           work.jobs_awaiting_needs.insert(waiting.uid());
                                           return true;
                                         }));
  return work;
}

Result<store::Recoveries> read_recoveries(const store::Reader& reader) {
  return read_message<store::Recoveries>(reader, keys::kRecoveries);
}

std::string describe(const store::Recovery& recovery) {
  const std::string before = joined(recovery.old_voters());
  std::string text = "recovered from an outage at " +
                     format_rfc3339(get_time(recovery.at()).floor_seconds()) + " (" +
                     recovery.way() + (recovery.by().empty() ? "" : ", " + recovery.by()) +
                     ") using the data of " + recovery.node() + ", up to index " +
                     std::to_string(recovery.kept_index()) + "; previous servers: " + before;
  if (recovery.kept_index() > recovery.certain_index()) {
    text += "; entries from " + std::to_string(recovery.certain_index() + 1) +
            " onward were not known to be committed";
  }
  return text;
}

Result<store::ClusterState> read_cluster(const store::Reader& reader) {
  return read_message<store::ClusterState>(reader, keys::kCluster);
}

Result<store::RestoreState> read_restore(const store::Reader& reader) {
  return read_message<store::RestoreState>(reader, keys::kRestore);
}

Result<store::SchedulerState> read_scheduler(const store::Reader& reader) {
  return read_message<store::SchedulerState>(reader, keys::kScheduler);
}

Result<std::optional<store::SchedulerPause>> read_scheduler_pause(const store::Reader& reader) {
  DK_ASSIGN(const auto state, read_scheduler(reader));
  if (!state.has_pause()) return std::nullopt;
  return std::optional(state.pause());
}

Result<store::DrainedNodes> read_drained_nodes(const store::Reader& reader) {
  return read_message<store::DrainedNodes>(reader, keys::kDrained);
}

Result<std::vector<store::FencedServer>> read_fenced_servers(const store::Reader& reader) {
  DK_ASSIGN(const auto row, read_message<store::FencedServers>(reader, keys::kFenced));
  return std::vector<store::FencedServer>(row.list().begin(), row.list().end());
}

Result<std::uint32_t> count_active_runs(const store::Reader& reader, std::string_view node) {
  std::uint32_t count = 0;
  DK_TRY(scan_prefix<store::OpenGroup>(reader, "g/",
                                       [&](std::string_view, const store::OpenGroup& group) {
                                         for (const store::Target& target : group.targets()) {
                                           if (is_active_on(target, node)) ++count;
                                         }
                                         return true;
                                       }));
  return count;
}

}  // namespace dkron::state
