// Recoveries and restores, and what the old servers and the nodes report afterwards.
#include <algorithm>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/reports/fenced_report.h"
#include "core/state/reports/journal_report.h"
#include "core/state/views.h"
#include "lib/base/checksum.h"
#include "world.h"

namespace dkron::checker {
namespace {

enum class Disaster : std::uint8_t { Recovery, RecoveryWithNodes, Restore };

const std::string kServers = "servers";

bool is_open(const World& world, const Attempt& attempt) {
  const auto run = must(state::read_message<store::OpenGroup>(
      world.cluster.reader(),
      store::keys::group(world.cluster.job(attempt.job).state.uid(), attempt.group)));
  return std::ranges::any_of(run.targets(), [&attempt](const store::Target& target) {
    return target.node() == attempt.node && target.phase() == store::Target::OPEN;
  });
}

std::uint64_t backfill_id(const World& world) {
  const auto backfill =
      must(state::find_backfill(world.cluster.reader(), world.cluster.root_uid()));
  return backfill ? backfill->id() : 0;
}

void report_from_servers(World& world) {
  for (const char* server : {"s1", "s2"}) {
    state::FencedReport pages(world.lost->cluster.reader(), 0);
    for (store::ReportRunsCommand page; !page.is_last();) {
      page = must(pages.next_page());
      page.set_reporter(server);
      page.set_is_fenced_server(true);
      for (const char* voter : {"s1", "s2", "survivor"}) page.add_voters(voter);
      world.cluster.submit(state::Kind::ReportRuns, page);
    }
  }
  for (std::size_t index = 0; index < world.lost->attempts.size(); ++index) {
    if (!world.lost->attempts[index].known_since.is_zero())
      world.attempts[index].known_since = world.cluster.now();
  }
  // The cluster now knows what users had asked of the old servers, unless they have decided again.
  if (world.is_dismissed) return;
  for (const auto& [part, since] : world.lost->wishes.required_since) {
    std::int64_t& required = world.wishes.required_since[part];
    if (world.lost->attempts.back().group >= since) required = std::max(required, since);
  }
}

void report_from_nodes(World& world, const std::string& job) {
  const state::FoundJob rows = world.cluster.job(job);
  for (const std::string& node : world.scenario().nodes_of(job)) {
    std::vector<model::KnownRun> runs;
    for (const Attempt& attempt : world.attempts) {
      if (attempt.node != node) continue;
      model::KnownRun& run = runs.emplace_back(model::KnownRun{{rows.state.uid(), attempt.group, 1},
                                                               checksum64(job),
                                                               attempt.scheduled_at,
                                                               attempt.origin});
      if (attempt.reality == Attempt::Reality::Running) continue;
      run.started_at = run.finished_at = Instant::from_unix_nanos(attempt.group);
      run.success = attempt.reality == Attempt::Reality::Succeeded;
      run.has_values = run.success && !rows.state.dependent_jobs().empty();
    }
    for (const auto& page :
         must(state::plan_journal_report(world.cluster.reader(), node, runs, world.cluster.now())))
      world.cluster.apply(state::Kind::ReportRuns, page);
    const auto journal =
        must(state::describe_reported_journal(world.cluster.reader(), {node, kJournal}, runs));
    if (!journal) continue;
    store::RecordJournalsCommand record;
    *record.add_journals() = *journal;
    record.set_has_results(true);
    world.cluster.apply(state::Kind::RecordJournals, record);
  }
}

void recall(World& world, const Attempt& attempt) {
  store::RecallRunCommand command;
  command.set_uid(world.cluster.job(attempt.job).state.uid());
  command.set_group(attempt.group);
  command.set_cause(static_cast<std::uint32_t>(attempt.origin.cause));
  if (!attempt.scheduled_at.is_zero())
    model::set_time(command.mutable_scheduled_at(), attempt.scheduled_at);
  if (attempt.origin.root_uid != 0) {
    command.mutable_root()->set_uid(attempt.origin.root_uid);
    command.mutable_root()->set_group(attempt.origin.root_group);
  }
  for (const Attempt& part : world.attempts) {
    if (part.group != attempt.group) continue;
    auto& reported = *command.add_attempts();
    reported.set_node(part.node);
    reported.set_journal(kJournal);
    reported.set_attempt(1);
    reported.set_target_number(part.origin.target_number);
  }
  world.cluster.apply(state::Kind::RecallRun, command);
}

// What the scheduler records for a time that the lost history may have launched.
void miss_time(World& world, Disaster disaster) {
  const state::FoundJob root = world.cluster.job(kRoot);
  if (model::get_time(root.state.next()) != kTime) return;
  store::MissCommand command;
  command.set_uid(root.state.uid());
  command.set_schedule_revision(root.definition.schedule_revision());
  model::set_time(command.mutable_first(), kTime);
  model::set_time(command.mutable_last(), kTime);
  model::set_time(command.mutable_next(), kTime + hours(24));
  command.set_count(1);
  command.set_reason(disaster == Disaster::Restore ? store::LedgerRow::RESTORED
                                                   : store::LedgerRow::FAILOVER);
  world.cluster.apply(state::Kind::Miss, command);
}

// Nodes that have survived tell the new leader what they are running and have run.
void meet_nodes(World& world) {
  for (const Attempt& attempt : world.attempts) {
    if (attempt.reality == Attempt::Reality::Running) recall(world, attempt);
  }
  for (const JobShape& job : world.scenario().jobs) report_from_nodes(world, job.name);
  for (std::size_t index = 0; index < world.attempts.size(); ++index) {
    const Attempt& attempt = world.attempts[index];
    if (attempt.reality != Attempt::Reality::Running && is_open(world, attempt))
      world.deliver(index);
  }
}

// Whatever they were running has succeeded, which is the case in which a repeat does harm.
void lose_nodes(World& world) {
  world.cluster.stop_clock(true);
  for (std::size_t index = 0; index < world.attempts.size(); ++index) {
    Attempt& attempt = world.attempts[index];
    if (attempt.reality == Attempt::Reality::Running) attempt.reality = Attempt::Reality::Succeeded;
    if (is_open(world, attempt)) world.declare_lost(index);
  }
  world.cluster.stop_clock(false);
  world.cluster.apply(state::Kind::RaiseFence, store::RaiseFenceCommand());  // A second passes.
}

void strike(World& world, Disaster disaster, std::size_t lag) {
  const auto kept = world.earlier.at(world.earlier.size() - 1 - lag);
  world.earlier.clear();
  world.lost = std::make_shared<const World>(world);
  world.has_lost_backfill = backfill_id(world) != backfill_id(*kept);
  world.wishes = kept->wishes;
  if (world.is_dismissed) world.wishes.required_since.clear();
  world.has_consent = false;
  for (Attempt& attempt : world.attempts) {
    if (attempt.known_since >= kept->cluster.now()) attempt.known_since = {};
  }
  if (disaster == Disaster::Restore) {
    world.cluster.restore(kept->cluster);
  } else {
    world.cluster.recover_from(kept->cluster);
    world.pending_reports.insert(kServers);
  }
  disaster == Disaster::RecoveryWithNodes ? meet_nodes(world) : lose_nodes(world);
  miss_time(world, disaster);
  if (disaster != Disaster::Recovery) return;
  for (const Attempt& attempt : world.attempts) {
    if (attempt.known_since.is_zero()) world.pending_reports.insert(attempt.job);
  }
}

}  // namespace

void report(World& world, const std::string& reporter) {
  const bool was_settled =
      world.cluster.owed().empty() && world.cluster.rows<store::OpenGroup>("g/").empty();
  const bool knew_work = std::ranges::any_of(world.cluster.rows<store::Execution>("x/"),
                                             &store::Execution::has_inputs);
  world.pending_reports.erase(reporter);
  reporter == kServers ? report_from_servers(world) : report_from_nodes(world, reporter);
  world.settle();
  // A report may bring news of work that the cluster has never heard of.
  const bool may_bring_work = world.has_lost_backfill || (world.scenario().is_manual && !knew_work);
  if (was_settled && !may_bring_work && !world.cluster.owed().empty())
    world.fault("reopened", "the report of " + reporter + " lists work that was settled");
}

void add_disasters(const World& world, std::vector<Action>* actions) {
  for (const std::string& reporter : world.pending_reports)
    actions->push_back({"report " + reporter, [reporter](World& w) { report(w, reporter); }});
  for (std::size_t lag = 0; lag < world.earlier.size(); ++lag) {
    for (const auto& [verb, disaster] : {std::pair("recover-", Disaster::Recovery),
                                         {"recover-with-nodes-", Disaster::RecoveryWithNodes},
                                         {"restore-", Disaster::Restore}}) {
      actions->push_back({verb + std::to_string(lag),
                          [disaster, lag](World& later) { strike(later, disaster, lag); }});
    }
  }
}

}  // namespace dkron::checker
