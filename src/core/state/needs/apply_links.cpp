// Which job needs which: the checks of a save, and each job's `needed_by`.
#include <algorithm>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/state/needs/results.h"
#include "core/state/needs/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// These limits are part of the replicated semantics.
constexpr int kNeededByLimit = 1'000;
constexpr std::size_t kPrerequisitesLimit = 5'000;

bool has_need_of(const store::JobDefinition& job, const std::string& name) {
  return std::ranges::contains(job.needs(), name, &store::Need::job);
}

std::vector<std::string> jobs_awaited_by(const store::JobDefinition& job) {
  std::vector<std::string> names = model::parents_of(job);
  for (const store::Need& need : job.needs()) names.push_back(need.job());
  return names;
}

// The message names only the job's own link, because the caller may not read the other jobs.
Result<Outcome> check_need_cycle(Txn& txn, const store::JobDefinition& before,
                                 const store::JobDefinition& after) {
  const std::vector<std::string> earlier = jobs_awaited_by(before);
  std::map<std::string, std::string> reached;  // With the new link that leads there.
  std::deque<std::string> open;
  const auto reach = [&](const std::string& name, const std::string& link) {
    if (reached.emplace(name, link).second) open.push_back(name);
  };
  for (const std::string& name : jobs_awaited_by(after)) {
    if (!std::ranges::contains(earlier, name)) reach(name, name);
  }
  for (; !open.empty() && !reached.contains(after.name()); open.pop_front()) {
    if (reached.size() > kPrerequisitesLimit)
      return refuse(ErrorCode::InvalidArgument,
                    "the job would wait for more than 5000 jobs through needs and parents");
    DK_ASSIGN(const auto job,
              txn.read<store::JobDefinition>(store::keys::definition(open.front())));
    for (const std::string& name : jobs_awaited_by(job)) reach(name, reached.at(open.front()));
  }
  if (!reached.contains(after.name())) return Outcome{};
  return refuse(ErrorCode::InvalidArgument,
                "needs cycle: job " + reached.at(after.name()) + " already waits for job " +
                    after.name() + " through needs or parents; remove one of the links");
}

Result<void> set_needed_by(Txn& txn, const std::string& needed, const std::string& by,
                           bool is_set) {
  DK_ASSIGN(auto job, txn.find_job(needed));
  if (!job) return {};
  auto& names = *job->state.mutable_needed_by();
  names.erase(std::remove(names.begin(), names.end(), by), names.end());
  if (is_set) job->state.add_needed_by(by);
  txn.put_state(job->definition, &job->state);
  if (names.empty()) erase_needed_results(txn, job->state.uid());
  return is_set && names.size() == 1 ? adopt_needed_results(txn, job->state) : Result<void>();
}

}  // namespace

Result<Outcome> check_needs(Txn& txn, const std::optional<FoundJob>& stored,
                            const store::JobDefinition& definition) {
  for (const store::Need& need : definition.needs()) {
    if (stored && has_need_of(stored->definition, need.job())) continue;
    if (need.job() == definition.name())
      return refuse(ErrorCode::InvalidArgument, "needs: a job cannot need itself");
    DK_ASSIGN(const auto needed, txn.find_job(need.job()));
    if (!needed)
      return refuse(ErrorCode::NotFound,
                    "needs: job " + need.job() + " not found; create it first");
    if (needed->state.needed_by_size() >= kNeededByLimit)
      return refuse(ErrorCode::Conflict, "needs: job " + need.job() +
                                             " is already needed by 1000 jobs, which is the limit");
  }
  // Nothing waits for a new job.
  if (!stored || jobs_awaited_by(stored->definition) == jobs_awaited_by(definition))
    return Outcome{};
  DK_ASSIGN(const bool is_any_needed, is_any_job_needed(txn.batch()));
  if (definition.needs().empty() && !is_any_needed) return Outcome{};
  return check_need_cycle(txn, stored->definition, definition);
}

Result<void> move_to_needed_jobs(Txn& txn, const store::JobDefinition& before,
                                 const store::JobDefinition& after) {
  for (const store::Need& need : before.needs()) {
    if (!has_need_of(after, need.job()))
      DK_TRY(set_needed_by(txn, need.job(), before.name(), false));
  }
  for (const store::Need& need : after.needs()) {
    if (!has_need_of(before, need.job()))
      DK_TRY(set_needed_by(txn, need.job(), after.name(), true));
  }
  return {};
}

}  // namespace dkron::state
