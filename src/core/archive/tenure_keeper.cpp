#include "core/archive/tenure_keeper.h"

#include <utility>

#include "core/state/commands.h"
#include "lib/base/assert.h"

namespace dkron::archive {

TenureKeeper::TenureKeeper(Services services) : services_(std::move(services)) {}

void TenureKeeper::start() {
  stop();
  term_.begin();
  id_ = services_.random.below(UINT64_MAX) + 1;
  tick();
}

void TenureKeeper::stop() {
  term_.end();
  id_ = 0;
  is_recording_ = false;
  recorded_generation_.reset();
}

void TenureKeeper::tick() {
  DK_ASSERT(id_ != 0);
  term_.after(kTick, [this] { tick(); });
  if (!is_recording_ && recorded_generation_ != services_.describe().key_generation())
    commit_entry([] {});
}

void TenureKeeper::commit_entry(Task done) {
  if (id_ == 0) return done();
  store::RecordTenureCommand command = services_.describe();
  command.mutable_tenure()->set_id(id_);
  command.mutable_tenure()->set_began_at_ns(services_.clock.wall().unix_nanos());
  is_recording_ = true;
  const auto on_outcome =
      term_.guard([this, generation = command.key_generation()](bool is_committed) {
        is_recording_ = false;
        if (!is_committed) return;
        const bool was_recorded = std::exchange(recorded_generation_, generation).has_value();
        if (!was_recorded) services_.on_tenure(id_);
      });
  services_.propose(state::make_command(state::Kind::RecordTenure, command),
                    [on_outcome, done = std::move(done)](const auto& outcomes) {
                      on_outcome(outcomes.has_value());
                      done();
                    });
}

}  // namespace dkron::archive
