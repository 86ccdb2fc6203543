// For tests that compare a Fetcher's direct transfers with those of libcurl.
#pragma once

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "lib/net/http/http_fetcher.h"

namespace dkron::net::test {

inline Result<FetchResult> fetch_with(Fetcher& fetcher, const FetchOptions& options) {
  const auto outcome = std::make_shared<std::promise<Result<FetchResult>>>();
  fetcher.fetch(0, options, [outcome](auto result) { outcome->set_value(std::move(result)); });
  return outcome->get_future().get();
}

inline std::string describe_fetch(const Result<FetchResult>& result) {
  return result ? std::to_string(result->status) + " " + result->body : result.error().message;
}

}  // namespace dkron::net::test
