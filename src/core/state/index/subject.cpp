// The descriptor of the due index.
#include "core/state/index/due_index.h"
#include "core/state/index/rules.h"
#include "core/state/subject_builder.h"
#include "domain/model/rows.h"
#include "due_index.pb.h"

namespace dkron::state {
namespace {

Result<void> check_due_entry(InvariantCheck& check, const FoundJob& job) {
  const std::uint64_t uid = job.state.uid();
  DK_ASSIGN(const auto row,
            read_message<store::DueBlock>(check.reader, due_block_key(uid / kDueBlockJobs)));
  const auto entry = static_cast<int>(uid % kDueBlockJobs);
  check.expect(entry >= row.minutes_size() ||
                   row.minutes(entry) <= due_minute(model::get_time(job.state.next())),
               "it is due earlier than the due index says");
  return {};
}

Result<void> check_job_count(InvariantCheck& check) {
  DK_ASSIGN(const std::uint64_t counted, count_jobs(check.reader));
  DK_ASSIGN(const std::uint64_t stored, count_rows(check.reader, store::keys::definition("")));
  check.expect(counted == stored, "the stored number of jobs is wrong");
  return {};
}

}  // namespace

Subject due_index_subject() {
  Subject subject;
  subject.commands = {command_row<apply_index_due_times>(
      Kind::IndexDueTimes, "IndexDueTimes", kDueIndexVersion, Origin::Cluster,
      [](auto&, auto&) { return "due times indexed"; })};
  // The leader computes the rows again after a restore, so those of an archive need no trust.
  subject.rows = {{.prefix = kDueRows,
                   .is_readable = is_row_of<store::DueBlock, kDueRows.size() + 8>,
                   .restore = Restore::Dropped},
                  {.prefix = kJobCountKey,
                   .is_readable = is_row_of<store::JobCount, kJobCountKey.size()>,
                   .restore = Restore::Dropped}};
  subject.check = check_job_count;
  subject.check_job = check_due_entry;
  return subject;
}

}  // namespace dkron::state
