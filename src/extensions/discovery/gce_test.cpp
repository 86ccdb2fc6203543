#include "extensions/discovery/gce.h"

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <boost/json.hpp>

#include "extensions/discovery/test_support.h"
#include "lib/base/text/base64.h"
#include "lib/cloud/google_token.h"

namespace dkron::discovery {
namespace {

using test::make_query;
using test::show;

std::string instance(const std::string& ip, const std::string& tags = R"("dkron")",
                     const std::string& labels = "", const std::string& status = "RUNNING") {
  return R"({"status":")" + status + R"(","tags":{"items":[)" + tags + R"(]},"labels":{)" + labels +
         R"(},"networkInterfaces":[{"networkIP":")" + ip + R"("}]})";
}

std::string gce_list(const std::string& zones, const std::string& next = "") {
  return R"({"items":{)" + zones + "}" +
         (next.empty() ? "" : R"(,"nextPageToken":")" + next + "\"") + "}";
}

std::string zone(const std::string& name, const std::string& instances) {
  return "\"zones/" + name + R"(":{"instances":[)" + instances + "]}";
}

std::string addresses_of(const std::string& json, const GceFilter& filter) {
  const auto page = parse_gce_instances(json, filter, 8946);
  return page ? show(page->addresses) : "error: " + page.error().message;
}

TEST(GceInstances, match_all_filters_that_are_given) {
  const std::string json = gce_list(
      zone("europe-west1-b", instance("10.0.0.1", R"("web","dkron")") + "," +
                                 instance("10.0.0.2", R"("web")", R"("role":"dkron")") + "," +
                                 instance("10.0.0.3", R"("dkron")", R"("role":"dkron")") + "," +
                                 instance("10.0.0.4", R"("dkron")", "", "STOPPING")) +
      "," + zone("us-east1-c", instance("10.1.0.1")) +
      R"(,"zones/asia-east1-a":{"warning":{"code":"NO_RESULTS_ON_PAGE"}})");
  EXPECT_EQ(addresses_of(json, {"dkron", "", "", ""}), "10.0.0.1:8946 10.0.0.3:8946 10.1.0.1:8946");
  EXPECT_EQ(addresses_of(json, {"", "role", "dkron", ""}), "10.0.0.2:8946 10.0.0.3:8946");
  EXPECT_EQ(addresses_of(json, {"dkron", "role", "dkron", ""}), "10.0.0.3:8946");
  EXPECT_EQ(addresses_of(json, {"dkron", "", "", "us-.*"}), "10.1.0.1:8946");
  EXPECT_EQ(addresses_of(json, {"dkron", "", "", "us"}), "");
}

TEST(GceInstances, are_left_out_or_an_error_when_their_json_is_odd) {
  const GceFilter filter{"dkron", "", "", ""};
  EXPECT_EQ(
      addresses_of(gce_list(R"("a":1,"b":{"instances":7},)" +
                            zone("c", "1,{}," + instance("name") + "," + instance("fd00::1", "7") +
                                          "," + instance("fd00::2"))),
                   filter),
      "[fd00::2]:8946");
  EXPECT_EQ(addresses_of(R"({"kind":"compute#instanceAggregatedList"})", filter), "");
  for (const char* text : {"", "[]", "{", R"({"items":[]})"}) {
    EXPECT_EQ(addresses_of(text, filter), "error: the API response is not a list of instances");
  }
}

using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

std::string to_pem(EVP_PKEY* key) {
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> out(BIO_new(BIO_s_mem()), &BIO_free_all);
  EXPECT_EQ(PEM_write_bio_PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr), 1);
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(out.get(), &data));
  return {data, size};
}

std::string decode(std::string text) {
  for (char& c : text) c = c == '-' ? '+' : c == '_' ? '/' : c;
  while (text.size() % 4 != 0) text += '=';
  return decode_base64(text).value_or("");
}

class GceTest : public test::CloudTest {
 protected:
  GceTest() {
    variables_ = {{"GCE_METADATA_HOST", host_},
                  {"CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE", url_ + "/compute/v1/"}};
    on("GET /computeMetadata/v1/instance/service-accounts/default/token",
       R"({"access_token":"ya29.machine","expires_in":3599,"token_type":"Bearer"})");
    on("GET /computeMetadata/v1/project/project-id", "my-project");
    on("GET /compute/v1/projects/my-project/aggregated/instances",
       gce_list(zone("a", instance("10.0.0.1"))));
  }
  std::string ask(const Parameters& more = {}) {
    Parameters parameters{{"tag_value", "dkron"}};
    for (const auto& [key, value] : more) parameters[key] = value;
    return show(find_gce_instances(make_query(std::move(parameters)), environment()));
  }
  std::string write_account(const std::string& private_key, const std::string& more = "") {
    const boost::json::object account{
        {"type", "service_account"},    {"client_email", "me@example.com"},
        {"private_key_id", "7"},        {"private_key", private_key},
        {"token_uri", url_ + "/token"}, {"project_id", "my-project"}};
    const Path path = directory_.path() / ("account" + more);
    EXPECT_TRUE(write_file_durably(path, boost::json::serialize(account)));
    return path;
  }
};

TEST_F(GceTest, asks_with_the_token_and_project_of_its_machine) {
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(targets(),
            (std::vector<std::string>{
                "GET /computeMetadata/v1/instance/service-accounts/default/token",
                "GET /computeMetadata/v1/project/project-id",
                "GET /compute/v1/projects/my-project/aggregated/instances?returnPartialSuccess=true"
                "&fields=nextPageToken,items/*/instances(status,labels,tags/items,"
                "networkInterfaces(networkIP,ipv6Address))"}));
  EXPECT_EQ(header(0, "Metadata-Flavor"), "Google");
  EXPECT_EQ(header(2, "Authorization"), "Bearer ya29.machine");
}

TEST_F(GceTest, follows_the_pages_of_the_project_that_is_named) {
  on("GET /compute/v1/projects/example.com:a/aggregated/instances",
     [](const net::Request& request) {
       const auto* page = request.find_query("pageToken");
       if (page == nullptr) return says(200, gce_list(zone("a", instance("10.0.0.1")), "a+b"));
       EXPECT_EQ(page->value, "a+b");
       return says(200, gce_list(zone("b", instance("10.0.0.2"))));
     });
  EXPECT_EQ(ask({{"project_name", "example.com:a"}}), "10.0.0.1:8946 10.0.0.2:8946");
}

TEST_F(GceTest, proves_who_it_is_with_the_key_of_a_service_account) {
  const Key key(EVP_RSA_gen(2048), &EVP_PKEY_free);
  on("POST /token", [&](const net::Request& request) {
    const auto form = net::parse_query(request.body);
    EXPECT_EQ(form.at(0).value, "urn:ietf:params:oauth:grant-type:jwt-bearer");
    const std::string assertion = form.at(1).value;
    const std::size_t dot = assertion.find('.');
    const std::size_t last = assertion.rfind('.');
    const std::string signature = decode(assertion.substr(last + 1));
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                          &EVP_MD_CTX_free);
    EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, key.get());
    EXPECT_EQ(EVP_DigestVerify(
                  context.get(), reinterpret_cast<const unsigned char*>(signature.data()),
                  signature.size(), reinterpret_cast<const unsigned char*>(assertion.data()), last),
              1);
    EXPECT_EQ(decode(assertion.substr(0, dot)), R"({"alg":"RS256","typ":"JWT","kid":"7"})");
    const auto claims = boost::json::parse(decode(assertion.substr(dot + 1, last - dot - 1)));
    EXPECT_EQ(claims.at("iss"), "me@example.com");
    EXPECT_EQ(claims.at("aud").as_string(), url_ + "/token");
    EXPECT_EQ(claims.at("scope"), "https://www.googleapis.com/auth/compute.readonly");
    EXPECT_EQ(claims.at("exp").as_int64() - claims.at("iat").as_int64(), 600);
    return says(200, R"({"access_token":"ya29.account"})");
  });
  variables_["GOOGLE_APPLICATION_CREDENTIALS"] = write_account(to_pem(key.get()));
  EXPECT_EQ(ask(), "10.0.0.1:8946");
  EXPECT_EQ(header(1, "Authorization"), "Bearer ya29.account");
  EXPECT_EQ(ask({{"credentials_file", variables_["GOOGLE_APPLICATION_CREDENTIALS"]}}),
            "10.0.0.1:8946");
  on("POST /token", R"({"error":"invalid_grant","error_description":"Invalid JWT"})", 400);
  EXPECT_EQ(ask(), "error: discover-gce: error getting a token: 400 invalid_grant: Invalid JWT");
}

TEST_F(GceTest, tells_what_is_wrong_with_a_credentials_file) {
  const Key curve(EVP_EC_gen("P-256"), &EVP_PKEY_free);
  for (const std::string& pem : {std::string("secret"), to_pem(curve.get())}) {
    const std::string path = write_account(pem);
    EXPECT_EQ(ask({{"credentials_file", path}}),
              "error: discover-gce: " + path + ": private_key is not a PEM-encoded RSA key");
  }
  const std::string path = directory_.path() / "other";
  const auto told = [&](const std::string& content) {
    EXPECT_TRUE(write_file_durably(path, content));
    return ask({{"credentials_file", path}}).substr(("error: discover-gce: " + path).size());
  };
  EXPECT_EQ(told("[]"), ": not a JSON object");
  EXPECT_EQ(told(R"({"type":"authorized_user"})"), ": not a service account key");
  EXPECT_EQ(told(R"({"type":"service_account"})"),
            ": client_email, private_key or token_uri is missing");
  EXPECT_EQ(ask({{"credentials_file", "/nowhere"}}).find("error: discover-gce: credentials: "), 0U);
}

TEST_F(GceTest, tells_what_the_api_says_but_not_the_token) {
  on("GET /compute/v1/projects/my-project/aggregated/instances",
     R"({"error":{"code":403,"message":"ya29.machine lacks scopes","status":"PERMISSION_DENIED"}})",
     403);
  EXPECT_EQ(ask(),
            "error: discover-gce: error listing instances: 403 PERMISSION_DENIED: *** lacks "
            "scopes");
  on("GET /computeMetadata/v1/instance/service-accounts/default/token", "{}");
  EXPECT_EQ(ask(),
            "error: discover-gce: the machine's service account: the response contains no token");
  on("GET /computeMetadata/v1/instance/service-accounts/default/token",
     R"({"access_token":"a\r\nX-Evil: 1"})");
  EXPECT_EQ(ask(),
            "error: discover-gce: error listing instances: Get \"" + url_ +
                "/compute/v1/projects/my-project/aggregated/instances?returnPartialSuccess=true"
                "&fields=nextPageToken,items/*/instances(status,labels,tags/items,"
                "networkInterfaces(networkIP,ipv6Address))\": net/http: invalid header field value "
                "for \"Authorization\"");
}

TEST_F(GceTest, tells_wrong_keys_before_it_asks_anybody) {
  EXPECT_EQ(ask({{"tag_value", ""}}),
            "error: discover-gce: set either tag_value, or label_key and label_value");
  EXPECT_EQ(ask({{"label_key", "a"}}),
            "error: discover-gce: label_key and label_value must be set together");
  EXPECT_EQ(ask({{"zone_pattern", "("}}), "error: discover-gce: zone_pattern: missing ): (");
  EXPECT_EQ(requests().size(), 0U);
}

}  // namespace
}  // namespace dkron::discovery
