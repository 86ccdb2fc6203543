#include "core/state/jobs/definition_cache.h"

#include <utility>

#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// Each text is held three times, and each map entry has its nodes.
std::size_t estimated_size(const DefinitionCache::Entry& entry) {
  return sizeof entry + 8 * entry.bytes.size();
}

}  // namespace

std::shared_ptr<const DefinitionCache::Entry> DefinitionCache::parse(std::uint64_t uid,
                                                                     std::string bytes) {
  if (const auto found = entries_.find(uid); found != entries_.end()) {
    if (found->second->bytes == bytes) return found->second;
    erase(uid);
  }
  auto entry = std::make_shared<Entry>();
  if (!entry->definition.ParseFromString(bytes)) return nullptr;
  entry->bytes = std::move(bytes);
  entry->job = model::to_job(entry->definition, store::JobState());
  size_bytes_ += estimated_size(*entry);
  while (!entries_.empty() && size_bytes_ > capacity_bytes_) erase(victims_.next(entries_)->first);
  entries_.emplace(uid, entry);
  return entry;
}

void DefinitionCache::erase(std::uint64_t uid) {
  size_bytes_ -= estimated_size(*entries_.extract(uid).mapped());
}

}  // namespace dkron::state
