#include "world/world.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/runner/admission.h"
#include "lib/base/checksum.h"
#include "world/jobs.h"
#include "world/parts.h"
#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

// Longer than it takes to give up a lost attempt and to retry it.
constexpr Duration kRestTime = seconds(45);
constexpr Duration kRestLimit = minutes(40);

}  // namespace

Random& Streams::of(std::string_view name) {
  return streams_.try_emplace(std::string(name), checksum64(fmt::format("{}/{}", seed_, name)))
      .first->second;
}

World::World(Setup chosen) : setup(std::move(chosen)) {
  DK_ASSERT(setup.length >= minutes(1) && setup.length <= hours(1));
}

History World::begin_history() {
  History first{.begin = Instant::from_unix(1'806'192'000)};  // A midnight in UTC.
  first.end = first.begin + setup.length;
  first.jobs = draw_jobs(streams.of("jobs"));
  first.has_receiver = setup.parts.contains("receiver");
  for (const Part& part : all_parts()) {
    if (part.shape != nullptr && setup.parts.contains(part.name))
      part.shape(&first.jobs, streams.of(part.name));
  }
  return first;
}

Scenario World::draw_cluster() {
  Random& random = streams.of("cluster");
  Scenario scenario{.servers = 3, .nodes = 2, .spare = runner::Admission::kPlaces, .sites = {}};
  if (happens(random, 300)) {
    scenario.snapshot_threshold_entries = 50 + random.below(300);
    scenario.trailing_entries = 1 + random.below(60);
  }
  scenario.sites = {{}, scenario.servers, scenario.nodes};
  if (setup.parts.contains("takeover")) {
    scenario.sites.layout = Layout::TwoRegions;
    ++scenario.servers;
    ++scenario.nodes;
  }
  for (std::size_t i = 1; i <= scenario.servers; ++i)
    scenario.sites.servers.push_back("server" + std::to_string(i));
  scenario.sites.servers_are_nodes = true;
  scenario.predicts_decisions = false;
  scenario.version = setup.version;
  return scenario;
}

void World::run() {
  stage.open();
  save_jobs();
  for (const Part& part : all_parts()) {
    if (!setup.parts.contains(part.name)) continue;
    Random& random = streams.of(part.name);
    if (part.begin != nullptr) part.begin(*this, random);
    if (part.act == nullptr) continue;
    const Duration mean = any_duration(random, part.interval / 2, part.interval * 3 / 2);
    stage.after(history.begin - stage.now(), [this, &part, mean] { schedule(part, mean); });
  }
  pass(history.end - stage.now());
  while (stage.has_tasks() && stage.now() < history.end + kRestLimit) pass(seconds(1));
  for (const Part& part : all_parts()) {
    if (part.heal != nullptr && setup.parts.contains(part.name)) part.heal(*this);
  }
  come_to_rest();
  console.record_view(View::Moment::Rest);
  repair();
  console.record_view(View::Moment::End);
  await_resolutions();
  stage.check_state();
}

bool World::may_lose_servers() const {
  SimServer* leader = stage.leader();
  if (is_in_disaster || stage.has_lost_machines() || leader == nullptr) return false;
  const std::vector<raft::Server> members = leader->raft().status().configuration;
  return std::ranges::all_of(stage.servers(), [&](const std::string& name) {
    constexpr std::uint64_t kLagLimitEntries = 100;
    const SimServer* server = stage.seat(name).server.get();
    const auto member = std::ranges::find(members, name, &raft::Server::node_name);
    return server != nullptr && member != members.end() &&
           (member->is_voter || leader->peers().is_standby(name)) &&
           server->machine().applied_index() + kLagLimitEntries > leader->machine().applied_index();
  });
}

void World::save_jobs() {
  stage.pass(seconds(1));  // The leader commits the cluster version.
  const auto send = [this](Request request) {
    request = console.send(std::move(request));
    if (!request.is_accepted()) fail_simulation("the setup is refused: " + describe(request));
  };
  send({.method = "PUT",
        .target = std::string("/v1/pools/") + kPoolName,
        .body = fmt::format(R"({{"max_running": {}, "max_wait": "30s"}})", kPoolSlots)});
  for (const Job& job : history.jobs)
    send({Request::Intent::Save, "POST", "/v1/jobs", to_json(job, history), job.name});
  DK_ASSERT(stage.now() < history.begin);
}

void World::schedule(const Part& part, Duration mean_interval) {
  Random& random = streams.of(part.name);
  const Duration delay = any_duration(random, mean_interval / 4, mean_interval * 7 / 4);
  if (stage.now() + delay >= history.end) return;
  const Task act = [this, &part, &random, mean_interval] {
    part.act(*this, random);
    schedule(part, mean_interval);
  };
  part.sends_requests ? stage.later(delay, act) : stage.after(delay, act);
}

void World::pass(Duration length) {
  constexpr Duration kSampleInterval = seconds(5);
  for (const Instant end = stage.now() + length; stage.now() < end;) {
    stage.pass(std::min<Duration>(end - stage.now(), seconds(1)));
    const bool may_have_changed = stage.has_tasks() || processes.idle_time() < kRestTime;
    if (stage.now() < sampled_at_ + kSampleInterval || !may_have_changed || !console.is_usable())
      continue;
    sampled_at_ = stage.now();
    console.record_view(View::Moment::Sample);
  }
}

void World::come_to_rest() {
  const Instant limit = stage.now() + kRestLimit;
  Instant busy_at = stage.now();
  while (stage.now() < busy_at + kRestTime || processes.idle_time() < kRestTime) {
    if (stage.now() > limit)
      fail_simulation("the world does not come to rest\n" + describe(history));
    pass(seconds(1));
    if (stage.has_tasks() || !console.is_usable()) busy_at = stage.now();
  }
}

// It ends when the list is empty, or when following the advice has long stopped changing it.
void World::repair() {
  constexpr Duration kPatience = minutes(2);
  const Instant limit = stage.now() + kRestLimit;
  std::vector<Owed> listed;
  for (Instant changed_at = stage.now(); stage.now() < std::min(limit, changed_at + kPatience);) {
    const bool awaits_servers = !upon_repair.empty();
    for (const Task& task : std::exchange(upon_repair, {})) task();
    advised.attend();
    pass(seconds(3));
    if (!console.is_usable()) continue;
    if (!awaits_servers && console.read_owed().empty()) {
      come_to_rest();
      if (console.read_owed().empty()) return;
    }
    if (std::exchange(listed, console.read_owed()) != listed) changed_at = stage.now();
  }
  come_to_rest();
}

// An incident that keeps returning is resolved after up to half an hour.
void World::await_resolutions() {
  const Instant limit = stage.now() + minutes(31);
  for (Duration pause = seconds(30); stage.now() < limit; pause *= 2) {
    if (list_needless_incidents(history, history.views.back()).empty()) return;
    history.views.pop_back();
    pass(pause);
    console.record_view(View::Moment::End);
  }
}

}  // namespace dkron::sim::world
