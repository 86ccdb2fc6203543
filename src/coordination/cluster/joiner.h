// Joiner: finds the addresses to join and joins them, once or again and again (spec cli,
// engine 6.15); those of retry-join also later, whenever this node sees nobody else. The members of
// an earlier life are looked for when nobody is found at the configured addresses soon, until
// somebody is, for ten minutes or so.
//
// Names are looked up on a worker, anew at each attempt. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/membership.h"

namespace dkron::cluster {

class Joiner {
 public:
  Joiner(TaskLoop& loop, net::WorkerPool& workers, gossip::Service& service,
         Membership::JoinOptions options, std::function<void(Error)> on_given_up);
  ~Joiner();
  void start();
  // Whether retry-join has reached another member; nullopt until its first attempt has ended.
  std::optional<bool> has_joined() const { return has_joined_; }

 private:
  // Expires with this: joining goes on for a while when the node leaves.
  std::weak_ptr<char> token() const { return alive_token_; }
  struct Found {
    std::vector<gossip::Endpoint> endpoints;
    std::vector<std::string> errors;
  };
  using OnFound = std::function<void(Found)>;

  void find(const std::vector<std::string>& texts, const OnFound& on_found);
  static Found look_up(const std::vector<std::string>& texts, std::uint16_t default_port,
                       Duration timeout);
  void join_once();
  void rejoin_later(Duration delay);
  void rejoin(std::size_t first);
  void rejoin_again(std::size_t first);
  void find_missing();
  using OnJoined = std::function<void(const Result<std::size_t>&)>;
  void try_to_join();
  void join_configured(const OnJoined& done);
  void stay_joined();
  bool is_alone() const;
  void leave_out_ourselves(std::vector<gossip::Endpoint>& endpoints);
  void on_attempt(const Result<std::size_t>& joined);

  TaskLoop& loop_;
  net::WorkerPool& workers_;
  gossip::Service& service_;
  Membership::JoinOptions options_;
  std::function<void(Error)> on_given_up_;
  std::unique_ptr<Timer> retry_timer_;
  std::unique_ptr<Timer> rejoin_timer_;
  std::optional<bool> has_joined_;
  bool has_rejoined_ = false;  // Or tried to.
  int attempts_ = 0;           // Behind the early ones.
  Duration pause_{0};
  Duration rejoin_pause_{0};
  int rejoin_rounds_ = 0;
  std::shared_ptr<char> alive_token_ = std::make_shared<char>();  // Guards late answers.
};

}  // namespace dkron::cluster
