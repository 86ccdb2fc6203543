#include <future>
#include <memory>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

using SnapshotRoutesTest = testing_support::ApiTest;

// Keeps the worker inside the response until the next request has arrived.
struct LingeringSink final : net::Responder::Sink {
  void send(net::Response) override {
    has_responded.set_value();
    has_sent_next.get_future().wait();
  }
  std::promise<void> has_responded;
  std::promise<void> has_sent_next;
};

TEST_F(SnapshotRoutesTest, a_request_that_directly_follows_a_response_is_not_refused) {
  const auto request = [] {
    return testing_support::request_of(net::Method::Post, "/v1/snapshot/verify");
  };
  const auto first = std::make_shared<LingeringSink>();
  api_.handle(request(), net::Responder(first));
  first->has_responded.get_future().wait();
  testing_support::Answer second;
  api_.handle(request(), second.responder());
  first->has_sent_next.set_value();
  EXPECT_NE(second.get().status, 503);
}

}  // namespace
}  // namespace dkron::api
