#include "core/archive/tenure_keeper.h"

#include <utility>

#include "core/state/commands.h"
#include "lib/base/assert.h"

namespace dkron::archive {

TenureKeeper::TenureKeeper(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void TenureKeeper::start() {
  stop();
  id_ = services_.random.below(UINT64_MAX) + 1;
  started_at_ = services_.clock.steady();
  tick();
}

void TenureKeeper::stop() {
  timer_->cancel();
  id_ = 0;
  is_recording_ = false;
  recorded_generation_.reset();
  reported_.reset();
}

void TenureKeeper::tick() {
  DK_ASSERT(id_ != 0);
  timer_->start(kTick, [this] { tick(); });
  if (services_.cluster_version() < state::kBackupRecordsVersion) {
    if (services_.clock.steady() - started_at_ >= kVersionWait) report(0);
  } else if (!is_recording_ && recorded_generation_ != services_.describe().key_generation()) {
    commit_entry([] {});
  }
}

void TenureKeeper::commit_entry(Task done) {
  if (id_ == 0 || services_.cluster_version() < state::kBackupRecordsVersion) return done();
  store::RecordTenureCommand command = services_.describe();
  command.mutable_tenure()->set_id(id_);
  command.mutable_tenure()->set_began_at_ns(services_.clock.wall().unix_nanos());
  is_recording_ = true;
  services_.propose(state::make_command(state::Kind::RecordTenure, command),
                    [this, id = id_, generation = command.key_generation(),
                     done = std::move(done)](const auto& outcomes) {
                      if (id == id_) is_recording_ = false;
                      if (id == id_ && outcomes) {
                        recorded_generation_ = generation;
                        report(id);
                      }
                      done();
                    });
}

void TenureKeeper::report(std::uint64_t tenure) {
  if (std::exchange(reported_, tenure) != tenure) services_.on_tenure(tenure);
}

}  // namespace dkron::archive
