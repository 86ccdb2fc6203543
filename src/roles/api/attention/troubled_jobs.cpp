#include "roles/api/attention/troubled_jobs.h"

#include <algorithm>
#include <functional>
#include <string>
#include <tuple>
#include <utility>

#include "lib/base/try.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/owed/owed_selection.h"
#include "roles/api/owed/owed_troubles.h"

namespace dkron::api {
namespace {

// Beyond that many, a job's own entries are taken to stand for its trouble.
constexpr std::size_t kExaminedTroublesLimit = 1'000;

Result<std::vector<state::JobSummary>> select_troubled(const Services& services,
                                                       const Exchange& exchange,
                                                       Instant late_before, Instant now,
                                                       TroubledJobs* found) {
  std::vector<state::JobSummary> jobs;
  services.index.visit_notable(late_before, [&](const state::JobSummary& job) {
    if (job.is_held || worst_trouble(job, late_before) != nullptr) jobs.push_back(job);
  });
  const auth::Principal& caller = exchange.grant().principal();
  std::vector<std::string> hidden_roots;
  std::erase_if(jobs, [&](const state::JobSummary& job) {
    if (auth::may(caller, auth::Capability::Read, job.name)) return false;
    if (job.owes && !found->is_filtered) hidden_roots.push_back(job.name);
    return true;
  });
  DK_ASSIGN(found->has_hidden_root,
            stops_at_shown_step(services.store.reader(), caller, hidden_roots));
  std::ranges::sort(jobs, {}, &state::JobSummary::name);
  if (found->is_filtered)
    DK_TRY(keep_matching_jobs(exchange, services.index, services.store.reader(), now, &jobs));
  return jobs;
}

// The kinds take turns, so that a common one hides no other. Owed work has its own list, so its
// jobs get only the places that are left.
void keep_troubled(std::size_t limit, std::vector<TroubledJobs::Job>* jobs) {
  std::ranges::stable_sort(*jobs, [](const auto& a, const auto& b) {
    return std::tie(a.kind, b.last_event) < std::tie(b.kind, a.last_event);
  });
  std::array<std::size_t, 2 * kTroubleKinds.size()> turns{};
  std::vector<std::tuple<bool, std::size_t, std::size_t>> order;
  for (const TroubledJobs::Job& job : *jobs) {
    const bool is_owed = job.owing_root != 0;
    order.emplace_back(is_owed, turns.at(2 * job.kind + (is_owed ? 1 : 0))++, order.size());
  }
  std::ranges::sort(order);
  for (std::size_t rank = limit; rank < order.size(); ++rank)
    (*jobs)[std::get<2>(order[rank])].uid = 0;
  std::erase_if(*jobs, [](const TroubledJobs::Job& job) { return job.uid == 0; });
}

}  // namespace

Result<TroubledJobs> find_troubled_jobs(const Services& services, const Exchange& exchange,
                                        const OwedView& view, std::size_t limit, Instant now) {
  if (services.index.is_loading()) return TroubledJobs{.is_loading = true};
  TroubledJobs found{.is_behind = services.index.is_behind()};
  found.is_filtered =
      std::ranges::any_of(exchange.request().query, is_job_filter, &net::QueryParameter::name);
  DK_ASSIGN(const Instant late_before, read_late_before(view.reader(), services.index, now));
  DK_ASSIGN(const auto jobs, select_troubled(services, exchange, late_before, now, &found));
  for (const state::JobSummary& job : jobs) {
    if (job.owes) found.owing.push_back(job.uid);
    found.owed_times += job.owed.total();
    found.held += job.is_held ? 1 : 0;
  }
  std::size_t examined = 0;
  for (const state::JobSummary& job : jobs) {
    for (std::size_t kind = 0; kind < kTroubleKinds.size(); ++kind)
      found.counts.at(kind) +=
          has_trouble(job, kTroubleKinds.at(kind).trouble, late_before) ? 1U : 0U;
    const TroubleKind* worst = worst_trouble(job, late_before);
    if (worst == nullptr) continue;
    std::uint64_t root = job.owes ? job.uid : 0;
    if (!found.owing.empty() && (job.owes || job.has_parent) &&
        examined++ < kExaminedTroublesLimit) {
      DK_ASSIGN(const auto owing, find_owing_root(view, job.uid, worst->trouble));
      root = owing && std::ranges::contains(found.owing, *owing) ? *owing : 0;
    }
    found.others += root == 0 ? 1 : 0;
    found.listed.push_back({static_cast<std::size_t>(worst->trouble),
                            std::max(job.last_error, job.last_missed), job.uid, root});
  }
  found.total = found.listed.size();
  keep_troubled(limit, &found.listed);
  return found;
}

}  // namespace dkron::api
