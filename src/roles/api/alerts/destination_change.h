// A request to save a destination, checked against its caller and the stored row.
// Reads the disk: worker threads only.
#pragma once

#include <string>
#include <vector>

#include "domain/alerts/destination_json.h"
#include "storage/store/store.h"

namespace dkron::api {

struct DestinationChange {
  store::SetDestinationCommand command{};
  std::string generated_key{};
  bool changes_address = false;
  bool replaces_key = false;  // With the generated one.
  std::vector<std::string> warnings{};
};

struct DestinationKeys {
  secrets::Keyring keyring{};
  Result<void> may_store_plain{};  // An error if only other servers have the cluster's key.
};

Result<DestinationChange> plan_destination_change(const store::Reader& reader,
                                                  const auth::Grant& grant,
                                                  const DestinationKeys& keys,
                                                  alerts::DestinationRequest request);

}  // namespace dkron::api
