#include "core/archive/continuous/uploader.h"

#include <pthread.h>

#include <condition_variable>

namespace dkron::archive {
namespace {

constexpr Duration kMaintenancePoll = seconds(1);
constexpr Duration kLastUploadLimit = seconds(3);
constexpr Duration kUploadCancelLimit = milliseconds(1500);

}  // namespace

struct Uploader::Shared {
  void upload_loop();
  void maintenance_loop();
  template <class Action>
  void update(Action action) {
    const std::lock_guard lock(mutex);
    action();
    changed.notify_all();
  }

  const BackupSettings settings;
  StoreLease store;
  const std::shared_ptr<EntryBuffer> entries;
  const Clock& clock = system_clock();

  std::mutex mutex{};  // Guards the rest. Never held during I/O.
  std::condition_variable changed{};
  std::shared_ptr<ChainKeeper> keeper{};  // Null after the last upload of a tenure.
  bool wants_upload = false;
  std::size_t finished_threads = 0;
};

void Uploader::Shared::upload_loop() {
  Repository repository(settings.location, settings.staging, &store.canceled());
  std::unique_lock lock(mutex);
  for (Duration began = clock.steady(); !store.canceled();) {
    changed.wait_for(lock, began + settings.interval - clock.steady(),
                     [this] { return store.canceled() || wants_upload; });
    began = clock.steady();
    wants_upload = false;
    const auto own = keeper;
    if (own == nullptr || store.canceled()) continue;
    const bool is_last = own->segments().has_ended();
    lock.unlock();
    own->upload(repository);
    lock.lock();
    if (is_last && keeper == own) keeper.reset();
    changed.notify_all();
  }
}

void Uploader::Shared::maintenance_loop() {
  Repository repository(settings.location, settings.staging, &store.canceled());
  std::unique_lock lock(mutex);
  while (!store.canceled()) {
    const auto own = keeper;
    if (own == nullptr || !own->needs_maintenance()) {
      changed.wait_for(lock, kMaintenancePoll);
      continue;
    }
    lock.unlock();
    own->maintain(repository);
    lock.lock();
  }
}

Uploader::Uploader(BackupSettings settings, const store::Store& store,
                   std::shared_ptr<EntryBuffer> entries)
    : shared_(new Shared{std::move(settings), StoreLease(store), std::move(entries)}) {
  for (const auto loop : {&Shared::upload_loop, &Shared::maintenance_loop}) {
    threads_.emplace_back([shared = shared_, loop] {
      ::pthread_setname_np(::pthread_self(), "backup");
      std::invoke(loop, shared);
      shared->update([&] { ++shared->finished_threads; });
    });
  }
}

Uploader::~Uploader() {
  stop();
  Shared& shared = *shared_;
  std::unique_lock lock(shared.mutex);
  const Duration overdue = shared.clock.steady() - 2 * shared.settings.interval;
  shared.changed.wait_for(lock, kLastUploadLimit, [&] {
    return shared.keeper == nullptr || shared.keeper->segments().progress().uploaded_at < overdue;
  });
  shared.store.cancel();
  shared.changed.notify_all();
  const bool have_finished = shared.changed.wait_for(
      lock, kUploadCancelLimit, [&] { return shared.finished_threads == threads_.size(); });
  lock.unlock();
  for (std::thread& thread : threads_) have_finished ? thread.join() : thread.detach();
}

void Uploader::start(const WriterId& id) {
  stop();
  Shared& shared = *shared_;
  shared.update([&] {
    shared.keeper = std::make_shared<ChainKeeper>(
        shared.settings, BackupSource{shared.store, *shared.entries, shared.clock}, id);
    shared.wants_upload = true;
  });
}

void Uploader::stop() {
  shared_->update([this] {
    if (shared_->keeper != nullptr) shared_->keeper->segments().end();
    shared_->wants_upload = true;
  });
}

std::shared_ptr<ChainKeeper> Uploader::keeper() const {
  const std::lock_guard lock(shared_->mutex);
  const auto& own = shared_->keeper;
  return own != nullptr && !own->segments().has_ended() ? own : nullptr;
}

BackupStatus Uploader::status() const {
  const auto own = keeper();
  return own == nullptr ? BackupStatus{shared_->settings.location} : own->status();
}

EntryBuffer& Uploader::entries() {
  return *shared_->entries;
}

}  // namespace dkron::archive
