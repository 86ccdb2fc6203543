#include "net/certificate_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/test_certificates.h"

namespace dkron::net {
namespace {

TEST(CertificateCheck, finds_expired_and_foreign_certificates) {
  const test::Authority authority;
  const auto fault_of = [&authority](const test::Pair& pair) {
    return find_certificate_fault({pair.certificate, pair.key, authority.pem()}).value_or("");
  };
  EXPECT_EQ(fault_of(authority.issue()), "");
  EXPECT_THAT(fault_of(authority.issue("IP:127.0.0.1", -60)), testing::HasSubstr("expired"));
  EXPECT_THAT(fault_of(test::Authority("other").issue()), testing::HasSubstr("issuer"));
}

}  // namespace
}  // namespace dkron::net
