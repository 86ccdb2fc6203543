#include "sim_raft.h"

#include <algorithm>

#include "report.h"
#include "storage/raft/snapshots/snapshot_fetcher.h"
#include "storage/raft/snapshots/snapshot_senders.h"
#include "store.pb.h"

namespace dkron::sim {
namespace {

std::string checkpoint_of(std::string_view bytes) {
  store::SnapshotManifest manifest;
  if (!manifest.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    fail_simulation("a manifest cannot be decoded");
  }
  return manifest.checkpoint();
}

}  // namespace

// A timer whose callback is an event of the raft thread.
class SimRaft::TurnTimer final : public Timer {
 public:
  TurnTimer(SimRaft& raft, std::unique_ptr<Timer> timer) : raft_(raft), timer_(std::move(timer)) {}
  void start(Duration delay, Task callback) override {
    timer_->start(delay, [&raft = raft_, callback = std::move(callback)] {
      callback();
      raft.turn();
    });
  }
  void cancel() override { timer_->cancel(); }

 private:
  SimRaft& raft_;
  const std::unique_ptr<Timer> timer_;
};

SimRaft::SimRaft(Surroundings surroundings, raft::StateMachine& machine)
    : CoreNode(surroundings.loop.poster(), surroundings.clock),
      around_(std::move(surroundings)),
      machine_(machine),
      thread_(around_.time) {
  core_ = std::make_unique<raft::Core>(*this, setup(), machine_, shared_);
}

SimRaft::~SimRaft() {
  kill();
}

raft::Options SimRaft::options() {
  raft::Options options;
  options.directory = around_.name;
  options.node_name = around_.name;
  options.address = address_of(around_.name);
  options.cluster_id = kClusterId;
  options.snapshot_threshold_entries = around_.snapshot_threshold_entries;
  options.trailing_entries = around_.trailing_entries;
  options.post = around_.loop.poster();
  options.clock = &around_.clock;
  options.on_change = around_.on_change;
  options.on_fatal = [name = around_.name](const Error& error) {
    fail_simulation(name + " stopped: " + error.message);
  };
  return options;
}

raft::CoreSetup SimRaft::setup() {
  SimDisk& disk = around_.disk;
  raft::CoreSetup setup;
  setup.options = options();
  setup.identity.node_name = around_.name;
  if (!disk.identity && around_.starts_outside) return setup;
  if (!disk.identity) {
    disk.identity = raft::StoredIdentity{{around_.name, kClusterId, 0}, around_.is_founder};
  }
  setup.begin =
      disk.identity->is_founding ? raft::CoreSetup::Begin::Found : raft::CoreSetup::Begin::Belong;
  setup.identity = disk.identity->identity;
  setup.acknowledged_index =
      std::max({disk.acknowledged, disk.committed, machine_.applied_index()});
  setup.committed_index = disk.committed;
  return setup;
}

void SimRaft::start() {
  if (auto started = core_->start(); !started) {
    fail_simulation(around_.name + " does not start: " + started.error().message);
  }
  is_started_ = true;
  turn();
}

void SimRaft::kill() {
  closing_since_.reset();
  thread_.kill();
  if (!is_closed_) core_->stop(raft::Core::Stop::Abrupt);
  if (!is_closed_) fail_simulation(around_.name + " cannot be ended");
}

void SimRaft::close() {
  if (!closing_since_) closing_since_ = around_.time.now();
  post_to_core([](raft::Core& core) { core.stop(raft::Core::Stop::Orderly); });
}

// What a server has applied stays in its state, so its log must not end before that.
void SimRaft::stop() {
  const bool had_time =
      closing_since_ && around_.time.now() - *closing_since_ < raft::Core::kDrainLimit;
  const struct raft& raft = core_->libraft();
  if (had_time && is_started_ && raft.last_applied > raft.last_stored &&
      status().role != raft::Status::Role::Unavailable) {
    fail_simulation(around_.name + " ends with entry " + std::to_string(raft.last_applied) +
                    " applied, but its log only up to " + std::to_string(raft.last_stored));
  }
}

void SimRaft::propose(std::vector<raft::Command> commands, raft::ProposeCallback callback,
                      bool may_linger) {
  const Faults& faults = around_.faults;
  const auto refuse = [&](ErrorCode code) {
    around_.loop.post([callback, code] { callback(fail(code, "simulated")); });
  };
  if (happens(around_.random, faults.unavailable_permille)) return refuse(ErrorCode::Unavailable);
  if (happens(around_.random, faults.overloaded_permille)) return refuse(ErrorCode::Overloaded);
  auto proposed = commands;
  CoreNode::propose(
      std::move(commands),
      [this, proposed = std::move(proposed),
       callback = std::move(callback)](Result<std::vector<raft::Outcome>> outcomes) {
        if (outcomes) around_.on_confirmed(proposed);
        callback(std::move(outcomes));
      },
      may_linger);
}

// ---- The raft thread

bool SimRaft::post_to_core(std::function<void(raft::Core&)> task) {
  if (is_closed_) return false;
  run(Duration(0), [this, task = std::move(task)] { task(*core_); });
  return true;
}

void SimRaft::run(Duration delay, Task task) {
  thread_.post_after(delay, [this, task = std::move(task)] {
    if (is_closed_) return;
    task();
    turn();
  });
}

// Twice, as before and after the wait for events.
void SimRaft::turn() {
  for (int i = 0; i < 2; ++i) {
    if (!is_started_ || is_closed_) return;
    if (io_ != nullptr) {
      io_->update_capacity();
      LegacyFireCompletedRequests(&core_->libraft());
    }
    if (is_closed_) return;
    core_->on_turn();
  }
  if (io_ != nullptr && !is_closed_) around_.on_turn(core_->libraft());
}

Result<struct raft_io*> SimRaft::open_io(const raft::Identity&) {
  io_ = std::make_unique<SimIo>(around_.time, around_.random, around_.disk, around_.network,
                                around_.name,
                                [this](Duration delay, Task task) { run(delay, std::move(task)); });
  return io_->raw();
}

std::unique_ptr<Timer> SimRaft::make_timer() {
  return std::make_unique<TurnTimer>(*this, thread_.make_timer());
}

Result<void> SimRaft::write_identity(const raft::StoredIdentity& stored) {
  around_.disk.identity = stored;
  return {};
}

Result<void> SimRaft::write_acknowledged(std::uint64_t index) {
  around_.disk.acknowledged = index;
  return {};
}

Result<void> SimRaft::remove_acknowledged() {
  around_.disk.acknowledged = 0;
  return {};
}

void SimRaft::on_commit(std::uint64_t index) {
  around_.disk.committed = std::max(around_.disk.committed, index);
}

// ---- Snapshots of others

void SimRaft::on_manifest(std::string_view manifest) {
  manifests_.emplace_back(manifest);
  if (manifests_.size() > raft::SnapshotSenders::kManifests) manifests_.pop_front();
}

Result<bool> SimRaft::may_install(const raft::Server& leader, std::string_view manifest) {
  if (is_fetching_) return false;
  auto held = machine_.holds(manifest);
  if (held && !*held && around_.time.now() >= fetch_again_at_) {
    fetch(leader.node_name, std::string(manifest));
  }
  return held;
}

void SimRaft::fetch(const std::string& leader, const std::string& manifest) {
  SimRaft* peer = around_.find_peer(leader);
  const bool is_there = peer != nullptr && around_.network.is_open_both(around_.name, leader) &&
                        std::find(peer->manifests_.begin(), peer->manifests_.end(), manifest) !=
                            peer->manifests_.end();
  auto bytes = is_there ? peer->around_.store.read_checkpoint(checkpoint_of(manifest))
                        : fail(ErrorCode::Unavailable, "not reached");
  is_fetching_ = true;
  const Duration most = around_.random.below(4) == 0 ? seconds(5) : milliseconds(100);
  run(any_duration(around_.random, milliseconds(1), most),
      [this, leader, manifest, bytes = std::move(bytes)] {
        is_fetching_ = false;
        if (bytes && around_.network.is_open_both(around_.name, leader)) {
          if (around_.store.add_checkpoint(checkpoint_of(manifest), *bytes)) return;
          fail_simulation("a checkpoint cannot be stored");
        }
        fetch_again_at_ = around_.time.now() + raft::SnapshotFetcher::kRetryAfter;
      });
}

}  // namespace dkron::sim
