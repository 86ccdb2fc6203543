#include "extensions/discovery/azure.h"

#include "extensions/discovery/test_support.h"

namespace dkron::discovery {
namespace {

using test::make_query;
using test::show;

std::string configuration(const std::string& ip, bool is_primary = false) {
  return R"({"properties":{"privateIPAddress":")" + ip + R"(","primary":)" +
         (is_primary ? "true" : "false") + "}}";
}

std::string interface(const std::string& configurations, const std::string& tags = "") {
  return R"({"tags":{)" + tags + R"(},"properties":{"ipConfigurations":[)" + configurations + "]}}";
}

std::string azure_list(const std::string& interfaces, const std::string& next = "") {
  return R"({"value":[)" + interfaces + "]" +
         (next.empty() ? "" : R"(,"nextLink":")" + next + "\"") + "}";
}

std::string azure_addresses(const std::string& json, const std::string& name = "",
                            const std::string& value = "") {
  const auto page = parse_azure_interfaces(json, name, value, 8946);
  return page ? show(page->addresses) : "error: " + page.error().message;
}

const std::string kTag = R"("Role":"dkron")";

TEST(AzureInterfaces, count_with_their_primary_address_when_they_have_the_tag) {
  const std::string json = azure_list(
      interface(configuration("10.0.0.1") + "," + configuration("10.0.0.2", true), kTag) + "," +
      interface(configuration("10.0.0.3") + "," + configuration("10.0.0.4"), kTag) + "," +
      interface(configuration("10.0.0.5"), R"("role":"Dkron")") + "," +
      interface(configuration("10.0.0.6")));
  EXPECT_EQ(azure_addresses(json, "role", "dkron"), "10.0.0.2:8946 10.0.0.3:8946");
  EXPECT_EQ(azure_addresses(json), "10.0.0.2:8946 10.0.0.3:8946 10.0.0.5:8946 10.0.0.6:8946");
}

TEST(AzureInterfaces, are_left_out_or_an_error_when_their_json_is_odd) {
  EXPECT_EQ(azure_addresses(R"({"value":[1,{},{"tags":7},{"properties":{"ipConfigurations":[null,{},
                             {"properties":{"privateIPAddress":"name","primary":true}},
                             {"properties":{"privateIPAddress":"10.0.0.1","primary":"x"}}]}}]})"),
            "10.0.0.1:8946");
  for (const char* text : {"", "[]", "{", "{}", R"({"value":{}})"}) {
    EXPECT_EQ(azure_addresses(text), "error: the API response is not a list of network interfaces");
  }
}

constexpr const char* kInterfaces =
    "GET /subscriptions/sub/providers/Microsoft.Network/networkInterfaces";

class AzureTest : public test::CloudTest {
 protected:
  AzureTest() {
    variables_ = {{"AZURE_AUTHORITY_HOST", url_ + "/login/"},
                  {"ARM_ENDPOINT", url_ + "/"},
                  {"AZURE_POD_IDENTITY_AUTHORITY_HOST", url_}};
    on("POST /login/ten/oauth2/v2.0/token", R"({"access_token":"eyJ.app"})");
    on("GET /metadata/identity/oauth2/token", R"({"access_token":"eyJ.machine"})");
    on("GET /metadata/instance/compute/subscriptionId", "sub");
    on(kInterfaces, azure_list(interface(configuration("10.0.0.1"), kTag)));
  }
  std::string ask(Parameters parameters) {
    return show(find_azure_interfaces(make_query(std::move(parameters)), environment()));
  }
  std::string ask_for_tag(Parameters more = {}) {
    more.insert({{"tag_name", "role"}, {"tag_value", "dkron"}});
    return ask(std::move(more));
  }
  const Parameters kApplication{{"tenant_id", "ten"},
                                {"client_id", "me"},
                                {"secret_access_key", "a=b+c"},
                                {"subscription_id", "sub"}};
};

TEST_F(AzureTest, logs_in_as_an_application) {
  EXPECT_EQ(ask_for_tag(kApplication), "10.0.0.1:8946");
  EXPECT_EQ(targets(),
            (std::vector<std::string>{"POST /login/ten/oauth2/v2.0/token",
                                      std::string(kInterfaces) + "?api-version=2018-10-01"}));
  EXPECT_EQ(requests()[0].body,
            "grant_type=client_credentials&client_id=me&client_secret=a%3Db%2Bc&scope=" +
                net::encode_query(url_ + "/.default"));
  EXPECT_EQ(header(1, "Authorization"), "Bearer eyJ.app");
}

TEST_F(AzureTest, reads_the_variables_of_both_families) {
  variables_.insert({{"ARM_TENANT_ID", "ten"},
                     {"AZURE_CLIENT_ID", "me"},
                     {"ARM_CLIENT_SECRET", "s"},
                     {"AZURE_CLIENT_SECRET", "other"},
                     {"AZURE_SUBSCRIPTION_ID", "sub"}});
  EXPECT_EQ(ask_for_tag(), "10.0.0.1:8946");
  EXPECT_EQ(requests()[0].body.find("grant_type=client_credentials&client_id=me&client_secret=s&"),
            0U);
}

TEST_F(AzureTest, asks_as_the_machine_when_there_is_no_secret) {
  EXPECT_EQ(ask_for_tag({{"client_id", "one of them"}}), "10.0.0.1:8946");
  EXPECT_EQ(targets(),
            (std::vector<std::string>{
                "GET /metadata/identity/oauth2/token?api-version=2018-02-01&resource=" +
                    net::encode_query(url_ + "/") + "&client_id=one+of+them",
                "GET /metadata/instance/compute/subscriptionId?api-version=2021-02-01&format=text",
                std::string(kInterfaces) + "?api-version=2018-10-01"}));
  EXPECT_EQ(header(0, "Metadata"), "true");
  EXPECT_EQ(header(2, "Authorization"), "Bearer eyJ.machine");
}

TEST_F(AzureTest, lists_the_interfaces_of_a_scale_set) {
  on("GET /subscriptions/sub/resourceGroups/my%20group/providers/Microsoft.Compute/"
     "virtualMachineScaleSets/set/networkInterfaces",
     azure_list(interface(configuration("10.0.0.7"))));
  EXPECT_EQ(ask({{"resource_group", "my group"}, {"vm_scale_set", "set"}}), "10.0.0.7:8946");
}

TEST_F(AzureTest, follows_the_pages_on_the_same_host_only) {
  const std::string first = interface(configuration("10.0.0.1"), kTag);
  on(kInterfaces, azure_list(first, url_ + "/next?$skipToken=x"));
  on("GET /next", azure_list(interface(configuration("10.0.0.2"), kTag)));
  EXPECT_EQ(ask_for_tag(kApplication), "10.0.0.1:8946 10.0.0.2:8946");
  EXPECT_EQ(targets().back(), "GET /next?$skipToken=x");
  for (const std::string& link :
       {std::string("http://example.com/next"), std::string("/next"), std::string("x"),
        "https" + url_.substr(4) + "/next", url_ + "@example.com/next", url_ + "0/next"}) {
    on(kInterfaces, azure_list(first, link));
    EXPECT_EQ(ask_for_tag(kApplication),
              "error: discover-azure: the next page of the list is on a different host")
        << link;
  }
}

TEST_F(AzureTest, tells_what_the_services_say_but_no_secret) {
  on(kInterfaces, R"({"error":{"code":"AuthorizationFailed","message":"not for eyJ.app"}})", 403);
  EXPECT_EQ(ask_for_tag(kApplication),
            "error: discover-azure: error listing network interfaces: 403 AuthorizationFailed: not "
            "for ***");
  on("POST /login/ten/oauth2/v2.0/token",
     R"({"error":"invalid_client","error_description":"a=b+c or a%3Db%2Bc is wrong"})", 401);
  EXPECT_EQ(ask_for_tag(kApplication),
            "error: discover-azure: error getting a token: 401 invalid_client: *** or *** is "
            "wrong");
  on("POST /login/ten/oauth2/v2.0/token", "[]");
  EXPECT_EQ(ask_for_tag(kApplication), "error: discover-azure: the response contains no token");
}

TEST_F(AzureTest, tells_wrong_keys_before_it_asks_anybody) {
  const std::string needed =
      "error: discover-azure: set either tag_name and tag_value, or resource_group and "
      "vm_scale_set";
  EXPECT_EQ(ask({}), needed);
  EXPECT_EQ(ask({{"tag_name", "a"}}), needed);
  EXPECT_EQ(ask_for_tag({{"vm_scale_set", "a"}}), needed);
  EXPECT_EQ(ask_for_tag({{"resource_group", "a"}, {"vm_scale_set", "a"}}), needed);
  EXPECT_EQ(ask_for_tag({{"secret_access_key", "hidden"}}),
            "error: discover-azure: secret_access_key requires tenant_id and client_id");
  EXPECT_EQ(requests().size(), 0U);
}

TEST_F(AzureTest, knows_the_clouds_by_their_names) {
  variables_.clear();
  const auto cloud = [this](const std::string& name) {
    const Query query = make_query({{"environment", name}});
    const auto found =
        find_azure_cloud(cloud::CloudSession("discover-azure", query, environment()));
    return found ? found->authority + " " + found->manager : found.error().message;
  };
  EXPECT_EQ(cloud(""), "https://login.microsoftonline.com https://management.azure.com");
  EXPECT_EQ(cloud("AzurePublicCloud"), cloud("public"));
  EXPECT_EQ(cloud("AzureUSGovernmentCloud"),
            "https://login.microsoftonline.us https://management.usgovcloudapi.net");
  EXPECT_EQ(
      cloud("german").find("discover-azure: environment must be public, usgovernment or china"),
      0U);
  variables_["AZURE_AUTHORITY_HOST"] = "https://login.example.com/";
  EXPECT_EQ(cloud("china"), "https://login.example.com https://management.chinacloudapi.cn");
}

}  // namespace
}  // namespace dkron::discovery
