// Every response here goes to a direct transfer and to libcurl's own, which must agree.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <string>
#include <string_view>

#include "lib/net/direct/direct_transfer_fixture.h"
#include "lib/net/http/gzip.h"

namespace dkron::net {
namespace {

using BothClients = DirectTransferTest;

std::string ok_with(std::string_view headers, std::string_view body) {
  return fmt::format("HTTP/1.1 200 OK\r\n{}\r\n\r\n{}", headers, body);
}

std::string in_two_chunks(std::string_view body) {
  const std::size_t half = body.size() / 2;
  return fmt::format("{:x}\r\n{}\r\n{:x}\r\n{}\r\n0\r\n\r\n", half, body.substr(0, half),
                     body.size() - half, body.substr(half));
}

TEST_F(BothClients, read_unusual_heads) {
  for (const char* status :
       {"HTTP/1.0 200 OK", "HTTP/1.1 200", "HTTP/1.1 999 \xE4\x01", "HTTP/1.1 204 ",
        "HTTP/1.1 304 x", "HTTP/1.1 099 x", "HTTP/1.1 abc", "ICY 200 OK", "\r\nHTTP/1.1 200 OK",
        "HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 201 OK"})
    compare({std::string(status) + "\r\n\r\nbody"});
  for (const char* lines :
       {"Content-Length: 2", "content-length:2  ", "Content-Length: 2, 2", "Content-Length: 02",
        "Content-Length: -1", "Content-Length: x", "Content-Length: 9", "Content-Length: 0",
        "Content-Length: 2\r\nContent-Length: 2", "Odd Name : 1\r\nContent-Length: 3", "no colon",
        "A: 1\r\n folded", "A: \x01\xFF", "A: 1\nContent-Length: 1", "Connection: a b;",
        "Transfer-Encoding: identity", ": empty"})
    compare({"HTTP/1.1 200 OK\r\n" + std::string(lines) + "\r\n\r\nbody"});
  compare({"HTTP/1.1 200 OK\nContent-Length: 2\n\nok"});
  compare({"HTTP/1.1 200 OK\r\nA: " + std::string(90'000, 'a') + "\r\n\r\nok"});
}

TEST_F(BothClients, read_chunks) {
  for (const char* chunks : {"0\r\n\r\n", "1\r\na\r\nA;x=\"y\"\r\n0123456789\r\n0\r\nT: 1\r\n\r\n",
                             "02  \r\nok\r\n000\r\n\r\n", "2\nok\n0\n\n", "2\r\nok\r\n0\r\n",
                             "2\r\nok\r\n", "5\r\nok", "2\r\nokay\r\n0\r\n\r\n"})
    compare({chunked_ + chunks});
  for (const char* framing : {"Content-Length: 1\r\nTransfer-Encoding: chunked",
                              "Transfer-Encoding: Chunked\r\nContent-Length: 1",
                              "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked"})
    compare({"HTTP/1.1 200 OK\r\n" + std::string(framing) + "\r\n\r\n2\r\nok\r\n0\r\n\r\n"});
  for (const char* size : {"x\r\n", "-1\r\n", "10000000000000000\r\n"})
    EXPECT_THAT(agreed(chunked_ + size), testing::HasSubstr("chunk"));
}

TEST_F(BothClients, read_unusual_versions_and_lengths) {
  for (const char* status : {"HTTP/2 200", "HTTP/1.2 200 OK", "HTTP/3 200", "http/1.1 200 OK",
                             "HTTP/1.1  200 OK", "HTTP/1.1 2000 OK", "HTTP/1.1 200OK", "HTTP 200"})
    compare({std::string(status) + "\r\n\r\nbody"});
  for (const char* length : {"", "+2", "2x", "2, 3", "9223372036854775808", "99999999999999999999"})
    compare({ok_with(std::string("Content-Length: ") + length, "body")});
  for (const char* status : {"204", "205", "304"}) {
    for (const char* framing : {"Content-Length: 2", "Transfer-Encoding: chunked"})
      compare({fmt::format("HTTP/1.1 {} x\r\n{}\r\n\r\n{}", status, framing, in_two_chunks("ok"))});
  }
  compare({"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n" + in_two_chunks("ok")});
}

TEST_F(BothClients, report_the_same_headers) {
  for (const char* lines :
       {"A: 1\r\n B: 2", "A:\t1\t", "A:", "A:  1  \r\na: 2", " A: 1", "A: 1\r2"})
    compare({ok_with(lines, "body")});
  compare({ok_with("Location: /a\r\nLocation: /b", "body")});
  compare({ok_with(std::string("A: 1\0002", 6), "body")});
  compare({ok_with("A: " + std::string(150'000, 'a'), "body")});
  const Seen trailer = compare({chunked_ + "2\r\nok\r\n0\r\nRetry-After: 7\r\n\r\n"});
  EXPECT_EQ(trailer.outcome, "200 ok");
  EXPECT_EQ(find_header(trailer.headers, "Retry-After"), "7");
}

TEST_F(BothClients, read_unusual_chunks) {
  for (const char* chunks :
       {"2\r\nokay", "2\r\nok\r\r\n0\r\n\r\n", "2\r\nok\n0\r\n\r\n", "0x2\r\nok\r\n0\r\n\r\n",
        " 2\r\nok\r\n0\r\n\r\n", "00000000000000002\r\nok\r\n0\r\n\r\n", "8000000000000000\r\nok",
        "2\r\nok\r\n\r\n0\r\n\r\n", "2\r\nok\r\n0\r\nno colon\r\n\r\n", "2\r\nok\r\n0\r\n\rx\r\n",
        "2\r\nok\r\n0\r\nContent-Length: 2\r\nContent-Length: 3\r\n\r\n"})
    compare({chunked_ + chunks});
}

TEST_F(BothClients, decode_transfer_codings) {
  is_closing_ = false;
  const std::string packed = gzip("hello");
  for (const char* codings : {"gzip, chunked", "GZip,Chunked", "x-gzip , chunked",
                              "gzip\r\nTransfer-Encoding: chunked", "identity, gzip, chunked"}) {
    EXPECT_EQ(agreed(ok_with(std::string("Transfer-Encoding: ") + codings, in_two_chunks(packed))),
              "200 hello");
  }
  const std::string deflated("\x78\x9c\xcb\x48\xcd\xc9\xc9\x07\x00\x06\x2c\x02\x15", 13);
  EXPECT_EQ(agreed(ok_with("Transfer-Encoding: deflate, chunked", in_two_chunks(deflated))),
            "200 hello");
  for (const char* headers : {"Transfer-Encoding: gzip, gzip, chunked",
                              "Content-Encoding: gzip\r\nTransfer-Encoding: gzip, chunked"})
    EXPECT_EQ(agreed(ok_with(headers, in_two_chunks(gzip(packed)))), "200 hello");
  is_closing_ = true;
  EXPECT_EQ(agreed(ok_with("Transfer-Encoding: gzip", packed)), "200 hello");
  request_.headers = {{"Accept-Encoding", "identity"}};
  EXPECT_EQ(agreed(ok_with("Transfer-Encoding: gzip", packed)), "200 hello");
}

TEST_F(BothClients, end_an_identity_body_at_its_length) {
  const auto with_length = [](int length, std::string_view body) {
    return fmt::format(
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: identity\r\nContent-Length: {}\r\n\r\n{}", length,
        body);
  };
  EXPECT_THAT(agreed(with_length(3, "ok")), testing::Not(testing::StartsWith("200")));
  is_closing_ = false;
  EXPECT_EQ(agreed(with_length(2, "ok")), "200 ok");
  EXPECT_EQ(agreed(with_length(2, "okay")), "200 ok");
  EXPECT_EQ(agreed(with_length(0, "")), "200 ");
}

TEST_F(DirectTransferTest, accepts_a_mime_encoding_or_a_charset_as_a_transfer_coding) {
  const std::string chunks = ok_with("Transfer-Encoding: UTF-8, chunked", in_two_chunks("hello"));
  EXPECT_EQ(exchange(true, {chunks}).outcome, "200 hello");
  EXPECT_EQ(exchange(true, {ok_with("Transfer-Encoding: binary", "hello")}).outcome, "200 hello");
  for (const char* headers : {"Transfer-Encoding: binary\r\nContent-Length: 2",
                              "Content-Length: 2\r\nX: y\r\nTransfer-Encoding: binary"})
    EXPECT_EQ(exchange(true, {ok_with(headers, "ok")}).outcome, "200 ok") << headers;
}

TEST_F(BothClients, treat_other_and_broken_codings_alike) {
  const std::string packed = gzip("hello");
  for (const char* codings :
       {"chunked, gzip", "br, chunked", "zstd, chunked", "compress, chunked", "xchunked",
        "chunked;a=1", ", chunked", "", "gzip\r\nContent-Length: 3",
        "identity\r\nContent-Length: 3", "gzip,gzip,gzip,gzip,gzip,gzip"})
    compare({ok_with(std::string("Transfer-Encoding: ") + codings, in_two_chunks(packed))});
  for (const std::string& body : {std::string("not gzip"), packed.substr(0, 15), packed + packed}) {
    compare({ok_with("Transfer-Encoding: gzip, chunked", in_two_chunks(body))});
    compare({ok_with("Content-Encoding: gzip\r\nTransfer-Encoding: chunked", in_two_chunks(body))});
  }
  EXPECT_THAT(agreed(ok_with("Transfer-Encoding: gzip, chunked", in_two_chunks(packed + "x"))),
              testing::EndsWith("the body does not match its Transfer-Encoding"));
}

TEST_F(BothClients, limit_the_decoded_body) {
  const std::string text = "first" + std::string(1'000'000, 'x') + "last.";
  const std::string response =
      ok_with("Transfer-Encoding: gzip, chunked", in_two_chunks(gzip(text)));
  EXPECT_TRUE(agreed(response) == "200 " + text);
  request_.body_limit_bytes = 5;
  EXPECT_EQ(agreed(response), "200 first");
  request_.keep_tail = true;
  EXPECT_EQ(agreed(response), "200 last.");
  EXPECT_TRUE(compare({response}).is_truncated);
}

TEST_F(BothClients, skip_interim_responses) {
  for (const char* status : {"101 Switching Protocols", "100 Continue"})
    compare({fmt::format("HTTP/1.1 {}\r\n\r\nbody", status)});
  is_closing_ = false;
  for (const char* interim :
       {"100 Continue", "102 Processing\r\n\r\nHTTP/1.1 103 Hints\r\nLink: </a>", "199 x\r\nA: 1"})
    EXPECT_EQ(agreed(fmt::format("HTTP/1.1 {}\r\n\r\n{}", interim, ok_)), "200 ok");
}

TEST_F(BothClients, expect_no_body_after_a_head_request) {
  is_closing_ = false;
  request_.method = "HEAD";
  for (const char* framing :
       {"Content-Length: 9", "Transfer-Encoding: chunked", "Transfer-Encoding: gzip, chunked"})
    EXPECT_EQ(agreed(ok_with(framing, "")), "200 ");
}

TEST_F(BothClients, follow_an_unusual_redirect) {
  const std::string head = "HTTP/1.1 302 Found\r\nConnection: close\r\nLocation: /a\r\n";
  const std::string coded = "Transfer-Encoding: gzip, chunked\r\n\r\n" + in_two_chunks(gzip("a"));
  EXPECT_EQ(compare({head + coded, ok_}).outcome, "200 ok");
}

TEST_F(BothClients, treat_a_response_that_is_cut_at_any_byte_alike) {
  for (const std::string& response :
       {ok_, "HTTP/1.1 100 Go\r\n\r\n" + ok_, chunked_ + "2;a\r\nok\r\n0\r\nT: 1\r\n\r\n",
        ok_with("Transfer-Encoding: gzip, chunked", in_two_chunks(gzip("hello")))}) {
    for (std::size_t size = 0; size <= response.size(); ++size) compare({response.substr(0, size)});
  }
}

}  // namespace
}  // namespace dkron::net
