// An Api with a state machine over a store in memory, for tests.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/access/access_rows.h"
#include "core/state/command_table.h"
#include "core/state/test_support.h"
#include "domain/model/rows.h"
#include "roles/api/api.h"
#include "roles/api/test_support.h"

namespace dkron::api::testing_support {

// Applies at once what is asked.
class FakeControl final : public state::Control {
 public:
  explicit FakeControl(state::testing_support::Bench* bench) : bench_(bench) {}
  void handle(state::Request request, state::OnResponse done) override {
    done(std::visit([this](const auto& one) { return execute(one); }, request));
  }
  bool is_leader() const override { return true; }
  std::string leader_name() const override { return "node1"; }

  std::optional<Error> refusal;
  std::string refused_job;  // The only one whose cancellation gets the refusal.
  std::vector<std::string> restored;
  std::vector<state::RunJob> runs;
  std::function<void()> on_applied;

 private:
  Result<state::Response> execute(const state::SaveJob& save) {
    if (refusal) return fail(*refusal);
    store::SetJobCommand command;
    *command.mutable_definition() = model::to_definition(*save.job);
    return finish(bench_->apply(state::Kind::SetJob, command), save.job);
  }
  Result<state::Response> execute(const state::RestoreJobs& restore) {
    for (const model::Job& job : restore.jobs) {
      restored.push_back(job.name);
      submit(state::SaveJob{job}, [](const auto&) {});
    }
    return {};
  }
  Result<state::Response> execute(const state::DeleteJob& request) {
    store::DeleteJobCommand command;
    command.set_name(request.name);
    return finish(bench_->apply(state::Kind::DeleteJob, command), {});
  }
  Result<state::Response> execute(const state::RunJob& request) {
    runs.push_back(request);
    return fail(ErrorCode::Unavailable, "no leader");
  }
  Result<state::Response> execute(const state::CancelRuns& request) {
    if (refusal && request.name == refused_job) return fail(*refusal);
    return std::uint32_t{1};
  }
  Result<state::Response> execute(const state::Write& write) {
    const TimeZone zone = TimeZone::utc();
    const auto payload =
        state::find_command(write.kind)
            ->prepare({bench_->store.reader(), system_clock().wall(), zone, "test"}, write.payload);
    if (!payload) return fail(payload.error());
    const raft::Outcome outcome = bench_->apply(
        {static_cast<std::uint16_t>(write.kind), state::kCommandVersion, 0, *payload});
    return finish(outcome, outcome.payload);
  }
  // The other requests succeed without changing anything.
  template <class R>
  Result<state::Response> execute(const R&) {
    using T = typename R::Response;
    return std::conditional_t<std::is_void_v<T>, std::monostate, T>();
  }
  Result<state::Response> finish(const raft::Outcome& outcome, state::Response response) const {
    on_applied();
    if (outcome.code != ErrorCode::Ok) return fail(outcome.error());
    return response;
  }
  state::testing_support::Bench* bench_;
};

// A server without a cluster around it.
class FakeBackend : public ClusterBackend,
                    public JobBackend,
                    public RunBackend,
                    public StatusBackend,
                    public MetricsBackend {
 public:
  std::vector<Member> members() override { return {}; }
  GossipStatus gossip_status() override { return {}; }
  void manage_keys(gossip::KeyAction, const std::string&, OnKeyReport done) override { done({}); }
  void peers(OnPeers done) override { done({}); }
  model::ClusterVersions versions() const override { return {}; }
  void leave(bool force, OnDone done) override { record("leave", force, done); }
  void remove_peer(const std::string& id, bool force, OnDone done) override {
    record("remove peer " + id, force, done);
  }
  void remove_failed_node(const std::string& name, bool force, OnDone done) override {
    record("remove node " + name, force, done);
  }
  void transfer_leadership(const std::string& to, OnDone done) override {
    record("transfer to " + to, false, done);
  }
  Result<void> validate(const model::Job&) const override { return {}; }
  model::JobReview review(const model::SharedJob&) const override { return {}; }
  std::vector<std::string> warnings(const model::Job&, const model::JobReview&) const override {
    return {};
  }
  std::optional<std::string> find_run_obstacle(const model::Job&,
                                               const model::JobReview&) const override {
    return {};
  }
  bool is_paused() const override { return false; }
  void busy(std::function<void(Busy)> done) override { done({}); }
  void read_output(const std::string&, const model::RunKey&, std::uint64_t offset, std::uint64_t,
                   OnOutput done) override {
    done(read_output_(offset));
  }
  void cancel_jobless(const std::string&, const std::string&,
                      std::function<void(Result<std::uint32_t>)> done) override {
    done(0);
  }
  Health health() const override { return {}; }
  cluster::ClusterFacts cluster_facts(const model::RaftConfiguration& peers) const override {
    return {peers};
  }
  void catch_up(state::OnDone done) override {
    if (on_catch_up_) on_catch_up_();
    done({});
  }
  archive::Meta describe_state() const override { return {}; }
  std::function<std::string()> variables() const override {
    return [] { return "{}"; };
  }
  Result<Settings> settings() const override { return {}; }
  void refresh() override {}
  std::string text() const override { return {}; }

 protected:
  std::function<void()> on_catch_up_;  // What this server hears of then.
  std::function<model::OutputPart(std::uint64_t offset)> read_output_;  // Of any run.
  std::vector<std::string> cluster_changes_;

 private:
  void record(const std::string& change, bool force, const OnDone& done) {
    cluster_changes_.push_back(force ? change + " by force" : change);
    done({});
  }
};

class ApiTest : public testing::Test, public FakeBackend {
 protected:
  explicit ApiTest(auth::Authenticator::Options authentication = {})
      : authenticator_(system_clock(), std::move(authentication)),
        audit_(loop_, system_clock(), {}),
        control_(&bench_),
        workers_(1),
        api_(Services{.loop = loop_,
                      .workers = workers_,
                      .clock = system_clock(),
                      .control = control_,
                      .index = index_,
                      .store = bench_.store,
                      .executors = executors_,
                      .cluster = *this,
                      .jobs = *this,
                      .runs = *this,
                      .status = *this,
                      .metrics = this,
                      .node_name = "node1",
                      .version = "1"},
             Access{authenticator_, audit_}) {
    control_.on_applied = [this] { follow(); };
  }

  void follow() {
    for (const state::Change& change : bench_.changes) {
      if (const auto* changed = std::get_if<state::JobChanged>(&change)) index_.apply(*changed);
      if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) index_.apply(*deleted);
      state::update_access_table(change, &authenticator_.table());
    }
  }
  net::Response ask(net::Method method, const std::string& target, std::string body = "") {
    Answer answer;
    net::Request request = request_of(method, target);
    request.body = std::move(body);
    request.headers.insert(request.headers.end(), headers_.begin(), headers_.end());
    api_.handle(std::move(request), answer.responder());
    std::thread turns([this] { loop_.run(); });  // Some answers take a turn of the main loop.
    net::Response response = answer.get();
    loop_.post([this] { loop_.stop(); });
    turns.join();
    return response;
  }
  void add(const std::string& json) {
    const auto response = ask(net::Method::Post, "/v1/jobs", json);
    ASSERT_EQ(response.status, 201) << response.body;
  }

  net::Headers headers_;  // Sent with every request.
  executor::Registry executors_;
  net::Loop loop_;
  state::testing_support::Bench bench_;
  state::JobIndex index_;
  auth::Authenticator authenticator_;
  auth::AuditLog audit_;
  FakeControl control_;
  net::WorkerPool workers_;
  Api api_;
};

}  // namespace dkron::api::testing_support
