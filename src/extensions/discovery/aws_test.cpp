#include "extensions/discovery/aws.h"

#include "extensions/discovery/discovery.h"
#include "extensions/discovery/test_support.h"
#include "lib/cloud/aws_credentials.h"

namespace dkron::discovery {
namespace {

using test::make_query;
using test::show;

std::string aws_instance(const std::string& fields, const std::string& state = "running") {
  return "<item><instancesSet><item><instanceState><code>16</code><name>" + state +
         "</name></instanceState>" + fields + "</item></instancesSet></item>";
}

std::string aws_list(const std::string& reservations, const std::string& next = "") {
  return R"(<?xml version="1.0" encoding="UTF-8"?>
<DescribeInstancesResponse xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"><reservationSet>)" +
         reservations + "</reservationSet>" +
         (next.empty() ? "" : "<nextToken>" + next + "</nextToken>") +
         "</DescribeInstancesResponse>";
}

std::string aws_addresses(const std::string& xml, AwsAddressType type = AwsAddressType::PrivateV4) {
  const auto page = parse_aws_instances(xml, type, 8946);
  return page ? show(page->addresses) : "error: " + page.error().message;
}

const std::string kOne = aws_instance("<privateIpAddress>10.0.0.1</privateIpAddress>");
const std::string kTwo = aws_instance("<privateIpAddress>10.0.0.2</privateIpAddress>");

TEST(AwsInstances, give_the_kind_of_address_that_is_asked_for) {
  const std::string xml = aws_list(aws_instance(
      "<privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>54.1.2.3</ipAddress>"
      "<networkInterfaceSet><item><ipv6AddressesSet><item><ipv6Address>2600::1</ipv6Address></item>"
      "<item><ipv6Address>2600::2</ipv6Address></item></ipv6AddressesSet></item>"
      "</networkInterfaceSet>"));
  EXPECT_EQ(aws_addresses(xml), "10.0.0.1:8946");
  EXPECT_EQ(aws_addresses(xml, AwsAddressType::PublicV4), "54.1.2.3:8946");
  EXPECT_EQ(aws_addresses(xml, AwsAddressType::PublicV6), "[2600::1]:8946 [2600::2]:8946");
}

TEST(AwsInstances, are_left_out_when_they_do_not_run_or_have_no_address) {
  EXPECT_EQ(aws_addresses(aws_list(
                aws_instance("<privateIpAddress>10.0.0.9</privateIpAddress>", "stopped") +
                aws_instance("") + aws_instance("<privateIpAddress>name</privateIpAddress>") +
                "<item/>" + kOne)),
            "10.0.0.1:8946");
  EXPECT_EQ(aws_addresses(aws_list("")), "");
}

TEST(AwsInstances, are_an_error_when_the_answer_is_odd) {
  for (const std::string& xml :
       {std::string(), std::string("<"), std::string("{}"), std::string("<html/>"),
        aws_list(kOne).substr(0, 200), std::string(1'000'000, '<')}) {
    EXPECT_EQ(aws_addresses(xml), "error: the API response is not a list of instances");
  }
  std::string deep;
  for (int i = 0; i < 1'000'000; ++i) deep += "<a>";
  EXPECT_FALSE(parse_aws_instances(deep, AwsAddressType::PrivateV4, 1));
}

TEST(AwsCredentials, are_read_from_a_profile) {
  const std::string text =
      "# mine\r\n[default]\naws_access_key_id = A\naws_secret_access_key=s=1\n"
      "[ other ]\nregion = x\naws_access_key_id=B\naws_secret_access_key = t\n"
      "aws_session_token = u\n[half]\naws_access_key_id = C";
  const auto own = cloud::read_aws_profile(text, "default");
  ASSERT_TRUE(own);
  EXPECT_EQ(own->access_key_id + own->secret_access_key + own->session_token, "As=1");
  const auto other = cloud::read_aws_profile(text, "other");
  ASSERT_TRUE(other);
  EXPECT_EQ(other->access_key_id + other->secret_access_key + other->session_token, "Btu");
  EXPECT_FALSE(cloud::read_aws_profile(text, "half"));
  EXPECT_FALSE(cloud::read_aws_profile(text, "none"));
}

class AwsTest : public test::CloudTest {
 protected:
  AwsTest() {
    variables_ = {{"AWS_ENDPOINT_URL_EC2", url_},
                  {"AWS_ENDPOINT_URL", "http://unused.invalid"},
                  {"AWS_EC2_METADATA_SERVICE_ENDPOINT", url_ + "/"},
                  {"HOME", directory_.path().string()}};
    on("POST /", aws_list(kOne));
  }
  std::string ask(const Parameters& more = {}) {
    Parameters parameters{{"tag_key", "role"}, {"tag_value", "dkron"}};
    for (const auto& [key, value] : more) parameters[key] = value;
    return show(find_aws_instances(make_query(std::move(parameters)), environment()));
  }
  // With credentials and region.
  std::string ask_with_keys(Parameters more = {}) {
    more.insert({{"region", "eu-west-1"}, {"access_key_id", "AKID"}, {"secret_access_key", "s3"}});
    return ask(more);
  }
  // Whose credentials the last request had.
  std::string signer() {
    const std::string text = header(requests().size() - 1, "Authorization");
    const std::size_t begin = text.find("Credential=") + 11;
    return text.substr(begin, text.find('/') - begin);
  }
  void write(const std::string& name, const std::string& content) {
    EXPECT_TRUE(make_directories((directory_.path() / name).parent_path()));
    EXPECT_TRUE(write_file_durably(directory_.path() / name, content));
  }
};

TEST_F(AwsTest, asks_for_running_instances_with_the_tag) {
  EXPECT_EQ(ask_with_keys({{"tag_value", "a b&c"}}), "10.0.0.1:8946");
  ASSERT_EQ(targets(), (std::vector<std::string>{"POST /"}));
  EXPECT_EQ(requests()[0].body,
            "Action=DescribeInstances&Version=2016-11-15&Filter.1.Name=tag%3Arole&"
            "Filter.1.Value.1=a+b%26c&Filter.2.Name=instance-state-name&Filter.2.Value.1=running&"
            "MaxResults=500");
  EXPECT_NE(header(0, "Authorization").find("/eu-west-1/ec2/aws4_request"), std::string::npos);
  EXPECT_EQ(header(0, "User-Agent").find("Dkron/"), 0U);
  EXPECT_TRUE(header(0, "User-Agent").ends_with(" (+https://dkron.io/;)"));
}

TEST_F(AwsTest, assumes_the_role_of_a_web_identity_or_fails) {
  const Parameters region = {{"region", "eu-west-1"}};
  variables_["AWS_ENDPOINT_URL_STS"] = url_ + "/sts";
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = directory_.path() / "token";
  EXPECT_NE(ask(region).find("AWS_ROLE_ARN is required"), std::string::npos);
  variables_["AWS_ROLE_ARN"] = "arn:r";
  EXPECT_NE(ask(region).find("web identity token: "), std::string::npos);
  write("token", "ey.t0ken\n");
  on("POST /sts",
     "<ErrorResponse><Error><Code>ExpiredToken</Code><Message>ey.t0ken</Message></Error>"
     "</ErrorResponse>",
     400);
  EXPECT_EQ(ask(region),
            "error: discover-aws: error assuming the role arn:r: 400 ExpiredToken: ***");
  on("POST /sts",
     "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
     "<AccessKeyId>POD</AccessKeyId><SecretAccessKey>s3</SecretAccessKey>"
     "<SessionToken>session</SessionToken></Credentials></AssumeRoleWithWebIdentityResult>"
     "</AssumeRoleWithWebIdentityResponse>");
  EXPECT_EQ(ask(region), "10.0.0.1:8946");
  ASSERT_EQ(targets(), (std::vector<std::string>{"POST /sts", "POST /sts", "POST /"}));
  EXPECT_EQ(requests()[1].body,
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Ar&"
            "RoleSessionName=dkron&WebIdentityToken=ey.t0ken");
  EXPECT_EQ(signer(), "POD");
  EXPECT_EQ(header(2, "X-Amz-Security-Token"), "session");
}

TEST_F(AwsTest, follows_the_pages) {
  on("POST /", [](const net::Request& request) {
    const bool is_second = request.body.ends_with("&NextToken=to%2Bken%3D");
    return says(200, is_second ? aws_list(kTwo) : aws_list(kOne, "to+ken="));
  });
  EXPECT_EQ(ask_with_keys(), "10.0.0.1:8946 10.0.0.2:8946");
  on("POST /", aws_list("", "again"));
  EXPECT_EQ(ask_with_keys(), "error: discover-aws: the list has more than 64 pages");
}

TEST_F(AwsTest, tells_the_code_and_message_of_the_api_but_no_secret) {
  on("POST /",
     "<Response><Errors><Error><Code>UnauthorizedOperation</Code><Message>You may not, s3.\n"
     "</Message></Error></Errors></Response>",
     403);
  EXPECT_EQ(ask_with_keys(),
            "error: discover-aws: error describing instances: 403 UnauthorizedOperation: You may "
            "not, ***.\\n");
  on("POST /", "<html>\nmore", 502);
  EXPECT_EQ(ask_with_keys(), "error: discover-aws: error describing instances: 502 \"<html>\"");
  on("POST /", "<html>");
  EXPECT_EQ(ask_with_keys(), "error: discover-aws: the API response is not a list of instances");
}

TEST_F(AwsTest, follows_no_redirect_and_reads_no_endless_answer) {
  on("POST /", [this](const net::Request&) {
    net::Response response = says(307, "");
    response.headers = {{"Location", url_ + "/other"}};
    return response;
  });
  EXPECT_EQ(ask_with_keys(), "error: discover-aws: error describing instances: 307 \"\"");
  std::string body = "3";
  while (body.size() < 10'000'000) body += body;
  on("POST /", body, 500);  // It is not searched for secrets as a whole.
  const std::string told = ask_with_keys({{"session_token", "3"}});
  EXPECT_EQ(told.find("error: discover-aws: error describing instances: 500 \"***"), 0U);
  EXPECT_LT(told.size(), 400U);
  on("POST /", body + body);
  EXPECT_EQ(ask_with_keys(),
            "error: discover-aws: error describing instances: the response is larger than 16777216 "
            "bytes");
}

TEST_F(AwsTest, waits_for_no_server_longer_than_it_may) {
  const UniqueFd silent(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  ASSERT_EQ(::bind(silent.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(silent.get(), 1), 0);
  ::getsockname(silent.get(), reinterpret_cast<sockaddr*>(&address), &size);
  const Parameters parameters{
      {"tag_key", "role"},
      {"tag_value", "dkron"},
      {"region", "eu-west-1"},
      {"access_key_id", "A"},
      {"secret_access_key", "hidden"},
      {"endpoint", "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port))}};
  for (const Duration limit : {Duration(0), Duration(milliseconds(50))}) {
    const auto found = find_aws_instances(make_query(parameters, limit), environment());
    ASSERT_FALSE(found);
    EXPECT_EQ(found.error().code, ErrorCode::Timeout) << found.error().message;
  }
}

TEST_F(AwsTest, takes_the_first_credentials_that_there_are) {
  variables_["AWS_REGION"] = "eu-west-1";
  // The last resort first, so that each further source must win over all behind it.
  on("PUT /latest/api/token", "imds-token");
  on("GET /latest/meta-data/iam/security-credentials/", "my-role\n");
  on("GET /latest/meta-data/iam/security-credentials/my-role",
     R"({"Code":"Success","AccessKeyId":"ROLE","SecretAccessKey":"s","Token":"t"})");
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "ROLE");
  EXPECT_EQ(header(0, "X-aws-ec2-metadata-token-ttl-seconds"), "60");
  EXPECT_EQ(header(1, "X-aws-ec2-metadata-token"), "imds-token");
  EXPECT_EQ(header(3, "X-Amz-Security-Token"), "t");

  on("GET /container", [](const net::Request& request) {
    const bool is_known = net::find_header(request.headers, "Authorization") == "fresh";
    return says(is_known ? 200 : 401, R"({"AccessKeyId":"TASK","SecretAccessKey":"s"})");
  });
  write("token", "fresh\n");
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url_ + "/container";
  variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "stale";
  variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = directory_.path() / "token";
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "TASK");

  write(".aws/credentials", "[default]\naws_access_key_id=FILE\naws_secret_access_key=s\n");
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "FILE");
  write("mine", "[p]\naws_access_key_id=PROFILE\naws_secret_access_key=s\n");
  variables_["AWS_SHARED_CREDENTIALS_FILE"] = directory_.path() / "mine";
  variables_["AWS_PROFILE"] = "p";
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "PROFILE");

  variables_["AWS_ACCESS_KEY_ID"] = "VARIABLE";
  variables_["AWS_SECRET_ACCESS_KEY"] = "s";
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "VARIABLE");
  EXPECT_EQ(ask_with_keys(), "10.0.0.1:8946");
  EXPECT_EQ(signer(), "AKID");
}

TEST_F(AwsTest, says_that_there_are_no_credentials) {
  EXPECT_EQ(ask({{"region", "eu-west-1"}}),
            "error: discover-aws: error querying instance metadata: 404 \"nothing here\"; "
            "no credentials were found: configure an access key or an instance role");
}

TEST_F(AwsTest, takes_no_other_identity_for_one_that_is_broken) {
  variables_["AWS_REGION"] = "eu-west-1";
  EXPECT_EQ(ask({{"access_key_id", "A"}}),
            "error: discover-aws: either the access key ID or the secret access key is missing in "
            "the provider settings");
  variables_["AWS_PROFILE"] = "gone";
  EXPECT_EQ(ask().find("error: discover-aws: credentials file: "), 0U);
  write(".aws/credentials", "[default]\naws_access_key_id=FILE\naws_secret_access_key=s\n");
  EXPECT_EQ(ask().find("error: discover-aws: the profile \"gone\" has no access key in "), 0U);
  variables_.erase("AWS_PROFILE");
  std::filesystem::remove(directory_.path() / ".aws/credentials");
  on("GET /container", R"({"AccessKeyId":"TASK"})");
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = url_ + "/container";
  EXPECT_EQ(ask(), "error: discover-aws: the response contains no credentials");
}

TEST_F(AwsTest, sends_the_token_of_a_container_to_no_strange_host) {
  const Query query = make_query({});
  const cloud::CloudSession session("discover-aws", query, environment());
  const auto url = [&](const std::string& text) {
    variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = text;
    const auto found = cloud::aws_container_url(session);
    return found ? *found : "error: " + found.error().message;
  };
  EXPECT_EQ(url(""), "");
  for (const char* good : {"https://example.com/x", "http://localhost/x", "http://127.1.2.3:9/x",
                           "http://169.254.170.23/v1", "http://[fd00:ec2::23]/v1"}) {
    EXPECT_EQ(url(good), good);
  }
  for (const char* bad : {"http://example.com/x", "http://127.0.0.1.example.com/", "ftp://::1/",
                          "http://localhost@example.com/"}) {
    EXPECT_EQ(url(bad).find("error: discover-aws: "), 0U) << bad;
  }
  variables_["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/credentials/1";
  EXPECT_EQ(url("https://example.com/x"), "http://169.254.170.2/v2/credentials/1");
}

TEST_F(AwsTest, finds_the_region_of_its_instance) {
  variables_["AWS_ACCESS_KEY_ID"] = "A";
  variables_["AWS_SECRET_ACCESS_KEY"] = "s";
  on("PUT /latest/api/token", "imds-token");
  on("GET /latest/meta-data/placement/region", "ap-south-1");
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_NE(header(2, "Authorization").find("/ap-south-1/ec2/"), std::string::npos);
  on("GET /latest/meta-data/placement/region", "evil.example.com/");
  EXPECT_EQ(ask(), "error: discover-aws: invalid region \"evil.example.com/\"");
  on("GET /latest/meta-data/placement/region", "not for imds-token", 403);
  EXPECT_EQ(ask(),
            "error: discover-aws: error querying instance metadata: 403 \"not for ***\"; "
            "region is required outside AWS");
  variables_["AWS_EC2_METADATA_DISABLED"] = "true";
  EXPECT_EQ(
      ask(),
      "error: discover-aws: AWS_EC2_METADATA_DISABLED is set; region is required outside AWS");
}

TEST_F(AwsTest, tells_wrong_keys_before_it_asks_anybody) {
  EXPECT_EQ(ask({{"tag_key", ""}}), "error: discover-aws: tag_key and tag_value are required");
  EXPECT_EQ(ask({{"addr_type", "v4"}}),
            "error: discover-aws: addr_type must be private_v4, public_v4 or public_v6");
  for (const Parameters& ecs : {Parameters{{"service", "ecs"}}, Parameters{{"ecs_family", "x"}}}) {
    EXPECT_EQ(ask(ecs).find("error: discover-aws: only service=ec2 is supported; for ECS tasks"),
              0U);
  }
  EXPECT_EQ(ask_with_keys({{"endpoint", "ec2.example.com"}}),
            "error: discover-aws: the API address is not an http or https URL");
  EXPECT_EQ(requests().size(), 0U);
  EXPECT_EQ(ask_with_keys({{"endpoint", url_}, {"service", "ec2"}}), "10.0.0.1:8946");
}

}  // namespace
}  // namespace dkron::discovery
