#include "roles/leader/jobs/admit_job.h"

#include <utility>

#include "domain/model/jobs/passed_timer.h"
#include "extensions/executor/dropped.h"
#include "lib/base/try.h"

namespace dkron::leader {

Result<AdmittedJob> admit_job(const AdmissionRules& rules, const model::SharedJob& job,
                              const model::Job* stored) {
  const bool is_checked = rules.origin == model::JobOrigin::Request && !rules.cluster.are_former;
  model::Job settled = *job;
  model::settle_defaults(rules.cluster, stored, rules.origin, &settled);
  DK_TRY(model::validate_node_choice(settled));
  settled.dropped_setting =
      rules.cluster.are_former ? "" : executor::describe_dropped(rules.executors, settled);
  if (is_checked && !settled.dropped_setting.empty()) {
    DK_TRY(executor::refuse_drops(executor::find_new_drops(rules.executors, settled, stored,
                                                           executor::UnknownKeys::NearMisses)));
  }
  AdmittedJob admitted{job.revised(std::move(settled))};
  if (!is_checked || stored != nullptr || rules.has_history) return admitted;
  if (const auto schedule = admitted.job.schedule(rules.server_zone)) {
    DK_ASSIGN(const auto passed, model::find_passed_time(*admitted.job, *schedule, rules.now));
    admitted.passed_time = passed.value_or(Instant());
  }
  return admitted;
}

}  // namespace dkron::leader
