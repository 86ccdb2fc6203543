#include "core/state/backup/lineage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {

Lineage::Lineage(store::Tenures tenures) : tenures_(std::move(tenures)) {
  if (tenures_.list().empty()) tenures_.add_list();
}

Result<Lineage> Lineage::read(const store::Reader& reader) {
  DK_ASSIGN(auto tenures, read_message<store::Tenures>(reader, kTenuresKey));
  Lineage lineage(std::move(tenures));
  DK_TRY(read_into(reader, store::keys::kRecoveries, &lineage.recoveries_));
  return lineage;
}

const store::Tenure* Lineage::find(std::uint64_t tenure) const {
  const auto& list = tenures_.list();
  const auto found = std::find_if(list.rbegin(), list.rend(),
                                  [tenure](const auto& known) { return known.id() == tenure; });
  return found == list.rend() ? nullptr : &*found;
}

std::uint64_t Lineage::last_index_of(std::uint64_t tenure) const {
  if (tenure == current().id()) return UINT64_MAX;
  const store::Tenure* found = find(tenure);
  return found == nullptr ? 0 : found->last_index();
}

bool Lineage::contains(std::uint64_t tenure, std::uint64_t index) const {
  return find(tenure) != nullptr && index <= last_index_of(tenure);
}

// An image of a disk does not know that it is a copy, but it usually has another IP address.
std::vector<const store::Tenure*> Lineage::list_possible_copies() const {
  std::vector<const store::Tenure*> found;
  std::map<std::string_view, std::string_view> hosts;  // By node.
  for (const store::Tenure& tenure : tenures_.list()) {
    const auto host = std::string_view(tenure.address()).substr(0, tenure.address().rfind(':'));
    std::string_view& previous = hosts.try_emplace(tenure.node(), host).first->second;
    if (std::exchange(previous, host) != host || tenure.is_copy()) found.push_back(&tenure);
  }
  return found;
}

// An earlier change of address must not use up the time that a later copy or recovery has to wait.
Instant Lineage::inherited_at(std::uint64_t index) const {
  Instant copied_at;
  Instant moved_at;
  const auto note = [](Instant time, Instant* first) {
    if (first->is_zero() || time < *first) *first = time;
  };
  for (const store::Tenure* tenure : list_possible_copies()) {
    if (index >= tenure->first_index()) continue;
    note(Instant::from_unix_nanos(tenure->began_at_ns()),
         tenure->is_copy() ? &copied_at : &moved_at);
  }
  for (const store::Recovery& recovery : recoveries_.list()) {
    if (index <= recovery.kept_index()) note(model::get_time(recovery.at()), &copied_at);
  }
  return std::max(copied_at, moved_at);
}

Instant Lineage::began_at() const {
  if (!recoveries_.list().empty()) return model::get_time(recoveries_.list().rbegin()->at());
  for (const store::Tenure& tenure : tenures_.list()) {
    if (tenure.id() != 0) return Instant::from_unix_nanos(tenure.began_at_ns());
  }
  return {};
}

}  // namespace dkron::state
