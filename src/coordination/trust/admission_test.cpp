// Who may sync, and who gets runs.
#include <gmock/gmock.h>

#include <string>

#include "coordination/trust/authority.h"
#include "lib/base/clock.h"
#include "lib/net/tls/certificate_issuer.h"

namespace dkron::trust {
namespace {

using testing::HasSubstr;

class NodeAdmission : public testing::Test {
 protected:
  NodeAdmission() {
    *server_.mutable_keys() = create_key_set(start_).value();
    server_.set_lifetime_s(100);
    server_.set_certificate(certificate_);
    server_.mutable_identity()->set_name("server");
    node_.set_name("node");
    (*node_.mutable_tags())["team"] = "a";
    certify();
  }
  void certify() { certificate_ = issue(server_, {node_, certificate_, start_}).value(); }
  void register_key(const std::string& key) {
    *registry_.nodes["node"].mutable_identity() = node_;
    registry_.nodes["node"].add_keys(key);
  }
  void run_server_at(int second) {
    ASSERT_TRUE(renew_server({}, start_ + seconds(second), &server_));
  }
  // The name, role and team of a node that claims others, or the error.
  std::string identify_at(int second) const {
    store::NodeIdentity claimed;
    claimed.set_name("other");
    claimed.set_is_server(true);
    (*claimed.mutable_tags())["team"] = "b";
    const auto found =
        identify(server_, registry_, certificate_, claimed, start_ + seconds(second));
    if (!found) return found.error().message;
    return found->name() + " " + state::role_of(*found) + " " + found->tags().at("team");
  }
  cluster::Admission admit() { return admit_member(registry_, server_.keys(), "node", &tags_); }

  const Instant start_ = system_clock().wall();
  std::string certificate_ = net::create_private_key().and_then(net::self_sign).value();
  const std::string key_ = net::inspect_certificate(certificate_).value().key_fingerprint;
  store::NodeCredentials server_;
  store::NodeIdentity node_;
  state::Registry registry_;
  gossip::Tags tags_{{"team", "b"}, {"extra", "1"}, {"server", "true"}, {"dc", "dc1"}};
};

TEST_F(NodeAdmission, IgnoresWhatANodeClaims) {
  EXPECT_EQ(identify_at(0), "node agent a");
  register_key(key_);
  EXPECT_EQ(identify_at(0), "node agent a");
  EXPECT_EQ(admit(), cluster::Admission::Admitted);
  EXPECT_EQ(tags_, (gossip::Tags{{"team", "a"}, {"dc", "dc1"}}));
}

TEST_F(NodeAdmission, NeverTakesAWitnessForAServer) {
  node_.set_is_server(true);
  node_.set_is_witness(true);
  EXPECT_FALSE(is_witness_certificate(certificate_));
  certify();
  EXPECT_TRUE(is_witness_certificate(certificate_));
  EXPECT_EQ(identify_at(0), "node witness a");
  register_key(key_);
  EXPECT_EQ(identify_at(1'000), "node witness a");
  admit();
  EXPECT_TRUE(tags_.contains(std::string(cluster::kWitnessTag)));
  registry_.nodes["node"].mutable_identity()->clear_is_witness();
  EXPECT_THAT(identify_at(0), HasSubstr("already taken"));
}

TEST_F(NodeAdmission, RefusesAnotherAuthority) {
  register_key(key_);
  *server_.mutable_keys() = create_key_set(start_).value();
  EXPECT_THAT(identify_at(0), HasSubstr("another CA"));
}

TEST_F(NodeAdmission, RefusesARevokedKeyBeforeTheRegistryKnows) {
  register_key(key_);
  revoke(key_, server_.mutable_keys());
  EXPECT_THAT(identify_at(0), HasSubstr("revoked"));
  EXPECT_EQ(admit(), cluster::Admission::Removed);
}

TEST_F(NodeAdmission, RefusesTheNameOfAnotherKey) {
  register_key("another");
  EXPECT_THAT(identify_at(0), HasSubstr("already taken"));
}

TEST_F(NodeAdmission, AcceptsARetiredAuthorityOnlyForARegisteredKey) {
  ASSERT_TRUE(start_rotation(Key::CA, Key::SOLE, start_, server_.mutable_keys()));
  EXPECT_THAT(identify_at(0), HasSubstr("retired CA"));
  register_key(key_);
  EXPECT_EQ(identify_at(0), "node agent a");
}

TEST_F(NodeAdmission, RefusesAnExpiredAgentButNotAnExpiredServer) {
  for (int second = 0; second <= 100; second += 20) run_server_at(second);
  EXPECT_EQ(identify_at(99), "node agent a");
  EXPECT_THAT(identify_at(100), HasSubstr("expired"));
  run_server_at(120);
  run_server_at(1'000);
  EXPECT_THAT(identify_at(1'000), HasSubstr("expired"));
  node_.set_is_server(true);
  certify();
  EXPECT_EQ(identify_at(1'000), "node server a");
}

TEST_F(NodeAdmission, ForgivesExpiryDuringItsOwnDowntimesForOneLifetime) {
  for (const int second : {50, 500, 1'000}) run_server_at(second);
  EXPECT_EQ(identify_at(1'099), "node agent a");
  EXPECT_THAT(identify_at(1'100), HasSubstr("expired"));
}

TEST_F(NodeAdmission, AdmitsAnUnregisteredMemberOnlyUnderAnAdoptedAuthority) {
  EXPECT_EQ(admit(), cluster::Admission::Unregistered);
  for (Key& key : *server_.mutable_keys()->mutable_keys()) {
    key.set_serial(kAdoptedSerial);
    key.set_stage(Key::ACTIVE);
  }
  EXPECT_EQ(admit(), cluster::Admission::Admitted);
  registry_.revoked_names.insert("node");
  EXPECT_EQ(admit(), cluster::Admission::Removed);
}

}  // namespace
}  // namespace dkron::trust
