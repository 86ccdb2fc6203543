// FencingProcess: what every process of the fencing simulation does, whether it is fenced or not.
//
// It is the process and the network of the product's recover::OnlineRecovery. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "coordination/recover/online/online_recovery.h"
#include "coordination/rpc/client/fake_client.h"
#include "fencing_host.h"

namespace dkron::sim {

class FencingProcess : protected rpc::RecoveryClient {
 public:
  FencingProcess(FencingWorld& world, FencingHost& host);

  virtual rpc::Standing standing() const = 0;
  bool is_ending() const { return is_ending_; }

  // The commands `dkron recover --yes` and `dkron recover rejoin`. A refusal changes nothing.
  void recover_cluster();
  void rejoin_cluster();

 protected:
  virtual rpc::Standing on_standing(const rpc::Standing& asker) = 0;
  virtual recover::OnlineRecovery& online() = 0;
  virtual recover::SurveyTargets survey_targets() const { return {}; }
  virtual void halt() {}

  recover::OnlineRecovery::Process recovery_process(const store::Store& store);

  // Runs `handle(process, respond)` at that address. A cut link drops the request or the response.
  template <class T, class Handler>
  void call(const std::string& address, Duration timeout, std::function<void(Result<T>)> done,
            const Handler& handle);

  FencingWorld& world_;
  FencingHost& host_;
  SimLoop loop_;
  SimWorkers workers_;

 private:
  class Client final : public rpc::test::FakeClient {
   public:
    explicit Client(FencingProcess& process) : process_(process) {}
    rpc::RecoveryClient& recovery() override { return process_; }
    // For run reports, which are empty because the simulation has no jobs.
    void send(const std::string& address, state::Request request, state::OnResponse done) override;

   private:
    FencingProcess& process_;
  };

  recover::Inspection inspect_self();
  void on_replaced(const recover::Transition& transition);

  void probe(const std::string& address, const rpc::Standing& own, Duration timeout,
             std::function<void(Result<rpc::Standing>)> done) override;
  void survey(const std::string& address, Duration timeout,
              std::function<void(Result<std::vector<rpc::Standing>>)> done) override;
  void inspect(const std::string& address, rpc::OnReport done) override;
  void recover(const std::string& address, const rpc::RecoveryOrder& order,
               rpc::OnDone done) override;
  // The simulated operator compares no jobs, and sends a rejoin to the fenced server itself.
  void list_objects(const std::string&, std::string, rpc::OnObjectPage) override {
    world_.witness.fail("unexpected ListObjects call");
  }
  void rejoin(const std::string&, std::string, rpc::OnDone) override {
    world_.witness.fail("unexpected Rejoin call");
  }

  Client client_{*this};
  bool is_told_to_rejoin_ = false;
  bool is_ending_ = false;
  std::uint64_t resetting_epoch_ = 0;  // Of the last response that asked this server to reset.
};

template <class T, class Handler>
void FencingProcess::call(const std::string& address, Duration timeout,
                          std::function<void(Result<T>)> done, const Handler& handle) {
  FencingWorld& world = world_;
  const FencingHost& from = host_;
  const FencingHost& to = world.host_at(address);
  const auto pending = std::make_shared<decltype(done)>(std::move(done));
  const auto finish = [pending](const Result<T>& result) {
    if (const auto first = std::exchange(*pending, nullptr)) first(result);
  };
  loop_.post_after(timeout, [finish] { finish(fail(ErrorCode::OutcomeUnknown, "timed out")); });
  const auto respond = [&world, &from, &to, finish,
                        post = loop_.poster()](const Result<T>& result) {
    world.time.after(world.any(world.rpc_delay), [&world, &from, &to, finish, post, result] {
      if (world.network.is_open(to.name(), from.name())) post([=] { finish(result); });
    });
  };
  world.time.after(world.any(world.rpc_delay), [&world, &from, &to, handle, respond] {
    if (!world.network.is_open_both(from.name(), to.name())) return;
    if (to.process() == nullptr) return respond(fail(ErrorCode::Unavailable, "connection refused"));
    handle(*to.process(), respond);
  });
}

}  // namespace dkron::sim
