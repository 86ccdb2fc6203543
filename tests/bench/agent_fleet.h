// AgentFleet: many agents in this process, as a cluster sees them: each a member of its own, with
// the tags and the addresses of a `dkron agent`, and a connection of its own to the server that
// takes its results.
//
// They execute nothing: every order is answered at once with a success, which is then delivered as
// an agent delivers it. All calls arrive at one rpc::Server, since all of 127.0.0.0/8 is this
// machine. Lives on a thread of its own; what is public may be called from any other.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "coordination/gossip/service.h"
#include "coordination/rpc/client/client.h"
#include "coordination/rpc/server/server.h"
#include "lib/net/loop.h"
#include "lib/net/port.h"

namespace dkron::bench {

class AgentFleet final : private rpc::NodeService {
 public:
  struct Options {
    int count = 0;
    std::string network;               // "127.x."; the agents live at 127.x.100.1 and above.
    std::vector<std::string> servers;  // Their IPs, at the usual ports.
  };
  // Starts them one after the other, kStartPause apart, but none while this thread lags behind: the
  // others would take its agents for dead, which no cluster of as many machines would see.
  explicit AgentFleet(Options options);
  ~AgentFleet() override;  // Without a word to the others.

  static constexpr Duration kStartPause = milliseconds(10);
  static constexpr Duration kLagLimit = milliseconds(20);

  std::uint64_t orders() const { return orders_; }
  std::uint64_t results_taken() const { return results_taken_; }

 private:
  struct Agent {
    std::string name;
    std::unique_ptr<gossip::Service> gossip;
    std::unique_ptr<rpc::Client> client;
    std::string server;  // Where its results go.
    std::unique_ptr<Timer> join_timer;
  };

  void open();
  void start_next();
  void start(Agent& agent, std::size_t number);
  void join(Agent& agent);
  gossip::Tags tags(const std::string& ip, std::size_t number) const;
  void run(rpc::RunRequest request, std::shared_ptr<rpc::RunStream> stream) override;
  void leave(bool force, rpc::OnDone done) override;
  // Every run is over at once.
  Result<bool> stop_run(const rpc::StopOrder&) override { return false; }
  void read_output(const model::RunKey&, std::uint64_t, std::uint64_t, OnOutput done) override {
    done(model::OutputPart{});
  }
  Result<std::vector<model::KnownRun>> list_runs(Instant) override {
    return std::vector<model::KnownRun>();
  }

  const Options options_;
  net::Loop loop_;
  std::unique_ptr<rpc::Server> server_;
  std::unique_ptr<net::Port> port_;
  std::unique_ptr<Timer> start_timer_;
  Duration next_start_{0};
  std::vector<std::unique_ptr<Agent>> agents_;
  std::atomic<std::uint64_t> orders_ = 0;
  std::atomic<std::uint64_t> results_taken_ = 0;
  std::thread thread_;
};

}  // namespace dkron::bench
