#include "agent_fleet.h"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "lib/base/clock.h"

namespace dkron::bench {
namespace {

constexpr std::uint16_t kGossipPort = 8946;
constexpr std::uint16_t kRpcPort = 6868;
constexpr std::size_t kAddressesPerNetwork = 250;
constexpr Duration kJoinAgain = seconds(1);

template <class T>
T need(Result<T> result, const char* what) {
  if (result) return std::move(*result);
  std::fprintf(stderr, "bench: %s: %s\n", what, result.error().message.c_str());
  std::exit(1);
}

}  // namespace

AgentFleet::AgentFleet(Options options) : options_(std::move(options)) {
  loop_.post([this] { open(); });
  thread_ = std::thread([this] { loop_.run(); });
}

AgentFleet::~AgentFleet() {
  loop_.post([this] {
    start_timer_.reset();
    agents_.clear();
    port_.reset();
    server_.reset();
    loop_.stop();
  });
  thread_.join();
}

void AgentFleet::open() {
  server_ = need(rpc::Server::start(loop_, {*this, nullptr, "fleet"}), "gRPC");
  net::Port::Handlers handlers;
  handlers.grpc = [this](UniqueFd connection, net::PeerIdentity peer) {
    server_->accept(std::move(connection), {std::move(peer), rpc::Trust::Server});
  };
  port_ = need(net::Port::listen(loop_, {}, std::move(handlers)), "the agents' port");
  start_timer_ = loop_.make_timer();
  next_start_ = system_clock().steady();
  start_next();
}

void AgentFleet::start_next() {
  if (agents_.size() == static_cast<std::size_t>(options_.count)) return;
  const std::size_t number = agents_.size();
  if (system_clock().steady() - next_start_ < kLagLimit) {
    agents_.push_back(std::make_unique<Agent>());
    start(*agents_.back(), number);
  }
  next_start_ = system_clock().steady() + kStartPause;
  start_timer_->start(kStartPause, [this] { start_next(); });
}

void AgentFleet::start(Agent& agent, std::size_t number) {
  const std::string ip = options_.network + std::to_string(100 + number / kAddressesPerNetwork) +
                         "." + std::to_string(1 + number % kAddressesPerNetwork);
  const gossip::Endpoint endpoint{*gossip::Ip::parse(ip), kGossipPort};
  agent.name = "agent" + std::to_string(number);
  agent.server = options_.servers[number % options_.servers.size()];
  gossip::Service::Options gossip;
  gossip.bind = endpoint;
  gossip.serf.name = agent.name;
  gossip.serf.advertise = endpoint;
  gossip.serf.tags = tags(ip, number);
  gossip.serf.coalesce_period = Duration(0);
  // A million pairs of members in one process: they look at each other every 5 s instead of every
  // second, and tell a piece of news half as often. What they do to the servers stays the same but
  // for one ping a second.
  gossip.serf.profile = need(gossip::find_profile("wan"), "the profile");
  gossip.serf.profile.retransmit_mult = 2;
  agent.gossip = need(gossip::Service::start(loop_, system_clock(), std::move(gossip), {}),
                      "an agent's membership");
  agent.client = rpc::Client::make(loop_, {agent.name, false, {}});
  agent.join_timer = loop_.make_timer();
  join(agent);
}

// Those of `dkron agent --tag=fleet=yes`.
gossip::Tags AgentFleet::tags(const std::string& ip, std::size_t number) const {
  const std::string port = std::to_string(port_->port());
  return {{"role", "dkron"},
          {"dc", "dc1"},
          {"region", "global"},
          {"version", "4.1.2"},
          {"fleet", "yes"},
          {"rpc_addr", ip + ":" + port},
          {"port", port},
          {"run_journal", std::to_string(number + 1)},
          {"dkron_cv", std::to_string(state::kMaxClusterVersion)}};
}

void AgentFleet::join(Agent& agent) {
  const gossip::Endpoint server{*gossip::Ip::parse(agent.server), kGossipPort};
  agent.gossip->serf().join({server}, true, [this, &agent](const Result<std::size_t>& joined) {
    if (!joined) agent.join_timer->start(kJoinAgain, [this, &agent] { join(agent); });
  });
}

// A result that is not taken ends the stream without one, and the leader orders the run again.
void AgentFleet::run(rpc::RunRequest request, std::shared_ptr<rpc::RunStream> stream) {
  ++orders_;
  model::Execution execution = std::move(request.execution);
  const std::size_t number = std::strtoul(execution.node_name.c_str() + 5, nullptr, 10);
  if (!request.launch || number >= agents_.size() || agents_[number]->name != execution.node_name) {
    return stream->finish(fail(ErrorCode::InvalidArgument, "no agent of this name"));
  }
  execution.started_at = system_clock().wall();
  stream->send(execution);
  execution.finished_at = system_clock().wall();
  execution.success = true;
  const rpc::OnDone done = [this, stream](const Result<void>& taken) {
    if (taken) ++results_taken_;
    stream->finish({});
  };
  if (stream->try_deliver(execution, done)) return;
  const Agent& agent = *agents_[number];
  agent.client->deliver_result(agent.server + ":" + std::to_string(kRpcPort),
                               {std::move(execution), request.launch->uid},
                               rpc::ignore_response(done));
}

void AgentFleet::leave(bool, rpc::OnDone done) {
  done(fail(ErrorCode::Unsupported, "these agents stay"));
}

}  // namespace dkron::bench
