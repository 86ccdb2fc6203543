// An identity provider in memory, for tests.
#pragma once

#include <cjose/cjose.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "extensions/oidc/encoding.h"
#include "extensions/oidc/verifier.h"

namespace dkron::oidc {

class TestKey {
 public:
  static TestKey rsa(std::size_t bits = 2048) {
    return TestKey(cjose_jwk_create_RSA_random(bits, nullptr, 0, nullptr));
  }
  static TestKey ec(cjose_jwk_ec_curve curve = CJOSE_JWK_EC_P_256) {
    return TestKey(cjose_jwk_create_EC_random(curve, nullptr));
  }

  boost::json::object jwk(const std::string& id) const {
    const std::unique_ptr<char, decltype(&std::free)> text(
        cjose_jwk_to_json(key_.get(), false, nullptr), std::free);
    boost::json::object object = parse_object(text.get()).value();
    object["kid"] = id;
    return object;
  }

  std::string sign(const boost::json::object& claims, const char* algorithm = "ES256",
                   const char* id = "one") const {
    cjose_header_t* header = cjose_header_new(nullptr);
    cjose_header_set(header, "alg", algorithm, nullptr);
    cjose_header_set(header, "kid", id, nullptr);
    const std::string payload = boost::json::serialize(claims);
    cjose_jws_t* jws =
        cjose_jws_sign(key_.get(), header, reinterpret_cast<const std::uint8_t*>(payload.data()),
                       payload.size(), nullptr);
    const char* text = "";
    EXPECT_TRUE(cjose_jws_export(jws, &text, nullptr));
    std::string jwt = text;
    cjose_jws_release(jws);
    cjose_header_release(header);
    return jwt;
  }

 private:
  explicit TestKey(cjose_jwk_t* key) : key_(key, cjose_jwk_release) {}
  std::shared_ptr<cjose_jwk_t> key_;
};

class ProviderTest : public testing::Test {
 protected:
  static constexpr std::int64_t kNow = 1'800'000'000;

  Fetch fetch() {
    return [this](net::FetchOptions request, OnFetched done) {
      requests_.push_back(std::move(request));
      pending_.emplace_back(requests_.back().url, std::move(done));
    };
  }

  void respond() {
    for (; !pending_.empty(); pending_.pop_front()) {
      const auto& [url, done] = pending_.front();
      const boost::json::object keys{{"keys", keys_}};
      const auto& other = url.ends_with("/token") ? token_response_ : discovery_;
      const std::string body = boost::json::serialize(url.ends_with("/keys") ? keys : other);
      is_down_ ? done(fail(ErrorCode::Io, "connection refused"))
               : done(net::FetchResult{200, {}, body});
    }
  }

  // "NAME POLICY...", or the error.
  std::string outcome(const std::function<void(OnIdentity)>& start) {
    std::string text = "no response";
    start([&text](const Result<auth::Identity>& identity) {
      text = identity ? identity->name : identity.error().message;
      if (!identity) return;
      for (const std::string& policy : identity->policies) text.append(" ").append(policy);
    });
    respond();
    return text;
  }

  // Valid claims with some changed. Null removes one.
  boost::json::object claims(const boost::json::object& changes = {}) const {
    boost::json::object all{{"iss", issuer_.url},
                            {"aud", "dkron"},
                            {"sub", "alice"},
                            {"exp", kNow + 86'400},
                            {"groups", boost::json::array{"other", "ops"}}};
    for (const auto& change : changes) {
      all[change.key()] = change.value();
      if (change.value().is_null()) all.erase(change.key());
    }
    return all;
  }

  ManualClock clock_{Instant::from_unix(kNow)};
  config::Issuer issuer_{.url = "https://id.test",
                         .audience = "dkron",
                         .policies_by_group = {{"ops", "operator"}},
                         .is_audience_client = true};
  TestKey key_ = TestKey::ec();
  boost::json::array keys_ = boost::json::array(1, key_.jwk("one"));
  boost::json::object discovery_{{"issuer", "https://id.test"},
                                 {"jwks_uri", "https://id.test/keys"},
                                 {"authorization_endpoint", "https://id.test/auth?tenant=a"},
                                 {"token_endpoint", "https://id.test/token"}};
  boost::json::object token_response_;
  bool is_down_ = false;
  std::vector<net::FetchOptions> requests_;
  std::deque<std::pair<std::string, OnFetched>> pending_;
};

}  // namespace dkron::oidc
