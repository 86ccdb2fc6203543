#include "lib/net/tls/certificate_issuer.h"

#include <gtest/gtest.h>

#include "lib/net/tls/certificate_check.h"
#include "lib/net/tls/test_certificates.h"

namespace dkron::net {
namespace {

class CertificateIssuer : public testing::Test {
 protected:
  std::string issue(CertificateRole role) const {
    return issue_certificate(authority_, {{role, "n1"}, 10}).value().certificate;
  }
  std::string refusal(const CertificateRequest& request) const {
    const auto issued = issue_certificate(authority_, request);
    return issued ? "" : issued.error().message;
  }
  const KeyPair authority_ = create_authority(30).value();
};

TEST_F(CertificateIssuer, writes_the_role_and_the_name) {
  const CertificateHolder wanted{CertificateRole::Agent, std::string(200, 'n')};
  const KeyPair pair = issue_certificate(authority_, {wanted, 10, {"::2"}, {"*.a.b"}}).value();
  EXPECT_EQ(holder_of(pair.certificate).role, wanted.role);
  EXPECT_EQ(holder_of(pair.certificate).name, wanted.name);
  EXPECT_EQ(find_certificate_fault({pair.certificate, pair.key, authority_.certificate}),
            std::nullopt);
}

TEST_F(CertificateIssuer, refuses_bad_requests) {
  const CertificateHolder agent{CertificateRole::Agent, "n1"};
  EXPECT_NE(refusal({agent, 10, {}, {"Server.dkron"}}).find("reserved"), std::string::npos);
  EXPECT_NE(refusal({agent, 10, {}, {"a,DNS:server.dkron"}}).find("not a DNS"), std::string::npos);
  EXPECT_NE(refusal({agent, 10, {"1.2.3"}}).find("not an IP"), std::string::npos);
  EXPECT_NE(refusal({agent, 31}).find("the CA expires"), std::string::npos);
  EXPECT_NE(refusal({agent, 0}).find("between 1 and"), std::string::npos);
  EXPECT_NE(refusal({{agent.role, "a\nb"}, 10}).find("control"), std::string::npos);
  EXPECT_FALSE(issue_certificate({authority_.certificate, create_authority(30)->key}, {agent, 10}));
}

TEST_F(CertificateIssuer, a_role_replaces_the_address) {
  EXPECT_TRUE(check_node(issue(CertificateRole::Server), {"10.0.0.1", true, true}));
  EXPECT_TRUE(check_node(issue(CertificateRole::Agent), {"10.0.0.1", false, true}));
  EXPECT_FALSE(check_node(issue(CertificateRole::Agent), {"127.0.0.1", true, false}));
  EXPECT_FALSE(check_node(issue(CertificateRole::Cli), {"127.0.0.1", false, false}));
}

TEST_F(CertificateIssuer, an_agent_must_have_the_expected_name) {
  EXPECT_TRUE(check_node(issue(CertificateRole::Agent), {"10.0.0.1", false, true, "n1"}));
  EXPECT_FALSE(check_node(issue(CertificateRole::Agent), {"10.0.0.1", false, true, "n2"}));
}

TEST_F(CertificateIssuer, a_revocation_list_keeps_its_entries) {
  const std::string first = issue(CertificateRole::Server);
  const std::string second = issue(CertificateRole::Server);
  ExpectedNode expected{.revoked = revoke_certificate(authority_, "", first).value()};
  EXPECT_TRUE(check_node(second, expected));
  for (int i = 0; i < 2; ++i)
    expected.revoked = revoke_certificate(authority_, expected.revoked, second).value();
  EXPECT_FALSE(check_node(first, expected));
  EXPECT_FALSE(check_node(second, expected));

  const KeyPair other = create_authority(30).value();
  const std::string foreign =
      issue_certificate(other, {{CertificateRole::Cli, "a"}, 1})->certificate;
  EXPECT_FALSE(revoke_certificate(authority_, "", foreign));
  EXPECT_FALSE(revoke_certificate(other, expected.revoked, foreign));
  EXPECT_FALSE(revoke_certificate(authority_, "", authority_.certificate));
}

TEST_F(CertificateIssuer, a_certificate_without_a_role_needs_the_address) {
  const test::Authority other;
  const std::string plain = other.issue("IP:10.0.0.1,DNS:*.dkron").certificate;
  EXPECT_TRUE(check_node(plain, {"10.0.0.1", true, false}));
  EXPECT_FALSE(check_node(plain, {"10.0.0.2", true, false}));
  EXPECT_FALSE(check_node(plain, {"10.0.0.1", true, true}));
  EXPECT_EQ(holder_of(other.issue("DNS:agent.dkron,DNS:server.dkron").certificate).role,
            CertificateRole::Agent);
}

}  // namespace
}  // namespace dkron::net
