#include "extensions/discovery/azure.h"

#include <algorithm>
#include <array>

#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"

namespace dkron::discovery {
namespace {

// That of the interfaces of scale sets, which the other list knows, too.
constexpr const char* kApiVersion = "?api-version=2018-10-01";
constexpr const char* kAzureMetadataHost = "http://169.254.169.254";

struct NamedCloud {
  std::array<std::string_view, 3> names;
  const char* authority;
  const char* manager;
};

constexpr std::array<NamedCloud, 3> kAzureClouds = {{
    {{"public", "azurepubliccloud", "azurecloud"},
     "https://login.microsoftonline.com",
     "https://management.azure.com"},
    {{"usgovernment", "azureusgovernmentcloud", "azureusgovernment"},
     "https://login.microsoftonline.us",
     "https://management.usgovcloudapi.net"},
    {{"china", "azurechinacloud", "azurechina"},
     "https://login.partner.microsoftonline.cn",
     "https://management.chinacloudapi.cn"},
}};

// What one call asks for, page by page.
struct AzureListing {
  cloud::ApiUrl manager;
  std::string first_path;
  std::string token;
  std::string tag_name;
  std::string tag_value;
};

std::string without_slash(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  return url;
}

Result<std::string> ask_azure_machine(const cloud::CloudSession& session, const std::string& path) {
  std::string host = session.setting("", {"AZURE_POD_IDENTITY_AUTHORITY_HOST"});
  if (host.empty()) host = kAzureMetadataHost;
  cloud::CloudRequest request{.what = "error querying instance metadata",
                              .url = without_slash(host) + "/metadata/" + path};
  request.headers = {{"Metadata", "true"}};
  request.is_metadata = true;
  return session.fetch(request);
}

// As the managed identity of this machine, or that one of several.
Result<std::string> ask_identity(const cloud::CloudSession& session, const AzureCloud& cloud,
                                 const std::string& client) {
  std::string path = "identity/oauth2/token?api-version=2018-02-01&resource=" +
                     net::encode_query(cloud.manager + "/");
  if (!client.empty()) path += "&client_id=" + net::encode_query(client);
  auto body = ask_azure_machine(session, path);
  if (body) return body;
  return cloud::fail_with_hint(body.error(),
                               "secret_access_key is required without a managed identity");
}

// As an application, with a secret.
Result<std::string> log_in(cloud::CloudSession* session, const AzureCloud& cloud,
                           const std::string& client, const std::string& secret) {
  const std::string tenant = session->setting("tenant_id", {"ARM_TENANT_ID", "AZURE_TENANT_ID"});
  if (tenant.empty() || client.empty()) {
    return session->failed(ErrorCode::InvalidArgument,
                           "secret_access_key requires tenant_id and client_id");
  }
  cloud::CloudRequest request{
      .what = "error getting a token",
      .url = cloud.authority + "/" + net::encode_segment(tenant) + "/oauth2/v2.0/token",
      .method = "POST"};
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"}};
  request.body = "grant_type=client_credentials&client_id=" + net::encode_query(client) +
                 "&client_secret=" + net::encode_query(secret) +
                 "&scope=" + net::encode_query(cloud.manager + "/.default");
  return session->fetch(request);
}

Result<std::string> find_token(cloud::CloudSession* session, const AzureCloud& cloud) {
  const std::string client = session->setting("client_id", {"ARM_CLIENT_ID", "AZURE_CLIENT_ID"});
  const std::string secret =
      session->setting("secret_access_key", {"ARM_CLIENT_SECRET", "AZURE_CLIENT_SECRET"});
  session->add_secret(secret);
  DK_ASSIGN(const auto body, secret.empty() ? ask_identity(*session, cloud, client)
                                            : log_in(session, cloud, client, secret));
  const auto answer = codec::parse_object(body);
  std::string token(codec::find_text(answer ? &*answer : nullptr, "access_token"));
  if (token.empty()) return session->failed(ErrorCode::Corrupt, "the response contains no token");
  session->add_secret(token);
  return token;
}

Result<std::string> find_subscription(const cloud::CloudSession& session) {
  std::string given =
      session.setting("subscription_id", {"ARM_SUBSCRIPTION_ID", "AZURE_SUBSCRIPTION_ID"});
  if (!given.empty()) return given;
  const auto own = ask_azure_machine(
      session, "instance/compute/subscriptionId?api-version=2021-02-01&format=text");
  if (!own) {
    return cloud::fail_with_hint(own.error(), "subscription_id is required outside Azure");
  }
  return std::string(go::trim_space(*own));
}

Result<AzureListing> make_azure_listing(cloud::CloudSession* session) {
  AzureListing listing;
  listing.tag_name = session->setting("tag_name");
  listing.tag_value = session->setting("tag_value");
  const std::string group = session->setting("resource_group");
  const std::string set = session->setting("vm_scale_set");
  const bool has_tag = !listing.tag_name.empty() && !listing.tag_value.empty();
  const bool has_set = !group.empty() && !set.empty();
  const bool has_half =
      listing.tag_name.empty() != listing.tag_value.empty() || group.empty() != set.empty();
  if (has_tag == has_set || has_half) {
    return session->failed(ErrorCode::InvalidArgument,
                           "set either tag_name and tag_value, or resource_group and "
                           "vm_scale_set");
  }
  const auto cloud = find_azure_cloud(*session);
  if (!cloud) return fail(cloud.error());
  auto manager = cloud::split_api_url(cloud->manager);
  if (!manager) return session->failed(manager.error().code, manager.error().message);
  listing.manager = std::move(*manager);
  auto token = find_token(session, *cloud);
  if (!token) return fail(std::move(token.error()));
  listing.token = std::move(*token);
  DK_ASSIGN(const auto subscription, find_subscription(*session));
  listing.first_path =
      without_slash(listing.manager.path) + "/subscriptions/" + net::encode_segment(subscription);
  if (has_set) {
    listing.first_path += "/resourceGroups/" + net::encode_segment(group) +
                          "/providers/Microsoft.Compute/virtualMachineScaleSets/" +
                          net::encode_segment(set) + "/networkInterfaces";
  } else {
    listing.first_path += "/providers/Microsoft.Network/networkInterfaces";
  }
  listing.first_path += kApiVersion;
  return listing;
}

// `page` is a whole URL that the answer before named; the token stays with the host it is for.
Result<AddressPage> ask_azure_page(const cloud::CloudSession& session, const AzureListing& listing,
                                   const std::string& page, std::uint16_t port) {
  std::string path = listing.first_path;
  if (!page.empty()) {
    const auto next = cloud::split_api_url(page);
    if (!next || next->origin != listing.manager.origin) {
      return session.failed(ErrorCode::Corrupt, "the next page of the list is on a different host");
    }
    path = next->path;
  }
  cloud::CloudRequest request{.what = "error listing network interfaces",
                              .url = listing.manager.origin + path};
  request.headers = {{"Authorization", "Bearer " + listing.token}};
  DK_ASSIGN(const auto body, session.fetch(request));
  auto interfaces = parse_azure_interfaces(body, listing.tag_name, listing.tag_value, port);
  if (!interfaces) return session.failed(interfaces.error().code, interfaces.error().message);
  return interfaces;
}

}  // namespace

Result<Addresses> azure_provider(const Query& query) {
  return find_azure_interfaces(query, &cloud::process_environment);
}

Result<Addresses> find_azure_interfaces(const Query& query, const cloud::Environment& environment) {
  cloud::CloudSession session("discover-azure", query, environment);
  DK_ASSIGN(const auto listing, make_azure_listing(&session));
  return collect_pages(session, [&](const std::string& page) {
    return ask_azure_page(session, listing, page, query.default_port);
  });
}

Result<AzureCloud> find_azure_cloud(const cloud::CloudSession& session) {
  AzureCloud cloud{without_slash(session.setting("", {"AZURE_AUTHORITY_HOST"})),
                   without_slash(session.setting("", {"ARM_ENDPOINT"}))};
  if (!cloud.authority.empty() && !cloud.manager.empty()) return cloud;
  std::string name =
      ascii_lower(session.setting("environment", {"ARM_ENVIRONMENT", "AZURE_ENVIRONMENT"}));
  if (name.empty()) name = "public";
  const auto known =
      std::find_if(kAzureClouds.begin(), kAzureClouds.end(), [&name](const NamedCloud& entry) {
        return std::find(entry.names.begin(), entry.names.end(), name) != entry.names.end();
      });
  if (known == kAzureClouds.end()) {
    return session.failed(
        ErrorCode::InvalidArgument,
        "environment must be public, usgovernment or china; for other clouds, set "
        "AZURE_AUTHORITY_HOST and ARM_ENDPOINT");
  }
  if (cloud.authority.empty()) cloud.authority = known->authority;
  if (cloud.manager.empty()) cloud.manager = known->manager;
  return cloud;
}

}  // namespace dkron::discovery
