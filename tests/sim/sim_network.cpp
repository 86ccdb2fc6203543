#include "sim_network.h"

#include <algorithm>

namespace dkron::sim {

void SimNetwork::cut_both(const std::string& a, const std::string& b) {
  cut(a, b);
  cut(b, a);
}

void SimNetwork::send(const std::string& from, const std::string& to,
                      std::shared_ptr<const Message> message) {
  if (admits && !admits(from, to)) return;
  if (happens(random_, weather_.lost_permille)) return;
  const Link link{from, to};
  deliver_later(link, message);
  if (happens(random_, weather_.twice_permille)) deliver_later(link, message);
}

void SimNetwork::deliver_later(const Link& link, const std::shared_ptr<const Message>& message) {
  Duration at = time_.now() + any_duration(random_, microseconds(50), weather_.delay);
  if (distance) at += distance(link.first, link.second);
  if (weather_.keeps_order) at = std::max(at, newest_[link]);
  newest_[link] = at;
  time_.after(at - time_.now(), [this, link, message] {
    const auto receiver = receivers_.find(link.second);
    if (receiver == receivers_.end() || !is_open(link.first, link.second)) return;
    if (admits && !admits(link.first, link.second)) return;
    ++delivered_;
    receiver->second->receive(message);
  });
}

}  // namespace dkron::sim
