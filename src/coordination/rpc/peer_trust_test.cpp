#include "coordination/rpc/peer_trust.h"

#include <gtest/gtest.h>

namespace dkron::rpc {
namespace {

// The trust without authentication and role, with only a role, with only authentication, and with
// both: S for Server, A for Agent, C for Client.
std::string trust_row(std::optional<net::CertificateRole> role) {
  net::PeerIdentity peer;
  if (role) peer.certificate = {*role, "n1"};
  std::string row;
  for (const bool requires_authentication : {false, true}) {
    for (const bool has_role : {false, true})
      row += "SACU"[static_cast<int>(trust_of(peer, {requires_authentication, true, has_role}))];
  }
  return row;
}

TEST(PeerTrust, follows_the_certificate_and_the_settings) {
  EXPECT_EQ(trust_row(net::CertificateRole::Server), "SSSS");
  EXPECT_EQ(trust_row(net::CertificateRole::Agent), "AAAA");
  EXPECT_EQ(trust_row(net::CertificateRole::Cli), "CCCC");
  EXPECT_EQ(trust_row(net::CertificateRole::None), "SSSC");
  EXPECT_EQ(trust_row(std::nullopt), "SCCC");
  EXPECT_EQ(trust_of({}, {}), Trust::Server);
  EXPECT_EQ(trust_of({}, {.requires_authentication = true}), Trust::Unverified);
}

TEST(PeerTrust, the_table_forgets_only_closed_connections) {
  ConnectionTable table;
  const auto open = std::make_shared<int>();
  table.add({{"10.0.0.1:1", {}, "dkron-peer-open", open}, Trust::Agent});
  for (int i = 0; i < 200; ++i)
    table.add({{"10.0.0.2:1", {}, "dkron-peer-" + std::to_string(i)}, Trust::Server});
  EXPECT_EQ(table.find("unix-abstract:dkron-peer-open")->trust, Trust::Agent);
  EXPECT_EQ(table.find("unix-abstract:dkron-peer-0"), nullptr);
  EXPECT_EQ(table.find("unix:"), nullptr);
  EXPECT_EQ(table.find("ipv6:%5B::1%5D:5")->identity.address, "[::1]:5");
  EXPECT_EQ(table.find("ipv4:10.0.0.3:5")->trust, Trust::Client);
}

}  // namespace
}  // namespace dkron::rpc
