#include "lib/process/starters.h"

#include <pthread.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::process {
namespace {

std::unexpected<Error> aborted() {
  return fail(ErrorCode::Unavailable, "the start was aborted");
}

// The file of its output is made at the last moment: that it is there says that the run may have
// begun.
Result<Started> start(Command command, Launcher& launcher, OutputCopier& outputs,
                      std::unique_ptr<ValuesFile>* values) {
  auto prepared = prepare(std::move(command));
  if (!prepared) return fail(prepared.error());
  if (launcher.is_aborted()) return aborted();
  if (prepared->command.has_values_file) *values = std::make_unique<ValuesFile>(&*prepared);
  const auto pipes = outputs.open(prepared->command);
  if (!pipes)
    return fail(pipes.error().code, "cannot open the output file: " + pipes.error().message);
  const UniqueFd& errors = pipes->errors.is_open() ? pipes->errors : pipes->output;
  return launcher.start(*prepared, pipes->output.get(), errors.get());
}

}  // namespace

Starters::Starters(OutputCopier& outputs, rlimit open_files)
    : outputs_(outputs), open_files_(open_files), news_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  DK_ASSERT(news_.is_open());
}

Starters::~Starters() {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  wake_.notify_all();
  wake_.wait(lock, [this] { return threads_ == 0; });
}

void Starters::put(Order order) {
  const std::lock_guard lock(mutex_);
  orders_.push_back(std::move(order));
  find_thread();
}

void Starters::find_thread() {
  wake_.notify_one();
  if (orders_.size() <= idle_ || threads_ == kThreadsLimit) return;
  try {
    std::thread([this] { run(); }).detach();
    ++threads_;
  } catch (const std::system_error& error) {
    // Jobs may have used up what this user or service may have of processes.
    if (threads_ > 0) return;
    const Order& order = orders_.back();
    add_outcome({order.connection, order.token, {}, fail_errno("fork/exec", error.code().value())});
    orders_.pop_back();
  }
}

void Starters::abort(std::uint64_t token) {
  const std::lock_guard lock(mutex_);
  if (const auto busy = busy_.extract(token)) {
    busy.mapped().launcher->abort();
    return add_outcome({busy.mapped().connection, token, {}, aborted()});
  }
  const auto order = std::ranges::find(orders_, token, &Order::token);
  if (order == orders_.end()) return;
  add_outcome({order->connection, token, {}, aborted()});
  orders_.erase(order);
}

void Starters::add_outcome(Outcome outcome) {
  outcomes_.push_back(std::move(outcome));
  if (outcomes_.size() == 1) ::eventfd_write(news_.get(), 1);
}

std::vector<Starters::Outcome> Starters::take() {
  eventfd_t ignored = 0;
  ::eventfd_read(news_.get(), &ignored);
  const std::lock_guard lock(mutex_);
  return std::exchange(outcomes_, {});
}

void Starters::run() {
  ::pthread_setname_np(::pthread_self(), "start");
  std::unique_lock lock(mutex_);
  while (is_needed()) serve(lock);
  --threads_;
  if (is_stopping_) wake_.notify_all();
}

bool Starters::is_needed() const {
  return !is_stopping_ && (idle_ < kIdleThreads || !orders_.empty());
}

// Until a start is aborted, which uses the launcher up.
void Starters::serve(std::unique_lock<std::mutex>& lock) {
  Launcher launcher(open_files_);
  while (is_needed() && !launcher.is_aborted()) {
    ++idle_;
    wake_.wait(lock, [this] { return is_stopping_ || !orders_.empty(); });
    --idle_;
    if (is_stopping_) return;
    Order order = std::move(orders_.front());
    orders_.pop_front();
    busy_[order.token] = {order.connection, &launcher};
    lock.unlock();
    carry_out(std::move(order), launcher);
    lock.lock();
  }
}

// A process that nobody wants any more ends with `started`, outside of the lock.
void Starters::carry_out(Order order, Launcher& launcher) {
  Path output_path = order.command.output_path;
  std::unique_ptr<ValuesFile> values;
  auto started = start(std::move(order.command), launcher, outputs_, &values);
  const std::lock_guard lock(mutex_);
  if (busy_.erase(order.token) == 0) return;
  add_outcome({order.connection, order.token, std::move(output_path), std::move(started),
               std::move(values)});
}

}  // namespace dkron::process
