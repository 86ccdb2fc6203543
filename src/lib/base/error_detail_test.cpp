#include "lib/base/error_detail.h"

#include <gtest/gtest.h>

namespace dkron {
namespace {

TEST(ErrorDetail, every_detail_comes_back_from_its_name) {
  for (int number = 0; number <= static_cast<int>(ErrorDetail::ConnectionClosed); ++number) {
    const auto detail = static_cast<ErrorDetail>(number);
    EXPECT_EQ(read_error_detail(to_string(detail), "any text"), detail) << number;
  }
}

TEST(ErrorDetail, the_message_counts_only_without_a_name) {
  const std::string_view message = "the job \"no leader\" does not exist";
  EXPECT_EQ(read_error_detail("none", message), ErrorDetail::None);
  EXPECT_EQ(read_error_detail("of_a_later_release", message), ErrorDetail::None);
  EXPECT_EQ(read_error_detail("", "no leader: quorum lost"), ErrorDetail::NoLeader);
  EXPECT_EQ(read_error_detail("", "no leader: this server is fenced or recovering"),
            ErrorDetail::Fenced);
  EXPECT_EQ(read_error_detail("", "job not found"), ErrorDetail::None);
}

}  // namespace
}  // namespace dkron
