// Runs work that blocks on a worker thread, and passes its Result to `done` on the loop's thread.
#pragma once

#include <memory>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/task_loop.h"

namespace dkron::recover {

template <class Work, class Done>
void compute_on_worker(Workers& workers, TaskLoop& loop, Work work, Done done) {
  const auto callback = std::make_shared<Done>(std::move(done));
  const bool is_accepted =
      workers.try_post([work = std::move(work), callback, post = loop.poster()] {
        post([callback, result = work()]() mutable { (*callback)(std::move(result)); });
      });
  if (!is_accepted)
    (*callback)(fail(ErrorCode::Overloaded, "too many requests are waiting; retry later"));
}

}  // namespace dkron::recover
