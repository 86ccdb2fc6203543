// Runs work that blocks on a worker thread, and passes its Result to `done` on the loop's thread.
#pragma once

#include <memory>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/run_on_worker.h"

namespace dkron::recover {

template <class Work, class Done>
void compute_on_worker(Workers& workers, TaskLoop& loop, Work work, Done done) {
  const auto callback = std::make_shared<Done>(std::move(done));
  if (!run_on_worker(workers, loop, std::move(work),
                     [callback](auto result) { (*callback)(std::move(result)); }))
    (*callback)(fail(ErrorCode::Overloaded, "too many requests are waiting; retry later"));
}

}  // namespace dkron::recover
