// A destination as the API and job files write it. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "domain/alerts/destination.h"
#include "lib/base/text/json_writer.h"

namespace dkron::alerts {

struct DestinationRequest {
  store::Destination row;  // Without its address. The format is empty if neither is given.
  std::optional<store::DestinationAddress> address{};  // Complete. Nullopt: keep the stored one.
  bool has_default_url = false;                        // Only a key was given.
};

// Ignores the fields that the server computes, so that a response can be sent back.
Result<DestinationRequest> parse_destination(const std::string& name, std::string_view json);
// The fields that a user sets, apart from the address, into an open object.
void write_settings(JsonWriter& json, const store::Destination& row);

}  // namespace dkron::alerts
