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
  send_question(0);
}

void ConsistentReads::send_question(int retries) {
  services_.ask(
      [this, retries](Result<std::uint64_t> index) { on_index(std::move(index), retries); });
}

void ConsistentReads::on_index(Result<std::uint64_t> index, int retries) {
  if (!index && index.error().detail == ErrorDetail::NotLeader && retries < kRetries)
    return retry_timer_->start(kRetryPause, [this, retries] { send_question(retries + 1); });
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
