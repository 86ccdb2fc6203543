#include "lib/net/tls/certificate_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>

#include "lib/net/tls/test_certificates.h"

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

TEST(CertificateCheck, a_date_that_has_passed_is_named_with_the_clock) {
  const test::Authority authority;
  const std::string expired = authority.issue("IP:127.0.0.1", -60).certificate;
  const std::string message = verify_chain(expired, authority.pem()).error().message;
  EXPECT_THAT(message, testing::ContainsRegex("by the clock of .* until 2.*Correct the clock"));
  EXPECT_EQ(find_validity_fault(expired), message);
  EXPECT_FALSE(find_validity_fault(authority.pem()));
}

TEST(CertificateCheck, expiry_is_the_earliest_in_the_chain) {
  const std::int64_t before = std::time(nullptr);
  const test::Authority authority;  // Valid for an hour.
  const auto expiry_of = [&authority](long valid_seconds, const std::string& trusted) {
    const test::Pair pair = authority.issue("IP:127.0.0.1", valid_seconds);
    return certificate_expiry({pair.certificate, pair.key, trusted});
  };
  const auto is_after = [before](std::int64_t seconds) {
    return testing::AllOf(testing::Ge(before + seconds), testing::Lt(before + seconds + 600));
  };
  EXPECT_THAT(expiry_of(900, authority.pem()), is_after(900));
  EXPECT_THAT(expiry_of(-900, authority.pem()), is_after(-900));
  EXPECT_THAT(expiry_of(9000, authority.pem()), is_after(3600));
  EXPECT_THAT(expiry_of(9000, test::Authority("other").pem()), is_after(9000));
  EXPECT_EQ(certificate_expiry({"", "", authority.pem()}), 0);
}

}  // namespace
}  // namespace dkron::net
