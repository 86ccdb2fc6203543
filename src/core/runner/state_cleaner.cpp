#include "core/runner/state_cleaner.h"

#include <utility>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "lib/base/log.h"

namespace dkron::runner {

StateCleaner::StateCleaner(Services services) : services_(std::move(services)) {
  term_.begin();
  look_later(kAgain);
}

void StateCleaner::look_later(Duration pause) {
  term_.after(pause, [this] { look(); });
}

void StateCleaner::look() {
  const bool accepted =
      term_.read([&reader = services_.store.reader()] { return state::read_restore(reader); },
                 [this](const Result<store::RestoreState>& restore) {
                   restore ? on_found(*restore) : look_later(kPause);
                 });
  if (!accepted) look_later(kPause);
}

void StateCleaner::on_found(const store::RestoreState& restore) {
  if (restore.doomed_size() > 0) {
    erase(restore.doomed(0), {});
    return;
  }
  watch(restore);
  look_later(kPause);
}

void StateCleaner::erase(std::uint32_t generation, std::string from) {
  store::EraseRowsCommand command;
  command.set_generation(generation);
  command.set_from(std::move(from));
  term_.propose(
      {state::make_command(state::Kind::EraseRows, command)},
      [this, generation](const Result<std::vector<raft::Outcome>>& outcomes) {
        store::ProgressAnswer answer;
        if (!outcomes || outcomes->front().code != ErrorCode::Ok ||
            !answer.ParseFromString(outcomes->front().payload) || answer.is_done()) {
          look_later(kAgain);  // For the next one, if there is any.
        } else {
          erase(generation, answer.next());
        }
      },
      true);
}

void StateCleaner::watch(const store::RestoreState& restore) {
  const Duration now = services_.clock.steady();
  const bool has_moved = restore.id() != watched_id_ || restore.pages() != watched_pages_;
  if (has_moved) {
    watched_id_ = restore.id();
    watched_pages_ = restore.pages();
    moved_at_ = now;
  }
  if (restore.id() == 0 || now - moved_at_ < kIdleLimit) return;
  log::warning("runner: Aborting stalled snapshot restore", {{"pages", restore.pages()}});
  store::GiveUpRestoreCommand command;
  command.set_id(restore.id());
  term_.propose(
      {state::make_command(state::Kind::GiveUpRestore, command)},
      [](const Result<std::vector<raft::Outcome>>&) {}, true);
}

}  // namespace dkron::runner
