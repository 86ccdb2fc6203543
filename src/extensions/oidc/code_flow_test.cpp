#include "extensions/oidc/code_flow.h"

#include "extensions/oidc/pkce.h"
#include "extensions/oidc/test_support.h"

namespace dkron::oidc {
namespace {

class CodeFlowTest : public ProviderTest {
 protected:
  std::string finish_with_nonce_of(const std::string& verifier) {
    boost::json::object all = claims();
    all["nonce"] = nonce_of(challenge_of(verifier));
    token_response_["id_token"] = key_.sign(all);
    return outcome([this](const OnIdentity& done) { flow_.finish("a&b", secret_, done); });
  }

  const std::string secret_ = make_verifier();
  CodeFlow flow_{clock_, {.oidc = issuer_, .client_secret = "s:t"}, fetch()};
};

TEST(Pkce, matches_the_example_of_rfc_7636) {
  EXPECT_EQ(challenge_of("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
            "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
}

TEST_F(CodeFlowTest, keeps_the_query_of_the_authorization_endpoint) {
  std::string url;
  flow_.start("c", "s", [&url](const Result<std::string>& started) { url = started.value(); });
  respond();
  EXPECT_THAT(url, testing::StartsWith("https://id.test/auth?tenant=a&response_type=code&"));
}

TEST_F(CodeFlowTest, accepts_only_the_id_token_of_this_login) {
  EXPECT_EQ(finish_with_nonce_of(secret_), "alice operator");
  EXPECT_THAT(requests_.back().body, testing::HasSubstr("code=a%26b&code_verifier=" + secret_));
  EXPECT_EQ(net::find_header(requests_.back().headers, "Authorization"), "Basic ZGtyb246cyUzQXQ=");
  EXPECT_THAT(finish_with_nonce_of(make_verifier()), testing::HasSubstr("nonce"));
}

TEST_F(CodeFlowTest, sends_the_secret_in_the_body_if_the_provider_takes_nothing_else) {
  discovery_["token_endpoint_auth_methods_supported"] = boost::json::array(1, "client_secret_post");
  EXPECT_EQ(finish_with_nonce_of(secret_), "alice operator");
  EXPECT_THAT(requests_.back().body, testing::EndsWith("&client_id=dkron&client_secret=s%3At"));
}

}  // namespace
}  // namespace dkron::oidc
