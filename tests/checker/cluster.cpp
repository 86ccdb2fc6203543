#include "cluster.h"

#include <google/protobuf/text_format.h>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/history/rules.h"
#include "core/state/subject.h"
#include "core/state/txn.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "reports.pb.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::checker {
namespace {

using state::Kind;

std::unique_ptr<store::Store> copy_of(const store::Reader& rows) {
  std::unique_ptr<store::Store> copy = std::make_unique<store::MemoryStore>();
  must(rows.scan("", store::kGenerationKey, [&copy](std::string_view key, std::string_view value) {
    copy->batch().put(key, value);
    return true;
  }));
  must(copy->commit());
  return copy;
}

store::SetJobCommand definition_of(const Scenario& scenario, const JobShape& job) {
  store::SetJobCommand command;
  store::JobDefinition& definition = *command.mutable_definition();
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(job.fields, &definition);
  DK_ASSERT(is_parsed);
  definition.set_name(job.name);
  definition.set_concurrency("allow");
  (*definition.mutable_tags()->mutable_entries())["job"] = job.name;
  if (scenario.is_manual) (*definition.mutable_inputs())["ORDER"].set_default_value("none");
  for (const char parent : job.parents) definition.add_parents(std::string(1, parent));
  if (job.name != kRoot || scenario.is_manual) return command;
  definition.set_schedule("0 0 0 * * *");
  definition.set_must_succeed("each");
  model::set_time(command.mutable_next(), kTime);
  return command;
}

}  // namespace

Cluster::Cluster(const Scenario& scenario, state::ClusterVersion version)
    : scenario_(&scenario), store_(std::make_unique<store::MemoryStore>()) {
  store::SetClusterVersionCommand raise;
  raise.set_version(version);
  apply(Kind::SetClusterVersion, raise);
  for (const JobShape& shape : scenario.jobs) {
    const raft::Outcome saved = apply(Kind::SetJob, definition_of(scenario, shape));
    DK_ASSERT(saved.code == ErrorCode::Ok);
  }
  store::UpdateRosterCommand roster;
  for (const JobShape& shape : scenario.jobs) {
    for (const std::string& name : scenario.nodes_of(shape.name)) {
      store::RosterNode& node = *roster.add_nodes();
      node.set_name(name);
      node.set_journal(kJournal);
      node.add_tags()->set_name("job");
      node.mutable_tags(0)->set_value(shape.name);
    }
  }
  if (has(Kind::UpdateRoster)) apply(Kind::UpdateRoster, roster);
  now_ = kTime;
}

Cluster::Cluster(const Cluster& other)
    : scenario_(other.scenario_),
      store_(copy_of(other.reader())),
      index_(other.index_),
      now_(other.now_) {
  DK_ASSERT(other.launches_.empty() && !other.is_clock_stopped_);
}

state::FoundJob Cluster::job(const std::string& name) const {
  return must(state::find_job_rows(reader(), name)).value();
}

bool Cluster::has(Kind kind) const {
  return state::requirement_of(kind).is_met_at(
      must(state::read_cluster(reader())).cluster_version());
}

std::vector<state::OwedEntry> Cluster::owed() const {
  return rows<state::OwedEntry>(state::kOwedRows);
}

raft::Outcome Cluster::apply(const raft::Command& command) {
  state::Changes changes;
  state::Txn txn(store_->batch(), ++index_, changes);
  raft::Outcome outcome =
      must(state::apply_command(txn, {command.kind, command.version, 0, command.payload}));
  must(state::write_run_index(txn));
  txn.finish();
  must(store_->commit());
  for (const state::Change& change : changes) {
    const auto* attempt = std::get_if<state::AttemptOpened>(&change);
    if (attempt != nullptr && attempt->is_first_order) launches_.push_back(*attempt);
  }
  if (!is_clock_stopped_) now_ = now_ + seconds(1);
  return outcome;
}

raft::Outcome Cluster::submit(Kind kind, const google::protobuf::MessageLite& request) {
  raft::Command command = state::make_command(kind, request);
  auto prepared =
      state::find_command(kind)->prepare({reader(), now_, TimeZone::utc(), "ann"}, command.payload);
  if (!prepared) return state::refuse(prepared.error().code, prepared.error().message);
  command.payload = std::move(*prepared);
  return apply(command);
}

bool Cluster::lead() {
  return start_triggered_step() || start_backfilled_time() || finish_requested_time();
}

bool Cluster::start_triggered_step() {
  for (const auto& follow_up : rows<store::FollowUp>("f/")) {
    for (const std::string& name : follow_up.children()) {
      store::DependentRunCommand command;
      command.set_name(name);
      command.set_parent_uid(follow_up.uid());
      command.set_parent_group(follow_up.group());
      if (start(Kind::DependentRun, name, command)) return true;
    }
  }
  return false;
}

bool Cluster::start_backfilled_time() {
  for (const auto& backfill : must(state::list_running_backfills(reader()))) {
    if (!state::has_pending(backfill)) continue;
    store::BackfillRunCommand command;
    command.set_uid(backfill.uid());
    command.set_id(backfill.id());
    model::set_time(command.mutable_scheduled_at(), kTime);
    return start(Kind::BackfillRun, kRoot, command);
  }
  return false;
}

bool Cluster::finish_requested_time() {
  const store::JobState root = job(kRoot).state;
  const auto entry = must(state::find_requested(reader(), root));
  if (!entry) return false;
  store::FinishOwedCommand command;
  command.set_uid(root.uid());
  command.set_time(state::time_to_finish(*entry));
  return start(Kind::FinishOwed, kRoot, command);
}

void Cluster::recover_from(const Cluster& survivor) {
  store_ = copy_of(survivor.reader());
  store::RecordRecoveryCommand command;
  store::Recovery& recovery = *command.mutable_recovery();
  model::set_time(recovery.mutable_at(), now_);
  recovery.set_node("survivor");
  recovery.set_kept_index(survivor.index_);
  apply(Kind::RecordRecovery, command);
  apply(Kind::RaiseFence, store::RaiseFenceCommand());
}

void Cluster::restore(const Cluster& snapshot) {
  constexpr std::uint64_t kId = 1;
  store::RestoreRowsCommand page;
  page.set_id(kId);
  page.set_page(1);
  must(snapshot.reader().scan("", store::kGenerationKey,
                              [&page](std::string_view key, std::string_view value) {
                                if (state::is_archived(key))
                                  store::append_row(page.mutable_rows(), key, value);
                                return true;
                              }));
  store_ = must(store::with_generations(std::move(store_)));
  store::BeginRestoreCommand begin;
  begin.set_id(kId);
  apply(Kind::BeginRestore, begin);
  apply(Kind::RestoreRows, page);
  store::SettleRestoreCommand settle;
  settle.set_id(kId);
  apply(Kind::SettleRestore, settle);
  store::FinishRestoreCommand finish;
  finish.set_id(kId);
  finish.set_pages(1);
  model::set_time(finish.mutable_decided_until(), now_);
  const raft::Outcome finished = apply(Kind::FinishRestore, finish);
  DK_ASSERT(finished.code == ErrorCode::Ok);
  apply(Kind::EraseRows, store::EraseRowsCommand());
  store_ = copy_of(reader());
}

}  // namespace dkron::checker
