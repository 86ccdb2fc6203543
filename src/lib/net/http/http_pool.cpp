#include "lib/net/http/http_pool.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/base/assert.h"
#include "lib/net/direct/curl_url.h"
#include "lib/net/http/http_hop.h"
#include "lib/net/http/http_url.h"

namespace dkron::net {
namespace {

// Expired connections are closed in batches. take() never returns one.
constexpr Duration kPoolSweepInterval = milliseconds(100);

// A certificate that was replaced on disk is used from the next request on.
void append_file_version(const std::string& path, std::string* key) {
  struct stat status {};
  if (path.empty()) return key->push_back('\0');
  ::stat(path.c_str(), &status);  // A missing file has the version 0.
  fmt::format_to(std::back_inserter(*key), "{}{}{} {} {}.{}", '\0', path, status.st_ino,
                 status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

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
  key += url_origin(request.url);
  key += use == ConnectionPool::Use::Direct ? " direct" : " curl";
  key += request.verify_peer ? " verified " : " unverified ";
  key += request.uses_proxy ? "proxy " : "- ";
  key += request.unix_socket;
  for (const std::string* file : {&request.ca_file, &request.certificate_file, &request.key_file})
    append_file_version(*file, &key);
  return key;
}

}  // namespace

ConnectionPool::Connection::Connection(std::shared_ptr<const std::string> key, Duration now)
    : key_(std::move(key)),
      share_(curl_share_init()),
      easy_(curl_easy_init()),
      retire_at_(now + kLifetime) {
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
  if (host_header_.empty()) host_header_ = host_header_of(key_->substr(0, key_->find(' ')));
  return host_header_;
}

// Anything that arrives on an idle connection means that the server is closing it, except for the
// session tickets that follow a TLS handshake. libcurl's own check takes TLS's close notification
// for a sign of life.
bool ConnectionPool::Connection::is_closing() const {
  pollfd entry{socket_, POLLIN, 0};
  if (::poll(&entry, 1, 0) == 0) return false;
  char byte = 0;
  std::size_t size = 0;
  return !is_early_ || curl_easy_recv(easy_, &byte, 1, &size) != CURLE_AGAIN;
}

std::unique_ptr<ConnectionPool::Connection> ConnectionPool::take(const FetchOptions& request,
                                                                 Duration now, Use use) {
  if (needs_own_connection(request)) return nullptr;
  auto& [key, server] = *servers_.try_emplace(pool_key(request, use)).first;
  if (server.key == nullptr) {
    server.key = std::make_shared<const std::string>(key);
    next_expiry_ = std::min(next_expiry_, now + kIdleTimeout);
  }
  while (auto connection = take_idle(server, now)) {
    if (connection->idle_until_ <= now) continue;
    if (connection->is_closing()) {
      if (connection->is_early_) server.no_early_until = now + kEarlyBackoff;
      continue;
    }
    connection->was_reused_ =
        !std::exchange(connection->is_early_, false) && connection->socket_ >= 0;
    return connection;
  }
  return std::make_unique<Connection>(server.key, now);
}

// Early connections are used in the order in which the server accepts them.
std::unique_ptr<ConnectionPool::Connection> ConnectionPool::take_idle(Server& server,
                                                                      Duration now) {
  Idle& idle = server.early.empty() ? server.idle : server.early;
  if (idle.empty()) return nullptr;
  const bool takes_last = server.early.empty() && idle.back()->reusable_at_ <= now;
  const auto chosen = takes_last ? std::prev(idle.end()) : idle.begin();
  if ((*chosen)->reusable_at_ > now) return nullptr;
  std::unique_ptr<Connection> connection = std::move(*chosen);
  idle.erase(chosen);
  --size_;
  return connection;
}

void ConnectionPool::give_back(std::unique_ptr<Connection> connection, const Headers& response,
                               Duration now) {
  if (connection->share_ == nullptr || now >= connection->retire_at_) return;
  const bool is_trusted = connection->socket_ < 0 || connection->was_reused_ ||
                          is_same_header(find_header(response, "Connection"), "keep-alive");
  connection->reusable_at_ = is_trusted ? now : now + kProbation;
  connection->idle_until_ = now + kIdleTimeout;
  next_expiry_ = std::min(next_expiry_, connection->idle_until_);
  Server& server = servers_.at(*connection->key_);
  server.idle.push_back(std::move(connection));
  ++size_;
}

std::vector<std::unique_ptr<ConnectionPool::Connection>> ConnectionPool::plan_early(
    const FetchOptions& request, std::size_t count, Duration due, Duration now, std::size_t limit) {
  const auto found = servers_.find(pool_key(request, Use::Direct));
  if (found == servers_.end() || due <= now || due + kEarlyGrace > now + kIdleTimeout) return {};
  Server& server = found->second;
  close_idle(server, due, now);
  if (now >= server.expected_until) {
    server.expected = 0;
    server.expected_until = due;
  }
  server.expected += count;
  if (server.served_at_once == 0 || now < server.no_early_until) return {};
  const std::size_t wanted = std::min(server.expected, server.served_at_once - 1);
  std::vector<std::unique_ptr<Connection>> planned;
  while (server.connections() < wanted && planned.size() < limit) {
    planned.push_back(std::make_unique<Connection>(server.key, now));
    planned.back()->is_early_ = true;
    planned.back()->idle_until_ = due + kEarlyGrace;
  }
  return planned;
}

void ConnectionPool::add_early(std::unique_ptr<Connection> connection, Duration now) {
  DK_ASSERT(connection->is_early_);
  Server& server = servers_.at(*connection->key_);
  if (connection->socket_ < 0) {
    if (now < server.no_early_until) return;  // Connections that fail together count once.
    if (now - server.no_early_until > kEarlyBackoff) server.backoff = kFirstEarlyBackoff;
    server.no_early_until = now + server.backoff;
    server.backoff = std::min(server.backoff * 2, kEarlyBackoff);
    return;
  }
  next_expiry_ = std::min(next_expiry_, connection->idle_until_);
  server.early.push_back(std::move(connection));
  ++size_;
}

void ConnectionPool::note_closed(const Connection& connection) {
  servers_.at(*connection.key_).served_at_once = 0;
}

void ConnectionPool::close_expired(Duration now) {
  if (now < next_expiry_) return;
  for (auto entry = servers_.begin(); entry != servers_.end();) {
    Server& server = entry->second;
    close_idle(server, now, now);
    size_ -=
        std::erase_if(server.early, [now](const auto& one) { return one->idle_until_ <= now; });
    const bool is_remembered = server.served_at_once > 1 && servers_.size() <= kRememberedServers;
    entry = server.connections() > 0 || is_remembered ? std::next(entry) : servers_.erase(entry);
  }
  next_expiry_ = size_ == 0 ? Duration::max() : now + kPoolSweepInterval;
}

// Each idle connection has had a response, so those that are still open are served at once.
void ConnectionPool::close_idle(Server& server, Duration until, Duration now) {
  Idle& idle = server.idle;
  if (now >= server.forget_at) server.served_at_once = 0;
  if (idle.empty() || idle.front()->idle_until_ > until) return;
  std::size_t open = 0;
  for (const auto& connection : idle) {
    const Duration idle_for = now + kIdleTimeout - connection->idle_until_;
    if (idle_for < kProbation || open > kEarlyLimitPerServer) break;
    if (connection->socket_ >= 0 && !connection->is_closing()) ++open;
  }
  if (open >= server.served_at_once) {
    server.served_at_once = open;
    server.forget_at = now + kServerMemory;
  }
  for (; !idle.empty() && idle.front()->idle_until_ <= until; --size_) idle.pop_front();
}

void ConnectionPool::shrink_to(std::size_t count) {
  for (auto entry = servers_.begin(); size_ > count; ++entry) {
    for (Idle* idle : {&entry->second.idle, &entry->second.early}) {
      for (; size_ > count && !idle->empty(); --size_) idle->pop_front();
    }
  }
}

}  // namespace dkron::net
