// The descriptor of job definitions.
#include <algorithm>

#include "core/state/definitions/job_versions.h"
#include "core/state/jobs/finished_jobs.h"
#include "core/state/jobs/rules.h"
#include "core/state/runs/rules.h"
#include "core/state/subject_builder.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

const char* describe_toggle(store::ToggleJobCommand::Wish wish) {
  switch (wish) {
    case store::ToggleJobCommand::ENABLE: return " enabled";
    case store::ToggleJobCommand::DISABLE: return " disabled";
    default: return " toggled";
  }
}

std::string describe_restored(CommandTeller& teller, const store::RestoreObjectsCommand& command) {
  // The teller follows the uids of new jobs.
  for (const std::string& name : command.jobs()) teller.set_job(name);
  std::string text = command.jobs().empty() ? command.object() : teller.job(command.jobs(0));
  if (command.jobs_size() > 1) text += " and " + std::to_string(command.jobs_size() - 1) + " more";
  return text + " restored from a snapshot";
}

std::string job_content(std::string_view value) {
  return to_row_bytes(without_origin(parse_as<store::JobDefinition>(value)));
}

// Revisions are indexes of this cluster's log. With new ones, nothing that was planned or cached
// before the restore matches a restored job.
bool adapt_definition(RestoredRow* row) {
  auto definition = parse_as<store::JobDefinition>(row->value);
  definition.set_revision(row->index);
  definition.set_schedule_revision(row->index);
  row->value = to_row_bytes(definition);
  row->used_uid = definition.uid();
  return definition.uid() != 0 && row->key == store::keys::definition(definition.name());
}

bool adapt_job_state(RestoredRow* row) {
  auto state = parse_as<store::JobState>(row->value);
  state.set_version(row->index);
  state.clear_open_groups();  // The restore records every open run as lost.
  if (row->version >= 9) stop_waiting(&state);
  state.clear_waiting_times();
  state.clear_has_hung_run();
  if (state.has_owed()) {  // Each of its entries may have been finished since the snapshot.
    store::JobState::Owed& owed = *state.mutable_owed();
    owed.set_uncertain_times(owed.uncertain_times() + owed.failed_times() + owed.missed_times());
    owed.clear_failed_times();
    owed.clear_missed_times();
    owed.clear_requested();
    owed.clear_requested_from();
  }
  row->value = to_row_bytes(state);
  return row->key == store::keys::state(state.uid());
}

Result<void> check_definition(InvariantCheck& check, const FoundJob& job) {
  check.expect(job.state.uid() <= check.cluster.last_uid(), "its uid can be assigned again");
  if (check.is_live && cluster_version_of(check.cluster) < kMaxClusterVersion) {
    const Requirement needed = requirement_to_save(model::to_job(job.definition, job.state));
    check.expect(needed.is_met_at(cluster_version_of(check.cluster)),
                 "the cluster version does not allow " + needed.feature);
  }
  for (const std::string& name : job.state.dependent_jobs()) {
    DK_ASSIGN(const auto child,
              read_message<store::JobDefinition>(check.reader, store::keys::definition(name)));
    check.expect(std::ranges::contains(model::parents_of(child), job.state.name()),
                 "it lists a child that does not name it as a parent");
  }
  return {};
}

// Every listed child names its parent, so equal totals mean that every child is listed.
Result<void> check_dependencies(InvariantCheck& check) {
  std::uint64_t named = 0;
  std::uint64_t listed = 0;
  DK_TRY(
      scan_prefix<store::JobDefinition>(check.reader, "j/", [&](std::string_view, const auto& job) {
        named += model::parents_of(job).size();
        return true;
      }));
  DK_TRY(scan_prefix<store::JobState>(check.reader, "s/", [&](std::string_view, const auto& state) {
    listed += static_cast<std::uint64_t>(state.dependent_jobs_size());
    return true;
  }));
  check.expect_count(named, listed, "dependencies between jobs");
  return {};
}

}  // namespace

Subject jobs_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_job>(
          Kind::SetJob, "SetJob", 1, Origin::User,
          [](auto& teller, auto& c) { return teller.set_job(c.definition().name()); }),
      command_row<apply_delete_job>(
          Kind::DeleteJob, "DeleteJob", 1, Origin::User,
          [](auto& teller, auto& c) { return teller.delete_job(c.name()); }),
      command_row<apply_toggle_job>(
          Kind::ToggleJob, "ToggleJob", 1, Origin::User,
          [](auto& teller, auto& c) { return teller.job(c.name()) + describe_toggle(c.wish()); }),
      command_row<apply_hold_job, prepare_hold_job>(Kind::HoldJob, "HoldJob", 9, Origin::User,
                                                    [](auto& teller, auto& c) {
                                                      return teller.job(c.name()) +
                                                             (c.has_hold() ? " held" : " released");
                                                    }),
      command_row<apply_delete_executions>(
          Kind::DeleteExecutions, "DeleteExecutions", 1, Origin::User,
          [](auto& teller, auto& c) {
            return "executions of " + teller.job(c.name()) + " deleted";
          }),
      command_row<apply_set_next>(Kind::SetNext, "SetNext", 1, Origin::Cluster,
                                  [](auto& teller, auto& c) {
                                    return "next scheduled time of " + teller.job(c.uid()) +
                                           " moved";
                                  }),
      command_row<apply_adopt_defaults>(
          Kind::AdoptDefaults, "AdoptDefaults", kSafeDefaultsVersion, Origin::Cluster,
          [](auto&, auto&) { return "defaults of stored jobs upgraded"; }),
      command_row<apply_transaction>(Kind::Transaction, "Transaction", 1, Origin::User,
                                     [](auto& teller, auto& c) { return teller.transaction(c); }),
      command_row<apply_import_history, prepare_import_history>(
          Kind::ImportHistory, "ImportHistory", 6, Origin::User,
          [](auto&, auto& c) { return "history of job " + go::quote(c.name()) + " imported"; }),
      command_row<apply_restore_objects, prepare_restore_objects>(
          Kind::RestoreObjects, "RestoreObjects", kPartialRestoreVersion, Origin::User,
          [](auto& teller, auto& c) { return describe_restored(teller, c); }),
      command_row<apply_forget_finished_jobs>(
          Kind::ForgetFinishedJobs, "ForgetFinishedJobs", kSafeDefaultsVersion, Origin::Cluster,
          [](auto&, auto&) { return "finished one-off jobs forgotten"; }),
  };
  subject.rows = {
      {.prefix = "j/",
       .is_readable = is_row_of<store::JobDefinition>,
       .noun = "job",
       .json_name = "jobs",
       .content = job_content,
       .adapt = adapt_definition},
      {.prefix = "s/",
       .is_readable = is_row_of<store::JobState, kUidKeyBytes>,
       .owner = Owner::JobOnce,
       .adapt = adapt_job_state},
      {.prefix = "u/",
       .is_readable = [](auto key, auto) { return key.size() == kUidKeyBytes; },
       .owner = Owner::JobOnce},
      {.prefix = "h/",
       .is_readable = is_row_of<store::JobDefinition, kUidKeyBytes + 8>,
       .owner = Owner::Job,
       .noun = "earlier job version",
       .json_name = "earlier versions of jobs"},
      {.prefix = "p/",
       .is_readable = is_row_of<store::Gathering, kUidKeyBytes + 16>,
       .owner = Owner::Job,
       .noun = "waiting multi-parent run",
       .json_name = "runs that wait for further parents"},
      {.prefix = kFinishedJobRows, .is_readable = is_row_of<store::FinishedJob>},
  };
  subject.hooks.run_ended = erase_ephemeral_job;
  subject.check_job = check_definition;
  subject.check = check_dependencies;
  subject.merge = carry_over_holds;
  return subject;
}

}  // namespace dkron::state
