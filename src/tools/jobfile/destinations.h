// Destinations in job files: how they are read, written and compared.
//
// A server never returns the address of a destination, which is its URL and its key. A file may
// have one, but only destination_request_body() writes it. Pure functions, thread-safe.
#pragma once

#include <string>

#include "domain/alerts/destination_json.h"
#include "lib/codec/document.h"
#include "lib/codec/json.h"

namespace dkron::jobfile {

// `entry` is a map with `kind: destination`.
Result<alerts::DestinationRequest> read_destination(const std::string& name,
                                                    const codec::JsonValue& entry);

// Without the address, and without the settings that have their default value.
codec::Node canonical_destination(const store::Destination& row);
bool has_same_settings(const store::Destination& a, const store::Destination& b);

std::string destination_request_body(const alerts::DestinationRequest& request);

}  // namespace dkron::jobfile
