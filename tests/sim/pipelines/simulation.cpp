#include "pipelines/simulation.h"

#include <fmt/format.h>

#include "administrator.h"
#include "core/state/invariants.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "pipelines/requests.h"
#include "pipelines/watch.h"
#include "process_values.h"
#include "random_job.h"
#include "recovery/lone_leader.h"
#include "sim_store.h"

namespace dkron::sim {
namespace {

class BusyPipelines {
 public:
  BusyPipelines(std::uint64_t seed, const std::string& promise) : random_(seed) {
    if (!promise.empty() && !watch_.check_only(promise))
      fail_simulation("there is no promise " + promise + " about pipelines");
    scenario_.jobs = 4 + random_.below(5);
    scenario_.backfills = scenario_.pauses = true;
    scenario_.drains = one_in(2);
    scenario_.restores = one_in(3);
    scenario_.edits = one_in(2);
    scenario_.crashes = one_in(3);
    fleet_.find_headquarters = [this](const std::string& node) {
      return network_.is_open(node, LoneLeader::kName) ? leader_.get() : nullptr;
    };
    fleet_.on_process = [](const auto&, const auto&, auto) {};
  }

  std::string run() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    lead({state::make_command(state::Kind::SetClusterVersion, version)});
    administrator_.create_pools();
    for (std::size_t number = 0; number < scenario_.jobs; ++number) {
      pass(milliseconds(100));
      save_job(number);
    }
    for (int round = 0; round < 8; ++round) {
      work(any_duration(random_, seconds(1), seconds(30)));
      disturb();
    }
    finish();
    return fmt::format("{}; fingerprint {:016x}", watch_.summary(), time_.fingerprint());
  }

 private:
  bool one_in(std::uint64_t count) { return random_.below(count) == 0; }
  std::string pick(std::initializer_list<const char*> choices) {
    return choices.begin()[random_.below(choices.size())];
  }
  template <class Request>
  void submit(Request request) {
    leader_->control().submit(std::move(request), [](const auto&) {});
  }

  void save_job(std::size_t number) {
    model::Job job;
    job.name = job_name(number);
    job.executor = "shell";
    job.tags = one_in(4) ? model::StringMap{{"host", "node1"}}
                         : model::StringMap{{"pool", one_in(6) ? "main:2" : "main:1"}};
    job.concurrency = pick({"allow", "allow", "allow", "queue", "queue", "forbid", "replace"});
    if ((job.concurrency == "queue" || job.concurrency == "forbid") && one_in(3))
      job.concurrency_key = "one";
    if (one_in(4)) job.pool = "small";
    if (one_in(4)) job.retries = 1;
    if (one_in(6)) job.max_run_time = seconds(3);
    number == 0 || (number == 1 && one_in(6)) ? make_root(&job) : make_step(number, &job);
    must(model::validate(job, TimeZone::utc()));
    submit(state::SaveJob{std::move(job)});
  }

  void make_root(model::Job* job) {
    job->schedule = pick({"*/3 * * * * *", "*/5 * * * * *"});
    if (!one_in(3)) job->missed_runs = {model::MissedPolicy::All, seconds(30)};
    if (one_in(2)) job->inputs = {{kUserValueName, model::DeclaredInput{false, "fast", {}}}};
    if (one_in(2)) job->max_active_runs = 1 + static_cast<std::uint32_t>(random_.below(3));
  }

  void make_step(std::size_t number, model::Job* job) {
    std::set<std::string> parents;
    for (auto count = 1 + random_.below(2); count > 0; --count)
      parents.insert(job_name(random_.below(number)));
    if (parents.size() == 1) {
      job->parent_job = *parents.begin();
    } else {
      job->parents.assign(parents.begin(), parents.end());
      job->parents_needed = pick({"all", "all", "any"});
    }
    if (one_in(3)) job->inputs = {{kUserValueName, model::DeclaredInput{false, "own", {}}}};
    job->on_parent = pick({"", "", "", "", "always", "failure"});
    if (job->parents_needed != "any" && one_in(5)) job->on_parent = "finally";
  }

  void lead(const std::vector<raft::Command>& offline = {}) {
    leader_.reset();
    LoneLeader::World world{time_,   random_,       clock_,
                            faults_, network_,      fleet_,
                            *store_, recovered_at_, [](const state::Change&) {}};
    world.before_entry = std::bind_front(&PipelineWatch::before_entry, &watch_);
    leader_ = std::make_unique<LoneLeader>(std::move(world), offline);
    pass(milliseconds(100));
  }

  void pass(Duration length) { time_.run_until(time_.now() + length); }

  void check_invariants() {
    for (const std::string& violation : must(state::check_invariants(store_->reader())))
      fail_simulation(violation);
  }

  void work(Duration length) {
    for (const Duration end = time_.now() + length; time_.now() < end;) {
      pass(any_duration(random_, milliseconds(1), seconds(3)));
      if (one_in(4)) administrator_.act();
      if (one_in(8)) change_job(random_.below(scenario_.jobs));
      request_pipeline_change(random_, store_->reader(), clock_.wall(), leader_->control(), true);
    }
    check_invariants();
  }

  void run_job(std::size_t number) {
    state::RunJob request{job_name(number)};
    if (one_in(2)) request.respect_concurrency = false;
    if (one_in(2)) {
      request.inputs =
          std::make_shared<model::RunInputs>(model::RunInputs{{{kUserValueName, "given"}}, {}, {}});
    }
    submit(std::move(request));
  }

  void change_job(std::size_t number) {
    switch (random_.below(scenario_.edits ? 6 : 2)) {
      case 0: return run_job(number);
      case 1: return submit(state::CancelRuns{job_name(number), 0, "", {.by = "a client"}});
      case 2: return submit(state::DeleteJob{job_name(number)});
      default: return save_job(number);
    }
  }

  void disturb() {
    const std::size_t node = random_.below(fleet_.size());
    switch (random_.below(5)) {
      case 0: fleet_.crash(node, Fleet::Loss::Program); return fleet_.start(node);
      case 1:
        network_.cut_both(fleet_.names()[node], LoneLeader::kName);
        work(SimNodes::kLostAfter + seconds(15));
        return network_.heal();
      case 2:
        leader_.reset();
        pass(any_duration(random_, seconds(1), seconds(40)));
        return lead();
      default: return scenario_.crashes ? recover() : lead();
    }
  }

  // From a survivor that lacks the last seconds.
  void recover() {
    must(rows_.flush());
    const bool restores = std::exchange(scenario_.restores, false);
    work(any_duration(random_, milliseconds(1), seconds(8)));
    scenario_.restores = restores;
    leader_.reset();
    pass(seconds(5));
    rows_.crash();
    watch_.forget();
    recovered_at_ = clock_.wall();
    lead(recovery_commands(recovered_at_));
  }

  void finish() {
    pass(seconds(10));
    administrator_.end_maintenance();
    must(state::visit_jobs(store_->reader(), [this](const model::Job& job) {
      if (!job.is_child()) submit(state::ToggleJob{job.name, state::ToggleWish::Disable});
      return true;
    }));
    for (int minute = 0; minute < 120; ++minute) {
      pass(minutes(1));
      if (must(state::list_open_work(store_->reader())).groups.empty()) break;
    }
    pass(minutes(3));
    check_invariants();
    watch_.check_all_finished();
  }

  SimTime time_;
  SeededRandom random_;
  SimClock clock_{time_};
  Faults faults_;
  Scenario scenario_;
  SimNetwork network_{time_, random_};
  Fleet fleet_{time_, random_, clock_, faults_, network_, 3, SIZE_MAX};
  store::MemoryStore rows_;
  std::unique_ptr<store::Store> store_ = open_store(rows_);
  PipelineWatch watch_{store_->reader()};
  std::unique_ptr<LoneLeader> leader_;
  Administrator administrator_{{time_, random_, clock_, scenario_, store_->reader(), fleet_.names(),
                                [this] { return leader_ ? &leader_->control() : nullptr; }}};
  Instant recovered_at_;
};

}  // namespace

std::string simulate_pipelines(std::uint64_t seed, const std::string& promise) {
  return BusyPipelines(seed, promise).run();
}

}  // namespace dkron::sim
