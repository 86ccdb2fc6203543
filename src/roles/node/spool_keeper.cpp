#include "roles/node/spool_keeper.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/process/process.h"

namespace dkron::node {
namespace {

void unlink_quietly(const Path& file) {
  if (::unlink(file.c_str()) != 0 && errno != ENOENT) {
    log::warning("node: Could not remove an output file", {{"file", file.string()}});
  }
}

// What somebody still reads, or writes, is not to become another run's.
bool empty_unshared(const Path& file) {
  auto fd = open_file(file, O_WRONLY);
  if (!fd) return false;
  // A write lease is refused exactly when somebody else has the file open.
  ::fcntl(fd->get(), F_SETSIG, SIGURG);
  return ::fcntl(fd->get(), F_SETLEASE, F_WRLCK) == 0 && ::ftruncate(fd->get(), 0) == 0;
}

}  // namespace

struct SpoolKeeper::Impl {
  Impl(KeptOutputs outputs, Path directory)
      : spare_directory(std::move(directory)), kept(std::move(outputs)) {}

  const Path spare_directory;
  std::mutex mutex;
  std::condition_variable wake;
  std::vector<Output> to_remove;
  std::vector<Path> spares;  // Names that are free; most have a file.
  std::uint64_t last_spare = 0;
  bool stopping = false;
  std::thread thread;

  // Of the thread.
  KeptOutputs kept;
  std::vector<Output> held;

  void run();
  void take_removals(std::unique_lock<std::mutex>* lock);
  void take_away(std::vector<Output> outputs);
  void let_go(const Output& output);
  void make_spare(const Output& output);
};

void SpoolKeeper::Impl::run() {
  ::pthread_setname_np(::pthread_self(), "spool");
  Duration next_check{0};
  std::unique_lock lock(mutex);
  while (!stopping) {
    wake.wait_for(lock, held.empty() ? KeptOutputs::kCleanInterval : kCheckInterval,
                  [this] { return stopping || !to_remove.empty(); });
    take_removals(&lock);
    if (const Duration now = system_clock().steady(); now >= next_check) {
      next_check = now + kCheckInterval;
      take_away(std::exchange(held, {}));
    }
    kept.clean(system_clock().wall());
    lock.lock();
  }
  take_removals(&lock);
}

// Gives the lock back.
void SpoolKeeper::Impl::take_removals(std::unique_lock<std::mutex>* lock) {
  std::vector<Output> outputs;
  outputs.swap(to_remove);
  lock->unlock();
  take_away(std::move(outputs));
}

void SpoolKeeper::Impl::take_away(std::vector<Output> outputs) {
  for (Output& output : outputs) {
    if (output.is_closed || !process::has_writer(output.file)) {
      let_go(output);
    } else if (held.size() < kHeldLimit) {
      held.push_back(std::move(output));
    } else {
      log::warning("node: Too many finished runs have background processes that still write output",
                   {{"file", output.file.string()}});
      let_go(output);
    }
  }
}

void SpoolKeeper::Impl::let_go(const Output& output) {
  if (output.note) {
    kept.take(output.file, *output.note, system_clock().wall());
  } else if (output.spare.empty()) {
    unlink_quietly(output.file);
  } else {
    make_spare(output);
  }
  if (output.spare.empty()) return;
  const std::lock_guard lock(mutex);
  if (spares.size() < kSpareLimit) {
    spares.push_back(output.spare);
  } else {
    unlink_quietly(output.spare);
  }
}

// A run that did not begin has left the spare where it was.
void SpoolKeeper::Impl::make_spare(const Output& output) {
  if (::rename(output.file.c_str(), output.spare.c_str()) != 0) {
    unlink_quietly(output.file);
  } else if (process::has_gap(output.spare) || !empty_unshared(output.spare)) {
    unlink_quietly(output.spare);
  }
}

SpoolKeeper::SpoolKeeper(KeptOutputs kept, Path spares)
    : impl_(std::make_unique<Impl>(std::move(kept), std::move(spares))) {
  std::error_code ignored;  // Without spares outputs get new files.
  std::filesystem::remove_all(impl_->spare_directory, ignored);
  std::filesystem::create_directory(impl_->spare_directory, ignored);
  Impl* impl = impl_.get();
  impl->thread = std::thread([impl] { impl->run(); });
}

SpoolKeeper::~SpoolKeeper() {
  {
    std::lock_guard lock(impl_->mutex);
    impl_->stopping = true;
  }
  impl_->wake.notify_one();
  impl_->thread.join();
}

void SpoolKeeper::remove(Output output) {
  std::lock_guard lock(impl_->mutex);
  impl_->to_remove.push_back(std::move(output));
  if (impl_->to_remove.size() == 1) impl_->wake.notify_one();
}

Path SpoolKeeper::take_spare() {
  std::lock_guard lock(impl_->mutex);
  if (impl_->spares.empty()) return impl_->spare_directory / std::to_string(++impl_->last_spare);
  Path spare = std::move(impl_->spares.back());
  impl_->spares.pop_back();
  return spare;
}

}  // namespace dkron::node
