#include "coordination/trust/syncer.h"

#include <algorithm>
#include <set>

#include "extensions/discovery/discovery.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::trust {
namespace {

constexpr Duration kSyncTick = milliseconds(250);
constexpr Duration kSearchInterval = seconds(5);
constexpr Duration kLongestSyncBackoff = seconds(10);
constexpr Duration kLongestSyncInterval = minutes(5);
constexpr std::size_t kSyncAddressesLimit = 16;

// Join addresses name gossip ports. Gossip needs the current key, so the RPC ports are guessed.
std::vector<std::string> guess_addresses(const config::Config& config) {
  std::vector<std::string> addresses;
  for (const std::string& text : config.retry_join) {
    const auto found = discovery::discover(text, JoinToken::kDefaultPort, seconds(2));
    if (!found) continue;
    for (const config::HostPort& one : *found) {
      if (addresses.size() < kSyncAddressesLimit)
        addresses.push_back(
            config::join_host_port(one.host, static_cast<std::uint16_t>(config.rpc_port)));
    }
  }
  return addresses;
}

}  // namespace

Result<JoinToken> read_configured_token(const config::Config& config) {
  const config::ManagedCredentials& settings = config.credentials;
  std::string text = settings.join_token;
  if (!settings.join_token_file.empty()) {
    DK_ASSIGN(text, read_file(settings.join_token_file, JoinToken::kLimitBytes));
  }
  if (go::trim_space(text).empty()) return fail(ErrorCode::NotFound, "the join token is empty");
  DK_ASSIGN(JoinToken token, parse_join_token(std::move(text)));
  if (config.is_witness) DK_TRY(token.restrict_to_witness());
  return token;
}

std::vector<std::string> unbound_tags(const config::Config& config,
                                      const store::NodeIdentity& identity) {
  std::vector<std::string> names;
  for (const auto& [name, value] : config.tags) {
    const auto bound = identity.tags().find(name);
    if (bound == identity.tags().end() ? !identity.is_server() : bound->second != value)
      names.push_back(name);
  }
  return names;
}

struct Syncer::Round {
  ViewPtr view;
  config::Config config;
  bool wants_tags;
  bool has_joined = false;
  bool searches = false;
  store::EnrollRequest request{};
  std::vector<std::string> live{};  // Addresses.
  std::vector<std::string> due{};   // Those of them that a server syncs with in any case.
  std::map<std::string, std::string> announced{};  // The digests in gossip, by server.
  std::vector<store::EnrollResponse> responses{};
  std::string error{};
  std::string refusal{};
};

Syncer::Syncer(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {
  timer_->start(Duration(0), [this] { tick(); });
}

bool Syncer::has_confirmed(const std::string& server) const {
  const auto found = confirmed_.find(server);
  return found != confirmed_.end() && found->second.digest == services_.keeper.view()->digest;
}

// An agent that starts with a token and other tags joins again. Servers may learn a pre-shared
// token late.
bool Syncer::wants_tags() const {
  const config::Config& config = services_.config;
  const auto& bound = services_.keeper.view()->state.identity().tags();
  const bool has_token =
      !config.credentials.join_token.empty() || !config.credentials.join_token_file.empty();
  return has_token && !config.server && system_clock().steady() < may_change_tags_until_ &&
         !config.tags.empty() &&
         config.tags != std::map<std::string, std::string>(bound.begin(), bound.end());
}

// The missing servers may have recovered the cluster and rotated its keys. They can fence this one
// only once it has those keys.
bool Syncer::is_search_due(const std::vector<const cluster::Peer*>& servers) const {
  const View& view = *services_.keeper.view();
  if (!view.holds_keys() || system_clock().steady() - searched_at_ < kSearchInterval) return false;
  return std::ranges::any_of(view.state.servers(), [&](const store::ServerAddress& known) {
    return known.key() != view.fingerprint &&
           !std::ranges::contains(servers, known.rpc(), &cluster::Peer::rpc_address);
  });
}

bool Syncer::is_in_sync(const cluster::Peer* server) const {
  const View& view = *services_.keeper.view();
  const std::string announced = cluster::tag_of(server->tags, cluster::kKeysTag);
  if (!view.holds_keys()) return announced == view.digest;
  // Gossip shows the previous digest for a moment after the server has confirmed the new one.
  return has_confirmed(server->name) &&
         (announced == view.digest || announced == confirmed_.at(server->name).announced);
}

bool Syncer::is_urgent(const std::vector<const cluster::Peer*>& servers) const {
  const View& view = *services_.keeper.view();
  if (!is_registered_ || servers.empty() || !error_.empty() || wants_tags()) return true;
  if (!view.holds_keys() && has_renewal_time_come(view.certificate, system_clock().wall()))
    return true;
  return !std::ranges::all_of(servers, std::bind_front(&Syncer::is_in_sync, this));
}

void Syncer::tick() {
  const View& view = *services_.keeper.view();
  std::vector<const cluster::Peer*> servers;
  std::string situation = view.digest;
  std::set<std::string> digests{view.digest};
  for (const cluster::Peer* server : services_.peers.alive_servers()) {
    const std::string digest = cluster::tag_of(server->tags, cluster::kKeysTag);
    if (digest.empty() || server->is_witness || server->name == services_.config.node_name)
      continue;
    servers.push_back(server);
    situation.append(server->name).append(server->cluster_id).append(server->recovery_epoch);
    digests.insert(digest);
  }
  const bool has_changed = std::exchange(situation_, situation) != situation ||
                           !std::ranges::includes(digests_, digests);
  digests_ = std::move(digests);
  const bool is_needed = is_urgent(servers);
  if (has_changed || !is_needed) backoff_ = Duration(0);
  const Duration wait = is_needed ? backoff_ : std::min(view.lifetime() / 2, kLongestSyncInterval);
  const bool is_due = system_clock().steady() - synced_at_ >= wait;
  if (has_changed || is_search_due(servers) || is_due)
    return start_round(std::move(servers),
                       !is_registered_ || (is_due && !has_changed && !is_needed));
  timer_->start(kSyncTick, [this] { tick(); });
}

void Syncer::start_round(std::vector<const cluster::Peer*> servers, bool is_with_all) {
  const auto round =
      std::make_shared<Round>(Round{services_.keeper.view(), services_.config, wants_tags()});
  const View& view = *round->view;
  round->request = make_sync_request(view);
  if (view.holds_keys()) *round->request.mutable_address() = services_.own_address();
  std::ranges::shuffle(servers, std::mt19937_64(system_random().next()));
  std::ranges::stable_partition(servers, std::not_fn(std::bind_front(&Syncer::is_in_sync, this)));
  if (is_search_due(servers)) {
    searched_at_ = system_clock().steady();
    round->searches = true;
  }
  servers.resize(std::min(servers.size(), kSyncAddressesLimit));
  for (const cluster::Peer* server : servers) {
    round->live.push_back(server->rpc_address);
    round->announced[server->name] = cluster::tag_of(server->tags, cluster::kKeysTag);
    if (is_with_all || !is_in_sync(server)) round->due.push_back(server->rpc_address);
  }
  const auto take = [round](Credentials* own) {
    // `dkron join` may have given the node another key meanwhile.
    if (own->fingerprint != round->view->fingerprint) return Result<void>();
    for (const auto& response : round->responses) take_response(response, own);
    return Result<void>();
  };
  calls_.try_post([this, round, take, post = services_.loop.poster()] {
    run(round.get());
    post([this, round, take] {
      services_.keeper.update(
          take, [this, round](const Result<void>& stored) { finish(*round, stored); });
    });
  });
}

// Every node needs one response. Handshakes share the main loop with Raft's TLS, so a server calls
// no more servers than it must.
void Syncer::run(Round* round) const {
  const View& view = *round->view;
  std::set<std::string> tried{round->request.address().rpc()};
  const auto call = [&](std::vector<std::string> addresses) {
    if (is_canceled_ || !round->responses.empty()) return;
    std::erase_if(addresses,
                  [&tried](const std::string& one) { return !tried.insert(one).second; });
    for (auto& response :
         call_servers(addresses, view, round->request, [this] { return is_canceled_.load(); })) {
      if (!response) {
        if (round->error.empty()) round->error = response.error().message;
      } else if (response->refusal() == store::EnrollResponse::REFUSED) {
        round->refusal = response->reason();
      } else if (response->server_name() != round->config.node_name) {
        round->responses.push_back(std::move(*response));
      }
    }
  };
  std::vector<std::string> known;
  for (const store::ServerAddress& server : view.state.servers()) {
    if (!std::ranges::contains(round->live, server.rpc())) known.push_back(server.rpc());
  }
  if (round->searches) round->due.insert(round->due.end(), known.begin(), known.end());
  if (view.holds_keys()) call(round->due);
  for (const std::string& address : round->live) call({address});
  call(known);
  if (round->responses.empty() && round->live.empty() && !is_canceled_)
    call(guess_addresses(round->config));
  const bool is_refused = round->responses.empty() && !round->refusal.empty();
  if (!is_refused && !round->wants_tags) return;
  const auto token = read_configured_token(round->config);
  if (!token || !join(services_.keeper.store(), *token, round->config.node_name, &is_canceled_))
    return;
  round->responses.clear();  // They are older than the join.
  round->has_joined = true;
}

void Syncer::finish(const Round& round, const Result<void>& stored) {
  if (round.has_joined) may_change_tags_until_ = Duration(0);
  const bool has_synced = stored && !round.responses.empty();
  const std::string error = has_synced ? "" : round.refusal.empty() ? round.error : round.refusal;
  if (std::exchange(error_, error) != error && !error.empty())
    log::warning("credentials: Could not sync with a server", {{"error", error}});
  is_registered_ = has_synced && round.responses.front().is_registered();
  for (const store::EnrollResponse& response : round.responses) {
    if (response.servers().empty()) continue;
    const auto announced = round.announced.find(response.server_name());
    confirmed_[response.server_name()] = {
        digest_of(response.keys()), announced == round.announced.end() ? "" : announced->second};
    if (!services_.peers.is_alive(response.server_name()))
      services_.on_found(response.servers(0).gossip());
  }
  synced_at_ = system_clock().steady();
  backoff_ = std::min({2 * backoff_ + kSyncTick, round.view->lifetime() / 10, kLongestSyncBackoff});
  timer_->start(kSyncTick, [this] { tick(); });
}

}  // namespace dkron::trust
