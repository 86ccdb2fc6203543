// provider=azure: the network interfaces of Azure that have a tag, or belong to a scale set.
//
// Blocking; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "extensions/discovery/address_pages.h"

namespace dkron::discovery {

// provider=azure tag_name= tag_value= | resource_group= vm_scale_set=
// [tenant_id= client_id= secret_access_key=] [subscription_id=] [environment=public].
// Keys that are not given come from the variables ARM_* and AZURE_*. Without a secret it is the
// managed identity of this machine that asks (`client_id` then chooses among several), and without
// a subscription it is this machine's.
Result<Addresses> azure_provider(const Query& query);
Result<Addresses> find_azure_interfaces(const Query& query, const cloud::Environment& environment);

// Where a cloud of Azure is; both without a slash at the end.
struct AzureCloud {
  std::string authority;  // "https://login.microsoftonline.com"
  std::string manager;    // "https://management.azure.com"
};

// By `environment`, ARM_ENVIRONMENT or AZURE_ENVIRONMENT: public, usgovernment or china, also in
// the spelling AzureChinaCloud. AZURE_AUTHORITY_HOST and ARM_ENDPOINT take the place of either.
Result<AzureCloud> find_azure_cloud(const cloud::CloudSession& session);

// The private addresses in one answer, one of each interface: the primary one, else the first.
// With `tag_name` of interfaces only that have the tag. Corrupt for what is no list.
Result<AddressPage> parse_azure_interfaces(std::string_view json, std::string_view tag_name,
                                           std::string_view tag_value, std::uint16_t port);

}  // namespace dkron::discovery
