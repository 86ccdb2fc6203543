// A Client for tests: it records each call, and the test decides when and how to respond.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "coordination/rpc/client/client.h"

namespace dkron::rpc::test {

class FakeRecoveryClient final : public RecoveryClient {
 public:
  template <class Done>
  using Calls = std::deque<std::pair<std::string, Done>>;  // By address.

  Calls<Client::OnStanding> probes;
  Calls<std::function<void(Result<std::vector<Standing>>)>> surveys;
  Calls<OnReport> inspections;
  std::deque<std::pair<RecoveryOrder, OnDone>> orders;

  void probe(const std::string& to, const Standing&, Duration, Client::OnStanding done) override {
    probes.emplace_back(to, std::move(done));
  }
  void survey(const std::string& to, Duration,
              std::function<void(Result<std::vector<Standing>>)> done) override {
    surveys.emplace_back(to, std::move(done));
  }
  void inspect(const std::string& to, OnReport done) override {
    inspections.emplace_back(to, std::move(done));
  }
  void recover(const std::string&, const RecoveryOrder& order, OnDone done) override {
    orders.emplace_back(order, std::move(done));
  }
  void list_objects(const std::string&, std::string, OnObjectPage) override {}
  void rejoin(const std::string&, std::string, OnDone) override {}
};

class FakeClient : public Client {
 public:
  struct Run {
    std::string address;
    RunRequest request;
    RunHandlers handlers;
    bool is_open = true;
  };
  using Calls = std::deque<std::pair<std::string, OnDone>>;  // Address, answer.

  std::deque<std::shared_ptr<Run>> runs;
  Calls adoptions;
  Calls promises;
  Adoption last_adoption;
  Calls deletions;
  std::deque<std::pair<std::string, state::OnWritten>> writes;
  std::deque<std::pair<state::RunJob, state::OnRun>> manual_runs;
  std::uint64_t leader_index = 0;  // Told with each answer.
  std::deque<state::OnResponseTo<state::CancelRuns>> cancels;
  std::deque<std::pair<std::string, OnConfiguration>> configurations;
  std::deque<std::pair<std::string, OnStanding>> standings;
  std::deque<std::pair<std::string, OnStopped>> stops;  // Why, answer.
  StopOrder last_stop;
  std::deque<std::pair<std::string, OnRuns>> lists;

  FakeRecoveryClient recovery_calls;

  RecoveryClient& recovery() override { return recovery_calls; }
  void check_health(const std::string&, const std::string&, Duration, OnNodeReport) override {}
  void call_acl(const std::string&, const char*, const google::protobuf::Message&,
                google::protobuf::Message*, OnDone) override {}
  void set_tls(Options::Tls) override {}
  void renew_connections(const std::string&) override {}
  void disconnect(const std::string&) override {}
  void send(const std::string& to, state::Request request, state::OnResponse done) override {
    state::visit_request(std::move(request), std::move(done),
                         [&]<class R>(const R& one, const auto& respond) {
                           if constexpr (std::is_same_v<R, state::Write>)
                             writes.emplace_back(to, respond);
                           if constexpr (std::is_same_v<R, state::DeleteJob>)
                             deletions.emplace_back(to, respond);
                           if constexpr (std::is_same_v<R, state::RunJob>)
                             manual_runs.emplace_back(one, respond);
                           if constexpr (std::is_same_v<R, state::CancelRuns>)
                             cancels.push_back(respond);
                         });
  }
  void deliver_result(const std::string&, RunResult, ServerService::OnResult) override {}
  void active_executions(const std::string&, Duration, OnExecutions) override {}
  void raft_configuration(const std::string& to, OnConfiguration done) override {
    configurations.emplace_back(to, std::move(done));
  }
  void remove_peer(const std::string&, std::string, bool, OnDone) override {}
  void request_leave(const std::string&, std::string, OnDone) override {}
  void force_leave(const std::string&, std::string, bool, OnDone) override {}
  void read_index(const std::string&, ServerService::OnIndex) override {}
  std::uint64_t answered_index() const override { return leader_index; }
  void standing(const std::string& to, const Standing&, OnStanding done) override {
    standings.emplace_back(to, std::move(done));
  }
  void transfer_leadership(const std::string&, std::string, OnDone) override {}
  void leave(const std::string&, bool, OnDone) override {}
  void adopt(const std::string& to, Adoption adoption, OnDone done) override {
    last_adoption = std::move(adoption);
    adoptions.emplace_back(to, std::move(done));
  }
  void promise(const std::string& to, Founding, OnDone done) override {
    promises.emplace_back(to, std::move(done));
  }
  void stop_run(const std::string&, StopOrder order, OnStopped done) override {
    last_stop = order;
    stops.emplace_back(std::move(order.why), std::move(done));
  }
  void read_output(const std::string&, const model::RunKey&, std::uint64_t, std::uint64_t,
                   NodeService::OnOutput) override {}
  void find_unwanted(const std::string&, std::string, std::vector<model::RunKey>,
                     ServerService::OnUnwanted) override {}
  void list_runs(const std::string& to, Instant, OnRuns done) override {
    lists.emplace_back(to, std::move(done));
  }
  std::unique_ptr<RemoteRun> run(const std::string& to, RunRequest request,
                                 RunHandlers handlers) override {
    auto run = std::make_shared<Run>(Run{to, std::move(request), std::move(handlers)});
    runs.push_back(run);
    class Handle final : public RemoteRun {
     public:
      explicit Handle(std::shared_ptr<Run> run) : run_(std::move(run)) {}
      ~Handle() override { run_->is_open = false; }

     private:
      std::shared_ptr<Run> run_;
    };
    return std::make_unique<Handle>(run);
  }
};

}  // namespace dkron::rpc::test
