// SimNetwork: which of the simulated machines reach each other, and the messages of libraft between
// them.
//
// A link has a direction. A message takes a while; it may be lost or come twice, and it is lost
// when its link is cut before it arrives. Those of one link keep their order unless the weather
// says otherwise. Machines go by name: servers and nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim_disk.h"
#include "storage/raft/libraft.h"

namespace dkron::sim {

// A message of libraft that owns what it points to.
struct Message {
  std::uint64_t from_id = 0;
  std::string from_address;
  struct raft_message head = {};  // Without pointers.
  std::vector<DiskEntry> entries;
  std::string configuration;
  std::string data;
};

class Receiver {
 public:
  virtual ~Receiver() = default;
  virtual void receive(std::shared_ptr<const Message> message) = 0;
};

struct Weather {
  Duration delay = milliseconds(2);  // The most.
  std::uint64_t lost_permille = 0;
  std::uint64_t twice_permille = 0;
  bool keeps_order = true;
};

class SimNetwork {
 public:
  SimNetwork(SimTime& time, Random& random) : time_(time), random_(random) {}
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  // If set, a message is dropped unless this holds when it is sent and when it arrives.
  std::function<bool(const std::string& from, const std::string& to)> admits;
  // If set, a link is also cut while this holds.
  std::function<bool(const std::string& from, const std::string& to)> is_barred;
  // If set, it is added to the delay of the weather.
  std::function<Duration(const std::string& from, const std::string& to)> distance;

  void attach(const std::string& name, Receiver* receiver) { receivers_[name] = receiver; }
  void detach(const std::string& name) { receivers_.erase(name); }

  void send(const std::string& from, const std::string& to, std::shared_ptr<const Message> message);

  void cut(const std::string& from, const std::string& to) { cut_.emplace(from, to); }
  void cut_both(const std::string& a, const std::string& b);
  void heal() { cut_.clear(); }
  void set_weather(const Weather& weather) { weather_ = weather; }
  bool is_open(const std::string& from, const std::string& to) const {
    return cut_.count({from, to}) == 0 && !(is_barred && is_barred(from, to));
  }
  // A question and its answer get through.
  bool is_open_both(const std::string& a, const std::string& b) const {
    return is_open(a, b) && is_open(b, a);
  }
  std::uint64_t delivered() const { return delivered_; }

 private:
  using Link = std::pair<std::string, std::string>;
  void deliver_later(const Link& link, const std::shared_ptr<const Message>& message);

  SimTime& time_;
  Random& random_;
  Weather weather_;
  std::map<std::string, Receiver*> receivers_;
  std::set<Link> cut_;
  std::map<Link, Duration> newest_;  // When the last message of a link arrives.
  std::uint64_t delivered_ = 0;
};

}  // namespace dkron::sim
