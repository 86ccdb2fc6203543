#include "roles/api/jobs/load_wait.h"

#include <deque>
#include <memory>
#include <utility>

namespace dkron::api {
namespace {

class LoadWait {
 public:
  LoadWait(const Services& services, RouteHandler handler)
      : services_(services), handler_(std::move(handler)), timer_(services.loop.make_timer()) {}

  Reply handle(const ExchangePtr& exchange) {
    if (!services_.index.is_loading() || waiting_.size() == kRequestsLimit)
      return handler_(exchange);
    if (waiting_.empty()) timer_->start(kPoll, [this] { release(); });
    waiting_.emplace_back(services_.clock.steady() + kLongestWait, exchange);
    return Response::later();
  }

 private:
  static constexpr std::size_t kRequestsLimit = 64;
  static constexpr Duration kLongestWait = seconds(60);
  static constexpr Duration kPoll = milliseconds(20);

  void release() {
    const bool may_wait = services_.index.is_loading() && !services_.status.health().is_stopping;
    for (; !waiting_.empty(); waiting_.pop_front()) {
      if (may_wait && services_.clock.steady() < waiting_.front().first)
        return timer_->start(kPoll, [this] { release(); });
      const ExchangePtr& exchange = waiting_.front().second;
      exchange->respond(handler_(exchange));
    }
  }

  const Services& services_;
  const RouteHandler handler_;
  const std::unique_ptr<Timer> timer_;
  std::deque<std::pair<Duration, ExchangePtr>> waiting_;  // With the ends of their waits.
};

}  // namespace

void add_route_across_jobs(Router& router, const Services& services, net::Method method,
                           const std::string& pattern, auth::Rule rule, RouteHandler handler,
                           RouteOptions options) {
  auto& wait = router.make_state<LoadWait>(services, std::move(handler));
  router.add(method, pattern, rule, std::bind_front(&LoadWait::handle, &wait), options);
}

}  // namespace dkron::api
