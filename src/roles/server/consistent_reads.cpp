#include "roles/server/consistent_reads.h"

namespace dkron::server {

void ConsistentReads::wait(std::function<void(Result<void>)> done) {
  if (next_.size() >= kWaitingLimit) {
    return done(fail(ErrorCode::Overloaded, "too many consistent reads are waiting; retry later"));
  }
  next_.push_back(std::move(done));
  if (current_.empty()) ask();
}

void ConsistentReads::ask() {
  current_ = std::exchange(next_, {});
  services_.ask([this](Result<std::uint64_t> index) { on_index(std::move(index)); });
}

void ConsistentReads::on_index(Result<std::uint64_t> index) {
  if (!index) return answer(fail(index.error()));
  services_.log.wait(*index, kLimit, [this](bool is_there) {
    answer(is_there ? Result<void>()
                    : fail(ErrorCode::Timeout,
                           "this server is lagging behind the leader; retry, or query the leader"));
  });
}

void ConsistentReads::answer(const Result<void>& result) {
  const Waiting answered = std::exchange(current_, {});
  for (const auto& done : answered) done(result);
  if (current_.empty() && !next_.empty()) ask();
}

}  // namespace dkron::server
