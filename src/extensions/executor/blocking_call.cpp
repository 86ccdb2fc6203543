#include "extensions/executor/blocking_call.h"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace dkron::executor {
namespace {

// Lets the run's own timeout come before that of a library call.
constexpr milliseconds kLibrarySlack{50};

}  // namespace

SharedCall::SharedCall(std::string name, RunContext context, BlockingWork work,
                       std::function<void(RunResult)> report)
    : name_(std::move(name)),
      context_(std::move(context)),
      work_(std::move(work)),
      report_(std::move(report)),
      deadline_(std::chrono::steady_clock::now() + work_.timeout) {}

void SharedCall::run(ConnectionPool& pool) {
  // After a failure, it is closed only when the result has been reported.
  std::unique_ptr<BlockingConnection> connection;
  Result<void> outcome = open_output();
  if (outcome) outcome = connect_and_perform(pool, &connection);
  if (masker_) append(masker_->finish());
  file_.reset();
  if (!outcome && std::chrono::steady_clock::now() >= deadline_) time_out();
  if (outcome && !work_.keeps_connection) connection.reset();
  if (!claim_result()) return;
  if (outcome && connection != nullptr) pool.put(work_.destination, std::move(connection));
  report_({outcome.has_value(),
           outcome ? "" : process::mask_text(mask_patterns_, outcome.error().message), trailer_});
}

Result<void> SharedCall::open_output() {
  std::vector<std::string> values = context_.secrets.all();
  values.insert(values.end(), work_.hidden.begin(), work_.hidden.end());
  mask_patterns_ = process::mask_patterns(values);
  if (!mask_patterns_.empty()) masker_.emplace(mask_patterns_);
  return use_file([this]() -> Result<void> {
    use_spare(context_.spare_path, context_.spool_path);
    auto file = open_file(context_.spool_path, O_WRONLY | O_APPEND | O_CREAT);
    if (!file)
      return fail(file.error().code, "cannot open the output file: " + file.error().message);
    file_ = std::move(*file);
    return {};
  });
}

Result<void> SharedCall::connect_and_perform(ConnectionPool& pool,
                                             std::unique_ptr<BlockingConnection>* connection) {
  write(work_.preamble);
  set_stage("connecting");
  if (work_.keeps_connection) *connection = pool.take(work_.destination, remaining());
  if (*connection == nullptr) {
    ConnectResult opened = work_.connect(*this);
    if (!opened) return fail(std::move(opened.error()));
    *connection = std::move(*opened);
  }
  if (is_abandoned()) return fail(ErrorCode::Canceled, "the run has ended");
  set_stage("waiting for the server");
  return work_.perform(*this, **connection);
}

bool SharedCall::claim_result() {
  const std::lock_guard lock(mutex_);
  socket_.reset();
  return !has_ended_.exchange(true);
}

void SharedCall::abandon(RunResult result) {
  {
    const std::lock_guard lock(mutex_);
    if (has_ended_.exchange(true)) return;
    abandoned_.notify_all();
    if (socket_.is_open()) ::shutdown(socket_.get(), SHUT_RDWR);
    if (is_using_file_) {
      postponed_ = std::move(result);
      return;
    }
  }
  report_(std::move(result));
}

void SharedCall::time_out() {
  RunResult result;
  {
    const std::lock_guard lock(mutex_);
    result.error =
        name_ + ": timed out after " + format_duration(work_.timeout) + " while " + stage_;
  }
  result.timed_out = true;
  abandon(std::move(result));
}

void SharedCall::set_stage(std::string_view stage) {
  const std::lock_guard lock(mutex_);
  stage_ = stage;
}

milliseconds SharedCall::remaining() const {
  const auto left = std::chrono::ceil<milliseconds>(deadline_ - std::chrono::steady_clock::now());
  return std::max(left, milliseconds(0)) + kLibrarySlack;
}

void SharedCall::wait_for(milliseconds time) {
  std::unique_lock lock(mutex_);
  abandoned_.wait_for(lock, time, [this] { return has_ended_.load(); });
}

void SharedCall::watch_socket(int fd) {
  const std::lock_guard lock(mutex_);
  socket_ = UniqueFd(::fcntl(fd, F_DUPFD_CLOEXEC, 0));
  if (has_ended_) ::shutdown(fd, SHUT_RDWR);
}

void SharedCall::write(std::string_view output) {
  if (masker_) return append(masker_->feed(output));
  append(output);
}

// A failure here does not fail the run, because a retry would repeat work that has been done.
void SharedCall::append(std::string_view bytes) {
  if (bytes.empty()) return;
  const auto written =
      use_file([this, bytes] { return write_all(file_.get(), bytes, context_.spool_path); });
  if (!written) trailer_ = "Warning: cannot write the output file: " + written.error().message;
}

Result<void> SharedCall::use_file(const std::function<Result<void>()>& action) {
  std::unique_lock lock(mutex_);
  if (has_ended_) return fail(ErrorCode::Canceled, "the run has ended");
  is_using_file_ = true;
  lock.unlock();
  Result<void> outcome = action();
  lock.lock();
  is_using_file_ = false;
  std::optional<RunResult> postponed = std::exchange(postponed_, std::nullopt);
  lock.unlock();
  if (postponed) report_(std::move(*postponed));
  return outcome;
}

}  // namespace dkron::executor
