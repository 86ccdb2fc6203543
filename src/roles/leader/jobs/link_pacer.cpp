#include "roles/leader/jobs/link_pacer.h"

#include "lib/base/assert.h"

namespace dkron::leader {

void LinkPacer::release(std::size_t links) {
  DK_ASSERT(writes_ > 0 && links_ >= links);
  --writes_;
  links_ -= links;
  advance();
}

// A write may finish while it is being started, so this must not recurse.
void LinkPacer::advance() {
  if (std::exchange(is_advancing_, true)) return;
  while (!waiting_.empty()) {
    const bool is_overdue = clock_.steady() - waiting_.front().since >= kWaitLimit;
    const bool fits = writes_ < kWritesAtOnce && links_ + waiting_.front().links <= kLinksAtOnce;
    if (!is_overdue && !fits && writes_ > 0) break;
    const Write write = std::move(waiting_.front());
    waiting_.pop_front();
    if (is_overdue) {
      write.refuse(
          {ErrorCode::Overloaded, "too many changes to dependent jobs are waiting; retry later"});
      continue;
    }
    ++writes_;
    links_ += write.links;
    write.start();
  }
  is_advancing_ = false;
}

}  // namespace dkron::leader
