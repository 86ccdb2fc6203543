#include "simulation.h"

#include <algorithm>

#include "report.h"

namespace dkron::sim {

Simulation::Simulation(std::uint64_t seed, Duration troubled, Layout layout)
    : Cluster(seed, [layout](Random& random) { return draw_scenario(random, layout); }),
      troubled_(troubled),
      client_(random_, node_clock_, witness_, scenario_.jobs, scenario_.shares_one_key),
      administrator_({time_, random_, node_clock_, scenario_, witness_.reader(), fleet_.names(),
                      [this]() -> state::Control* {
                        SimServer* leader = find_office();
                        return leader != nullptr ? &leader->control() : nullptr;
                      }}) {
  fleet_.paced.is_paced = [this](std::int64_t group) {
    return witness_.promises().is_paced(group);
  };
  fleet_.on_process = [this](const std::string& node, const RunKey& key, std::uint64_t fence) {
    witness_.on_used({key.uid, key.group, node, key.attempt, fence});
    witness_.on_process(key);
  };
  fleet_.on_values = [this](const ProcessValues& process) {
    witness_.start_promises().on_process(process);
  };
}

Simulation::~Simulation() {
  end_servers();
}

// ---- Clients

void Simulation::be_client() {
  if (!is_troubled_) return;
  SimServer* office = find_office();
  // Now and then somebody asks a server that does not lead.
  if (office == nullptr || random_.below(20) == 0)
    office = seats_[random_.below(seats_.size())]->server.get();
  if (office != nullptr) client_.act(office->control());
  const Duration pause = scenario_.edits ? any_duration(random_, milliseconds(1), seconds(4))
                                         : any_duration(random_, milliseconds(500), seconds(60));
  time_.after(pause, [this] { be_client(); });
}

void Simulation::administer() {
  if (!is_troubled_) return;
  administrator_.act();
  time_.after(any_duration(random_, milliseconds(1), seconds(10)), [this] { administer(); });
}

// Backfills that share a concurrency key run one time after another, which can take long.
void Simulation::wait_for_backfills() {
  const Duration deadline = time_.now() + hours(1);
  while (const auto backfill = witness_.promises().find_unfinished_backfill()) {
    if (time_.now() > deadline) {
      witness_.pipelines().check_all_finished();
      fail_simulation("a backfill never ends: " + *backfill);
    }
    time_.run_until(time_.now() + seconds(10));
  }
}

// ---- The history

Summary Simulation::run() {
  form();
  if (scenario_.sites.has_three_sites()) time_.run_until(time_.now() + seconds(15));
  administrator_.create_calendars();
  administrator_.create_pools();
  time_.run_until(time_.now() + seconds(1));
  for (std::size_t i = 0; i < scenario_.jobs; ++i) client_.set_job(find_office()->control(), i);
  be_client();
  administer();
  make_trouble();
  if (scenario_.sites.has_standby()) keep_switching();
  time_.run_until(troubled_);
  end_troubles();
  for (int i = 0; i < 6; ++i) {
    administrator_.end_maintenance();
    time_.run_until(time_.now() + seconds(30));
  }
  if (scenario_.sites.has_three_sites()) lose_sites();
  SimServer* office = find_office();
  if (office == nullptr) fail_simulation("nobody leads although all is well");
  if (office->regions().has_unfinished_switch()) fail_simulation("a switch never finishes");
  if (!is_group_complete()) fail_simulation("the group does not become whole");
  witness_.check_nothing_overdue(office->clock().wall(), seconds(5));
  witness_.promises().check_deadlines(office->clock().wall());
  disable_jobs();
  wait_for_backfills();
  time_.run_until(time_.now() + minutes(4));
  if (scenario_.sites.has_standby()) wait_for_heartbeat();
  check_end();
  summarise();
  return summary_;
}

void Simulation::summarise() {
  summary_.simulated = time_.now();
  summary_.fingerprint = time_.fingerprint();
  summary_.entries = witness_.entries();
  summary_.terms = witness_.terms();
  summary_.launches = witness_.launches();
  summary_.skips = witness_.skips();
  summary_.misses = witness_.misses();
  summary_.refusals = witness_.refusals();
  summary_.catch_ups = witness_.promises().catch_ups();
  summary_.pool_runs = witness_.promises().pool_runs();
  summary_.backfill_runs = witness_.promises().backfill_runs();
  summary_.restores = witness_.promises().restores();
  summary_.runs = fleet_.started();
  summary_.switches = witness_.switches();
  summary_.moves = witness_.moves();
  summary_.lost = fleet_.lost();
  summary_.agent_crashes = fleet_.crashes();
  summary_.most_waiting = fleet_.most_waiting();
  summary_.requests = client_.requests();
  for (const auto& seat : seats_) {
    summary_.installed_snapshots += seat->server->restored_snapshots();
  }
}

void Simulation::disable_jobs() {
  for (const std::string& name : witness_.job_names()) {
    find_office()->control().submit(
        state::ToggleJob{name, state::ToggleWish::Disable},
        [name](const Result<model::Job>& answer) {
          // An ephemeral job may have ended meanwhile.
          if (!answer && answer.error().code != ErrorCode::NotFound) {
            fail_simulation("a write fails although all is well: " + answer.error().message);
          }
        });
  }
}

void Simulation::check_end() {
  witness_.check_nothing_open();
  witness_.pipelines().check_all_finished();
  witness_.check_ledgers();
  witness_.promises().check_nothing_queued();
  client_.check_answers();
  if (!fleet_.is_idle()) fail_simulation("a node still has a run or a result that nobody takes");
  for (const auto& seat : seats_) {
    if (seat->server->machine().applied_index() != witness_.last_index()) {
      fail_simulation(seat->name + " stays behind at entry " +
                      std::to_string(seat->server->machine().applied_index()));
    }
    witness_.check_replica(seat->name, *seat->store);
    check_index(*seat->server);
  }
  witness_.check_replay();
}

namespace {

std::vector<state::JobSummary> all_of(const state::JobIndex& index) {
  std::vector<state::JobSummary> summaries;
  index.visit([&](const state::JobSummary& summary) { summaries.push_back(summary); });
  return summaries;
}

}  // namespace

// The index in memory says what the store says.
void Simulation::check_index(const SimServer& server) const {
  state::JobIndex fresh;
  if (auto loaded = state::load_index(witness_.reader(), &fresh); !loaded)
    fail_simulation("the index cannot be loaded");
  // One after the other: an index is locked while it is visited.
  for (const state::JobSummary& known : all_of(server.index())) {
    state::JobSummary stored;
    if (!fresh.find(known.uid, &stored))
      fail_simulation(server.name() + " still knows the deleted job " + known.name);
  }
  for (const state::JobSummary& stored : all_of(fresh)) {
    state::JobSummary known;
    if (!server.index().find(stored.uid, &known) || !(known == stored)) {
      fail_simulation(server.name() + " has a stale summary of job " + stored.name);
    }
  }
}

}  // namespace dkron::sim
