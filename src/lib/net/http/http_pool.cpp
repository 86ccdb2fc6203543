#include "lib/net/http/http_pool.h"

#include <curl/curl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/base/assert.h"
#include "lib/net/http/http_hop.h"
#include "lib/net/http/http_url.h"

namespace dkron::net {
namespace {

// Expired connections are closed in batches. take() never returns one.
constexpr Duration kPoolSweepInterval = milliseconds(100);

// A certificate that was replaced on disk is used from the next request on.
void append_file_version(const std::string& path, std::string* key) {
  struct stat status {};
  if (path.empty() || ::stat(path.c_str(), &status) != 0) return key->push_back('\0');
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

// libcurl compares the address, the proxy and the TLS options again before it reuses a connection.
std::string pool_key(const FetchOptions& request) {
  std::string key = url_origin(request.url);
  key += request.verify_peer ? " verified " : " unverified ";
  key += request.uses_proxy ? "proxy " : "direct ";
  key += request.unix_socket;
  for (const std::string* file : {&request.ca_file, &request.certificate_file, &request.key_file})
    append_file_version(*file, &key);
  return key;
}

// Anything that arrives on an idle connection means that the server is closing it. libcurl takes
// TLS's close notification for a sign of life.
bool is_closing(int socket) {
  pollfd entry{socket, POLLIN, 0};
  return ::poll(&entry, 1, 0) != 0;
}

}  // namespace

ConnectionPool::Connection::Connection(std::string key, Duration now)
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

std::unique_ptr<ConnectionPool::Connection> ConnectionPool::take(const FetchOptions& request,
                                                                 Duration now) {
  if (needs_own_connection(request)) return nullptr;
  std::string key = pool_key(request);
  while (auto connection = take_idle(key, now)) {
    if (connection->idle_until_ <= now || is_closing(connection->socket_)) continue;
    connection->was_reused_ = connection->socket_ >= 0;
    return connection;
  }
  return std::make_unique<Connection>(std::move(key), now);
}

std::unique_ptr<ConnectionPool::Connection> ConnectionPool::take_idle(const std::string& key,
                                                                      Duration now) {
  const auto found = idle_.find(key);
  if (found == idle_.end()) return nullptr;
  Idle& idle = found->second;
  const auto chosen = idle.back()->reusable_at_ <= now ? std::prev(idle.end()) : idle.begin();
  if ((*chosen)->reusable_at_ > now) return nullptr;
  std::unique_ptr<Connection> connection = std::move(*chosen);
  idle.erase(chosen);
  if (idle.empty()) idle_.erase(found);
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
  Idle& idle = idle_[connection->key_];
  idle.push_back(std::move(connection));
  ++size_;
}

void ConnectionPool::close_expired(Duration now) {
  if (now < next_expiry_) return;
  for (auto entry = idle_.begin(); entry != idle_.end();) {
    Idle& idle = entry->second;
    for (; !idle.empty() && idle.front()->idle_until_ <= now; --size_) idle.pop_front();
    entry = idle.empty() ? idle_.erase(entry) : std::next(entry);
  }
  next_expiry_ = idle_.empty() ? Duration::max() : now + kPoolSweepInterval;
}

void ConnectionPool::shrink_to(std::size_t count) {
  for (; size_ > count; --size_) {
    Idle& idle = idle_.begin()->second;
    idle.pop_front();
    if (idle.empty()) idle_.erase(idle_.begin());
  }
}

}  // namespace dkron::net
