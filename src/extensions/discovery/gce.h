// provider=gce: the running instances of a Google Cloud project with a network tag or a label.
//
// Blocking; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "extensions/discovery/address_pages.h"

namespace dkron::discovery {

// provider=gce [tag_value=] [label_key= label_value=] [project_name=] [zone_pattern=]
// [credentials_file=]. One of the two filters is needed; with both an instance must match both.
// Credentials and the project when it is not given: google_token.h. The API is where
// CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE says ("https://compute.googleapis.com/compute/v1/").
Result<Addresses> gce_provider(const Query& query);
Result<Addresses> find_gce_instances(const Query& query, const cloud::Environment& environment);

struct GceFilter {
  std::string tag;  // "" = any
  std::string label_key;
  std::string label_value;
  // An RE2 expression for the whole name of a zone; "" = all. A wrong one matches nothing.
  std::string zone_pattern;
};

// The internal addresses in one answer, of each instance the first. Corrupt for what is no
// aggregated list.
Result<AddressPage> parse_gce_instances(std::string_view json, const GceFilter& filter,
                                        std::uint16_t port);

}  // namespace dkron::discovery
