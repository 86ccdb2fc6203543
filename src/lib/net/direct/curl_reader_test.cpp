#include "lib/net/direct/curl_reader.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <string>

#include "lib/net/http/gzip.h"
#include "lib/net/http/http_exchange.h"

namespace dkron::net {
namespace {

struct BodyCollector final : ResponseSink {
  void take_head(int, Headers) override { ADD_FAILURE() << "libcurl reports only lines"; }
  bool take_line(int, std::string_view) override { return true; }
  bool take_body(std::string_view part) override {
    body += part;
    return true;
  }
  std::string body;
};

TEST(CurlReader, ends_with_the_last_byte_of_a_response_that_arrives_byte_by_byte) {
  ASSERT_TRUE(initialise_curl());
  const std::string packed = gzip("hello");
  const std::string response =
      fmt::format("HTTP/1.1 201 \r\nTransfer-Encoding: gzip, chunked\r\n\r\n{:x}\r\n{}\r\n0\r\n\r",
                  packed.size(), packed);
  BodyCollector sink;
  CurlReader reader(sink, false);
  ASSERT_FALSE(reader.begin({}));
  for (const char& byte : response) ASSERT_FALSE(reader.read({&byte, 1}));
  const auto end = reader.read("\n");
  ASSERT_TRUE(end);
  EXPECT_EQ(end->code, 0) << end->text;
  EXPECT_EQ(reader.status(), 201);
  EXPECT_EQ(sink.body, "hello");
}

}  // namespace
}  // namespace dkron::net
