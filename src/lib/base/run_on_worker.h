// Runs blocking work on a worker thread, and continues on a loop with its result.
#pragma once

#include <utility>

#include "lib/base/task_loop.h"

namespace dkron {

// Calls `then(work())`. Returns false, and calls neither, if too many tasks are waiting.
template <class Work, class Then>
[[nodiscard]] bool run_on_worker(Workers& workers, TaskLoop& loop, Work work, Then then) {
  return workers.try_post(
      [work = std::move(work), then = std::move(then), post = loop.poster()]() mutable {
        post([result = work(), then = std::move(then)]() mutable { then(std::move(result)); });
      });
}

}  // namespace dkron
