#include "core/runner/due/node_wait_watch.h"

#include <utility>
#include <vector>

#include "core/state/commands.h"

namespace dkron::runner {
namespace {

// A new leader needs this long to find the waits that its predecessor has marked.
constexpr Duration kNodeWaitTakeover = seconds(10);

}  // namespace

NodeWaitWatch::NodeWaitWatch(const Services& services)
    : services_(services), started_at_(services.clock.steady()) {
  term_.begin();
  services_.node_waits->reset([this] { check_later(); });
  services_.index.visit_notable(Instant(), [this](const state::JobSummary& job) { follow(job); });
}

NodeWaitWatch::~NodeWaitWatch() {
  services_.node_waits->reset(nullptr);
}

void NodeWaitWatch::follow(const state::JobSummary& job) {
  if (!job.waits_for_node) return void(marked_.erase(job.uid));
  marked_.insert(job.uid);
  check_later();
}

void NodeWaitWatch::check_later() {
  if (!std::exchange(is_busy_, true)) term_.after(kCheckInterval, [this] { check(); });
}

void NodeWaitWatch::check() {
  const Duration now = services_.clock.steady();
  const auto& waits = services_.node_waits->list(now);
  std::vector<raft::Command> commands;
  const auto mark = [&commands](std::uint64_t uid, bool is_waiting) {
    if (commands.size() == kMarksAtOnce) return;
    store::MarkNodeWaitCommand command;
    command.set_uid(uid);
    command.set_is_waiting(is_waiting);
    commands.push_back(state::make_command(state::Kind::MarkNodeWait, command));
  };
  for (const auto& [uid, wait] : waits) {
    if (wait.noted_at - wait.since >= kAttentionAfter && !marked_.contains(uid)) mark(uid, true);
  }
  for (const std::uint64_t uid : marked_) {
    if (!waits.contains(uid) && now - started_at_ >= kNodeWaitTakeover) mark(uid, false);
  }
  if (commands.empty()) {
    is_busy_ = false;
    if (!waits.empty() || !marked_.empty()) check_later();
    return;
  }
  term_.propose(std::move(commands), [this](const auto&) {
    is_busy_ = false;
    check_later();
  });
}

}  // namespace dkron::runner
