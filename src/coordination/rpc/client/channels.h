// Channels: the client's connections, one per address, and what is known of who answers there.
//
// A channel connects by itself when it is used. It is closed when nothing used it for
// Client::kIdleLimit; a call holds a Lease, so that its channel outlives it. Nodes of ours are
// asked more often whether they are there than the original's allow. Main loop.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "coordination/rpc/client/client.h"

namespace grpc {
class Channel;
}

namespace dkron::rpc {

class Channels {
 public:
  static constexpr std::size_t kAddressLimit = 16'384;  // Beyond it: Overloaded.
  // How long it is remembered that an address knows the older services only.
  static constexpr Duration kFamilyMemory = minutes(10);
  static constexpr Duration kSweepPause = minutes(1);

  Channels(TaskLoop& loop, Client::Options::Tls tls);
  ~Channels();
  void close();  // Lets go of everything; what is leased lives on.

  class Lease {
   public:
    Lease(std::shared_ptr<grpc::Channel> channel, std::string target, std::shared_ptr<int> users)
        : channel_(std::move(channel)), target_(std::move(target)), users_(std::move(users)) {}
    const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
    const std::string& target() const { return target_; }  // As gRPC was told.

   private:
    std::shared_ptr<grpc::Channel> channel_;
    std::string target_;
    std::shared_ptr<int> users_;  // Shared by all leases: its use count counts.
  };
  // Whose certificate the channel accepts. With TLS, each has its own connection.
  enum class Target : std::uint8_t { AnyNode, Server, NamedNode };
  // `is_ours`: the caller knows that a node of ours answers there; else the first answer tells.
  Result<Lease> lease(const std::string& address, Target target, bool is_ours = false);
  // For runs, which carry secrets: an agent's certificate must have the name.
  Result<Lease> lease_to_node(const std::string& address, const std::string& name, bool is_ours);

  // Unless it is connected, the next call to this address makes a new connection attempt at once.
  void reconnect(const std::string& address);
  // The same even if it is connected. Running calls keep their connection.
  void renew(const std::string& address);

  void set_tls(Client::Options::Tls tls);
  const Client::Options::Tls& tls() const { return tls_; }

  bool is_old_family(const std::string& address) const;
  void remember_family(const std::string& address, bool is_old);
  void remember_ours(const std::string& address);

 private:
  struct Peer {
    std::array<std::shared_ptr<grpc::Channel>, 3> channels;  // By Target. Null: not in use.
    std::string name;                                        // For Target::NamedNode.
    std::shared_ptr<int> users = std::make_shared<int>(0);
    Duration used_at{0};
    Duration old_family_until{0};
    bool is_ours = false;
  };
  std::shared_ptr<grpc::Channel> connect(const std::string& address, Target target,
                                         const Peer& peer) const;
  Result<Peer*> find_or_add(const std::string& address);
  void sweep();

  Client::Options::Tls tls_;
  std::unordered_map<std::string, Peer> peers_;
  std::unique_ptr<Timer> sweep_timer_;
};

}  // namespace dkron::rpc
