#include "coordination/rpc/client/channels.h"

#include <grpcpp/grpcpp.h>

#include "coordination/rpc/client/channel_credentials.h"
#include "lib/base/clock.h"
#include "lib/net/dead_peer.h"

namespace dkron::rpc {
namespace {

constexpr int kPingPauseOfOursMs = 30'000;
constexpr int kPingLimitMs = 20'000;
constexpr int kFirstBackOffMs = 200;
constexpr int kLastBackOffMs = 2'000;
constexpr int kMessageLimitBytes = 4 * 1024 * 1024;

std::string uri_of(const std::string& address) {
  return "dns:///" + address;
}

int to_ms(Duration d) {
  return static_cast<int>(std::chrono::duration_cast<milliseconds>(d).count());
}

}  // namespace

Channels::Channels(TaskLoop& loop, Client::Options::Tls tls)
    : tls_(std::move(tls)), sweep_timer_(loop.make_timer()) {
  sweep_timer_->start(kSweepPause, [this] { sweep(); });
}

Channels::~Channels() = default;

void Channels::close() {
  peers_.clear();
  sweep_timer_ = nullptr;
}

Result<Channels::Peer*> Channels::find_or_add(const std::string& address) {
  if (!peers_.contains(address) && peers_.size() >= kAddressLimit)
    return fail(ErrorCode::Overloaded, "too many connections to other nodes are open");
  return &peers_[address];
}

Result<Channels::Lease> Channels::lease_to_node(const std::string& address, const std::string& name,
                                                bool is_ours) {
  const auto found = find_or_add(address);
  if (!found) return fail(found.error());
  if (Peer& peer = **found; peer.name != name) {
    peer.name = name;
    peer.channels.at(static_cast<std::size_t>(Target::NamedNode)) = nullptr;
  }
  return lease(address, Target::NamedNode, is_ours);
}

Result<Channels::Lease> Channels::lease(const std::string& address, Target target, bool is_ours) {
  const auto found = find_or_add(address);
  if (!found) return fail(found.error());
  Peer& peer = **found;
  peer.used_at = system_clock().steady();
  if (tls_.trusted.empty()) target = Target::AnyNode;
  std::shared_ptr<grpc::Channel>& channel = peer.channels.at(static_cast<std::size_t>(target));
  if (channel == nullptr) {
    peer.is_ours = peer.is_ours || is_ours;
    channel = connect(address, target, peer);
  }
  return Lease(channel, uri_of(address), peer.users);
}

std::shared_ptr<grpc::Channel> Channels::connect(const std::string& address, Target target,
                                                 const Peer& peer) const {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // What happened to a call is ours to judge: it may have started a job.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, to_ms(Client::kConnectLimit));
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kFirstBackOffMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kLastBackOffMs);
  arguments.SetInt(GRPC_ARG_DNS_ARES_QUERY_TIMEOUT_MS, to_ms(Client::kConnectLimit));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS,
                   peer.is_ours ? kPingPauseOfOursMs : net::kForeignPingIntervalMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kPingLimitMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, peer.is_ours ? 1 : 0);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  arguments.SetMaxReceiveMessageSize(kMessageLimitBytes);
  return grpc::CreateCustomChannel(
      uri_of(address),
      make_channel_credentials(tls_, address, target == Target::Server,
                               target == Target::NamedNode ? peer.name : ""),
      arguments);
}

void Channels::reconnect(const std::string& address) {
  const auto found = peers_.find(address);
  if (found == peers_.end()) return;
  for (std::shared_ptr<grpc::Channel>& channel : found->second.channels) {
    if (channel != nullptr && channel->GetState(false) != GRPC_CHANNEL_READY) channel = nullptr;
  }
}

void Channels::renew(const std::string& address) {
  if (const auto found = peers_.find(address); found != peers_.end()) found->second.channels = {};
}

void Channels::set_tls(Client::Options::Tls tls) {
  tls_ = std::move(tls);
  for (auto& [address, peer] : peers_) peer.channels = {};
}

bool Channels::is_old_family(const std::string& address) const {
  const auto found = peers_.find(address);
  return found != peers_.end() && found->second.old_family_until > system_clock().steady();
}

void Channels::remember_family(const std::string& address, bool is_old) {
  const auto found = peers_.find(address);
  if (found == peers_.end()) return;
  found->second.old_family_until = is_old ? system_clock().steady() + kFamilyMemory : Duration(0);
}

void Channels::remember_ours(const std::string& address) {
  const auto found = peers_.find(address);
  if (found == peers_.end() || found->second.is_ours) return;
  found->second.is_ours = true;
  found->second.channels = {};  // The next call gets one that asks more often.
}

void Channels::sweep() {
  const Duration now = system_clock().steady();
  for (auto it = peers_.begin(); it != peers_.end();) {
    Peer& peer = it->second;
    const bool is_idle = peer.users.use_count() == 1 && now - peer.used_at >= Client::kIdleLimit;
    if (is_idle) peer.channels = {};
    it = is_idle && peer.old_family_until <= now ? peers_.erase(it) : std::next(it);
  }
  sweep_timer_->start(kSweepPause, [this] { sweep(); });
}

}  // namespace dkron::rpc
