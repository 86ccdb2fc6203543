#include "lib/net/http/gzip.h"

#include <gtest/gtest.h>
#include <zlib.h>

namespace dkron::net {
namespace {

bool accepts(const std::string& value) {
  return accepts_gzip({{"accept-encoding", value}});
}

TEST(GzipTest, is_sent_to_those_who_take_it) {
  EXPECT_TRUE(accepts("gzip"));
  EXPECT_TRUE(accepts("deflate, GZIP;q=0.5"));
  EXPECT_TRUE(accepts("br;q=0,gzip ; q=0.001"));
  EXPECT_FALSE(accepts("identity"));
  EXPECT_FALSE(accepts("gzip;q=0, identity"));
  EXPECT_FALSE(accepts("x-gzipped"));
  EXPECT_FALSE(accepts_gzip({}));
}

TEST(GzipTest, packs_what_others_unpack) {
  std::string text;
  for (int i = 0; i < 10'000; ++i) text += "dkron_job{name=\"" + std::to_string(i) + "\"} 1\n";
  for (const std::string& plain : {std::string(), text}) {
    const std::string packed = gzip(plain);
    EXPECT_LE(packed.size(), plain.size() / 4 + 20);
    std::string unpacked(plain.size() + 1, '\0');
    z_stream stream = {};
    ASSERT_EQ(inflateInit2(&stream, 15 + 16), Z_OK);
    std::string input = packed;
    stream.next_in = reinterpret_cast<Bytef*>(input.data());
    stream.avail_in = static_cast<uInt>(input.size());
    stream.next_out = reinterpret_cast<Bytef*>(unpacked.data());
    stream.avail_out = static_cast<uInt>(unpacked.size());
    EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END);
    unpacked.resize(stream.total_out);
    inflateEnd(&stream);
    EXPECT_EQ(unpacked, plain);
  }
}

}  // namespace
}  // namespace dkron::net
