// The XML side of aws.h: answers of the EC2 API are read here and nowhere else.
#include <pugixml.hpp>

#include "extensions/discovery/aws.h"
#include "extensions/discovery/discovery.h"

namespace dkron::discovery {
namespace {

bool parse(pugi::xml_document* document, std::string_view xml) {
  return static_cast<bool>(document->load_buffer(xml.data(), xml.size()));
}

void add_address(const pugi::xml_node& ip, std::uint16_t port, Addresses* addresses) {
  if (addresses->size() >= kMaxAddresses) return;
  if (auto address = to_address(ip.child_value(), port)) addresses->push_back(std::move(*address));
}

void add_instance(const pugi::xml_node& instance, AwsAddressType type, std::uint16_t port,
                  Addresses* addresses) {
  if (std::string_view(instance.child("instanceState").child_value("name")) != "running") return;
  if (type == AwsAddressType::PrivateV4) {
    return add_address(instance.child("privateIpAddress"), port, addresses);
  }
  if (type == AwsAddressType::PublicV4) {
    return add_address(instance.child("ipAddress"), port, addresses);
  }
  for (const pugi::xml_node& interface : instance.child("networkInterfaceSet").children("item")) {
    for (const pugi::xml_node& item : interface.child("ipv6AddressesSet").children("item")) {
      add_address(item.child("ipv6Address"), port, addresses);
    }
  }
}

}  // namespace

Result<AddressPage> parse_aws_instances(std::string_view xml, AwsAddressType type,
                                        std::uint16_t port) {
  pugi::xml_document document;
  const bool is_xml = parse(&document, xml);
  const pugi::xml_node root = document.child("DescribeInstancesResponse");
  if (!is_xml || !root) {
    return fail(ErrorCode::Corrupt, "the API response is not a list of instances");
  }
  AddressPage page;
  page.next_page = root.child_value("nextToken");
  for (const pugi::xml_node& reservation : root.child("reservationSet").children("item")) {
    for (const pugi::xml_node& instance : reservation.child("instancesSet").children("item")) {
      add_instance(instance, type, port, &page.addresses);
    }
  }
  return page;
}

}  // namespace dkron::discovery
