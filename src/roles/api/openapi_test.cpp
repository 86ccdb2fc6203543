// The description of the API has every route of the router.
#include <boost/json.hpp>
#include <set>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

// "/v1/jobs/:job" and "/v1/jobs/{name}" -> "/v1/jobs/*".
std::string without_names(std::string_view path) {
  std::string plain;
  for (std::size_t at = 0; at < path.size();) {
    const std::size_t end = std::min(path.find('/', at + 1), path.size());
    const std::string_view segment = path.substr(at, end - at);
    const bool is_name = segment.starts_with("/:") || segment.starts_with("/{");
    plain += is_name ? "/*" : segment;
    at = end;
  }
  return plain;
}

using OpenApi = testing_support::ApiTest;

TEST_F(OpenApi, has_every_route) {
  const auto document = boost::json::parse(ask(net::Method::Get, "/v1/openapi.json").body);
  std::set<std::string> described;
  for (const auto& path : document.at("paths").as_object()) {
    for (const auto& operation : path.value().as_object()) {
      described.insert(std::string(operation.key()) + " " + without_names(path.key()));
    }
  }
  const auto routes = api_.routes();
  EXPECT_GT(routes.size(), 40U);
  for (const auto& [method, pattern] : routes) {
    if (pattern == "/v1/") continue;  // Described under "/v1": linters reject a trailing slash.
    std::string word(net::to_string(method));
    for (char& c : word) c = static_cast<char>(c | 32);
    EXPECT_EQ(described.count(word + " " + without_names(pattern)), 1U) << word << " " << pattern;
  }
}

}  // namespace
}  // namespace dkron::api
