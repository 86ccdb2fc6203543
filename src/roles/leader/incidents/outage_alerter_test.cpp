#include "roles/leader/incidents/outage_alerter.h"

#include <gmock/gmock.h>

#include "domain/alerts/destination_json.h"

namespace dkron::leader {
namespace {

class OutageAlerts : public testing::Test {
 protected:
  static notify::Router make_router() {
    const auto request = alerts::parse_destination("ops", R"({"url": "http://a/"})").value();
    return notify::Router(std::make_shared<config::Notifications>(),
                          {alerts::Destination::parse(request.row).value()});
  }

  std::vector<store::AlertMessage> pass(cluster::KnownCode cause, Duration length) {
    std::vector<store::AlertMessage> sent;
    for (const Duration end = now_ + length; now_ < end; now_ += seconds(1)) {
      const cluster::Findings causes{cluster::make_finding(cause, "", "no leader")};
      for (const store::AlertMessage& message :
           alerter_.observe({now_, Instant::from_unix(1) + now_, causes, true, router_, stored_})) {
        alerter_.finish(message, {}, now_);
        sent.push_back(message);
      }
    }
    return sent;
  }

  const notify::Router router_ = make_router();
  OutageIncidents stored_;
  OutageAlerter alerter_;
  Duration now_{0};
};

TEST_F(OutageAlerts, each_lasting_change_of_the_diagnosis_is_sent_once) {
  const auto opened = pass("voters_unreachable", seconds(32));
  ASSERT_EQ(opened.size(), 1U);
  EXPECT_THAT(pass("election", seconds(3)), testing::IsEmpty());
  const auto updated = pass("quorum_lost", seconds(15));
  ASSERT_EQ(updated.size(), 1U);
  EXPECT_EQ(updated[0].state(), store::AlertMessage::UPDATE);
  EXPECT_EQ(updated[0].title(), "No leader: quorum lost");
  EXPECT_EQ(updated[0].key(), opened[0].key());
  EXPECT_NE(updated[0].id(), opened[0].id());
  EXPECT_THAT(pass("voters_unreachable", minutes(1)), testing::IsEmpty());
  EXPECT_THAT(pass("quorum_lost", minutes(1)), testing::IsEmpty());
  EXPECT_THAT(alerter_.alert()->accepted_by(), testing::ElementsAre("ops"));
}

TEST_F(OutageAlerts, a_restart_repeats_nothing) {
  ASSERT_EQ(pass("quorum_lost", seconds(32)).size(), 1U);
  alerter_ = OutageAlerter(alerter_.alert());
  EXPECT_THAT(pass("quorum_lost", minutes(2)), testing::IsEmpty());
}

}  // namespace
}  // namespace dkron::leader
