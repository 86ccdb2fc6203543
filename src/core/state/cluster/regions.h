// The replicated record of the regions; see docs/internals/regions.md. Thread-safe.
#pragma once

#include <algorithm>
#include <string>

#include "core/state/typed_rows.h"
#include "lib/base/clock.h"
#include "store.pb.h"

namespace dkron::state {

inline constexpr int kRegionsLimit = 8;
inline constexpr int kRegionServersLimit = 64;

inline Result<store::Regions> read_regions(const store::Reader& reader) {
  return read_message<store::Regions>(reader, store::keys::kRegions);
}

// Whether the recovery at that time was a takeover.
bool is_takeover_at(const store::Reader& reader, Instant recovered_at);

// An empty entry if the server is not listed.
inline const store::Regions::Server& listed_server(const store::Regions& regions,
                                                   const std::string& name) {
  const auto found = std::ranges::find(regions.servers(), name, &store::Regions::Server::name);
  return found == regions.servers().end() ? store::Regions::Server::default_instance() : *found;
}

inline bool has_servers_in(const store::Regions& regions, const std::string& region) {
  return std::ranges::contains(regions.servers(), region, &store::Regions::Server::region);
}

// During a switch, every server counts as a standby, because another region may have the votes.
inline bool is_standby(const store::Regions& regions, const std::string& name) {
  const store::Regions::Server& server = listed_server(regions, name);
  return !server.name().empty() &&
         (regions.has_unfinished_switch() || server.region() != regions.active());
}

inline bool has_standby(const store::Regions& regions) {
  return regions.has_unfinished_switch() ||
         std::ranges::count(regions.servers(), regions.active(), &store::Regions::Server::region) <
             regions.servers_size();
}

// Whether another region may have been scheduling when the cluster is recovered from this server.
inline bool is_takeover(const store::Regions& regions, const std::string& survivor,
                        bool is_fenced) {
  return is_standby(regions, survivor) || (is_fenced && has_standby(regions));
}
bool is_takeover(const store::Regions& regions, const store::Recovery& recovery);

}  // namespace dkron::state
