#include "lib/net/pool/http_pool.h"

#include <curl/curl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/base/assert.h"
#include "lib/net/direct/curl_url.h"
#include "lib/net/http/http_hop.h"
#include "lib/net/http/http_url.h"
#include "lib/net/tls/client_trust.h"

namespace dkron::net {
namespace {

// Expired connections are closed in batches. take() never returns one.
constexpr Duration kPoolSweepInterval = milliseconds(100);

// With these schemes a server may authenticate the connection, and so every later request on it.
bool needs_own_connection(const FetchOptions& request) {
  const std::string_view credentials = find_header(request.headers, "Authorization");
  const std::string_view scheme = credentials.substr(0, credentials.find(' '));
  return is_same_header(scheme, "Negotiate") || is_same_header(scheme, "NTLM") ||
         !find_header(request.headers, "Connection").empty();
}

// For a direct connection, nothing else keeps requests with other TLS settings off it.
std::string pool_key(const FetchOptions& request, ConnectionPool::Use use) {
  constexpr std::size_t kUsualKeyBytes = 95;
  std::string key;
  key.reserve(kUsualKeyBytes);
  append_url_origin(request.url, &key);
  key += use == ConnectionPool::Use::Direct ? " direct" : " curl";
  key += request.verify_peer ? " verified " : " unverified ";
  key += request.uses_proxy ? "proxy " : "- ";
  key += request.unix_socket;
  // A certificate that was replaced on disk is used from the next request on.
  for (const std::string* file : {&request.ca_file, &request.certificate_file, &request.key_file})
    append_file_version(*file, &key);
  return key;
}

// Its bytes. Empty if the socket is not connected.
std::string peer_address_of(int socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  if (socket < 0 || ::getpeername(socket, reinterpret_cast<sockaddr*>(&address), &size) != 0)
    return "";
  return {reinterpret_cast<const char*>(&address), size};
}

std::string_view origin_in(std::string_view key) {
  return key.substr(0, key.find(' '));
}

}  // namespace

ConnectionPool::Connection::Connection(std::shared_ptr<const std::string> key, Duration now)
    : key_(std::move(key)), share_(curl_share_init()), easy_(curl_easy_init()), opened_at_(now) {
  DK_ASSERT(share_ != nullptr && easy_ != nullptr);
  curl_share_setopt(share_, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT);
  curl_easy_setopt(easy_, CURLOPT_SHARE, share_);
}

ConnectionPool::Connection::~Connection() {
  curl_easy_cleanup(easy_);
  if (share_ != nullptr) curl_share_cleanup(share_);
}

void ConnectionPool::Connection::note_socket() {
  curl_socket_t socket = CURL_SOCKET_BAD;
  curl_easy_getinfo(easy_, CURLINFO_ACTIVESOCKET, &socket);
  socket_ = socket;
}

void ConnectionPool::Connection::disconnect() {
  if (share_ == nullptr) return;
  curl_easy_setopt(easy_, CURLOPT_SHARE, nullptr);
  curl_share_cleanup(std::exchange(share_, nullptr));
}

const std::string& ConnectionPool::Connection::host_header() {
  if (host_header_.empty()) host_header_ = host_header_of(std::string(origin_in(*key_)));
  return host_header_;
}

// Anything that arrives on an idle connection means that the server is closing it. libcurl's own
// check takes TLS's close notification for a sign of life.
bool ConnectionPool::Connection::is_closing() const {
  pollfd entry{socket_, POLLIN, 0};
  return ::poll(&entry, 1, 0) != 0;
}

ConnectionPool::Idle::iterator ConnectionPool::find_reusable(Server& server, Duration now) {
  for (auto one = server.idle.end(); one != server.idle.begin();) {
    const Connection& connection = **--one;
    if (now - connection.idle_since_ >= server.limit.reusable_for()) break;
    if (connection.reusable_at_ <= now && now < server.end_of(connection) + kIdleTimeout)
      return one;
  }
  return server.idle.end();
}

ConnectionPool::Target::Target(const FetchOptions& request, Use wanted)
    : use(wanted), key(needs_own_connection(request) ? std::string() : pool_key(request, wanted)) {}

std::unique_ptr<ConnectionPool::Connection> ConnectionPool::take(const Target& target,
                                                                 Duration now) {
  if (target.key.empty()) return nullptr;
  auto& [key, server] = *servers_.try_emplace(target.key).first;
  if (server.key == nullptr) {
    server.key = std::make_shared<const std::string>(key);
    server.use = target.use;
    next_sweep_ = std::min(next_sweep_, now + kIdleTimeout);
    next_expiry_ = std::min(next_expiry_, next_sweep_);
  }
  server.used_at = now;
  for (Idle::iterator found; (found = find_reusable(server, now)) != server.idle.end();) {
    std::unique_ptr<Connection> connection = std::move(*found);
    server.idle.erase(found);
    --size_;
    if (server.connections() > 1 && server.lease.begin_renewal(now))
      return std::make_unique<Connection>(server.key, now);
    connection->idled_for_ = now - connection->idle_since_;
    connection->was_reused_ = connection->socket_ >= 0;
    if (!connection->is_closing()) {
      server.limit.on_reuse(connection->idled_for_, now);
      return connection;
    }
    note_dropped(*connection, now);
  }
  if (const auto since = std::exchange(server.dropped_since, std::nullopt))
    server.limit.on_miss(now - *since);
  return std::make_unique<Connection>(server.key, now);
}

ConnectionPool::Supply ConnectionPool::supply_for(const Target& target, Duration now) {
  const auto found = servers_.find(target.key);
  if (found == servers_.end()) return Supply::None;
  Server& server = found->second;
  if (find_reusable(server, now) != server.idle.end()) return Supply::Idle;
  return server.connections() >= server.idle.size() + kBusyConnections ? Supply::Busy
                                                                       : Supply::None;
}

void ConnectionPool::give_back(std::unique_ptr<Connection> connection, const Headers& response,
                               Duration now) {
  if (connection->share_ == nullptr) return;
  Server& server = servers_.at(*connection->key_);
  if (!connection->was_reused_ && server.use == Use::Direct) {
    connection->address_ = peer_address_of(connection->socket_);
    server.lease.confirm(connection->address_, connection->opened_at_);
  }
  if (now >= server.end_of(*connection)) return;
  if (!connection->was_reused_) {
    connection->served_ = connection->socket_ >= 0 ? server.served : nullptr;
    server.served_at_once = std::max(server.served_at_once, server.served_now());
    server.limit.on_response(find_header(response, "Keep-Alive"), now);
  }
  const bool is_trusted = connection->socket_ < 0 || connection->was_reused_ ||
                          is_same_header(find_header(response, "Connection"), "keep-alive");
  connection->reusable_at_ = is_trusted ? now : now + kProbation;
  connection->idle_since_ = now;
  connection->idle_until_ = now + kIdleTimeout;
  next_sweep_ = std::min(next_sweep_, connection->idle_until_);
  next_expiry_ = std::min(next_expiry_, next_sweep_);
  server.idle.push_back(std::move(connection));
  ++size_;
  if (waiting_.empty()) return;
  const auto waiting = waiting_.find(origin_in(*server.key));
  if (waiting != waiting_.end()) next_expiry_ = std::min(next_expiry_, waiting->second.ends_at);
}

void ConnectionPool::note_dropped(const Connection& connection, Duration now) {
  if (connection.idled_for_ >= kIdleTimeout)
    servers_.at(*connection.key_).limit.on_found_closed(connection.idled_for_, now);
}

std::ranges::subrange<ConnectionPool::Servers::iterator> ConnectionPool::servers_of(
    const std::string& origin) {
  return {servers_.lower_bound(origin + ' '), servers_.lower_bound(origin + '!')};
}

void ConnectionPool::renew_patience(const std::string& origin, Duration now, Waiting* waiting) {
  std::size_t open = waiting->count, served_at_once = 0;
  for (const auto& [key, server] : servers_of(origin)) {
    open += server.served_now();
    served_at_once = std::max(served_at_once, server.served_at_once);
  }
  const bool is_full = waiting->served_after_room % kFullFor >= kFullAfter;
  const Duration usual = is_full ? Duration(0) : kPatience;
  waiting->patience = open <= served_at_once ? kLongPatience : usual;
  waiting->ends_at = now + waiting->patience;
  if (size_ > 0) next_expiry_ = std::min(next_expiry_, waiting->ends_at);
}

void ConnectionPool::begin_waiting(const std::string& origin, Duration now) {
  Waiting& waiting = waiting_[origin];
  if (waiting.count == 0) waiting.since = now;
  if (++waiting.count == 1 || waiting.patience == kLongPatience) {
    const Duration earlier_end = waiting.count == 1 ? Duration::max() : waiting.ends_at;
    renew_patience(origin, now, &waiting);
    waiting.ends_at = std::min(waiting.ends_at, earlier_end);
  }
}

void ConnectionPool::end_waiting(const std::string& origin, Duration now) {
  const auto found = waiting_.find(origin);
  DK_ASSERT(found != waiting_.end());
  Waiting& waiting = found->second;
  waiting.since = now;
  const bool has_made_room = std::exchange(waiting.has_made_room, false);
  waiting.served_after_room = has_made_room ? waiting.served_after_room + 1 : 0;
  if (--waiting.count > 0) return renew_patience(origin, now, &waiting);
  waiting_.erase(found);
}

void ConnectionPool::make_room(Duration now) {
  for (auto& [origin, waiting] : waiting_) {
    for (auto& [key, server] : servers_of(origin)) {
      if (server.idle.empty()) continue;
      // Those that are kept for long have already left room for one more.
      const Duration long_end = waiting.since + kLongPatience;
      if (now < long_end && now - server.idle.back()->idle_since_ >= kIdleTimeout) {
        next_expiry_ = std::min(next_expiry_, std::max(long_end, waiting.ends_at));
        continue;
      }
      if (now >= waiting.ends_at) {
        server.served_at_once = server.served_now();
        server.idle.pop_back();
        --size_;
        waiting.has_made_room = true;
        waiting.patience = std::clamp<Duration>(waiting.patience * 2, kPatience, kLifetime);
        waiting.ends_at = now + waiting.patience;
      }
      next_expiry_ = std::min(next_expiry_, waiting.ends_at);
    }
  }
}

void ConnectionPool::close_expired(Duration now) {
  if (now < next_expiry_) return;
  if (now >= next_sweep_) {
    next_sweep_ = Duration::max();
    for (auto entry = servers_.begin(); entry != servers_.end();) {
      Server& server = entry->second;
      close_idle(server, now);
      const bool is_remembered =
          now - server.used_at < IdleLimit::kLongest && servers_.size() <= kRememberedServers;
      entry = server.connections() > 0 || is_remembered ? std::next(entry) : servers_.erase(entry);
    }
    next_sweep_ = std::max(next_sweep_, now + kPoolSweepInterval);
  }
  next_expiry_ = next_sweep_;
  make_room(now);
}

void ConnectionPool::close_idle(Server& server, Duration now) {
  const Duration trial = server.limit.try_for(now);
  const Duration usual = server.limit.keep_for(now);
  const std::size_t others = std::max<std::size_t>(server.served_at_once, 1) - 1;
  std::size_t kept = 0;
  size_ -= std::erase_if(server.idle, [&](const std::unique_ptr<Connection>& connection) {
    const Duration idle_for = now - connection->idle_since_;
    if (idle_for >= kIdleTimeout) {
      if (connection->socket_ < 0) return true;
      const Duration keep_for = kept == 0 ? std::max(trial, usual) : usual;
      if (idle_for >= keep_for || kept == others) {
        if (idle_for >= IdleLimit::kShortest) {
          connection->is_closing() ? server.limit.on_found_closed(idle_for, now)
                                   : server.limit.on_found_open(idle_for);
        }
        server.dropped_since =
            std::max(server.dropped_since.value_or(Duration::min()), connection->idle_since_);
        return true;
      }
      ++kept;
      connection->idle_until_ = connection->idle_since_ + keep_for;
    }
    next_sweep_ = std::min(next_sweep_, connection->idle_until_);
    return false;
  });
}

void ConnectionPool::shrink_to(std::size_t count) {
  for (auto entry = servers_.begin(); size_ > count; ++entry) {
    for (Idle& idle = entry->second.idle; size_ > count && !idle.empty(); --size_) idle.pop_front();
  }
}

}  // namespace dkron::net
