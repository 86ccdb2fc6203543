// Any bytes as an answer of a cloud's API: an error, or addresses that are some.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "extensions/discovery/aws.h"
#include "extensions/discovery/azure.h"
#include "extensions/discovery/discovery.h"
#include "extensions/discovery/gce.h"
#include "extensions/discovery/names.h"
#include "lib/cloud/aws_credentials.h"
#include "lib/cloud/google_token.h"

namespace {

using namespace dkron;

void check(const Result<discovery::AddressPage>& page) {
  if (!page) {
    if (page.error().code != ErrorCode::Corrupt) std::abort();
    return;
  }
  if (page->addresses.size() > discovery::kMaxAddresses) std::abort();
  for (const auto& address : page->addresses) {
    if (address.port == 0 || !discovery::is_ip(address.host)) std::abort();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const auto type : {discovery::AwsAddressType::PrivateV4, discovery::AwsAddressType::PublicV4,
                          discovery::AwsAddressType::PublicV6}) {
    check(discovery::parse_aws_instances(text, type, 8946));
  }
  cloud::explain_aws_error(text);
  cloud::explain_json_error(text);
  cloud::read_aws_profile(text, "default");
  if (const auto credentials = cloud::parse_aws_credentials(text);
      credentials && credentials->secret_access_key.empty()) {
    std::abort();
  }
  check(discovery::parse_gce_instances(text, {"dkron", "", "", "eu-.*"}, 8946));
  check(discovery::parse_gce_instances(text, {"", "role", "dkron", ""}, 8946));
  check(discovery::parse_azure_interfaces(text, "role", "dkron", 8946));
  check(discovery::parse_azure_interfaces(text, "", "", 8946));
  if (const auto account = cloud::parse_service_account(text)) {
    (void)cloud::make_google_assertion(*account, "scope", Instant::from_unix(0));
  }
  if (const auto url = cloud::split_api_url(text); url && !url->path.starts_with('/')) {
    std::abort();
  }
  return 0;
}
