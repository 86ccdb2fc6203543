// Lineage: the periods of leadership, called tenures, that led to a state.
//
// A copy of a cluster has the same cluster ID, terms and indexes, but each of its leaders draws its
// own tenure ID. Every backup file names the tenure that wrote it and its last index, so a lineage
// tells the files of its own history from those of a copy. A plain value.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "backup.pb.h"
#include "lib/base/time.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr std::string_view kTenuresKey = "m/tenures";
inline constexpr int kRememberedTenures = 1'000;

class Lineage {
 public:
  // Without tenures, it has only the tenure 0.
  explicit Lineage(store::Tenures tenures = {});
  static Result<Lineage> read(const store::Reader& reader);

  const store::Tenures& tenures() const { return tenures_; }
  const store::Tenure& current() const { return *tenures_.list().rbegin(); }
  const store::Tenure* find(std::uint64_t tenure) const;
  // The last index that the tenure has in this history: 0 if it is unknown, and the highest
  // possible one for the current tenure.
  std::uint64_t last_index_of(std::uint64_t tenure) const;
  bool contains(std::uint64_t tenure, std::uint64_t index) const;

  // The tenures that began from a copied data directory, or on another host than their node's last.
  std::vector<const store::Tenure*> list_possible_copies() const;
  // When the cluster was first recovered or copied after the state had this index, or first moved
  // if that was later. Each may be a rehearsal. Zero if none has happened.
  Instant inherited_at(std::uint64_t index) const;
  // The time of the latest recovery, or else of the first known tenure.
  Instant began_at() const;

 private:
  store::Tenures tenures_;
  store::Recoveries recoveries_;  // Only after read().
};

}  // namespace dkron::state
