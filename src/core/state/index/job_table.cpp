#include "core/state/index/job_table.h"

#include <algorithm>
#include <new>

#include "lib/base/assert.h"

namespace dkron::state {
namespace {

constexpr std::uint32_t kIndexedNameMask = (1U << 21) - 1;
constexpr std::uint32_t kWindowMinutesMask = (1U << 11) - 1;

std::uint32_t clamped_seconds(Instant time) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(time.unix_seconds(), 0, UINT32_MAX - 1));
}

std::uint32_t notable_from(const JobSummary& job) {
  const bool is_notable = job.status > Status::Success || job.owes || job.is_held ||
                          job.is_queued || job.is_auto_disabled || job.is_blocked ||
                          job.has_failed_pipeline || job.is_overdue || job.is_deadline_at_risk ||
                          job.has_missed_deadline || job.has_hung_run || job.drops_setting ||
                          job.waits_for_node || job.last_missed > job.last_success;
  if (is_notable) return 0;
  return job.next.is_zero() ? UINT32_MAX : clamped_seconds(job.next);
}

}  // namespace

static_assert(sizeof(IndexedJob) <= 64);

IndexedJob::Ptr IndexedJob::make(const JobSummary& summary) {
  DK_ASSERT(summary.name.size() <= kIndexedNameMask);
  auto* memory = static_cast<char*>(::operator new(sizeof(IndexedJob) + summary.name.size()));
  summary.name.copy(memory + sizeof(IndexedJob), summary.name.size());
  Ptr job(new (memory) IndexedJob());
  job->uid_ = summary.uid;
  job->name_size_ = summary.name.size() & kIndexedNameMask;
  job->write(summary);
  return job;
}

void IndexedJob::Free::operator()(IndexedJob* job) const {
  job->~IndexedJob();
  ::operator delete(job);
}

void IndexedJob::read(JobSummary* summary) const {
  static_cast<JobFlags&>(*summary) = flags_;
  JobDetails& details = *summary;
  if (extra_) {
    details = extra_->details;
  } else {
    details = plain_details();
  }
  summary->uid = uid_;
  summary->version = version_;
  summary->schedule_revision = schedule_revision_;
  summary->name = name();
  summary->next = Instant::from_unix(next_seconds_, extra_ ? extra_->next_nanos : 0);
}

void IndexedJob::write(const JobSummary& summary) {
  flags_ = static_cast<const JobFlags&>(summary);
  version_ = summary.version;
  schedule_revision_ = summary.schedule_revision;
  next_seconds_ = summary.next.unix_seconds();
  node_window_minutes_ = (summary.node_window_s / 60) & kWindowMinutesMask;
  const JobDetails& details = summary;
  if (!extra_ && summary.next.nanos() == 0 && details == plain_details()) return;
  extra().details = details;
  extra().next_nanos = summary.next.nanos();
}

std::span<const std::uint32_t> IndexedJob::set_ids() const {
  if (set_ids_.front() == 0 && extra_) return extra_->set_ids;
  return {set_ids_.begin(), std::ranges::find(set_ids_, 0U)};
}

void IndexedJob::assign_set_ids(std::span<const std::uint32_t> ids) {
  set_ids_ = {};
  if (ids.size() > set_ids_.size()) return extra().set_ids.assign(ids.begin(), ids.end());
  if (extra_) extra_->set_ids.clear();
  std::ranges::copy(ids, set_ids_.begin());
}

// The details of a plain job that has never been due. They need no memory.
JobDetails IndexedJob::plain_details() const {
  JobDetails details;
  details.node_window_s = node_window_minutes_ * 60U;
  return details;
}

IndexedJob::Extra& IndexedJob::extra() {
  if (extra_) return *extra_;
  extra_ = std::make_unique<Extra>();
  extra_->details = plain_details();
  return *extra_;
}

IndexedJob* JobTable::find(std::uint64_t uid) const {
  const auto page = pages_.find(uid / kPageJobs);
  return page == pages_.end() ? nullptr : page->second->jobs[uid % kPageJobs].get();
}

IndexedJob* JobTable::insert(const JobSummary& summary) {
  std::unique_ptr<Page>& page = pages_[summary.uid / kPageJobs];
  if (!page) page = std::make_unique<Page>();
  IndexedJob::Ptr& job = page->jobs[summary.uid % kPageJobs];
  page->notable_from[summary.uid % kPageJobs] = notable_from(summary);
  if (!job) ++size_;
  job = IndexedJob::make(summary);
  return job.get();
}

void JobTable::note_written(const JobSummary& summary) {
  pages_.at(summary.uid / kPageJobs)->notable_from[summary.uid % kPageJobs] = notable_from(summary);
}

std::vector<std::uint64_t> JobTable::find_notable(Instant due_before) const {
  const std::uint32_t limit = clamped_seconds(due_before);
  std::vector<std::uint64_t> uids;
  for (const auto& [number, page] : pages_) {
    std::uint32_t matches = 0;  // Without a branch, the compiler compares several at once.
    for (const std::uint32_t from : page->notable_from) matches += from <= limit ? 1U : 0U;
    for (std::size_t slot = 0; matches > 0 && slot < kPageJobs; ++slot) {
      if (page->notable_from[slot] <= limit) uids.push_back(number * kPageJobs + slot);
    }
  }
  return uids;
}

void JobTable::erase(std::uint64_t uid) {
  if (find(uid) == nullptr) return;
  Page& page = *pages_.at(uid / kPageJobs);
  page.jobs[uid % kPageJobs].reset();
  page.notable_from[uid % kPageJobs] = UINT32_MAX;
  --size_;
  if (std::ranges::all_of(page.jobs, std::logical_not())) pages_.erase(uid / kPageJobs);
}

void JobTable::erase_if(const std::function<bool(const IndexedJob&)>& is_unwanted) {
  std::vector<std::uint64_t> uids;
  for (const auto& [number, page] : pages_) {
    for (const IndexedJob::Ptr& job : page->jobs) {
      if (job && is_unwanted(*job)) uids.push_back(job->uid());
    }
  }
  for (const std::uint64_t uid : uids) erase(uid);
}

}  // namespace dkron::state
