#include "coordination/cluster/alerts/outbox_status.h"

#include <gtest/gtest.h>

#include "core/state/outbox/outbox.h"
#include "domain/model/rows.h"
#include "storage/store/memory_store.h"

namespace dkron::cluster {
namespace {

OutboxStatus status_with_row(std::string_view key, const google::protobuf::MessageLite& row,
                             Instant now = {}) {
  store::MemoryStore rows;
  rows.batch().put(key, row.SerializeAsString());
  return read_outbox_status(rows.batch(), now).value();
}

TEST(OutboxFindings, only_a_destination_of_the_servers_cuts_the_cluster_off) {
  store::FailingDestinations failing;
  auto& destination = *failing.add_list();
  destination.set_target("https://team.example.com");
  EXPECT_FALSE(status_with_row(state::kFailingDestinationsKey, failing).is_cut_off);
  destination.set_keeps_failing(true);
  EXPECT_TRUE(status_with_row(state::kFailingDestinationsKey, failing).is_cut_off);

  destination.set_job_name("team-report");
  const OutboxStatus status = status_with_row(state::kFailingDestinationsKey, failing);
  EXPECT_FALSE(status.is_cut_off);
  EXPECT_EQ(status.findings.at(0).jobs, std::vector<std::string>{"team-report"});
  EXPECT_EQ(status.findings.at(0).cause.find("team"), std::string::npos);
}

TEST(OutboxFindings, an_overflow_shows_until_an_hour_after_its_summary) {
  const Instant reported_at = Instant::from_unix(1'780'000'000);
  store::OutboxOverflow overflow;
  const auto count_after = [&](Duration time) {
    return status_with_row(state::kOverflowKey, overflow, reported_at + time).findings.size();
  };
  overflow.set_reported(7);
  model::set_time(overflow.mutable_reported_at(), reported_at);
  EXPECT_EQ(count_after(minutes(59)), 1U);
  EXPECT_EQ(count_after(minutes(61)), 0U);
  overflow.set_unreported(1);
  EXPECT_EQ(count_after(minutes(61)), 1U);
}

}  // namespace
}  // namespace dkron::cluster
