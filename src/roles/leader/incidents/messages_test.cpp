#include "roles/leader/incidents/messages.h"

#include <gmock/gmock.h>

namespace dkron::leader {
namespace {

TEST(OutageMessage, covers_the_whole_incident_if_leaders_came_and_went) {
  const Instant began = Instant::from_unix(1'780'000'000);
  store::Outages outages;
  store::Outage* last = outages.add_list();
  last->set_since_ns((began - seconds(1)).unix_nanos());
  last->set_until_ns((began + seconds(40)).unix_nanos());
  EXPECT_EQ(describe_outage_end(outages, began, false).title,
            "The cluster is back after 41s without a leader");

  last->set_since_ns((began + seconds(35)).unix_nanos());
  const IncidentText message = describe_outage_end(outages, began, true);
  EXPECT_EQ(message.title,
            "The cluster is back after 40s without a stable leader, and needs attention");
  EXPECT_THAT(message.text, testing::HasSubstr("began at " + format_rfc3339(began)));

  last = outages.add_list();
  last->set_since_ns((began + seconds(90)).unix_nanos());
  last->set_until_ns((began + seconds(110)).unix_nanos());
  EXPECT_EQ(describe_outage_end(outages, began, false).title,
            "The cluster is back after 20s without a leader");
}

}  // namespace
}  // namespace dkron::leader
