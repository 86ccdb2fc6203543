// The JSON side of azure.h: lists of network interfaces are read here and nowhere else.
#include <algorithm>
#include <boost/json.hpp>
#include <optional>

#include "extensions/discovery/azure.h"
#include "extensions/discovery/discovery.h"
#include "lib/base/text/ascii.h"
#include "lib/codec/json_fields.h"

namespace dkron::discovery {
namespace {

namespace json = boost::json;

bool is_primary(const json::object* configuration) {
  const json::value* value =
      configuration == nullptr ? nullptr : configuration->if_contains("primary");
  return value != nullptr && value->is_bool() && value->get_bool();
}

// Azure takes names of tags without regard to case, and keeps the first spelling.
bool has_tag(const json::object* interface, std::string_view name, std::string_view value) {
  const json::object* tags = codec::find_object(interface, "tags");
  if (tags == nullptr) return false;
  return std::any_of(tags->begin(), tags->end(), [&](const auto& tag) {
    return ascii_lower(tag.key()) == ascii_lower(name) &&
           codec::find_text(tags, tag.key()) == value;
  });
}

std::optional<config::HostPort> address_of(const json::object* interface, std::uint16_t port) {
  const json::array* configurations =
      codec::find_array(codec::find_object(interface, "properties"), "ipConfigurations");
  if (configurations == nullptr) return std::nullopt;
  std::optional<config::HostPort> first;
  for (const json::value& configuration : *configurations) {
    const json::object* properties = codec::find_object(configuration.if_object(), "properties");
    auto address = to_address(codec::find_text(properties, "privateIPAddress"), port);
    if (address && is_primary(properties)) return address;
    if (!first) first = std::move(address);
  }
  return first;
}

}  // namespace

Result<AddressPage> parse_azure_interfaces(std::string_view text, std::string_view tag_name,
                                           std::string_view tag_value, std::uint16_t port) {
  const auto list = codec::parse_object(text);
  const json::array* interfaces = codec::find_array(list ? &*list : nullptr, "value");
  if (interfaces == nullptr) {
    return fail(ErrorCode::Corrupt, "the API response is not a list of network interfaces");
  }
  AddressPage page;
  page.next_page = codec::find_text(&*list, "nextLink");
  for (const json::value& value : *interfaces) {
    if (page.addresses.size() >= kMaxAddresses) break;
    const json::object* interface = value.if_object();
    if (!tag_name.empty() && !has_tag(interface, tag_name, tag_value)) continue;
    if (auto address = address_of(interface, port)) page.addresses.push_back(std::move(*address));
  }
  return page;
}

}  // namespace dkron::discovery
