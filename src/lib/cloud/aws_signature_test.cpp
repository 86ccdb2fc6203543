// The first two cases are `get-vanilla` and `post-x-www-form-urlencoded` of the test suite that AWS
// publishes for signature version 4; the others were computed with Debian's python3-botocore.
#include "lib/cloud/aws_signature.h"

#include <gtest/gtest.h>

namespace dkron::cloud {
namespace {

const net::Headers kForm = {{"Content-Type", "application/x-www-form-urlencoded"}};
const net::Headers kFormInUtf8 = {
    {"Content-Type", "application/x-www-form-urlencoded; charset=utf-8"}};

// The end of the Authorization header at 2015-08-30T12:36:00Z.
std::string signature(const AwsRequest& request, const std::string& service = "service",
                      const std::string& region = "us-east-1", const std::string& token = "") {
  const AwsCredentials credentials{"AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY",
                                   token};
  const auto headers =
      sign_aws_request(request, credentials, region, service, Instant::from_unix(1'440'938'160));
  EXPECT_EQ(net::find_header(headers, "X-Amz-Date"), "20150830T123600Z");
  EXPECT_EQ(net::find_header(headers, "X-Amz-Security-Token"), token);
  const std::string text(net::find_header(headers, "Authorization"));
  const std::string begin = "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/" + region + "/" +
                            service + "/aws4_request, SignedHeaders=";
  EXPECT_EQ(text.find(begin), 0U) << text;
  return text.substr(begin.size());
}

TEST(AwsSignature, is_that_of_the_published_cases) {
  EXPECT_EQ(signature({"GET", "example.amazonaws.com", "/", {}, ""}),
            "host;x-amz-date, "
            "Signature=5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31");
  EXPECT_EQ(signature({"POST", "example.amazonaws.com", "/", kForm, "Param1=value1"}),
            "content-type;host;x-amz-date, "
            "Signature=ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a");
}

TEST(AwsSignature, covers_headers_and_path_in_their_canonical_form) {
  EXPECT_EQ(signature({"GET", "example.amazonaws.com", "/", {{"My-Header1", "  a   b   c  "}}, ""}),
            "host;my-header1;x-amz-date, "
            "Signature=6ff6bc3cebca8811504dc903f3a072c310d9f48f8ee5c0b08115052209439e1b");
  EXPECT_EQ(signature({"GET", "example.amazonaws.com", "/ec2/v%201/", {}, ""}),
            "host;x-amz-date, "
            "Signature=4d6fb7c29993969f8fc63e3517e81c49e7b8a9aae1bbd4dfafc1fbf66a27830a");
  EXPECT_EQ(
      signature({"POST", "127.0.0.1:4566", "/", kFormInUtf8, "Action=DescribeInstances"}, "ec2"),
      "content-type;host;x-amz-date, "
      "Signature=fe518009938188c1622fd9fd1ee71cf6115b564d1552d6c6c9e21e2f88e7383b");
}

TEST(AwsSignature, covers_the_token_of_temporary_credentials) {
  const std::string body =
      "Action=DescribeInstances&Version=2016-11-15&Filter.1.Name=tag%3Arole&"
      "Filter.1.Value.1=dkron";
  EXPECT_EQ(signature({"POST", "ec2.eu-central-1.amazonaws.com", "/", kFormInUtf8, body}, "ec2",
                      "eu-central-1", "AQoDYXdzEPT//////////wEXAMPLE=="),
            "content-type;host;x-amz-date;x-amz-security-token, "
            "Signature=514df046e7dad3dfcefc4e5fdb90139b1656af919773fd9df0b5b57ab67bb7ef");
}

}  // namespace
}  // namespace dkron::cloud
