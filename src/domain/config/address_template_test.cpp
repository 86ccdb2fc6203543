#include "domain/config/address_template.h"

#include <gtest/gtest.h>
#include <net/if.h>

namespace dkron::config {
namespace {

InterfaceAddress address(const std::string& interface, const std::string& ip, std::size_t prefix,
                         bool is_default = false) {
  return {interface, *IpAddress::parse(ip), prefix, IFF_UP, is_default};
}

const std::vector<InterfaceAddress> kMachine = {
    address("lo", "127.0.0.1", 8),        address("lo", "::1", 128),
    address("docker0", "172.17.0.1", 16), address("eth0", "10.1.2.3", 24, true),
    address("eth0", "fe80::1", 64, true), address("eth0", "fd00::5", 64, true),
    address("eth1", "93.184.216.34", 24), address("eth1", "192.168.7.9", 24),
};

std::string value_of(std::string_view pipeline) {
  const auto value = evaluate_pipeline(pipeline, kMachine);
  return value ? *value : "error: " + value.error().message;
}

TEST(AddressTemplate, knows_the_short_functions) {
  EXPECT_EQ(value_of("GetPrivateIP"), "10.1.2.3");
  EXPECT_EQ(value_of("GetPrivateIPs"), "10.1.2.3 fd00::5 172.17.0.1 192.168.7.9");
  EXPECT_EQ(value_of("GetPublicIP"), "93.184.216.34");
  EXPECT_EQ(value_of("GetInterfaceIP \"eth1\""), "93.184.216.34");
  EXPECT_EQ(value_of(" GetInterfaceIPs `eth1` "), "93.184.216.34 192.168.7.9");
  EXPECT_EQ(value_of("GetInterfaceIP \"eth7\""), "");
}

TEST(AddressTemplate, chooses_in_pipelines) {
  EXPECT_EQ(value_of("GetPrivateInterfaces | include \"network\" \"192.168.0.0/16\" "
                     "| attr \"address\""),
            "192.168.7.9");
  EXPECT_EQ(value_of("GetAllInterfaces | include \"name\" \"lo\" | include \"type\" \"IPv4\" "
                     "| attr \"address\""),
            "127.0.0.1");
  EXPECT_EQ(
      value_of("GetAllInterfaces | exclude \"name\" \"lo|docker\" | exclude \"type\" \"ipv6\" "
               "| sort \"-address\" | join \"address\" \",\""),
      "192.168.7.9,93.184.216.34,10.1.2.3");
  EXPECT_EQ(value_of("GetAllInterfaces | include \"flags\" \"up|forwardable\" | unique \"name\" "
                     "| join \"name\" \" \""),
            "docker0 eth0 eth1");
  EXPECT_EQ(value_of("GetAllInterfaces | include \"rfc\" \"1918\" | offset 1 | limit 1 "
                     "| attr \"address\""),
            "10.1.2.3");
  EXPECT_EQ(value_of("GetDefaultInterfaces | attr \"name\""), "eth0");
  EXPECT_EQ(value_of("GetPrivateInterfaces | math \"network\" \"+1\" | attr \"address\""),
            "10.1.2.1");
  EXPECT_EQ(value_of("GetPublicInterfaces | attr \"string\""), "93.184.216.34/24");
}

TEST(AddressTemplate, says_what_is_wrong) {
  EXPECT_EQ(value_of("nope"), "error: function \"nope\" not defined");
  EXPECT_EQ(value_of("GetAllInterfaces | nope"), "error: function \"nope\" not defined");
  EXPECT_EQ(value_of("GetAllInterfaces | attr \"moon\""),
            "error: unable to find attribute \"moon\"");
  for (const char* broken :
       {"", "|", "GetAllInterfaces", "GetAllInterfaces | attr", "GetPrivateIP | attr \"name\"",
        "GetAllInterfaces | include \"name\" \"(\"", "GetAllInterfaces | limit x", "GetInterfaceIP",
        "GetAllInterfaces | include \"name", "GetAllInterfaces | math \"address\" \"x\""}) {
    EXPECT_TRUE(value_of(broken).starts_with("error: ")) << broken;
  }
}

}  // namespace
}  // namespace dkron::config
