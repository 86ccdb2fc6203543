#include "extensions/executor/registry.h"

#include <algorithm>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::executor {

std::string_view to_string(Setting::Type type) {
  switch (type) {
    case Setting::Type::Text: return "text";
    case Setting::Type::MultilineText: return "multiline";
    case Setting::Type::Boolean: return "boolean";
    case Setting::Type::Integer: return "integer";
    case Setting::Type::Duration: return "duration";
  }
  return "";
}

std::string_view to_string(Setting::Use use) {
  if (use == Setting::Use::Required) return "required";
  return use == Setting::Use::Common ? "common" : "rare";
}

void Registry::add(Descriptor descriptor) {
  const auto [entry, is_new] = entries_.try_emplace(descriptor.name);
  DK_ASSERT(is_new);
  entry->second.descriptor = std::move(descriptor);
}

const Descriptor* Registry::find(std::string_view name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() ? nullptr : &found->second.descriptor;
}

std::vector<const Descriptor*> Registry::descriptors() const {
  std::vector<const Descriptor*> all;
  all.reserve(entries_.size());
  for (const auto& [name, entry] : entries_) all.push_back(&entry.descriptor);
  return all;
}

bool Registry::is_allowed(std::string_view name) const {
  return !allowed_ || std::ranges::contains(*allowed_, name);
}

Executor* Registry::get(std::string_view name) {
  const auto found = entries_.find(name);
  if (found == entries_.end()) return nullptr;
  Entry& entry = found->second;
  if (entry.instance == nullptr) entry.instance = entry.descriptor.make();
  return entry.instance.get();
}

}  // namespace dkron::executor
