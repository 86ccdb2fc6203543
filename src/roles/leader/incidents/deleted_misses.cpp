#include "roles/leader/incidents/deleted_misses.h"

#include <utility>

#include "lib/base/assert.h"

namespace dkron::leader {

void DeletedMisses::add_miss(const state::Alert& alert, Duration now) {
  DK_ASSERT(alert.news == model::News::DeadlineMissed);
  if (by_job_.size() == kLimit) return;
  by_job_[alert.uid] = {{alert, alert.uid == last_deleted_uid_ ? last_deleted_ : nullptr}, now};
}

void DeletedMisses::add_deletion(std::uint64_t uid, std::shared_ptr<const model::Job> job) {
  DK_ASSERT(job != nullptr);
  if (const auto found = by_job_.find(uid); found != by_job_.end()) found->second.miss.job = job;
  last_deleted_uid_ = uid;
  last_deleted_ = std::move(job);
}

std::vector<DeletedMiss> DeletedMisses::list(Duration now) {
  std::erase_if(by_job_, [now](const auto& one) { return now - one.second.added_at > kKeptFor; });
  std::vector<DeletedMiss> misses;
  for (const auto& [uid, entry] : by_job_) {
    if (entry.miss.job != nullptr) misses.push_back(entry.miss);
  }
  return misses;
}

}  // namespace dkron::leader
