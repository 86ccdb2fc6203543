// The hints about a peers.json that is misplaced or has a wrong address.
#include "coordination/recover/ingest.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/raft/test_support.h"

namespace dkron::recover {
namespace {

class PeersFileHints : public testing::Test {
 protected:
  PeersFileHints() { EXPECT_TRUE(make_directories(data_ / "raft")); }

  raft::testing::TemporaryDirectory directory_;
  const Path data_ = directory_.path() / "data";
};

TEST_F(PeersFileHints, a_file_in_or_next_to_the_data_directory_is_found) {
  const Path inside = data_ / "peers.json";
  const Path outside = directory_.path() / "peers.json";
  ASSERT_TRUE(write_file(inside, "[]"));
  ASSERT_TRUE(write_file(outside, "[]"));
  EXPECT_THAT(find_misplaced_peers_files(data_), testing::ElementsAre(inside, outside));
  EXPECT_EQ(find_misplaced_peers_files(data_ / "").size(), 2U);
  ASSERT_TRUE(write_file(data_ / "raft" / "peers.json", "[]"));
  EXPECT_THAT(find_misplaced_peers_files(data_), testing::IsEmpty());
}

TEST_F(PeersFileHints, a_wrong_own_address_is_named_when_several_servers_recover) {
  ASSERT_TRUE(write_file(data_ / "raft" / "peers.json",
                         R"([{"id":"a","address":"10.0.0.9:6868"},
                             {"id":"b","address":"10.0.0.2:6868"}])"));
  testing::internal::CaptureStderr();
  EXPECT_TRUE(find_common_order(data_, "a", "10.0.0.1:6868"));
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              testing::HasSubstr("at 10.0.0.9:6868 but advertises 10.0.0.1:6868; the other"));
}

}  // namespace
}  // namespace dkron::recover
