// For the tests of rpc/: two nodes in one process, each with its services, joined by sockets.
//
// Every wait ends with a failed expectation after kPatience; nothing sleeps.
#pragma once

#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "coordination/rpc/client/client.h"
#include "coordination/rpc/server/server.h"
#include "lib/net/port.h"
#include "lib/net/test_support.h"

namespace dkron::rpc::test {

using net::test::kPatience;
using net::test::LoopThread;

// Waits for a callback's value. The callback may come on any thread.
template <class T>
class Answer {
 public:
  std::function<void(T)> callback() {
    return [state = state_](T value) { state->set_value(std::move(value)); };
  }
  T wait() {
    auto future = state_->get_future();
    if (future.wait_for(kPatience) != std::future_status::ready) {
      ADD_FAILURE() << "no answer";
      return fail(ErrorCode::Timeout, "no answer");
    }
    return future.get();
  }

 private:
  std::shared_ptr<std::promise<T>> state_ = std::make_shared<std::promise<T>>();
};

inline void submit(Client& client, const std::string& address, state::Write write, OnDone done) {
  client.submit(address, std::move(write), [done](const Result<std::string>& payload) {
    if (payload) {
      EXPECT_EQ(*payload, "outcome");
    }
    done(payload ? Result<void>() : fail(payload.error()));
  });
}

inline void set_paused(Client& client, const std::string& address, bool paused, OnDone done) {
  store::SetPauseCommand command;
  command.set_paused(paused);
  submit(client, address, state::make_write(state::Kind::SetPause, command), std::move(done));
}

// Answers what the tests tell it to. Everything but the promises is used on the loop.
class FakeControl final : public state::Control {
 public:
  void handle(state::Request request, state::OnResponse done) override {
    write = state::options_of(request);
    state::Response response = std::visit([this](const auto& one) { return record(one); }, request);
    if (hold && std::holds_alternative<state::RunJob>(request))
      return held.push_back(state::provide_response<state::StartedRun>(std::move(done)));
    if (error) return done(fail(*error));
    done(std::move(response));
  }
  state::Response record(const state::SaveJob& save) {
    last = "set " + save.job->name + (save.is_restore ? " restore" : "") + " " +
           std::to_string(write.only_if.revisions.size());
    model::Job stored = *save.job;
    stored.revision = 77;
    return model::SharedJob(stored);
  }
  state::Response record(const state::RestoreJobs& restore) {
    last = "restore " + std::to_string(restore.jobs.size()) + " jobs " +
           std::to_string(write.repeatable.request_id);
    return {};
  }
  state::Response record(const state::DeleteJob& request) {
    last = "delete " + request.name;
    return {};
  }
  state::Response record(const state::ToggleJob& toggle) {
    last = "toggle " + toggle.name + " " + std::to_string(static_cast<int>(toggle.wish));
    model::Job job;
    job.name = toggle.name;
    job.disabled = true;
    return job;
  }
  state::Response record(const state::DeleteExecutions& request) {
    last = "delete executions " + request.name;
    return {};
  }
  state::Response record(const state::RunJob& request) {
    last = "run " + request.name + (request.wait ? " wait" : "") +
           (request.respect_concurrency == true ? " respect" : "");
    state::StartedRun run;
    run.group = 1'700'000'000'000'000'009;
    run.job.name = request.name;
    return run;
  }
  state::Response record(const state::CancelRuns& cancel) {
    last = "cancel " + cancel.name + " " + std::to_string(cancel.group) + " " + cancel.node + " " +
           write.by;
    return 3U;
  }
  state::Response record(const state::Write& submitted) {
    last = describe(submitted);
    return std::string("outcome");
  }
  static std::string describe(const state::Write& submitted) {
    if (submitted.kind == state::Kind::SetPause) {
      store::SetPauseCommand pause;
      pause.ParseFromString(submitted.payload);
      return pause.paused() ? "pause" : "resume";
    }
    store::SetCalendarCommand calendar;  // DeleteCalendarCommand has the same first field.
    calendar.ParseFromString(submitted.payload);
    const bool is_set = submitted.kind == state::Kind::SetCalendar;
    return "calendar " + calendar.name() + " " +
           (is_set ? std::to_string(calendar.calendar().days_size()) : "deleted") + " " +
           submitted.options.by;
  }
  state::Response record(const state::RestoreSnapshot& restore) {
    const state::RestoreStep& step = restore.step;
    last = "restore " + std::to_string(static_cast<int>(step.kind)) + " " +
           std::to_string(step.id) + " " + std::to_string(step.page) + " " + step.rows;
    return {};
  }
  bool is_leader() const override { return leads; }
  std::string leader_name() const override { return "s1"; }

  void answer(const std::string& what, const state::OnDone& done) {
    last = what;
    if (error) return done(fail(*error));
    done({});
  }

  std::string last;
  bool leads = true;
  state::WriteOptions write;  // Of the last write.
  std::optional<Error> error;
  bool hold = false;
  std::vector<state::OnRun> held;
};

class FakeServices final : public NodeService, public ServerService {
 public:
  void run(RunRequest request, std::shared_ptr<RunStream> stream) override {
    on_run(std::move(request), std::move(stream));
  }
  void leave(bool force, OnDone done) override { local.answer(with("leave", force), done); }
  Result<bool> stop_run(const StopOrder& order) override {
    const auto& [node_name, run, why, journal, only_if_unstarted] = order;
    local.last = "stop " + node_name + " " + std::to_string(run.uid) + " " +
                 std::to_string(run.group) + " " + std::to_string(run.attempt) + " " + why + " " +
                 std::to_string(journal);
    return true;
  }
  void read_output(const model::RunKey& run, std::uint64_t offset, std::uint64_t newest_bytes,
                   OnOutput done) override {
    done(model::OutputPart{offset + newest_bytes, "of " + std::to_string(run.uid), true});
  }
  Result<std::vector<model::KnownRun>> list_runs(Instant since) override {
    return std::vector<model::KnownRun>{{{5, -7, 2}, 41, since}, {{6, 7, 1}, 42}};
  }

  void find_unwanted(std::string node_name, std::vector<model::RunKey> runs,
                     OnUnwanted done) override {
    done(std::vector<UnwantedRun>{{runs.back(), "over on " + node_name}});
  }
  state::Control& control(bool is_forwarded) override {
    was_forwarded = is_forwarded;
    return local;
  }
  void find_job(std::string name, state::OnJob done) override {
    const auto found = jobs.find(name);
    if (found == jobs.end()) return done(fail(ErrorCode::NotFound, "job " + name + " not found"));
    done(found->second);
  }
  void take_result(RunResult result, bool is_forwarded, OnResult done) override {
    was_forwarded = is_forwarded;
    last_result = std::move(result);
    if (local.error) return done(fail(*local.error));
    done(RunResultAnswer{"s1", "saved", forwards_results});
  }
  void set_execution(model::Execution execution, OnDone done) override {
    local.answer("execution " + execution.id(), done);
  }
  ActiveRuns active_executions() override { return active; }
  RaftConfiguration raft_configuration() override { return configuration; }
  void remove_peer(std::string id, bool force, bool is_forwarded, OnDone done) override {
    was_forwarded = is_forwarded;
    local.answer(with("remove " + id, force), done);
  }
  void force_leave(std::string name, bool force, bool is_forwarded, OnDone done) override {
    was_forwarded = is_forwarded;
    local.answer(with("force-leave " + name, force), done);
  }
  std::uint64_t applied_index() const override {
    ++answers;
    return 4711;
  }
  void read_index(bool is_forwarded, OnIndex done) override {
    was_forwarded = is_forwarded;
    if (local.error) return done(fail(*local.error));
    done(std::uint64_t{1} << 63);
  }
  void transfer_leadership(std::string name, bool is_forwarded, OnDone done) override {
    was_forwarded = is_forwarded;
    local.answer("transfer " + name, done);
  }
  void adopt(Adoption adoption, OnDone done) override {
    local.answer("adopt " + std::to_string(adoption.cluster_id) + " " +
                     std::to_string(adoption.recovery_epoch) + " " + adoption.leader_name,
                 done);
  }
  Standing standing(const Standing&) override {
    return {"s1", true, ~std::uint64_t{0}, 3, 41, 5, 6};
  }
  void promise(Founding founding, OnDone done) override {
    std::string text = "promise " + founding.candidate;
    for (const std::string& member : founding.members) text += " " + member;
    local.answer(text, done);
  }

  static std::string with(std::string text, bool force) { return text + (force ? " forced" : ""); }

  FakeControl local;
  mutable std::atomic<std::size_t> answers = 0;
  bool was_forwarded = false;
  RunResult last_result;
  bool forwards_results = false;
  std::map<std::string, model::Job> jobs;
  ActiveRuns active;
  RaftConfiguration configuration;
  std::function<void(RunRequest, std::shared_ptr<RunStream>)> on_run;
};

// A server behind a port, and a client. Loops of their own, as in two processes.
class RpcTest : public testing::Test {
 protected:
  explicit RpcTest(bool is_server = true, net::TlsPtr tls = nullptr) {
    far_.run([&] {
      auto server = Server::start(far_.loop(), {services_, is_server ? &services_ : nullptr, "s1"});
      ASSERT_TRUE(server) << server.error().message;
      server_ = std::move(*server);
      auto port =
          net::Port::listen(far_.loop(), {"127.0.0.1", 0, tls},
                            {[this](UniqueFd fd, net::PeerIdentity peer) {
                               if (server_ != nullptr)
                                 server_->accept(std::move(fd), {std::move(peer), Trust::Server});
                             },
                             nullptr});
      ASSERT_TRUE(port) << port.error().message;
      port_ = std::move(*port);
    });
    address_ = "127.0.0.1:" + std::to_string(port_->port());
    start_client({"n2", false, {}});
  }
  ~RpcTest() override {
    near_.run([&] {
      runs_.clear();
      client_.reset();
    });
    far_.run([&] {
      port_.reset();
      server_.reset();
    });
  }
  void start_client(Client::Options options) {
    near_.run([&] { client_ = Client::make(near_.loop(), std::move(options)); });
  }

  // Makes a call and waits for its answer.
  template <class T>
  Result<T> ask(const std::function<void(Client&, std::function<void(Result<T>)>)>& call) {
    Answer<Result<T>> answer;
    near_.run([&] { call(*client_, answer.callback()); });
    return answer.wait();
  }
  Result<void> ask(const std::function<void(Client&, OnDone)>& call) { return ask<void>(call); }

  FakeServices services_;
  LoopThread far_;
  LoopThread near_;
  std::unique_ptr<Server> server_;
  std::unique_ptr<net::Port> port_;
  std::unique_ptr<Client> client_;
  std::vector<std::unique_ptr<RemoteRun>> runs_;
  std::string address_;
};

}  // namespace dkron::rpc::test
