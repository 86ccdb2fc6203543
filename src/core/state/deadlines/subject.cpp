// The descriptor of deadlines.
#include "core/state/deadlines/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

Result<void> check_deadlines_of_job(InvariantCheck& check, const FoundJob& job) {
  if (job.definition.finish_by().empty() && job.state.deadline_status().empty()) return {};
  DK_ASSIGN(const auto row, find_deadlines(check.reader, job.state.uid()));
  check.expect(row.has_value() == watches_deadlines(job.definition, job.state),
               "its deadlines do not agree with its finish_by");
  check.expect(row || job.state.deadline_status().empty(), "it has a status but no deadlines");
  return {};
}

// A command that was planned for the replaced state must not match the restored row.
bool renew_deadlines_revision(RestoredRow* row) {
  auto deadlines = parse_as<store::JobDeadlines>(row->value);
  deadlines.set_revision(row->index);
  row->value = to_row_bytes(deadlines);
  return true;
}

}  // namespace

Subject deadlines_subject() {
  Subject subject;
  subject.commands = {command_row<apply_update_deadlines>(
      Kind::UpdateDeadlines, "UpdateDeadlines", kDeadlinesVersion, Origin::Cluster,
      [](auto& teller, auto& c) { return "deadlines of " + teller.job(c.uid()) + " updated"; })};
  subject.rows = {
      {.prefix = kDeadlineRows,
       .is_readable = is_row_of<store::JobDeadlines, kDeadlineRows.size() + 8>,
       .owner = Owner::JobOnce,
       .adapt = renew_deadlines_revision},
      {.prefix = kDeadlineSuccessRows,
       .is_readable = is_row_of<store::DeadlineSuccess, kDeadlineSuccessRows.size() + 16>,
       .owner = Owner::Job}};
  subject.hooks = {.run_ended = note_deadline_success,
                   .result_corrected = note_late_deadline_success};
  subject.check_job = check_deadlines_of_job;
  return subject;
}

}  // namespace dkron::state
