// ExpectedRequests: tells the fetcher which http runs are about to start, so that it can connect.
//
// Runs that are announced in one turn of the loop and can share connections become one message,
// which has only their origin and TLS settings. Main loop's thread.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <utility>

#include "extensions/executor/executor.h"
#include "lib/base/task_loop.h"
#include "lib/net/http/http_fetcher.h"

namespace dkron::executor {

class ExpectedRequests {
 public:
  // Further groups of one turn are dropped, and their runs connect when they start.
  static constexpr std::size_t kGroupLimit = 1'024;

  ExpectedRequests(TaskLoop& loop, net::Fetcher& fetcher)
      : fetcher_(fetcher), timer_(loop.make_timer()) {}

  void add(const Config& config, Instant scheduled);

 private:
  void announce();

  net::Fetcher& fetcher_;
  std::unique_ptr<Timer> timer_;
  // By scheduled time and the settings that decide which connections a run can use.
  std::map<std::pair<Instant, Config>, std::size_t> counts_;
};

}  // namespace dkron::executor
