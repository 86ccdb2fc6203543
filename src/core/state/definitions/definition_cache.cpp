#include "core/state/definitions/definition_cache.h"

#include <utility>

#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// Each text is held three times, and each map entry has its nodes.
std::size_t estimated_size(const DefinitionCache::Entry& entry) {
  return sizeof entry + 8 * entry.bytes.size();
}

}  // namespace

std::shared_ptr<const DefinitionCache::Entry> DefinitionCache::parse(std::uint64_t uid,
                                                                     std::string bytes) {
  std::unique_lock lock(mutex_);
  const auto* cached = entries_.find(uid);
  if (cached != nullptr && (*cached)->bytes == bytes) return *cached;
  lock.unlock();
  auto entry = std::make_shared<Entry>();
  if (!entry->definition.ParseFromString(bytes)) return nullptr;
  entry->bytes = std::move(bytes);
  entry->job = model::to_job(entry->definition, store::JobState());
  lock.lock();
  entries_.put(uid, entry, estimated_size(*entry));
  return entry;
}

void DefinitionCache::release(std::uint64_t uid) {
  const std::lock_guard lock(mutex_);
  if (entries_.size_bytes() > kInfrequentJobsBytes) entries_.erase(uid);
}

Result<std::shared_ptr<const DefinitionCache::Entry>> read_definition(const store::Reader& reader,
                                                                      std::uint64_t uid,
                                                                      const std::string& name,
                                                                      DefinitionCache* cache) {
  const std::string key = store::keys::definition(name);
  DK_ASSIGN(auto&& bytes, reader.get(key));
  if (!bytes) return nullptr;
  auto parsed = cache != nullptr ? cache->parse(uid, std::move(*bytes))
                                 : DefinitionCache().parse(uid, std::move(*bytes));
  if (parsed == nullptr) return fail(ErrorCode::Corrupt, "store: unreadable row " + key);
  return parsed;
}

}  // namespace dkron::state
