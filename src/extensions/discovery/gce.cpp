#include "extensions/discovery/gce.h"

#include <re2/re2.h>

#include <boost/json.hpp>
#include <optional>

#include "extensions/discovery/discovery.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/cloud/google_token.h"
#include "lib/codec/json_fields.h"

namespace dkron::discovery {
namespace {

namespace json = boost::json;

constexpr const char* kApi = "https://compute.googleapis.com/compute/v1/";
// A zone that is down leaves the others in the list. What is not needed stays away: an instance has
// kilobytes of it.
constexpr const char* kParameters =
    "?returnPartialSuccess=true&fields=nextPageToken,items/*/instances("
    "status,labels,tags/items,networkInterfaces(networkIP,ipv6Address))";

Result<GceFilter> read_filter(const cloud::CloudSession& session) {
  GceFilter filter{session.setting("tag_value"), session.setting("label_key"),
                   session.setting("label_value"), session.setting("zone_pattern")};
  if (filter.label_key.empty() != filter.label_value.empty()) {
    return session.failed(ErrorCode::InvalidArgument,
                          "label_key and label_value must be set together");
  }
  if (filter.tag.empty() && filter.label_key.empty()) {
    return session.failed(ErrorCode::InvalidArgument,
                          "set either tag_value, or label_key and label_value");
  }
  const re2::RE2 zones(filter.zone_pattern, re2::RE2::Quiet);
  if (zones.ok()) return filter;
  return session.failed(ErrorCode::InvalidArgument, "zone_pattern: " + zones.error());
}

bool has_network_tag(const json::object* instance, std::string_view tag) {
  const json::array* tags = codec::find_array(codec::find_object(instance, "tags"), "items");
  if (tags == nullptr) return false;
  for (const json::value& value : *tags) {
    const json::string* text = value.if_string();
    if (text != nullptr && std::string_view(*text) == tag) return true;
  }
  return false;
}

bool matches(const json::object* instance, const GceFilter& filter) {
  if (codec::find_text(instance, "status") != "RUNNING") return false;
  if (!filter.tag.empty() && !has_network_tag(instance, filter.tag)) return false;
  return filter.label_key.empty() || codec::find_text(codec::find_object(instance, "labels"),
                                                      filter.label_key) == filter.label_value;
}

std::optional<config::HostPort> address_of_instance(const json::object* instance,
                                                    std::uint16_t port) {
  const json::array* interfaces = codec::find_array(instance, "networkInterfaces");
  if (interfaces == nullptr) return std::nullopt;
  for (const json::value& interface : *interfaces) {
    for (const char* key : {"networkIP", "ipv6Address"}) {
      if (auto address = to_address(codec::find_text(interface.if_object(), key), port))
        return address;
    }
  }
  return std::nullopt;
}

Result<AddressPage> ask_page(const cloud::CloudSession& session, const GceFilter& filter,
                             const std::string& url, const std::string& token,
                             const std::string& page, std::uint16_t port) {
  cloud::CloudRequest request{.what = "error listing instances", .url = url};
  if (!page.empty()) request.url += "&pageToken=" + net::encode_query(page);
  request.headers = {{"Authorization", "Bearer " + token}};
  DK_ASSIGN(const auto body, session.fetch(request));
  auto instances = parse_gce_instances(body, filter, port);
  if (!instances) return session.failed(instances.error().code, instances.error().message);
  return instances;
}

std::string list_url(const cloud::CloudSession& session, const std::string& project) {
  std::string api = session.setting("", {"CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE"});
  if (api.empty()) api = kApi;
  if (!api.ends_with('/')) api += '/';
  return api + "projects/" + net::encode_segment(project) + "/aggregated/instances" + kParameters;
}

}  // namespace

Result<Addresses> gce_provider(const Query& query) {
  return find_gce_instances(query, &cloud::process_environment);
}

Result<Addresses> find_gce_instances(const Query& query, const cloud::Environment& environment) {
  cloud::CloudSession session("discover-gce", query, environment);
  DK_ASSIGN(const auto filter, read_filter(session));
  std::string project = session.setting("project_name");
  DK_ASSIGN(const auto access,
            cloud::find_google_access(
                &session, {.scope = "https://www.googleapis.com/auth/compute.readonly",
                           .needs_project = project.empty(),
                           .hint = "credentials_file is required outside Google Cloud"}));
  if (project.empty()) project = access.project;
  if (project.empty()) {
    return session.failed(ErrorCode::InvalidArgument,
                          "project_name is required because the credentials do not name a project");
  }
  const std::string url = list_url(session, project);
  return collect_pages(session, [&](const std::string& page) {
    return ask_page(session, filter, url, access.token, page, query.default_port);
  });
}

Result<AddressPage> parse_gce_instances(std::string_view text, const GceFilter& filter,
                                        std::uint16_t port) {
  const auto list = codec::parse_object(text);
  if (!list || (list->contains("items") && !list->at("items").is_object())) {
    return fail(ErrorCode::Corrupt, "the API response is not a list of instances");
  }
  AddressPage page;
  page.next_page = codec::find_text(&*list, "nextPageToken");
  const json::object* zones = codec::find_object(&*list, "items");
  if (zones == nullptr) return page;  // Nothing matched; the API leaves it out.
  const re2::RE2 pattern(filter.zone_pattern, re2::RE2::Quiet);
  for (const auto& [scope, content] : *zones) {
    std::string_view zone = scope;  // "zones/europe-west1-b"
    if (zone.starts_with("zones/")) zone.remove_prefix(6);
    if (!filter.zone_pattern.empty() &&
        !re2::RE2::FullMatch(re2::StringPiece(zone.data(), zone.size()), pattern)) {
      continue;
    }
    const json::array* instances = codec::find_array(content.if_object(), "instances");
    if (instances == nullptr) continue;
    for (const json::value& instance : *instances) {
      if (page.addresses.size() >= kMaxAddresses) return page;
      if (!matches(instance.if_object(), filter)) continue;
      if (auto address = address_of_instance(instance.if_object(), port)) {
        page.addresses.push_back(std::move(*address));
      }
    }
  }
  return page;
}

}  // namespace dkron::discovery
