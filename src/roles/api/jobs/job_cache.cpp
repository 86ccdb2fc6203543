#include "roles/api/jobs/job_cache.h"

#include "core/state/views.h"
#include "domain/model/jobs/job_json.h"

namespace dkron::api {
namespace {

// What an entry costs besides its text: list node, map node, control block.
constexpr std::size_t kEntryOverheadBytes = 160;

bool names_other_jobs(const model::Job& job) {
  return !job.dependent_jobs.empty() || !job.needed_by.empty() || !job.blocked_by.empty() ||
         !job.failed_pipeline_step.empty();
}

}  // namespace

const JobCache::Entry* JobCache::find_locked(const state::JobRef& job) {
  const auto found = by_uid_.find(job.uid);
  if (found == by_uid_.end() || found->second->version < job.version) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &*found->second;
}

void JobCache::put_locked(const model::Job& job, Rendered json) {
  const std::size_t cost = json->size() + kEntryOverheadBytes;
  if (const auto found = by_uid_.find(job.uid); found != by_uid_.end()) {
    if (found->second->version > job.version) return;
    size_bytes_ -= found->second->json->size() + kEntryOverheadBytes;
    entries_.erase(found->second);
    by_uid_.erase(found);
  }
  entries_.push_front(Entry{job.uid, job.version, std::move(json), names_other_jobs(job)});
  by_uid_[job.uid] = entries_.begin();
  size_bytes_ += cost;
  while (size_bytes_ > kLimitBytes && entries_.size() > 1) {
    size_bytes_ -= entries_.back().json->size() + kEntryOverheadBytes;
    by_uid_.erase(entries_.back().uid);
    entries_.pop_back();
  }
}

Result<std::vector<JobCache::Rendered>> JobCache::get(const store::Reader& reader,
                                                      const std::vector<state::JobRef>& jobs,
                                                      const Redact& redact) {
  std::vector<Rendered> rendered(jobs.size());
  std::vector<std::size_t> missing;
  {
    std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < jobs.size(); ++i) {
      const Entry* entry = find_locked(jobs[i]);
      if (entry != nullptr && !(redact && entry->names_other_jobs)) rendered[i] = entry->json;
      if (!rendered[i]) missing.push_back(i);
    }
  }
  for (const std::size_t i : missing) {
    auto job = state::find_job(reader, jobs[i].name);
    if (!job) return fail(job.error());
    if (!*job) continue;
    const auto visible = redact && names_other_jobs(**job) ? redact(**job) : std::nullopt;
    auto json = std::make_shared<std::string>(model::to_json(visible ? *visible : **job));
    json->shrink_to_fit();
    rendered[i] = std::move(json);
    if (visible) continue;
    std::lock_guard lock(mutex_);
    put_locked(**job, rendered[i]);
  }
  std::erase(rendered, nullptr);
  return rendered;
}

}  // namespace dkron::api
