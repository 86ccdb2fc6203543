#include "backup/simulation.h"

#include <fmt/format.h>

#include "backup/cluster.h"
#include "core/archive/continuous/timeline_choice.h"
#include "storage/store/keys.h"
#include "tools/simulate/trial_run.h"

namespace dkron::sim {
namespace {

class BackupSimulation {
 public:
  explicit BackupSimulation(std::uint64_t seed) : world_(seed) {}

  std::string run() {
    const bool has_copies = happens(world_.random, 750);
    pass(seconds(20));
    for (int round = 0; round < 10; ++round) {
      edit_permille_ = happens(world_.random, 400) ? 0 : 150;
      const auto old_rows = production_.replica().rows();
      if (happens(world_.random, 600)) disturb();
      if (has_copies && happens(world_.random, 400))
        run_copy(happens(world_.random, 500) ? old_rows : production_.replica().rows());
      pass(seconds(12));
      check_backup();
    }
    pass(minutes(6));
    check_backup();
    if (copies_ == 0) check_retention();
    return fmt::format("{} copies, {} files, {} deleted, {} choices asked for, {} trial runs",
                       copies_, world_.authors.size(), world_.deletions, choices_, drill());
  }

 private:
  static constexpr Duration kRetention = minutes(2);

  void pass(Duration length) {
    for (const Duration end = world_.time.now() + length; world_.time.now() < end;) {
      world_.time.run_until(world_.time.now() + milliseconds(997));
      if (happens(world_.random, edit_permille_)) production_.edit_job();
      if (copy_ && happens(world_.random, 150)) copy_->edit_job();
      const auto writers = production_.leader().location_facts().other_writers;
      is_copy_reported_ |= std::ranges::any_of(writers, &archive::OtherWriter::is_active);
      const auto savers = production_.inventory().other_writers(world_.clock.wall(), seconds(30));
      if (copies_ == 0 && !(writers.empty() && savers.empty()))
        fail_simulation("a second writer is reported, but there never was one");
    }
  }

  void disturb() {
    world_.failure_permille = std::array{0U, 150U, 1'000U}.at(world_.random.below(3));
    for (std::uint64_t elections = world_.random.below(4); elections > 0; --elections) {
      pass(any_duration(world_.random, seconds(1), seconds(15)));
      production_.elect(happens(world_.random, 300));
    }
    world_.failure_permille = 0;
    pass(seconds(20));
  }

  void run_copy(const InstantReplica::Rows& rows) {
    ++copies_;
    BackedUpCluster::Settings settings{
        fmt::format("copy {}", copies_), {7, 0}, true, seconds(10), keep_ / 3};
    const std::uint64_t kind = world_.random.below(4);
    if (kind == 0) settings.knows_it_is_a_copy = false;  // An image of the disk.
    if (kind == 1) settings.id.epoch = copies_;
    if (kind == 2) settings.id.cluster_id += copies_;
    is_copy_reported_ = false;
    const Duration deadline = world_.time.now() + minutes(1);
    copy_.emplace(world_, settings, kind == 2 ? InstantReplica::Rows() : rows);
    pass(seconds(7));
    if (happens(world_.random, 300)) production_.elect(happens(world_.random, 500));
    if (happens(world_.random, 500)) copy_.reset();
    while (!is_copy_reported_ && world_.time.now() < deadline) pass(seconds(1));
    if (!is_copy_reported_) fail_simulation("a second writer was not reported within a minute");
    if (copy_) pass(any_duration(world_.random, seconds(1), seconds(90)));
    copy_.reset();
  }

  Result<archive::Timeline> choose(const std::string& name, const archive::Moment& moment) {
    return archive::select_timelines(reader_, name).and_then([&moment](const auto& timelines) {
      return archive::choose_timeline(timelines, moment);
    });
  }

  // Returns the rows.
  InstantReplica::Rows check_state(const archive::Timeline& timeline,
                                   const archive::Moment& moment) {
    const auto past = must(archive::build_state(reader_, timeline, moment));
    InstantReplica::Rows rows;
    must(past->rows().scan("", "\xff",
                           [&](auto key, auto row) { return rows.emplace(key, row).second; }));
    if (archive::packed_number(rows.at(std::string(store::keys::kApplied)), 1) !=
        production_.replica().history_at(moment.index.value_or(past->index())))
      fail_simulation(
          fmt::format("index {} of {} is not production's", past->index(), timeline.name()));
    return rows;
  }

  void check_backup() {
    const archive::BackupStatus status = production_.leader().status();
    if (status.ranges.empty()) return;
    const auto& range = status.ranges.at(world_.random.below(status.ranges.size()));
    const archive::Moment moment{range.first_index +
                                 world_.random.below(range.last_index - range.first_index + 1)};
    check_state(must(choose(status.timeline, moment)), moment);
    const auto latest = choose("", {});
    if (!latest && copies_ == 0) fail_simulation(latest.error().message);
    if (!latest) ++choices_;
    if (latest && status.problem.empty()) check_state(*latest, {});
  }

  void check_retention() {
    if (world_.snapshots.size() != keep_) fail_simulation("old snapshots are not deleted");
    const auto bases = must(choose("", {})).bases;
    if (bases.size() > 1 && bases[1].time < world_.clock.wall() - 2 * kRetention)
      fail_simulation("expired chains are not deleted");
  }

  std::uint64_t drill() {
    const archive::BackupStatus status = production_.leader().status();
    const Instant now = world_.clock.wall();
    if (!status.problem.empty() || status.lag > seconds(10) ||
        status.ranges.back().from > now - kRetention)
      fail_simulation("the retention period is not restorable after the faults " + status.problem);
    InstantReplica restored(check_state(must(choose(status.timeline, {})), {}));
    return must(simulate::run_trial(restored.store(), now, now + minutes(5), TimeZone())).runs;
  }

  BackupWorld world_;
  const std::size_t keep_ =
      3 * world_.random.below(2);  // Without snapshots, production can be idle.
  archive::Repository reader_{world_.directory->path()};
  BackedUpCluster production_{world_, {"production", {7, 0}, false, kRetention, keep_}, {}};
  std::optional<BackedUpCluster> copy_;
  std::uint64_t edit_permille_ = 500;
  std::uint64_t copies_ = 0;
  std::uint64_t choices_ = 0;
  bool is_copy_reported_ = false;
};

}  // namespace

std::string simulate_backup(std::uint64_t seed) {
  return BackupSimulation(seed).run();
}

}  // namespace dkron::sim
