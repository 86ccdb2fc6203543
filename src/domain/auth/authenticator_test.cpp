#include "domain/auth/authenticator.h"

#include <gmock/gmock.h>
#include <utility>

namespace dkron::auth {
namespace {

class AuthenticatorTest : public testing::Test {
 protected:
  AuthenticatorTest() {
    authenticator_.table().set_policy("p", R"({"job": {"a": {"capabilities": ["run"]}}})");
    authenticator_.table().set_token(token_);
  }
  Result<PrincipalPtr> login(Credentials::Kind kind, std::string secret, const char* address) {
    Result<PrincipalPtr> result = fail(ErrorCode::Internal, "no response");
    authenticator_.authenticate({kind, std::move(secret)}, address,
                                [&result](auto principal) { result = std::move(principal); });
    return result;
  }
  ErrorCode try_password(std::string pair, const char* address = "10.0.0.1:1") {
    const auto result = login(Credentials::Kind::Basic, std::move(pair), address);
    return result ? ErrorCode::Ok : result.error().code;
  }
  Result<PrincipalPtr> try_token(std::string secret) {
    return login(Credentials::Kind::Bearer, std::move(secret), "10.0.0.1:1");
  }

  ManualClock clock_{Instant::from_unix(1'780'000'000)};
  Authenticator authenticator_{clock_, {"root", "pass:word", true}};
  Token token_{.accessor = "acc",
               .secret_hash = hash_secret("secret"),
               .name = "ci",
               .policies = {"p"},
               .expires_at = clock_.wall() + hours(1)};
};

TEST_F(AuthenticatorTest, a_token_works_until_it_expires_or_is_revoked) {
  const PrincipalPtr principal = try_token("secret").value();
  EXPECT_EQ(principal->describe(), "token ci");
  EXPECT_FALSE(try_token("acc"));
  clock_.advance(hours(1));
  EXPECT_THAT(try_token("secret").error().message, testing::HasSubstr("expired"));
  EXPECT_FALSE(authenticator_.is_current(*principal));
  authenticator_.table().erase_token("acc");
  EXPECT_THAT(try_token("secret").error().message, testing::HasSubstr("revoked"));
}

TEST_F(AuthenticatorTest, a_proof_holds_until_the_permissions_change) {
  AccessTable& table = authenticator_.table();
  const std::string proofs[] = {try_token("secret").value()->proof,
                                table.with_policies({.policy_names = {"admin", "p"}}).proof};
  table.set_policy("other", "{}");
  table.set_policy("p", std::string(table.find_policy("p")->text));
  for (const std::string& proof : proofs) EXPECT_TRUE(table.confirms(proof)) << proof;
  table.set_policy("p", "{}");
  for (const std::string& proof : proofs) EXPECT_FALSE(table.confirms(proof)) << proof;
}

TEST_F(AuthenticatorTest, catches_up_once_for_an_unknown_token) {
  int catch_ups = 0;
  authenticator_.table().erase_token("acc");
  authenticator_.set_catch_up([&](const auto& done) {
    ++catch_ups;
    authenticator_.table().set_token(token_);
    done({});
  });
  EXPECT_TRUE(try_token("secret"));
  EXPECT_FALSE(try_token("other"));
  EXPECT_EQ(catch_ups, 2);
}

TEST_F(AuthenticatorTest, a_cluster_change_needs_a_token_that_the_leader_still_has) {
  std::function<void(Result<void>)> finish_catch_up;
  authenticator_.set_catch_up([&](auto done) { finish_catch_up = std::move(done); });
  std::vector<ErrorCode> codes;
  const auto attempt = [&](const Result<void>& caught_up, bool is_revoked) {
    authenticator_.authenticate_after_catch_up(
        {Credentials::Kind::Bearer, "secret"}, "10.0.0.1:1", [&](const auto& principal) {
          codes.push_back(principal ? ErrorCode::Ok : principal.error().code);
        });
    if (is_revoked) authenticator_.table().erase_token("acc");
    while (finish_catch_up) std::exchange(finish_catch_up, nullptr)(caught_up);
  };
  attempt({}, false);
  attempt(fail(ErrorCode::Timeout, "too slow"), false);
  attempt({}, true);
  EXPECT_THAT(codes,
              testing::ElementsAre(ErrorCode::Ok, ErrorCode::Timeout, ErrorCode::Unauthenticated));
}

TEST_F(AuthenticatorTest, guessing_a_password_locks_out_that_network_for_a_while) {
  for (int i = 0; i < LoginLimits::kBurst; ++i)
    EXPECT_EQ(try_password("root:x", "[2001:db8::1]:1"), ErrorCode::Unauthenticated);
  EXPECT_EQ(try_password("root:pass:word", "[2001:db8::2]:2"), ErrorCode::RateLimited);
  EXPECT_EQ(try_password("root:pass:word"), ErrorCode::Ok);
  clock_.advance(LoginLimits::kInterval);
  EXPECT_EQ(try_password("root:pass:word", "[2001:db8::2]:2"), ErrorCode::Ok);
}

TEST_F(AuthenticatorTest, wrong_tokens_are_limited_but_lock_out_no_valid_one) {
  for (int i = 0; i < LoginLimits::kBurst; ++i)
    EXPECT_EQ(try_token("x").error().code, ErrorCode::Unauthenticated);
  EXPECT_EQ(try_token("x").error().code, ErrorCode::RateLimited);
  EXPECT_TRUE(try_token("secret"));
  EXPECT_EQ(try_password("root:pass:word"), ErrorCode::Ok);
}

TEST(ParseAuthorization, reads_both_schemes_and_refuses_the_rest) {
  EXPECT_EQ(parse_authorization("bearer  abc ")->secret, "abc");
  EXPECT_EQ(parse_authorization("Basic YTpi")->secret, "a:b");
  EXPECT_EQ(parse_authorization("")->kind, Credentials::Kind::None);
  for (const char* header : {"abc", "Bearer", "Basic !", "Basic YQ==", "Digest a"})
    EXPECT_EQ(parse_authorization(header).error().code, ErrorCode::Unauthenticated) << header;
}

}  // namespace
}  // namespace dkron::auth
