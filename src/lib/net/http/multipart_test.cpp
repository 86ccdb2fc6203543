#include "lib/net/http/multipart.h"

#include <gtest/gtest.h>

#include <string>

namespace dkron::net {
namespace {

std::string file_of(const std::string& body,
                    const std::string& type = "multipart/form-data; boundary=x") {
  return std::string(find_file(type, body, "file").value_or("(none)"));
}

const std::string kHead =
    "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"j\"\r\n";

TEST(Multipart, finds_the_file_by_its_name) {
  EXPECT_EQ(file_of(kHead + "Content-Type: text/plain\r\n\r\n[1]\r\n--x--\r\n"), "[1]");
  EXPECT_EQ(file_of("preamble\r\n--x\r\nContent-Disposition: form-data; name=a\r\n\r\nb\r\n" +
                    kHead + "\r\n[\r\n2]\r\n--x--"),
            "[\r\n2]");
  EXPECT_EQ(file_of(kHead + "\r\n\r\n--x--"), "");
  EXPECT_EQ(
      file_of(kHead + "\r\n[]\r\n--x--", "Multipart/Form-Data; charset=utf-8; Boundary=\"x\""),
      "[]");
}

TEST(Multipart, everything_else_has_no_file) {
  EXPECT_EQ(file_of(""), "(none)");
  EXPECT_EQ(file_of("--x--"), "(none)");
  EXPECT_EQ(file_of(kHead), "(none)");
  EXPECT_EQ(file_of(kHead + "\r\n[1]"), "(none)");
  EXPECT_EQ(file_of(kHead + "\r\n[1]\r\n--x--", "application/json"), "(none)");
  EXPECT_EQ(file_of(kHead + "\r\n[1]\r\n--x--", "multipart/form-data"), "(none)");
  EXPECT_EQ(file_of("--x\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\n[1]\r\n--x--"),
            "(none)");
  EXPECT_EQ(file_of("--x\r\nContent-Disposition: form-data; name=\"fil\"; "
                    "filename=\"j\"\r\n\r\n[1]\r\n--x--"),
            "(none)");
}

}  // namespace
}  // namespace dkron::net
