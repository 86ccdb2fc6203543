#include "core/state/definitions/definition_cache.h"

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
  const auto* cached = entries_.find(uid);
  if (cached != nullptr && (*cached)->bytes == bytes) return *cached;
  auto entry = std::make_shared<Entry>();
  if (!entry->definition.ParseFromString(bytes)) return nullptr;
  entry->bytes = std::move(bytes);
  entry->job = model::to_job(entry->definition, store::JobState());
  entries_.put(uid, entry, estimated_size(*entry));
  return entry;
}

}  // namespace dkron::state
