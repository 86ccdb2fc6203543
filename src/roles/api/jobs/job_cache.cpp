#include "roles/api/jobs/job_cache.h"

#include "core/state/views.h"
#include "domain/model/credentials/masks.h"
#include "domain/model/jobs/job_json.h"

namespace dkron::api {
namespace {

// What an entry costs besides its text: list node, map node, control block.
constexpr std::size_t kEntryOverheadBytes = 160;

std::uint64_t cache_key(std::uint64_t uid, bool is_masked) {
  return 2 * uid + (is_masked ? 1 : 0);
}

bool names_other_jobs(const model::Job& job) {
  return !job.dependent_jobs.empty() || !job.needed_by.empty() || !job.blocked_by.empty() ||
         !job.failed_pipeline_step.empty();
}

}  // namespace

const JobCache::Entry* JobCache::find_locked(std::uint64_t key, std::uint64_t version) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end() || found->second->version < version) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &*found->second;
}

void JobCache::put_locked(std::uint64_t key, const model::Job& job, Rendered json) {
  const std::size_t cost = json->size() + kEntryOverheadBytes;
  if (const auto found = by_key_.find(key); found != by_key_.end()) {
    if (found->second->version > job.version) return;
    size_bytes_ -= found->second->json->size() + kEntryOverheadBytes;
    entries_.erase(found->second);
    by_key_.erase(found);
  }
  entries_.push_front(Entry{key, job.version, std::move(json), names_other_jobs(job)});
  by_key_[key] = entries_.begin();
  size_bytes_ += cost;
  while (size_bytes_ > kLimitBytes && entries_.size() > 1) {
    size_bytes_ -= entries_.back().json->size() + kEntryOverheadBytes;
    by_key_.erase(entries_.back().key);
    entries_.pop_back();
  }
}

Result<std::vector<JobCache::Rendered>> JobCache::get(const store::Reader& reader,
                                                      const std::vector<state::JobRef>& jobs,
                                                      const Redact& redact,
                                                      const IsMasked& is_masked) {
  std::vector<bool> masks(jobs.size());
  for (std::size_t i = 0; i < jobs.size(); ++i) masks[i] = is_masked && is_masked(jobs[i].name);
  std::vector<Rendered> rendered(jobs.size());
  std::vector<std::size_t> missing;
  {
    std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < jobs.size(); ++i) {
      const Entry* entry = find_locked(cache_key(jobs[i].uid, masks[i]), jobs[i].version);
      if (entry != nullptr && !(redact && entry->names_other_jobs)) rendered[i] = entry->json;
      if (!rendered[i]) missing.push_back(i);
    }
  }
  for (const std::size_t i : missing) {
    auto job = state::find_job(reader, jobs[i].name);
    if (!job) return fail(job.error());
    if (!*job) continue;
    if (masks[i]) model::mask_credentials(&**job);
    const auto visible = redact && names_other_jobs(**job) ? redact(**job) : std::nullopt;
    auto json = std::make_shared<std::string>(model::to_json(visible ? *visible : **job));
    json->shrink_to_fit();
    rendered[i] = std::move(json);
    if (visible) continue;
    std::lock_guard lock(mutex_);
    put_locked(cache_key((*job)->uid, masks[i]), **job, rendered[i]);
  }
  std::erase(rendered, nullptr);
  return rendered;
}

}  // namespace dkron::api
