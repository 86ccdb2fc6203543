#include "core/state/index/job_table.h"

#include <algorithm>
#include <new>

namespace dkron::state {
namespace {

const JobDetails kNoDetails;

}  // namespace

static_assert(sizeof(IndexedJob) <= 64);

IndexedJob::Ptr IndexedJob::make(const JobSummary& summary) {
  auto* memory = static_cast<char*>(::operator new(sizeof(IndexedJob) + summary.name.size()));
  summary.name.copy(memory + sizeof(IndexedJob), summary.name.size());
  Ptr job(new (memory) IndexedJob());
  job->uid_ = summary.uid;
  job->name_size_ = static_cast<std::uint32_t>(summary.name.size());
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
    details = {};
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
  const JobDetails& details = summary;
  if (!extra_ && summary.next.nanos() == 0 && details == kNoDetails) return;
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

IndexedJob::Extra& IndexedJob::extra() {
  if (!extra_) extra_ = std::make_unique<Extra>();
  return *extra_;
}

IndexedJob* JobTable::find(std::uint64_t uid) const {
  const auto page = pages_.find(uid / kPageJobs);
  return page == pages_.end() ? nullptr : (*page->second)[uid % kPageJobs].get();
}

IndexedJob* JobTable::insert(const JobSummary& summary) {
  std::unique_ptr<Page>& page = pages_[summary.uid / kPageJobs];
  if (!page) page = std::make_unique<Page>();
  IndexedJob::Ptr& job = (*page)[summary.uid % kPageJobs];
  if (!job) ++size_;
  job = IndexedJob::make(summary);
  return job.get();
}

void JobTable::erase(std::uint64_t uid) {
  if (find(uid) == nullptr) return;
  Page& page = *pages_.at(uid / kPageJobs);
  page[uid % kPageJobs].reset();
  --size_;
  if (std::ranges::all_of(page, std::logical_not())) pages_.erase(uid / kPageJobs);
}

void JobTable::erase_if(const std::function<bool(const IndexedJob&)>& is_unwanted) {
  std::vector<std::uint64_t> uids;
  for (const auto& [number, page] : pages_) {
    for (const IndexedJob::Ptr& job : *page) {
      if (job && is_unwanted(*job)) uids.push_back(job->uid());
    }
  }
  for (const std::uint64_t uid : uids) erase(uid);
}

}  // namespace dkron::state
