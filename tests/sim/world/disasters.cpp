// The parts in which the cluster loses some of its history: a recovery, a takeover and a restore.
// Their operator follows docs/operations/outage-recovery.md.
#include <algorithm>
#include <list>
#include <memory>
#include <utility>

#include "administrator.h"
#include "world/old_data.h"
#include "world/parts.h"

namespace dkron::sim::world {
namespace {

void write_until_accepted(Stage& stage, const std::shared_ptr<SimLoop>& loop, state::Write write) {
  const SimServer* leader = stage.leader();
  stage.submit(*loop, leader != nullptr ? leader->name() : "", write,
               [&stage, loop, write](const auto& response) {
                 if (!response)
                   stage.after(seconds(1),
                               [&stage, loop, write] { write_until_accepted(stage, loop, write); });
               });
}

// The survivor misses the last seconds, the other machines are lost, and the operator recovers.
class QuorumLoss : public std::enable_shared_from_this<QuorumLoss> {
 public:
  // All choices are made at once, so that no other part changes them.
  QuorumLoss(World& world, Random& random, Fault::Kind kind, Stage::Machines surviving,
             Stage::Machines lost)
      : world_(world),
        random_(random.next()),
        kind_(kind),
        surviving_(std::move(surviving)),
        lost_(std::move(lost)) {}

  void begin() {
    world_.is_in_disaster = true;
    stale_since_ = stage_.now();
    // Failures that only the lost servers know of would be rare otherwise.
    if (happens(random_, 600) && world_.setup.parts.contains("failures"))
      break_job(world_, random_);
    if (kind_ == Fault::Kind::Recovery && happens(random_, 300)) {
      stage_.lose(survivor(), Stage::Loss::Program);
    } else {
      reconnect_ = stage_.isolate(surviving_);
    }
    const Duration staleness = happens(random_, 100) ? Duration(0) : any(seconds(2), seconds(9));
    then(staleness, [this] { strike(); });
  }

 private:
  const std::string& survivor() const { return surviving_.front(); }
  Duration any(Duration least, Duration most) { return any_duration(random_, least, most); }
  void then(Duration delay, Task task) {
    stage_.after(delay, [self = shared_from_this(), task = std::move(task)] { task(); });
  }

  void strike() {
    is_only_cut_off_ = kind_ == Fault::Kind::Takeover && happens(random_, 300);
    if (!is_only_cut_off_) stop_old_side();
    if (!is_only_cut_off_ && happens(random_, 500)) stated_stop_ = stage_.now();
    then(any(seconds(2), seconds(25)), [this] { recover(); });
  }

  void stop_old_side() {
    for (const std::string& machine : lost_) {
      const bool keeps_power = is_only_cut_off_ || happens(random_, 400);
      stage_.lose(machine, keeps_power ? Stage::Loss::Program : Stage::Loss::Power);
    }
    reconnect_();
    stage_.bring_back(survivor());
  }

  void recover() {
    stage_.lose(survivor(), Stage::Loss::Program);
    const bool asks_for_pause = kind_ == Fault::Kind::Recovery && happens(random_, 500);
    const Recovered recovered =
        recover_server(stage_, survivor(), asks_for_pause ? std::optional(true) : std::nullopt,
                       stated_stop_, random_);
    stage_.bring_back(survivor());
    History& history = world_.history;
    fault_ = history.faults.size();
    history.faults.push_back(
        {kind_, survivor(),
         std::min(stale_since_, world_.console.first_write_after(recovered.kept_index)),
         stage_.now(), stated_stop_});
    // While both sites run, the manual promises nothing about what users start.
    world_.console.is_closed = is_only_cut_off_;
    then(is_only_cut_off_ ? any(seconds(2), seconds(30)) : Duration(0), [this, recovered] {
      if (is_only_cut_off_) stop_old_side();
      world_.console.is_closed = false;
      if (recovered.is_paused) pause_for_a_while();
      plan_return();
    });
  }

  // It is recorded only now, because it has not stopped the old site.
  void pause_for_a_while() {
    Request pause{
        .intent = Request::Intent::Pause, .method = "dkron", .target = "recover --paused"};
    pause.sent = pause.answered = stage_.now() + nanoseconds(1);
    pause.answer = Request::Answer::Accepted;
    world_.history.requests.push_back(std::move(pause));
    world_.console.insist(any(seconds(3), seconds(20)), make_resume());
  }

  // Early, later, during the repair, or never.
  void plan_return() {
    world_.is_in_disaster = false;
    const std::uint64_t when = random_.below(4);
    if (when == 0) return_machines(seconds(6));
    if (when == 1) then(any(seconds(10), seconds(60)), [this] { return_machines(seconds(6)); });
    if (when == 2)
      world_.upon_repair.emplace_back(
          [self = shared_from_this()] { self->return_machines(seconds(8)); });
  }

  void return_machines(Duration within) {
    for (const std::string& machine : lost_) {
      const bool is_server = std::ranges::contains(stage_.servers(), machine);
      unreported_ += is_server ? 1U : 0U;
      then(any(Duration(0), within),
           [this, machine, is_server] { is_server ? fence(machine) : stage_.bring_back(machine); });
    }
  }

  void fence(const std::string& server) {
    const auto has_reported = std::make_shared<bool>(false);
    const auto fenced =
        fenced_.emplace(fenced_.end(), stage_, server, [has_reported] { *has_reported = true; });
    rejoin_when(has_reported, server, fenced);
  }

  void rejoin_when(const std::shared_ptr<bool>& has_reported, const std::string& server,
                   std::list<FencedServer>::iterator fenced) {
    then(any(seconds(1), seconds(10)), [this, has_reported, server, fenced] {
      if (!*has_reported) return rejoin_when(has_reported, server, fenced);
      fenced_.erase(fenced);
      if (--unreported_ == 0) world_.history.faults[fault_].is_reported = true;
      stage_.bring_back(server);
      write_until_accepted(stage_, std::make_shared<SimLoop>(stage_.time()),
                           FencedServer::record_of(server, 0, stage_.now(), true));
    });
  }

  World& world_;
  Stage& stage_ = world_.stage;
  SeededRandom random_;
  const Fault::Kind kind_;
  const Stage::Machines surviving_;  // The server comes first.
  const Stage::Machines lost_;
  Instant stale_since_;
  Instant stated_stop_;
  Task reconnect_ = [] {};
  bool is_only_cut_off_ = false;
  std::size_t fault_ = 0;
  std::size_t unreported_ = 0;
  std::list<FencedServer> fenced_;
};

// A snapshot is saved, and restored some seconds later: in place, or on the first server of a new
// cluster.
class Restore : public std::enable_shared_from_this<Restore> {
 public:
  Restore(World& world, Random& random)
      : world_(world),
        random_(random.next()),
        pages_(read_snapshot_pages(stage_.leader()->store().reader())),
        fault_{Fault::Kind::Restore, "a snapshot", stage_.now()} {}

  void begin() {
    world_.is_in_disaster = true;
    then(any_duration(random_, seconds(2), seconds(20)), [this] { strike(); });
  }

 private:
  void then(Duration delay, Task task) {
    stage_.later(delay, [self = shared_from_this(), task = std::move(task)] { task(); });
  }

  void strike() {
    is_new_cluster_ = !stage_.sites().has_standby() && happens(random_, 500);
    is_paused_ = is_new_cluster_ || happens(random_, 500);
    if (is_new_cluster_) replace_cluster();
    world_.console.is_closed = true;
    then(Duration(0), [this] { pause(); });
  }

  // The agents are restarted afterwards, to join it.
  void replace_cluster() {
    for (const std::string& server : stage_.servers()) stage_.lose(server, Stage::Loss::Disk);
    for (const std::string& agent : stage_.agents()) stage_.lose(agent, Stage::Loss::Program);
    Stage::Seat& first = stage_.seat(stage_.servers().front());
    const raft::Identity identity{first.name, random_.next() | 1, 0};
    first.disk.wipe();
    first.disk.identity = {identity, true};
    first.store = std::make_unique<store::MemoryStore>();
    stage_.last_leader(first.name).Clear();
    stage_.begin_log(first.name, identity);
    world_.console.forget_writes();
    stage_.bring_back(first.name);
  }

  void pause() {
    world_.console.is_closed = false;
    const bool is_ready =
        !is_paused_ ||
        world_.console.send({.intent = Request::Intent::Pause, .target = "/v1/scheduler/pause"})
            .is_accepted();
    world_.console.is_closed = true;
    is_ready ? send_step(0) : then(seconds(1), [this] { pause(); });
  }

  // Step 0 begins the restore, step N sends page N, and the step after the last page finishes it.
  void send_step(std::size_t step) {
    using enum state::RestoreStep::Kind;
    if (step == 0) id_ = random_.next() | 1;
    state::RestoreStep request{step == 0 ? Begin : Finish, id_, pages_.size(), ""};
    if (step > 0 && step <= pages_.size()) request = {Rows, id_, step, pages_[step - 1]};
    const SimServer* leader = stage_.leader();
    const auto response = std::make_shared<std::optional<Result<state::Response>>>();
    stage_.submit(loop_, leader != nullptr ? leader->name() : "",
                  state::RestoreSnapshot{std::move(request)},
                  [response](const auto& result) { *response = result; });
    while (!*response) stage_.time().run_until(stage_.time().now() + milliseconds(5));
    const Result<state::Response>& result = **response;
    if (!result && result.error().code == ErrorCode::InvalidArgument)
      fail_simulation("the cluster rejects its own snapshot: " + result.error().message);
    if (!result) return then(seconds(1), [this] { send_step(0); });
    step <= pages_.size() ? send_step(step + 1) : finish();
  }

  void finish() {
    fault_.until = stage_.now();
    world_.history.faults.push_back(fault_);
    world_.console.is_closed = world_.is_in_disaster = false;
    // The snapshot itself may have a pause.
    world_.console.insist(any_duration(random_, seconds(2), seconds(15)), make_resume());
    for (const std::string& machine : is_new_cluster_ ? stage_.machines() : Stage::Machines()) {
      stage_.after(any_duration(random_, Duration(0), seconds(10)),
                   [&stage = stage_, machine] { stage.bring_back(machine); });
    }
  }

  World& world_;
  Stage& stage_ = world_.stage;
  SeededRandom random_;
  SimLoop loop_{stage_.time()};
  const std::vector<std::string> pages_;
  Fault fault_;
  std::uint64_t id_ = 0;
  bool is_new_cluster_ = false;
  bool is_paused_ = false;
};

}  // namespace

void lose_quorum(World& world, Random& random) {
  Stage::Machines lost = world.stage.servers();
  const std::string survivor = pick(random, lost);
  std::erase(lost, survivor);
  const auto loss = std::make_shared<QuorumLoss>(world, random, Fault::Kind::Recovery,
                                                 Stage::Machines{survivor}, lost);
  if (world.may_lose_servers()) loss->begin();
}

void lose_site(World& world, Random& random) {
  Stage::Machines west{world.stage.servers().back(), world.stage.agents().back()};
  Stage::Machines east = world.stage.machines();
  std::erase_if(east, [&west](const auto& name) { return std::ranges::contains(west, name); });
  if (world.may_lose_servers() && world.stage.epoch() == 0)
    std::make_shared<QuorumLoss>(world, random, Fault::Kind::Takeover, west, east)->begin();
}

void restore_snapshot(World& world, Random& random) {
  if (world.may_lose_servers()) std::make_shared<Restore>(world, random)->begin();
}

}  // namespace dkron::sim::world
