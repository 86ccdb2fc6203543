// The parts of the world: settings of jobs, faults, and what users do.
//
// A seed switches each part on or off, and draws its rate. A part takes all its choices from its
// own random stream, so that `--without=PART` leaves the others as they were.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "world/jobs.h"
#include "world/world.h"

namespace dkron::sim::world {

// Each function may be null.
struct Part {
  const char* name;
  void (*shape)(Jobs*, Random&) = nullptr;   // Before the jobs are saved.
  void (*begin)(World&, Random&) = nullptr;  // Before their first time.
  void (*act)(World&, Random&) = nullptr;    // While they are due, about once in `interval`.
  Duration interval{0};
  bool sends_requests = false;     // In `act`; see Stage::later().
  void (*heal)(World&) = nullptr;  // When all that the parts have planned has happened.
};

std::span<const Part> all_parts();
bool can_combine(const std::string& part, const std::string& other);
// Half of the seeds have only four parts besides `wanted`.
std::set<std::string> choose_parts(std::uint64_t seed, const std::set<std::string>& wanted);

// faults.cpp
void begin_failures(World& world, Random& random);
void break_job(World& world, Random& random);
void end_failures(World& world);
void begin_slow_runs(World& world, Random& random);
void end_slow_runs(World& world);
void fail_over(World& world, Random& random);
void lose_one_server(World& world, Random& random);
void cause_outage(World& world, Random& random);
void cut_off_machine(World& world, Random& random);
void stop_agent(World& world, Random& random);
void change_weather(World& world, Random& random);
void end_weather(World& world);

// disasters.cpp
void lose_quorum(World& world, Random& random);
void lose_site(World& world, Random& random);
void restore_snapshot(World& world, Random& random);

// users.cpp
void add_receiver(World& world, Random& random);
void save_job(World& world, Random& random);
void trigger_run(World& world, Random& random);
void backfill_earlier_day(World& world, Random& random);
void repeat_times(World& world, Random& random);
void hold_job(World& world, Random& random);
void release_jobs(World& world);
void pause_scheduler(World& world, Random& random);
void resume_scheduler(World& world);
void cancel_runs(World& world, Random& random);
void close_owed_work(World& world, Random& random);
void resume_pipeline(World& world, Random& random);
void follow_advice(World& world, Random& random);

}  // namespace dkron::sim::world
