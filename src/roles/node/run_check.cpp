#include "roles/node/run_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "lib/base/log.h"

namespace dkron::node {

RunCheck::RunCheck(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {
  ask_later();
}

void RunCheck::ask_later() {
  timer_->start(is_settled_ ? kEvery : kEveryAtFirst, [this] {
    ask();
    ask_later();
  });
}

void RunCheck::ask() {
  std::vector<model::RunKey> runs = services_.own.runs().under_way();
  const std::vector<const cluster::Peer*> servers = services_.peers.alive_servers();
  if (runs.empty() || servers.empty()) is_settled_ = runs.empty();
  if (runs.empty() || servers.empty()) return;
  ++turn_;
  const std::size_t parts = (runs.size() + kRunsAtOnce - 1) / kRunsAtOnce;
  const auto begin = runs.begin() + static_cast<std::ptrdiff_t>(turn_ % parts * kRunsAtOnce);
  const auto size = std::min<std::ptrdiff_t>(kRunsAtOnce, runs.end() - begin);
  services_.client.find_unwanted(
      servers[turn_ % servers.size()]->rpc_address, services_.own_name, {begin, begin + size},
      [this](const Result<std::vector<rpc::UnwantedRun>>& unwanted) {
        is_settled_ = unwanted.has_value();
        if (!unwanted) return;  // Another server is asked next.
        for (const auto& [run, why] : *unwanted) {
          log::info("agent: Stopping a run that the cluster considers finished", {{"reason", why}});
          services_.own.stop(run, why);
        }
      });
}

}  // namespace dkron::node
