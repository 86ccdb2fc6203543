#include "extensions/oidc/claims.h"
#include "extensions/oidc/test_support.h"

namespace dkron::oidc {
namespace {

using boost::json::array;
using boost::json::object;
using testing::HasSubstr;

class VerifierTest : public ProviderTest {
 protected:
  std::string verify(const std::string& jwt) {
    return outcome([&](const OnIdentity& done) { verifier_.verify_bearer(jwt, done); });
  }
  std::string with_header(const std::string& header) const {
    const std::string jwt = key_.sign(claims());
    return encode_base64url(header) + jwt.substr(jwt.find('.'));
  }

  Verifier verifier_{clock_, issuer_, fetch()};
};

TEST_F(VerifierTest, checks_every_claim) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"({})", "alice operator"},
      {R"({"iss": "https://id.test/"})", "is not trusted"},
      {R"({"aud": "other"})", "audience"},
      {R"({"aud": null})", "audience"},
      {R"({"aud": ["dkron"]})", "alice operator"},
      {R"({"aud": ["dkron", "other"]})", "(azp)"},
      {R"({"aud": ["dkron", "other"], "azp": "dkron"})", "alice operator"},
      {R"({"azp": "other"})", "(azp)"},
      {R"({"exp": null})", "no expiry"},
      {R"({"exp": "1900000000"})", "no expiry"},
      {R"({"exp": 1800000000})", "expired at"},
      {R"({"exp": -1e300})", "expired at"},
      {R"({"exp": 1e300})", "alice operator"},
      {R"({"nbf": 1800000060})", "alice operator"},
      {R"({"nbf": 1800000061})", "cannot be used before"},
      {R"({"nbf": "soon"})", "not a number"},
      {R"({"sub": ""})", "no subject"},
      {R"({"groups": "ops"})", "alice operator"},
      {R"({"groups": ["Ops", 1]})", "mapped to a policy"},
      {R"({"groups": null})", "has no groups"}};
  for (const auto& [changes, expected] : cases)
    EXPECT_THAT(verify(key_.sign(claims(*parse_object(changes)))), HasSubstr(expected)) << changes;
}

TEST_F(VerifierTest, reads_nested_claims_and_makes_the_name_printable) {
  issuer_.groups_claim = "/kubernetes.io/namespace";
  issuer_.name_claim = "email";
  const auto changes = parse_object(R"({"kubernetes.io": {"namespace": "ops"}, "groups": null})");
  object all = claims(*changes);
  all["email"] = "a\n" + std::string(200, 'b');
  const auth::Identity identity = identify(all, issuer_, clock_.wall()).value();
  EXPECT_THAT(identity.policies, testing::ElementsAre("operator"));
  EXPECT_EQ(identity.name.size(), auth::Token::kNameLimitBytes);
  EXPECT_THAT(identity.name, testing::Not(HasSubstr("\n")));
}

TEST_F(VerifierTest, accepts_each_asymmetric_algorithm_only_with_an_intact_signature) {
  const TestKey rsa = TestKey::rsa();
  const TestKey p384 = TestKey::ec(CJOSE_JWK_EC_P_384);
  const TestKey p521 = TestKey::ec(CJOSE_JWK_EC_P_521);
  for (const TestKey* key : {&rsa, &p384, &p521}) keys_.push_back(key->jwk("one"));
  const std::map<const char*, const TestKey*> signers{
      {"RS256", &rsa}, {"RS384", &rsa},  {"RS512", &rsa},  {"PS256", &rsa}, {"PS384", &rsa},
      {"PS512", &rsa}, {"ES256", &key_}, {"ES384", &p384}, {"ES512", &p521}};
  for (const auto& [algorithm, key] : signers) {
    const std::string jwt = key->sign(claims(), algorithm);
    const std::string other = key->sign(claims(*parse_object(R"({"sub": "bob"})")), algorithm);
    const std::string content = jwt.substr(0, jwt.rfind('.'));
    EXPECT_EQ(verify(jwt), "alice operator") << algorithm;
    for (const std::string& signature : {other.substr(other.rfind('.')), std::string(".AAAA")})
      EXPECT_THAT(verify(content + signature), HasSubstr("signature is wrong")) << algorithm;
  }
}

TEST_F(VerifierTest, refuses_other_algorithms_and_malformed_tokens) {
  for (const char* header : {R"({"alg":"none"})", R"({"alg":"HS256"})", R"({"alg":1})", "{}"})
    EXPECT_THAT(verify(with_header(header)), HasSubstr("is not allowed")) << header;
  EXPECT_THAT(verify(with_header(R"({"alg":"ES256","crit":["b64"]})")), HasSubstr("(crit)"));
  EXPECT_THAT(verify(with_header("[]")), HasSubstr("malformed"));
  EXPECT_THAT(verify("a.b.c.d.e"), HasSubstr("three parts"));
  EXPECT_TRUE(requests_.empty());
  EXPECT_THAT(verify(with_header(R"({"alg":"RS256","kid":"one"})")), HasSubstr("has no key"));
  EXPECT_THAT(verify(with_header(R"({"alg":"ES384","kid":"one"})")), HasSubstr("has no key"));
}

TEST_F(VerifierTest, ignores_keys_that_are_weak_or_meant_for_something_else) {
  const TestKey weak = TestKey::rsa(1024);
  keys_ = array{weak.jwk("weak"), key_.jwk("enc"), key_.jwk("other")};
  keys_[1].as_object()["use"] = "enc";
  keys_[2].as_object()["alg"] = "ES384";
  EXPECT_THAT(verify(weak.sign(claims(), "RS256", "weak")), HasSubstr("has no key"));
  for (const char* id : {"enc", "other"})
    EXPECT_THAT(verify(key_.sign(claims(), "ES256", id)), HasSubstr("has no key"));
}

TEST_F(VerifierTest, learns_a_new_key_at_once_and_drops_a_withdrawn_one_in_time) {
  const std::string old_jwt = key_.sign(claims());
  EXPECT_EQ(verify(old_jwt), "alice operator");
  const TestKey next = TestKey::ec();
  keys_.push_back(next.jwk("two"));
  EXPECT_EQ(verify(next.sign(claims(), "ES256", "two")), "alice operator");
  keys_.erase(keys_.begin());
  EXPECT_EQ(verify(old_jwt), "alice operator");
  clock_.advance(Provider::kFreshFor);
  EXPECT_THAT(verify(old_jwt), HasSubstr("has no key"));
}

TEST_F(VerifierTest, limits_the_fetches_that_unknown_keys_cause) {
  for (int i = 0; i < 50; ++i)
    EXPECT_THAT(verify(key_.sign(claims(), "ES256", "unknown")), HasSubstr("has no key"));
  EXPECT_EQ(requests_.size(), std::size_t{2} * Provider::kFetchBurst);
}

TEST_F(VerifierTest, does_not_remember_a_token_beyond_its_expiry) {
  const std::string jwt = key_.sign(claims(*parse_object(R"({"exp": 1800000002})")));
  EXPECT_EQ(verify(jwt), "alice operator");
  clock_.advance(seconds(2));
  EXPECT_THAT(verify(jwt), HasSubstr("expired at"));
}

TEST_F(VerifierTest, uses_known_keys_for_an_hour_while_the_provider_is_down) {
  const std::string jwt = key_.sign(claims());
  EXPECT_EQ(verify(jwt), "alice operator");
  is_down_ = true;
  for (const Duration step : {Provider::kFreshFor, Provider::kFreshFor}) {
    clock_.advance(step);
    EXPECT_EQ(verify(jwt), "alice operator");
  }
  clock_.advance(Provider::kUsableFor);
  EXPECT_THAT(verify(jwt), HasSubstr("connection refused"));
  is_down_ = false;
  EXPECT_EQ(verify(jwt), "alice operator");
}

TEST_F(VerifierTest, accepts_an_issuer_that_offers_no_logins) {
  discovery_["authorization_endpoint"] = "urn:kubernetes:programmatic_authorization";
  discovery_.erase("token_endpoint");
  EXPECT_EQ(verify(key_.sign(claims())), "alice operator");
}

TEST_F(VerifierTest, refuses_a_discovery_document_that_it_cannot_trust) {
  const std::string jwt = key_.sign(claims());
  for (const char* url : {"http://id.test/keys", "http://127.0.0.1/keys"}) {
    discovery_["jwks_uri"] = url;
    EXPECT_THAT(verify(jwt), HasSubstr("jwks_uri is not an https URL"));
  }
  discovery_["issuer"] = "https://other.test";
  EXPECT_THAT(verify(jwt), HasSubstr("must match exactly"));
}

}  // namespace
}  // namespace dkron::oidc
