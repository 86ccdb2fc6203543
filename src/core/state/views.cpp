#include "core/state/views.h"

#include <algorithm>
#include <map>

#include "core/state/calendars/calendars.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "domain/model/run_limit.h"
#include "domain/model/twin_messages.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;

namespace {

template <class Message>
Result<Message> parse(std::string_view bytes) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return fail(ErrorCode::Corrupt, "store: unreadable row");
  }
  return message;
}

template <class Message>
Result<std::optional<Message>> find(const store::Reader& reader, const std::string& key) {
  auto bytes = reader.get(key);
  if (!bytes) return fail(bytes.error());
  if (!*bytes) return std::nullopt;
  auto message = parse<Message>(**bytes);
  if (!message) return fail(message.error());
  return std::optional<Message>(std::move(*message));
}

Result<std::optional<model::Job>> with_days(const store::Reader& reader, model::Job job) {
  if (auto read = read_days(reader, &job); !read) return fail(read.error());
  return job;
}

Result<std::optional<model::Job>> join(const store::Reader& reader,
                                       Result<std::optional<store::JobDefinition>> definition) {
  if (!definition) return fail(definition.error());
  if (!*definition) return std::nullopt;
  auto state = find<store::JobState>(reader, keys::state((*definition)->uid()));
  if (!state) return fail(state.error());
  // Definition and state are written together; a gap between two reads means that it was deleted.
  if (!*state) return std::nullopt;
  return with_days(reader, model::to_job(**definition, **state));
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

}  // namespace

Result<std::optional<model::Job>> find_job(const store::Reader& reader, const std::string& name) {
  return join(reader, find<store::JobDefinition>(reader, keys::definition(name)));
}

Result<std::optional<model::Job>> find_job_definition(const store::Reader& reader,
                                                      const std::string& name) {
  const auto definition = find<store::JobDefinition>(reader, keys::definition(name));
  if (!definition) return fail(definition.error());
  if (!*definition) return std::nullopt;
  return with_days(reader, model::to_job(**definition, store::JobState()));
}

Result<store::KeyedJobs> read_keyed_jobs(const store::Reader& reader,
                                         const std::string& concurrency_key) {
  auto row = find<store::KeyedJobs>(reader, keys::keyed_jobs(concurrency_key));
  if (!row) return fail(row.error());
  return row->value_or(store::KeyedJobs());
}

Result<model::Job> require_job(const store::Reader& reader, const std::string& name) {
  auto job = find_job(reader, name);
  if (!job) return fail(job.error());
  if (!*job) return fail(ErrorCode::NotFound, "job " + name + " not found");
  return std::move(**job);
}

Result<std::optional<model::Job>> find_job(const store::Reader& reader, std::uint64_t uid) {
  auto name = reader.get(keys::name_of(uid));
  if (!name) return fail(name.error());
  if (!*name) return std::nullopt;
  return find_job(reader, **name);
}

Result<void> visit_jobs(const store::Reader& reader, const std::function<bool(model::Job)>& visit,
                        std::string_view from) {
  Error failure;
  bool ok = true;
  auto scanned = scan_rows<store::JobDefinition>(
      reader, keys::definition(from), keys::end_of("j/"),
      [&](std::string_view, store::JobDefinition definition) {
        auto job = join(reader, std::optional(std::move(definition)));
        if (!job) {
          ok = false;
          failure = job.error();
          return false;
        }
        return !*job || visit(std::move(**job));
      });
  if (!scanned) return scanned;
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
    auto scanned = scan_rows<store::JobDefinition>(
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
        });
    if (!scanned) return scanned;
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

Result<void> read_output(const store::Reader& reader, std::uint64_t uid, model::Execution* e) {
  auto output = reader.get(keys::output(uid, e->group, e->node_name, e->attempt));
  if (!output) return fail(output.error());
  if (*output) e->output = std::move(**output);
  return {};
}

Result<std::optional<model::Execution>> find_execution(const store::Reader& reader,
                                                       const model::Job& job,
                                                       const std::string& id) {
  auto executions = list_executions(reader, job, UINT32_MAX);
  if (!executions) return fail(executions.error());
  for (model::Execution& e : *executions) {
    if (e.id() != id) continue;
    if (auto read = read_output(reader, job.uid, &e); !read) return fail(read.error());
    return std::optional(std::move(e));
  }
  return std::nullopt;
}

namespace {

// Whether the job wants its runs to replace each other, and a later one has begun. Runs by hand are
// beside the others.
Result<bool> is_replaced(const store::Reader& reader, const store::Execution& run,
                         std::uint64_t uid) {
  const auto definition = find<store::JobDefinition>(reader, keys::definition(run.job_name()));
  if (!definition) return fail(definition.error());
  if (!*definition || (*definition)->uid() != uid || (*definition)->concurrency() != "replace")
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
  const auto row = reader.get(key);
  if (!row) return fail(row.error());
  store::Execution execution;
  if (!*row) return std::string();
  if (!execution.ParseFromString(**row)) return fail(ErrorCode::Corrupt, "unreadable row " + key);
  if (!execution.lost()) return std::string();
  if (!execution.canceled_by().empty()) return execution.canceled_by();
  if (execution.has_retry())
    return std::string("the attempt was recorded as lost and is being retried");
  const auto replaced = is_replaced(reader, execution, run.uid);
  if (!replaced) return fail(replaced.error());
  return std::string(*replaced ? model::kReplacedText : "");
}

Result<bool> awaits_result(const store::Reader& reader, const model::RunKey& run,
                           const std::string& node) {
  const auto open = reader.get(keys::group(run.uid, run.group));
  if (!open) return fail(open.error());
  const auto is_open = [&](const store::Target& target) {
    return target.node() == node && target.attempt() == run.attempt &&
           target.phase() == store::Target::OPEN;
  };
  if (store::OpenGroup group;
      *open && group.ParseFromString(**open) && std::ranges::any_of(group.targets(), is_open))
    return true;
  const auto row = reader.get(keys::execution(run.uid, run.group, node, run.attempt));
  if (!row) return fail(row.error());
  store::Execution execution;
  return *row && execution.ParseFromString(**row) && execution.lost();
}

Result<bool> has_run(const store::Reader& reader, std::uint64_t uid, std::int64_t group) {
  const auto open = reader.get(keys::group(uid, group));
  if (!open) return fail(open.error());
  if (*open) return true;
  const auto row = reader.get(keys::state(uid));
  if (!row) return fail(row.error());
  store::JobState state;
  if (*row && state.ParseFromString(**row) && group < state.oldest_group()) return true;
  bool has_execution = false;
  const std::string rows = keys::executions_from(uid, group);
  auto scanned = reader.scan(rows, keys::end_of(rows), [&](std::string_view, std::string_view) {
    has_execution = true;
    return false;
  });
  if (!scanned) return fail(scanned.error());
  return has_execution;
}

Result<std::set<std::string>> find_busy_jobs(const store::Reader& reader, std::string_view node) {
  std::set<std::string> busy;
  Result<void> named;
  auto scanned = scan_prefix<store::OpenGroup>(
      reader, "g/", [&](std::string_view, const store::OpenGroup& group) {
        const bool is_meant = std::ranges::any_of(group.targets(), [node](const store::Target& t) {
          return t.phase() != store::Target::FINAL && (node.empty() || t.node() == node);
        });
        if (!is_meant) return true;
        auto name = reader.get(keys::name_of(group.uid()));
        if (!name) named = fail(name.error());
        if (name && *name) busy.insert(std::move(**name));
        return named.has_value();
      });
  if (!scanned) return fail(scanned.error());
  if (!named) return fail(named.error());
  return busy;
}

Result<LedgerPage> list_ledger(const store::Reader& reader, std::uint64_t uid, std::uint64_t start,
                               std::uint64_t count) {
  LedgerPage page;
  auto scanned = scan_prefix<store::LedgerRow>(
      reader, keys::ledger_of(uid), [&](std::string_view, store::LedgerRow row) {
        if (page.total >= start && page.total - start < count) page.rows.push_back(std::move(row));
        ++page.total;
        return true;
      });
  if (!scanned) return fail(scanned.error());
  return page;
}

Result<std::optional<store::LedgerRow>> find_outcome(const store::Reader& reader, std::uint64_t uid,
                                                     Instant instant) {
  // Keys run from new to old by the newest instant of a row, so the row that covers `instant` is
  // the last one whose newest instant is not older.
  std::optional<store::LedgerRow> covering;
  const std::string from = keys::ledger_of(uid);
  std::string to = keys::ledger(uid, instant);
  to += '\0';
  auto scanned =
      scan_rows<store::LedgerRow>(reader, from, to, [&](std::string_view, store::LedgerRow row) {
        covering = std::move(row);
        return true;
      });
  if (!scanned) return fail(scanned.error());
  if (covering && get_time(covering->first()) > instant) covering.reset();
  return covering;
}

Result<bool> has_outcomes_before(const store::Reader& reader, std::uint64_t uid, Instant instant) {
  bool found = false;
  // Keys run from new to old.
  const std::string from = keys::ledger(uid, instant) + '\0';
  auto scanned = reader.scan(from, keys::end_of(keys::ledger_of(uid)),
                             [&found](std::string_view, std::string_view) {
                               found = true;
                               return false;
                             });
  if (!scanned) return fail(scanned.error());
  return found;
}

Result<std::vector<DayCount>> list_statistics(const store::Reader& reader, Instant today,
                                              int days) {
  std::map<std::string, store::DailyStatistics> rows;
  auto scanned = scan_prefix<store::DailyStatistics>(
      reader, "d/", [&](std::string_view key, store::DailyStatistics row) {
        rows.emplace(std::string(key.substr(2)), std::move(row));
        return true;
      });
  if (!scanned) return fail(scanned.error());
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
  auto scanned =
      scan_prefix<store::OpenGroup>(reader, "g/", [&](std::string_view, store::OpenGroup group) {
        work.groups.push_back(std::move(group));
        return true;
      });
  if (!scanned) return fail(scanned.error());
  scanned =
      scan_prefix<store::FollowUp>(reader, "f/", [&](std::string_view, store::FollowUp follow_up) {
        work.follow_ups.push_back(std::move(follow_up));
        return true;
      });
  if (!scanned) return fail(scanned.error());
  scanned = scan_prefix<store::DeletedRuns>(reader, std::string(keys::kDeletedRunsByUid),
                                            [&](std::string_view, const store::DeletedRuns& runs) {
                                              work.deleted_runs.MergeFrom(runs);
                                              return true;
                                            });
  if (!scanned) return fail(scanned.error());
  auto restore = read_restore(reader);
  if (!restore) return fail(restore.error());
  work.decided_until = get_time(restore->decided_until());
  auto scheduler = read_scheduler(reader);
  if (!scheduler) return fail(scheduler.error());
  work.scheduler = std::move(*scheduler);
  return work;
}

Result<std::uint64_t> count_jobs(const store::Reader& reader) {
  const std::string prefix = keys::definition("");
  std::uint64_t count = 0;
  auto counted =
      reader.scan(prefix, keys::end_of(prefix), [&count](std::string_view, std::string_view) {
        ++count;
        return true;
      });
  if (!counted) return fail(counted.error());
  return count;
}

Result<store::Recoveries> read_recoveries(const store::Reader& reader) {
  auto recoveries = find<store::Recoveries>(reader, std::string(keys::kRecoveries));
  if (!recoveries) return fail(recoveries.error());
  return recoveries->value_or(store::Recoveries());
}

std::string describe(const store::Recovery& recovery) {
  std::string before;
  for (const std::string& name : recovery.old_voters())
    before += (before.empty() ? "" : ", ") + name;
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
  auto row = find<store::ClusterState>(reader, std::string(keys::kCluster));
  if (!row) return fail(row.error());
  return row->value_or(store::ClusterState());
}

Result<store::RestoreState> read_restore(const store::Reader& reader) {
  auto row = find<store::RestoreState>(reader, std::string(keys::kRestore));
  if (!row) return fail(row.error());
  return row->value_or(store::RestoreState());
}

Result<store::SchedulerState> read_scheduler(const store::Reader& reader) {
  auto row = find<store::SchedulerState>(reader, std::string(keys::kScheduler));
  if (!row) return fail(row.error());
  return row->value_or(store::SchedulerState());
}

Result<std::optional<store::SchedulerPause>> read_scheduler_pause(const store::Reader& reader) {
  const auto state = read_scheduler(reader);
  if (!state) return fail(state.error());
  if (!state->has_pause()) return std::nullopt;
  return std::optional(state->pause());
}

Result<store::DrainedNodes> read_drained_nodes(const store::Reader& reader) {
  auto row = find<store::DrainedNodes>(reader, std::string(keys::kDrained));
  if (!row) return fail(row.error());
  return row->value_or(store::DrainedNodes());
}

Result<std::vector<store::FencedServer>> read_fenced_servers(const store::Reader& reader) {
  const auto row = find<store::FencedServers>(reader, std::string(keys::kFenced));
  if (!row) return fail(row.error());
  if (!*row) return std::vector<store::FencedServer>();
  return std::vector<store::FencedServer>((*row)->list().begin(), (*row)->list().end());
}

Result<std::uint32_t> count_active_runs(const store::Reader& reader, std::string_view node) {
  std::uint32_t count = 0;
  auto scanned = scan_prefix<store::OpenGroup>(
      reader, "g/", [&](std::string_view, const store::OpenGroup& group) {
        for (const store::Target& target : group.targets()) {
          if (target.node() == node && target.phase() != store::Target::FINAL) ++count;
        }
        return true;
      });
  if (!scanned) return fail(scanned.error());
  return count;
}

}  // namespace dkron::state
