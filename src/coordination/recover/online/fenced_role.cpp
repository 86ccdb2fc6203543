#include "coordination/recover/online/fenced_role.h"

#include <algorithm>
#include <utility>

#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

Result<std::vector<state::Write>> read_revocations(const store::Reader& reader) {
  std::vector<state::Write> all;
  for (const state::Subject& subject : state::subjects()) {
    if (subject.revocations == nullptr) continue;
    DK_ASSIGN(const auto writes, subject.revocations(reader));
    all.insert(all.end(), writes.begin(), writes.end());
  }
  return all;
}

}  // namespace

FencedRole::FencedRole(const OnlineRecovery::Process& process, Fence fence, rpc::Standing own,
                       std::vector<raft::Server> configuration)
    : process_(process),
      fence_(std::move(fence)),
      own_(std::move(own)),
      configuration_(std::move(configuration)),
      revocations_(read_revocations(process.store.reader())),
      runs_({process.loop, process.workers, process.store,
             [this](state::Write write, state::OnWritten done) {
               process_.client.submit(leader_address_, std::move(write), std::move(done));
             },
             own_.node_name, own_.recovery_epoch, configuration_}),
      watch_({process.loop, process.clock, process.client.recovery(), [this] { return standing(); },
              [this] { return known_addresses(); },
              std::bind_front(&FencedRole::on_later_epoch, this)}),
      online_(process, {[this] { return standing(); },
                        [this] { return SurveyTargets{.other_servers = known_addresses()}; },
                        [] { return std::vector<store::FencedServer>(); }, nullptr,
                        std::bind_front(&FencedRole::prepare_rejoin, this)}) {}

rpc::Standing FencedRole::standing() const {
  rpc::Standing standing = own_;
  standing.log_term = own_.last_term;
  standing.fenced_by = fence_.epoch;
  standing.servers = fence_.servers;
  return standing;
}

// Without gossip, this is how a server that has moved is found.
rpc::Standing FencedRole::on_standing(const rpc::Standing& asker) {
  const bool is_of_cluster = asker.cluster_id == own_.cluster_id && !asker.address.empty();
  if (is_of_cluster && callers_.size() < kSurveyLimit) callers_.insert(asker.address);
  watch_.on_request(asker);
  return standing();
}

std::vector<std::string> FencedRole::known_addresses() const {
  std::vector<std::string> addresses;
  addresses.reserve(fence_.servers.size() + configuration_.size() + callers_.size());
  for (const raft::Server& server : fence_.servers) addresses.push_back(server.address);
  for (const raft::Server& server : configuration_) addresses.push_back(server.address);
  addresses.insert(addresses.end(), callers_.begin(), callers_.end());
  return addresses;
}

void FencedRole::on_later_epoch(rpc::Standing later) {
  // After a failed reset, the next attempt is left to the operator.
  later.resets_asker = later.resets_asker && process_.last_error.empty();
  Transition transition = transition_for(own_, later, fence_.since);
  auto* fence = std::get_if<Fence>(&transition);
  if (fence == nullptr) return static_cast<void>(online_.begin_transition(transition));
  // A server that has just joined follows a leader before it has the Raft configuration.
  const bool is_led =
      later.has_leader && !later.leader_address.empty() && fence->epoch >= fence_.epoch;
  if (is_led) {
    leader_seen_at_ = process_.clock.steady();
    leader_gossip_address_ = later.gossip_address;
    leader_address_ = later.leader_address;
    leader_epoch_ = fence->epoch;
    deliver_revocations();
    runs_.report_to(leader_epoch_);
  }
  const bool has_moved =
      is_led && !std::ranges::equal(fence->servers, fence_.servers, {}, &raft::Server::address,
                                    &raft::Server::address);
  if (fence->epoch <= fence_.epoch && !has_moved) return;
  fence->own_address = fence_.own_address;
  fence_ = std::move(*fence);
  if (auto written = process_.write_fence(fence_); !written)
    log::warning("recovery: Could not update raft/fenced", {{"error", written.error()}});
}

// After a failure, the next response of the cluster starts another attempt.
void FencedRole::deliver_revocations() {
  if (std::exchange(is_delivering_, true)) return;
  send_revocations(0, leader_epoch_, [this](const Result<void>& sent) {
    is_delivering_ = false;
    if (sent || delivery_error_ == sent.error().message) return;
    delivery_error_ = sent.error().message;
    log::warning("recovery: Could not send the token revocations to the cluster; retrying",
                 {{"error", sent.error()}});
  });
}

void FencedRole::send_revocations(std::size_t next, std::uint64_t epoch, const rpc::OnDone& done) {
  if (!revocations_) return done(fail(revocations_.error()));
  if (revocations_->empty() || delivered_epoch_ >= epoch) return done({});
  if (next == revocations_->size()) {
    delivered_epoch_ = epoch;
    log::info("recovery: The cluster has applied the token revocations of this server");
    return done({});
  }
  process_.client.submit(leader_address_, (*revocations_)[next],
                         [this, next, epoch, done](const Result<std::string>& written) {
                           if (!written) return done(fail(written.error()));
                           send_revocations(next + 1, epoch, done);
                         });
}

void FencedRole::prepare_rejoin(const OnRejoinPrepared& done) {
  if (!leader_seen_at_ || process_.clock.steady() - *leader_seen_at_ > kLeaderMemory) {
    return done(fail(ErrorCode::Conflict,
                     own_.node_name +
                         " cannot reach a leader of the recovered cluster, so it may hold the last "
                         "copy of the jobs. Start that cluster or repair the network first. If it "
                         "is permanently lost, run `dkron recover --api-addr` on this server"));
  }
  const auto on_reported = [this, done](const Result<void>& reported) {
    if (reported) return done(Reset{leader_gossip_address_, fence_});
    done(fail(ErrorCode::Conflict,
              own_.node_name +
                  " cannot rejoin until the cluster has its runs: " + reported.error().message));
  };
  send_revocations(0, leader_epoch_, [this, done, on_reported](const Result<void>& sent) {
    if (sent) return runs_.wait_until_reported(leader_epoch_, on_reported);
    done(fail(ErrorCode::Conflict,
              own_.node_name + " cannot rejoin until the cluster has its token revocations: " +
                  sent.error().message));
  });
}

}  // namespace dkron::recover
