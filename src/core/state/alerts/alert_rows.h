// The rows of destinations, silences and incidents (proto/alerts.proto). The readers block: worker
// threads and the Raft thread only.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/features.h"
#include "core/state/typed_rows.h"
#include "domain/alerts/destination.h"

namespace dkron::state {

inline constexpr ClusterVersion kAlertsVersion = 11;
inline constexpr std::string_view kDestinationRows = "v/~destination/";
inline constexpr std::string_view kIncidentRows = "m/alerts/i/";
inline constexpr std::string_view kSilencesKey = "m/alerts/silences";
inline constexpr std::string_view kAlertStateKey = "m/alerts/state";

inline constexpr std::size_t kDestinationsLimit = 200;

inline std::string destination_key(std::string_view name) {
  return std::string(kDestinationRows).append(name);
}

inline std::string incidents_of(std::string_view destination) {
  return std::string(kIncidentRows).append(destination).append("/");
}

// Sorted by name.
Result<alerts::Destinations> list_destinations(const store::Reader& reader);

// Sorted by destination and key.
inline Result<std::vector<store::Incident>> list_incidents(const store::Reader& reader) {
  return list_messages<store::Incident>(reader, kIncidentRows);
}

}  // namespace dkron::state
