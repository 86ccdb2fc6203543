#include "coordination/cluster/joiner.h"

#include <algorithm>
#include <random>
#include <utility>

#include "coordination/cluster/server_tags.h"
#include "extensions/discovery/discovery.h"
#include "lib/base/log.h"
#include "lib/base/text/lists.h"

namespace dkron::cluster {
namespace {

constexpr std::size_t kRejoinAtOnce = 4;
// Nodes that start together do not find each other at the first attempt: the first pauses are
// short, and count for nothing.
constexpr Duration kFirstPause = milliseconds(250);
// For so long the configured addresses are tried alone: this node may belong elsewhere by now.
constexpr Duration kHeadStart = seconds(1);
// Between two looks whether others are there.
constexpr Duration kLeastLook = seconds(1);
constexpr Duration kLongestRejoinPause = seconds(15);
// About ten minutes. Later, who answers at an address of before may well be a stranger.
constexpr int kRejoinRounds = 44;

// "[a b]"
std::string listed(const std::vector<std::string>& texts) {
  return "[" + joined(texts, " ") + "]";
}

}  // namespace

Joiner::Joiner(TaskLoop& loop, net::WorkerPool& workers, gossip::Service& service,
               Membership::JoinOptions options, std::function<void(Error)> on_given_up)
    : loop_(loop),
      workers_(workers),
      service_(service),
      options_(std::move(options)),
      on_given_up_(std::move(on_given_up)),
      retry_timer_(loop.make_timer()),
      rejoin_timer_(loop.make_timer()) {
  // Each node in an order of its own: one that finds a server has found it for all that it knows.
  std::ranges::shuffle(options_.remembered,
                       std::minstd_rand(std::hash<std::string>()(service.serf().local().name)));
}

Joiner::~Joiner() = default;

void Joiner::start() {
  const bool is_configured = !options_.retry.empty() || !options_.once.empty();
  rejoin_later(is_configured ? kHeadStart : Duration(0));
  if (options_.retry.empty()) {
    log::info("agent: joining: " + listed(options_.once) + " replay: true");
    if (!options_.once.empty()) join_once();
    return;
  }
  log::info("agent: Retry join LAN is supported for: " + discovery::provider_names());
  log::info("agent: Joining cluster...", {{"cluster", "LAN"}});
  pause_ = kFirstPause;
  try_to_join();
}

void Joiner::rejoin_later(Duration delay) {
  if (has_rejoined_) return;
  rejoin_timer_->start(delay, [this] {
    has_rejoined_ = true;
    is_alone() ? rejoin(0) : find_missing();
  });
}

// Servers that restart together find each other, but an agent that kept running would stay unknown
// until its next state exchange. One such agent reports all the others.
void Joiner::find_missing() {
  constexpr std::size_t kAskedLimit = 16;
  gossip::Serf& serf = service_.serf();
  if (tag_of(reveal_server(serf.local().tags()), "server") != "true") return;
  std::vector<gossip::Endpoint> missing = options_.remembered;
  for (const gossip::Member& member : serf.members()) std::erase(missing, member.endpoint);
  // If it has met none of them, this node may belong to another cluster by now.
  if (missing.size() == options_.remembered.size()) return;
  missing.resize(std::min(missing.size(), kAskedLimit));
  for (const gossip::Endpoint& endpoint : missing)
    serf.join({endpoint}, true, [](const Result<std::size_t>&) {});
}

// Its failure is no error: the others may be gone, and what is configured is tried besides.
void Joiner::rejoin(std::size_t first) {
  const std::vector<gossip::Endpoint>& all = options_.remembered;
  if (all.empty()) return;
  if (first >= all.size()) return rejoin_again(0);
  const std::size_t last = std::min(all.size(), first + kRejoinAtOnce);
  const auto at = [&all](std::size_t i) { return all.begin() + static_cast<std::ptrdiff_t>(i); };
  service_.serf().join(
      {at(first), at(last)}, true,
      [this, last, alive = token()](const Result<std::size_t>& joined) {
        if (alive.expired()) return;
        if (!joined) return rejoin(last);
        // Agents only. With a pause, or each of a thousand would exchange states with all others.
        if (is_alone()) return rejoin_again(last % options_.remembered.size());
        log::info("agent: Rejoined previously known members", {{"addresses", *joined}});
        find_missing();
      });
}

// Behind a loss of power the machines may be up before their network is.
void Joiner::rejoin_again(std::size_t first) {
  if (++rejoin_rounds_ == 1) log::info("agent: Cannot reach previously known members; retrying");
  if (rejoin_rounds_ == kRejoinRounds)
    return log::warning("agent: Gave up trying to reach previously known members");
  rejoin_pause_ = std::clamp(2 * rejoin_pause_, kLeastLook, kLongestRejoinPause);
  rejoin_timer_->start(rejoin_pause_,
                       [this, first] { is_alone() ? rejoin(first) : find_missing(); });
}

void Joiner::join_once() {
  find(options_.once, [this](const Found& found) {
    for (const std::string& error : found.errors) {
      log::warning("agent: Could not resolve a join address", {{"error", error}});
    }
    if (found.endpoints.empty()) return rejoin_later(Duration(0));
    service_.serf().join(
        found.endpoints, false,
        [this, alive = token(),
         servers = listed(options_.once)](const Result<std::size_t>& joined) {
          if (joined) {
            log::info("agent: joined: " + std::to_string(*joined) + " nodes");
            return;
          }
          log::warning("agent: error joining: " + joined.error().message);
          log::warning("agent: Can not join", {{"error", joined.error()}, {"servers", servers}});
          if (!alive.expired()) rejoin_later(Duration(0));
        });
  });
}

void Joiner::try_to_join() {
  join_configured([this](const Result<std::size_t>& joined) { on_attempt(joined); });
}

void Joiner::join_configured(const OnJoined& done) {
  find(options_.retry, [this, done](Found found) {
    for (const std::string& error : found.errors) {
      log::error("agent: Error Joining", {{"error", error}});
    }
    leave_out_ourselves(found.endpoints);
    if (found.endpoints.empty()) return done(fail(ErrorCode::NotFound, "no servers to join"));
    service_.serf().join(found.endpoints, true,
                         [done, alive = token()](const Result<std::size_t>& joined) {
                           if (!alive.expired()) done(joined);
                         });
  });
}

// Gossip tries to reach those who failed until it forgets them (serf-reconnect-timeout). A node
// that was cut off for longer would stay alone for ever.
void Joiner::stay_joined() {
  retry_timer_->start(std::max(options_.retry_interval, kLeastLook), [this] {
    if (!is_alone()) return stay_joined();
    join_configured([this](const Result<std::size_t>&) {
      if (!is_alone()) {
        log::info("agent: Rejoined the cluster after being isolated");
      }
      stay_joined();
    });
  });
}

// An agent among agents is alone as well: nobody orders anything from it.
bool Joiner::is_alone() const {
  const gossip::Serf& serf = service_.serf();
  if (!serf.memberlist().others_alive()) return true;
  const auto is_server = [](const gossip::Member& member) {
    return tag_of(reveal_server(member.tags()), "server") == "true";
  };
  return !is_server(serf.local()) &&
         std::ranges::none_of(serf.members(), [&](const gossip::Member& member) {
           return member.status == gossip::MemberStatus::Alive && is_server(member);
         });
}

// Reaching ourselves must not end the search while other addresses were given.
void Joiner::leave_out_ourselves(std::vector<gossip::Endpoint>& endpoints) {
  if (endpoints.size() < 2) return;
  const gossip::Endpoint self = service_.serf().local().endpoint;
  std::erase(endpoints, self);
}

void Joiner::on_attempt(const Result<std::size_t>& joined) {
  has_joined_ = joined && !is_alone();
  if (joined) {
    log::info("agent: Join LAN completed. Synced with " + std::to_string(*joined) +
              " initial agents");
    return stay_joined();
  }
  rejoin_later(Duration(0));
  const bool is_early = pause_ < options_.retry_interval;
  if (!is_early && options_.retry_max > 0 && ++attempts_ >= options_.retry_max) {
    log::error("agent: Retry join failed", {{"error", joined.error()}});
    on_given_up_({ErrorCode::Unavailable, "agent: max join LAN retry exhausted, exiting"});
    return;
  }
  log::warning("agent: Join LAN failed: " + joined.error().message + ", retrying in " +
               format_duration(std::min(pause_, options_.retry_interval)));
  retry_timer_->start(std::min(pause_, options_.retry_interval), [this] { try_to_join(); });
  if (is_early) pause_ *= 2;
}

void Joiner::find(const std::vector<std::string>& texts, const OnFound& on_found) {
  const auto alive = token();
  const bool is_posted =
      workers_.try_post([texts, port = options_.default_port, timeout = options_.discovery_timeout,
                         post = loop_.poster(), alive, on_found] {
        post([alive, on_found, found = look_up(texts, port, timeout)] {
          if (!alive.expired()) on_found(found);
        });
      });
  if (is_posted) return;
  loop_.post([alive, on_found] {
    if (!alive.expired()) on_found({{}, {"the node is too busy to resolve addresses"}});
  });
}

Joiner::Found Joiner::look_up(const std::vector<std::string>& texts, std::uint16_t default_port,
                              Duration timeout) {
  Found found;
  for (const std::string& text : texts) {
    const auto addresses = discovery::discover(text, default_port, timeout);
    if (!addresses) {
      found.errors.push_back(addresses.error().message);
      continue;
    }
    std::string list;
    for (const config::HostPort& address : *addresses) {
      const auto ip = gossip::Ip::parse(address.host);
      if (ip) found.endpoints.push_back({*ip, address.port});
      list += (list.empty() ? "" : " ") + config::join_host_port(address.host, address.port);
    }
    if (text.find("provider=") != std::string::npos) {
      log::info("agent: Discovered LAN servers: " + list);
    }
  }
  return found;
}

}  // namespace dkron::cluster
