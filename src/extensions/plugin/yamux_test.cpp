#include "extensions/plugin/yamux.h"

#include <gtest/gtest.h>

#include <utility>

#include "extensions/plugin/test_support.h"

namespace dkron::plugin {
namespace {

class YamuxTest : public testing::Test {
 protected:
  Result<void> feed(std::string_view bytes) {
    return yamux_.feed(bytes, [this](std::uint32_t, std::string_view data) {
      received_ += data;
      return Result<void>();
    });
  }
  std::string sent() { return std::exchange(yamux_.output(), {}); }

  Yamux yamux_;
  const std::uint32_t stream_ = yamux_.open();
  const std::string opening_ = sent();
  std::string received_;
};

TEST_F(YamuxTest, opens_streams_with_odd_ids) {
  EXPECT_EQ(opening_, from_hex("0001 0001 00000001 00000000"));
  EXPECT_EQ(yamux_.open(), 3U);
}

TEST_F(YamuxTest, reads_frames_byte_by_byte_and_drops_those_of_unknown_streams) {
  for (const char byte : from_hex("0000 0002 00000001 00000002 6869  0000 0000 00000009 00000001 78"
                                  "0000 0000 00000001 00000001 21"))
    ASSERT_TRUE(feed({&byte, 1}));
  EXPECT_EQ(received_, "hi!");
}

TEST_F(YamuxTest, responds_to_pings_and_refuses_streams) {
  ASSERT_TRUE(feed(from_hex("0002 0001 00000000 00000007  0001 0001 00000002 00000000")));
  EXPECT_EQ(sent(), from_hex("0002 0002 00000000 00000007  0001 0008 00000002 00000000"));
}

TEST_F(YamuxTest, holds_back_what_exceeds_the_window) {
  yamux_.write(stream_, std::string(Yamux::kWindowBytes, 'x') + "yz");
  EXPECT_EQ(sent().size(), 12 + Yamux::kWindowBytes);
  ASSERT_TRUE(feed(from_hex("0001 0000 00000001 00000001")));
  EXPECT_EQ(sent(), from_hex("0000 0000 00000001 00000001 79"));
}

TEST_F(YamuxTest, returns_credit_after_half_a_window) {
  ASSERT_TRUE(feed(from_hex("0000 0000 00000001 00020000") + std::string(0x20000, 'x')));
  EXPECT_EQ(sent(), from_hex("0001 0000 00000001 00020000"));
}

TEST(YamuxErrors, tell_a_close_from_a_violation) {
  for (const auto& [frame, code] : {std::pair{"0100 0000 00000001 00000000", ErrorCode::Corrupt},
                                    {"0004 0000 00000001 00000000", ErrorCode::Corrupt},
                                    {"0000 0000 00000001 00040001", ErrorCode::Corrupt},
                                    {"0001 0001 00000001 00000000", ErrorCode::Corrupt},
                                    {"0001 0004 00000001 00000000", ErrorCode::Unavailable},
                                    {"0003 0000 00000000 00000000", ErrorCode::Unavailable}}) {
    Yamux yamux;
    yamux.open();
    const auto fed = yamux.feed(from_hex(frame), nullptr);
    ASSERT_FALSE(fed) << frame;
    EXPECT_EQ(fed.error().code, code) << frame;
  }
}

}  // namespace
}  // namespace dkron::plugin
