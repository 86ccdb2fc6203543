#include "coordination/cluster/health/job_coverage.h"

#include <algorithm>
#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/run_on_worker.h"

namespace dkron::cluster {
namespace {

// Jobs also end without a change of their definition, when they expire or have had their only run.
constexpr Duration kRecountInterval = minutes(1);
// Scans take at most a tenth of one worker's time.
constexpr int kRestPerScan = 9;
// More saved jobs than this are left to a scan. With a low limit, the jobs that are saved during
// one scan would call for the next.
constexpr std::size_t kSavedJobsLimitBytes = std::size_t{16} << 20;

std::string name_unfit_node(const PeerTable& peers, const Placement& placement) {
  const auto& [tags, executor, required] = placement;
  if (required.empty()) return {};
  for (const auto& [program, name] : peers.find_older_nodes(tags)) {
    if (const std::string why = needs::why_unfit(required, program); !why.empty())
      return std::string("; ").append(name).append(" ").append(why);
  }
  return {};
}

}  // namespace

JobCoverage::JobCoverage(Services services, std::size_t jobs)
    : services_(std::move(services)),
      timer_(services_.loop.make_timer()),
      started_at_(services_.clock.steady()),
      is_unchecked_(jobs > 0) {
  timer_->start(jobs > 0 && jobs <= kEarlyScanJobs ? kTick : kStartGrace - kGrace,
                [this] { tick(); });
}

void JobCoverage::on_job_saved(DefinitionRow definition) {
  DK_ASSERT(definition != nullptr);
  are_counts_stale_ = true;
  if (saved_bytes_ >= kSavedJobsLimitBytes) needs_scan_ = true;
  if (needs_scan_) return;
  saved_bytes_ += definition->size();
  saved_.push_back(std::move(definition));
}

void JobCoverage::tick() {
  timer_->start(kTick, [this] { tick(); });
  check_placements();
  if (is_reading_) return;
  const Duration now = services_.clock.steady();
  if (now - started_at_ < kStartGrace - kGrace) {
    if (is_unchecked_) scan(now);  // `needs_scan_` stays set, so no saved job is parsed meanwhile.
    return;
  }
  const bool needs_count = std::ranges::any_of(verdicts_, [&](const auto& entry) {
    const std::optional<Duration>& since = entry.second.without_node_since;
    return since &&
           (are_counts_stale_ || *since > scanned_at_ || now - scanned_at_ > kRecountInterval);
  });
  if ((needs_scan_ || needs_count) && now >= next_scan_at_) {
    needs_scan_ = are_counts_stale_ = false;
    saved_.clear();
    saved_bytes_ = 0;
    scan(now);
  } else if (!needs_scan_ && !saved_.empty()) {
    read_saved_jobs();
  }
}

// The oldest verdicts come first, so that all are renewed even if the members keep changing.
void JobCoverage::check_placements() {
  const std::uint64_t revision = services_.peers.revision();
  std::vector<std::pair<const Placement, Verdict>*> outdated;
  for (auto& entry : verdicts_) {
    if (entry.second.peers_revision != revision) outdated.push_back(&entry);
  }
  std::ranges::sort(outdated, {}, [](const auto* entry) { return entry->second.peers_revision; });
  outdated.resize(std::min(outdated.size(), kChecksPerTick));
  for (auto* entry : outdated) {
    Verdict& verdict = entry->second;
    verdict.peers_revision = revision;
    if (services_.has_node(job_of(entry->first), std::get<needs::Needs>(entry->first))) {
      verdict.without_node_since.reset();
      verdict.is_joining = false;
    } else if (!verdict.without_node_since) {
      verdict.without_node_since = services_.clock.steady();
    }
  }
}

void JobCoverage::read_saved_jobs() {
  std::vector<DefinitionRow> page;
  for (; !saved_.empty() && page.size() < kJobsPerRead; saved_.pop_front()) {
    saved_bytes_ -= saved_.front()->size();
    page.push_back(std::move(saved_.front()));
  }
  const auto read = [rows = std::move(page), now = services_.clock.wall()]() -> Result<Census> {
    Census census;
    store::JobDefinition definition;  // Reused, so that its strings are allocated once.
    for (const DefinitionRow& row : rows) {
      if (!definition.ParseFromString(*row)) return state::unreadable_row();
      model::Job job;
      model::read_definition(definition, &job);
      if (const auto placement = placement_of(job, now)) census.try_emplace(*placement);
    }
    return census;
  };
  is_reading_ =
      run_on_worker(services_.workers, services_.loop, read, [this](const Result<Census>& census) {
        is_reading_ = false;
        for (const auto& entry : census.value_or(Census())) verdicts_.try_emplace(entry.first);
        if (!census || verdicts_.size() > kMaxPlacements) needs_scan_ = true;
        if (!needs_scan_ && saved_.size() >= kJobsPerRead) read_saved_jobs();
      });
  if (!is_reading_) needs_scan_ = true;
}

void JobCoverage::scan(Duration started_at) {
  const auto on_census = [this, started_at](Result<Census> census) {
    is_reading_ = false;
    const Duration now = services_.clock.steady();
    next_scan_at_ = now + std::min(kRestPerScan * (now - started_at), kRecountInterval);
    if (!census) {
      needs_scan_ = true;
      return;
    }
    scanned_at_ = started_at;
    census_ = std::move(*census);
    std::erase_if(verdicts_, [this](const auto& entry) { return !census_.contains(entry.first); });
    for (const auto& entry : census_) verdicts_.try_emplace(entry.first);
    if (!std::exchange(is_unchecked_, false)) return;
    check_placements();
    for (auto& entry : verdicts_)
      entry.second.is_joining = entry.second.without_node_since.has_value();
  };
  is_reading_ = true;
  take_census({services_.loop, services_.workers, services_.store, services_.clock.wall()},
              on_census);
}

Findings JobCoverage::findings() const {
  const Duration now = services_.clock.steady();
  const bool is_starting = now - started_at_ < kStartGrace;
  bool is_joining = true;
  JobSample all;
  std::string too_old;  // One example.
  for (const auto& [placement, verdict] : verdicts_) {
    const std::optional<Duration>& since = verdict.without_node_since;
    if (!since) continue;
    const bool is_confirmed = !is_starting && *since <= scanned_at_ && now - *since >= kGrace;
    if (!is_confirmed && !verdict.is_joining) continue;
    is_joining = is_joining && !is_confirmed;
    const auto jobs = census_.find(placement);
    if (jobs == census_.end()) continue;
    all.add(jobs->second, kKnownJobs);
    if (too_old.empty()) too_old = name_unfit_node(services_.peers, placement);
  }
  if (all.count == 0) return {};
  const std::string cause = "no live node can run " + std::to_string(all.count) +
                            (all.count == 1 ? " enabled job" : " enabled jobs") + too_old;
  Finding finding =
      is_joining ? make_finding("nodes_joining", "", "this server has just started, and " + cause)
                 : make_finding("jobs_without_node", "", cause);
  finding.jobs = all.examples;
  finding.jobs.resize(std::min(finding.jobs.size(), kExampleJobs));
  finding.has_unknown_jobs = all.count > all.examples.size();
  finding.known_jobs = std::move(all.examples);
  finding.is_pressing = all.is_pressing;
  return {finding};
}

}  // namespace dkron::cluster
