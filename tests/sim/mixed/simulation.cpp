#include "mixed/simulation.h"

#include <fmt/format.h>

#include <map>
#include <tuple>

#include "backfill.pb.h"
#include "domain/model/rows.h"
#include "recovery/lone_leader.h"
#include "report.h"
#include "sim_store.h"

namespace dkron::sim {
namespace {

class MixedNodes final : private rpc::RunClient {
 public:
  explicit MixedNodes(std::uint64_t seed) : random_(seed) {}

  std::string simulate() {
    lead(first_commands());
    for (int step = 0; step < 60; ++step) {
      time_.run_until(time_.now() + any_duration(random_, milliseconds(100), seconds(3)));
      operate();
    }
    if (runs_[kDkron4] == 0) fail_simulation("the Dkron 4 agent got no runs");
    return fmt::format(
        "{} runs on Dkron 4, {} on the previous release, {} on this one; fingerprint {:016x}",
        runs_[kDkron4], runs_[kOlder], runs_[kCurrent], time_.fingerprint());
  }

 private:
  static constexpr const char* kDkron4 = "node1";
  static constexpr const char* kOlder = "node2";
  static constexpr const char* kCurrent = "node3";
  static constexpr std::uint64_t kJobs = 12;

  struct Stream final : rpc::RemoteRun {
    std::shared_ptr<RunHandlers> handlers;
  };

  std::vector<raft::Command> first_commands() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    store::Pool pool;
    pool.set_name("shared");
    pool.set_max_running(4);
    std::vector commands{state::make_command(state::Kind::SetClusterVersion, version),
                         state::make_command(state::Kind::SetPool, pool)};
    for (std::uint64_t i = 0; i < kJobs; ++i)
      commands.push_back(state::make_command(state::Kind::SetJob, draw_job(i)));
    return commands;
  }

  // Every second job is the child of the one before it.
  store::SetJobCommand draw_job(std::uint64_t number) {
    store::SetJobCommand command;
    store::JobDefinition& job = *command.mutable_definition();
    job.set_name(fmt::format("j{}", number));
    job.set_schedule("*/4 * * * * *");
    if (number % 2 == 1) {
      job.add_parents(fmt::format("j{}", number - 1));
    } else {
      model::set_time(command.mutable_next(), clock_.wall().floor_seconds() + seconds(4));
    }
    job.set_executor(happens(random_, 500) ? "shell" : "http");
    auto& config = *job.mutable_executor_config()->mutable_entries();
    if (job.executor() == "shell") {
      const char* commands[] = {"work", "work", "work $DKRON_FENCE", "work >$DKRON_OUTPUT"};
      config["command"] = commands[number == 0 ? 0 : random_.below(std::size(commands))];
      config["success_codes"] = "0,3-4";
      job.add_retry_on("75");
    } else {
      config["expectCode"] = "2xx";
    }
    job.set_retries(2);
    if (happens(random_, 500)) job.set_retry_node("other");
    if (happens(random_, 300)) job.set_pool("shared");
    if (happens(random_, 300)) job.set_placement("least_busy");
    if (happens(random_, 300)) job.set_concurrency("queue");
    if (happens(random_, 800)) (*job.mutable_tags()->mutable_entries())["pool"] = "main:1";
    return command;
  }

  void lead(const std::vector<raft::Command>& offline = {}) {
    leader_.reset();
    leader_ = std::make_unique<LoneLeader>(
        LoneLeader::World{
            time_,
            random_,
            clock_,
            faults_,
            network_,
            fleet_,
            *store_,
            Instant(),
            std::bind_front(&MixedNodes::on_change, this),
            {.programs = {{kDkron4, {true}}, {kOlder, {false, state::kOldestLiveVersion}}}},
            this},
        offline);
  }

  void operate() {
    const std::string name = fmt::format("j{}", 2 * random_.below(kJobs / 2));
    const Instant past = clock_.wall().floor_seconds() - hours(1);
    if (happens(random_, 50)) return lead();
    if (happens(random_, 300)) {
      store::StartBackfillCommand start;
      start.set_name(name);
      model::set_time(start.mutable_request()->mutable_from(), past - seconds(10));
      model::set_time(start.mutable_request()->mutable_to(), past);
      start.mutable_request()->set_include_dependents(happens(random_, 500));
      start.mutable_request()->set_parallel(2);
      return leader_->control().submit(state::make_write(state::Kind::StartBackfill, start),
                                       [](const auto&) {});
    }
    state::RunJob request;
    request.name = name;
    if (happens(random_, 500))
      request.inputs = std::make_shared<model::RunInputs>(model::RunInputs{{}, {}, "payload"});
    if (happens(random_, 500)) {
      request.repeats = "1-node3";
      request.scheduled_at = past;
    }
    leader_->control().submit(request, [](const auto& run) {
      if (!run && run.error().message.starts_with("no target"))
        fail_simulation(run.error().message);
    });
  }

  static bool contains(const rpc::RunRequest& request, const char* setting, std::string_view part) {
    const model::StringMap& config = *request.job.executor_config;
    return config.contains(setting) && config.at(setting).find(part) != std::string::npos;
  }

  // What the node would drop from the run; null if nothing.
  const char* find_loss(const std::string& node, const rpc::RunRequest& request) const {
    if (node != kDkron4) return nullptr;
    const rpc::Launch& run = *request.launch;
    const bool is_http = request.job.executor == "http";
    const bool has_time = !run.scheduled_at.is_zero();
    if (run.pipeline && !run.pipeline->values.empty()) return "its parent's values";
    if (contains(request, "command", "DKRON_OUTPUT")) return "its own values";
    // Outside a backfill, an HTTP step may run on Dkron 4, which sends it no headers.
    const bool is_step = run.origin.cause == model::RunOrigin::Cause::Parent;
    if (is_http && has_time && !is_step && clock_.wall() - run.scheduled_at >= hours(1))
      return "its past time";
    if (run.inputs) return "its inputs";
    if (contains(request, "command", "DKRON_FENCE")) return "its fence";
    if (is_http || !has_time) return nullptr;
    const std::string variable = "DKRON_SCHEDULED_AT=" + format_rfc3339(run.scheduled_at);
    return contains(request, "env", variable) ? nullptr : "its scheduled time";
  }

  // A shell job exits with `code`. An HTTP job gets the status 204 if the code is 0 or 3.
  model::Execution work(const std::string& node, const rpc::RunRequest& request, int code) {
    model::Execution result = request.execution;
    result.started_at = result.finished_at = clock_.wall();
    result.success = code == 0 || code == 3;
    if (node != kDkron4) {
      result.exit_code = code;
      if (contains(request, "command", "DKRON_OUTPUT")) result.values = {{"ROWS", "7"}};
    } else if (request.job.executor == "http") {
      result.success &= contains(request, "expectCode", "204,");
    } else if (code != 0) {
      result.success = false;
      result.output = fmt::format("exit status {}\n", code);
    }
    return result;
  }

  std::unique_ptr<rpc::RemoteRun> run(const std::string& node, rpc::RunRequest request,
                                      RunHandlers handlers) override {
    if (const char* loss = find_loss(node, request))
      fail_simulation(fmt::format("{} runs {} without {}", node, request.job.name, loss));
    const int codes[] = {0, 0, 3, 1, 75};
    const auto [entry, is_new] = codes_.try_emplace(
        {node, request.execution.group, request.execution.attempt}, codes[random_.below(5)]);
    if (!is_new && node == kDkron4) fail_simulation("the Dkron 4 agent starts an attempt twice");
    ++runs_[node];
    auto stream = std::make_unique<Stream>();
    stream->handlers = std::make_shared<RunHandlers>(std::move(handlers));
    time_.after(
        any_duration(random_, milliseconds(1), seconds(1)),
        [weak = std::weak_ptr(stream->handlers), result = work(node, request, entry->second)] {
          if (const auto listener = weak.lock()) listener->on_message(result);
          if (const auto listener = weak.lock()) listener->on_end({});
        });
    return stream;
  }
  void stop_run(const std::string&, rpc::StopOrder, OnStopped) override {}
  void list_runs(const std::string&, Instant, OnRuns) override {}

  void on_change(const state::Change& change) {
    if (std::holds_alternative<state::AttemptMoved>(change))
      fail_simulation("a run had to leave the node that was chosen for it");
    const auto* finished = std::get_if<state::AttemptFinished>(&change);
    if (finished == nullptr || finished->execution.lost) return;
    const model::Execution& run = finished->execution;
    const std::string what = fmt::format("{} on \"{}\"", run.job_name, run.node_name);
    const auto code = codes_.find({run.node_name, run.group, run.attempt});
    if (code == codes_.end()) fail_simulation(what + " has ended without being dispatched");
    if (run.success != (code->second == 0 || code->second == 3))
      fail_simulation(what + " has the wrong result");
    if (code->second == 75 && run.attempt < 3 && !finished->has_retry)
      fail_simulation(what + " is not retried");
  }

  SimTime time_;
  SeededRandom random_;
  SimClock clock_{time_};
  Faults faults_;
  SimNetwork network_{time_, random_};
  Fleet fleet_{time_, random_, clock_, faults_, network_, 3, SIZE_MAX};
  store::MemoryStore rows_;
  std::unique_ptr<store::Store> store_ = open_store(rows_);
  std::unique_ptr<LoneLeader> leader_;
  std::map<std::string, std::size_t> runs_;
  std::map<std::tuple<std::string, std::int64_t, std::uint32_t>, int> codes_;
};

}  // namespace

std::string simulate_mixed_nodes(std::uint64_t seed) {
  return MixedNodes(seed).simulate();
}

}  // namespace dkron::sim
