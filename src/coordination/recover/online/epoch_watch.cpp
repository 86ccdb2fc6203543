#include "coordination/recover/online/epoch_watch.h"

#include <utility>

namespace dkron::recover {

// A server that waits for the others of its peers.json is not part of any cluster.
bool is_superseded(const rpc::Standing& own, const rpc::Standing& other) {
  return own.cluster_id != 0 && other.cluster_id == own.cluster_id && !other.is_waiting &&
         other.latest_epoch() > own.recovery_epoch;
}

EpochWatch::EpochWatch(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void EpochWatch::start(const std::vector<std::string>& known) {
  is_started_ = true;
  for (const std::string& address : known) on_hint(address);
  poll();
}

void EpochWatch::on_hint(const std::string& address) {
  probe(address);
  if (open_.contains(address)) required_.insert(address);
}

void EpochWatch::on_request(const rpc::Standing& asker) {
  const rpc::Standing own = services_.standing();
  // Without the second condition, two fenced servers would call each other back forever.
  if (is_superseded(own, asker) && asker.latest_epoch() > own.latest_epoch())
    on_hint(asker.address);
}

void EpochWatch::poll() {
  timer_->start(kInterval, [this] { poll(); });
  for (const std::string& address : services_.addresses()) probe(address);
}

void EpochWatch::probe(const std::string& address) {
  const rpc::Standing own = services_.standing();
  if (own.cluster_id == 0 || address.empty() || address == own.address) return;
  if (open_.size() >= kOpenProbesLimit || !open_.insert(address).second) return;
  const rpc::LogEnd end{own.last_index, own.log_term};
  services_.client.probe(address, own, kTimeout,
                         [this, address, end](Result<rpc::Standing> response) {
                           open_.erase(address);
                           // The response judged the log as it was when the request was sent.
                           if (response && !end.is_of(services_.standing()))
                             response->resets_asker = false;
                           // It stays required, so that a server that is being fenced never counts
                           // as checked.
                           if (response && is_superseded(services_.standing(), *response))
                             return services_.on_superseded(*response);
                           required_.erase(address);
                           services_.on_response(address, response);
                         });
}

}  // namespace dkron::recover
