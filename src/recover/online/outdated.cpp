#include "recover/online/outdated.h"

#include "base/log.h"
#include "raft/identity.h"
#include "raft/node.h"

namespace dkron::recover {

bool is_outdated(std::uint64_t epoch, std::uint64_t other) {
  return raft::recovery_count(epoch) < raft::recovery_count(other);
}

std::string made_apart_text(const std::string& member) {
  return "split brain: this server and member \"" + member + "\" were recovered separately. ";
}

Error why_outdated(const std::string& member, std::uint64_t own_epoch, std::uint64_t their_epoch) {
  if (is_outdated(own_epoch, their_epoch)) {
    return {ErrorCode::InvalidArgument,
            "split brain: this server has data from before the recovery of member \"" + member +
                "\". To check for changes that only this server has, run `dkron recover plan DIR "
                "URL` with its data directory and the API address of a running server. Then empty "
                "its data directory and start it again. To keep this server's "
                "data instead, stop the other side permanently and delete raft/outdated in the "
                "data directory"};
  }
  return {ErrorCode::InvalidArgument,
          made_apart_text(member) +
              "This server is stopping so that no job runs twice, and keeps its data. Compare the "
              "two with `dkron recover plan DIR URL`. Then empty this server's data directory, or "
              "stop the other side permanently"};
}

OutdatedCheck::OutdatedCheck(Services services)
    : services_(std::move(services)), again_timer_(services_.loop.make_timer()) {}

void OutdatedCheck::on_hint(const Hint& hint) {
  if (hint.rpc_address.empty() || asked_.size() >= kMaxAsked) return;
  if (!asked_.insert(hint.rpc_address).second) return;
  services_.client.standing(hint.rpc_address, services_.standing(),
                            [this, hint](const Result<rpc::Standing>& answer) {
                              asked_.erase(hint.rpc_address);
                              on_answer(hint, answer);
                            });
}

void OutdatedCheck::on_answer(const Hint& hint, const Result<rpc::Standing>& answer) {
  if (answer && answer->node_name == hint.member && answer->cluster_id == hint.cluster_id &&
      answer->recovery_epoch > hint.own_epoch) {
    if (!may_stay(hint, *answer)) return services_.on_confirmed(hint.reason);
    return ask_again(hint);
  }
  log::warning(
      "agent: Could not verify the member's newer recovery epoch",
      {{"member", hint.member},
       {"address", hint.rpc_address},
       {"reason", answer ? "its response does not match its tags" : answer.error().message}});
}

void OutdatedCheck::ask_again(const Hint& hint) {
  if (to_ask_again_.empty()) {
    again_timer_->start(kAskAgain, [this] {
      for (const Hint& next : std::exchange(to_ask_again_, {})) on_hint(next);
    });
  }
  to_ask_again_.push_back(hint);
}

bool OutdatedCheck::may_stay(const Hint& hint, const rpc::Standing& other) {
  if (!other.has_leader) return true;
  if (!services_.may_lead() || !other.gives_way) return false;
  const Duration now = services_.clock.steady();
  const auto [found, is_new] = met_.try_emplace(other.recovery_epoch, Met{now, now});
  Met& met = found->second;
  if (is_new) {
    log::warning(
        "agent: Split brain: the cluster was recovered without this server; one side will shut "
        "down",
        {{"member", hint.member}, {"address", hint.rpc_address}});
  }
  // It gives way to those that lead, and has to hear of them.
  const bool was_away = now - std::exchange(met.heard_at, now) > kPatience / 2;
  if (was_away || !services_.standing().has_leader) met.since = now;
  return now - met.since < kPatience;
}

}  // namespace dkron::recover
