#include "tools/cli/cluster/debug_collector.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::cli {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

using Responder = std::function<net::FetchResult(const std::string& url)>;

ServerDiagnostics collect_from(const Responder& respond) {
  return collect_diagnostics(
      ApiClient("a:1", {}, [&](const net::FetchOptions& request) { return respond(request.url); }));
}

std::string all_text(const ServerDiagnostics& diagnostics) {
  std::string text;
  for (const DebugFile& file : diagnostics.files) text += file.content;
  for (const std::string& failure : diagnostics.failures) text += failure;
  return text;
}

TEST(DebugCollector, omits_unknown_job_fields_and_the_text_of_a_refusal) {
  const auto diagnostics = collect_from([](const std::string& url) -> net::FetchResult {
    if (url.find("/v1/jobs") != std::string::npos)
      return {200, {}, R"([{"name":"backup","a_future_field":"hunter2"}])"};
    return {403, {}, "wrong password hunter2"};
  });
  EXPECT_THAT(all_text(diagnostics), AllOf(HasSubstr("backup"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(diagnostics.failures, Contains("GET /v1/peers: status 403"));
}

TEST(DebugCollector, reads_large_jobs_in_smaller_pages) {
  const auto diagnostics = collect_from([](const std::string& url) -> net::FetchResult {
    if (url.ends_with("_start=0&_end=1")) return {200, {}, R"([{"name":"first"}])"};
    if (url.ends_with("_start=1&_end=2")) return {200, {}, R"([{"name":"second"}])"};
    if (url.ends_with("_start=2&_end=3")) return {200, {}, "[]"};
    return {200, {}, "{}", url.find("/v1/jobs") != std::string::npos};
  });
  EXPECT_THAT(all_text(diagnostics), AllOf(HasSubstr("first"), HasSubstr("second")));
  EXPECT_THAT(diagnostics.failures, testing::IsEmpty());
}

}  // namespace
}  // namespace dkron::cli
