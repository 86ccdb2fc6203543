#include "lib/net/tls/client_sessions.h"

#include <openssl/ssl.h>

#include <utility>

#include "lib/base/assert.h"
#include "lib/base/clock.h"

namespace dkron::net {
namespace {

// It belongs to the SSL_CTX, which outlives the request that it was made for.
struct SessionLink {
  std::shared_ptr<ClientSessions> sessions;
  std::string key;
};

int session_link_index() {
  static const int kIndex = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr, [](void*, void* link, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<SessionLink*>(link);
      });
  return kIndex;
}

const SessionLink& session_link_of(const SSL* connection) {
  return *static_cast<SessionLink*>(
      SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), session_link_index()));
}

int on_new_session(SSL* connection, SSL_SESSION* session) noexcept {
  const SessionLink& link = session_link_of(connection);
  link.sessions->save(link.key, session, SSL_session_reused(connection) == 1,
                      system_clock().steady());
  return 0;
}

// libcurl creates the connection, and this is the only call before its first message.
void on_handshake_step(const SSL* connection, int step, int) noexcept {
  if ((step & SSL_CB_HANDSHAKE_START) == 0 || SSL_get_session(connection) != nullptr) return;
  const SessionLink& link = session_link_of(connection);
  if (const auto session = link.sessions->find(link.key, system_clock().steady()))
    SSL_set_session(const_cast<SSL*>(connection), session.get());
}

ClientSessions::Session copy_session(const SSL_SESSION* session) {
  return {SSL_SESSION_dup(session), &SSL_SESSION_free};
}

}  // namespace

void ClientSessions::attach(SSL_CTX* context, std::shared_ptr<ClientSessions> sessions,
                            std::string key) {
  DK_ASSERT(sessions != nullptr && !key.empty());
  auto link = std::make_unique<SessionLink>(SessionLink{std::move(sessions), std::move(key)});
  if (SSL_CTX_set_ex_data(context, session_link_index(), link.get()) != 1) return;
  static_cast<void>(link.release());
  SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);  // libcurl turns off those of TLS 1.2.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
  SSL_CTX_sess_set_new_cb(context, &on_new_session);
  SSL_CTX_set_info_callback(context, &on_handshake_step);
}

void ClientSessions::save(const std::string& key, const SSL_SESSION* session, bool is_resumed,
                          Duration now) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found != entries_.end()) {
    Entry& entry = found->second;
    if (entry.session == nullptr && now - entry.since < kVerifiedFor) return;
    entry = {copy_session(session), is_resumed ? entry.since : now};
    return;
  }
  if (entries_.size() == kLimit)
    std::erase_if(entries_,
                  [now](const auto& one) { return now - one.second.since >= kVerifiedFor; });
  if (!is_resumed && entries_.size() < kLimit) entries_[key] = {copy_session(session), now};
}

ClientSessions::Session ClientSessions::find(const std::string& key, Duration now) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  const auto& [session, since] = found->second;
  if (session == nullptr || now - since >= kVerifiedFor) return nullptr;
  const X509* peer = SSL_SESSION_get0_peer(session.get());
  const bool is_valid = peer != nullptr && X509_cmp_current_time(X509_get0_notAfter(peer)) > 0;
  return is_valid ? copy_session(session.get()) : nullptr;
}

bool ClientSessions::suspend(const std::string& key, Duration since, Duration now) {
  DK_ASSERT(since <= now);
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return false;
  if (found->second.session != nullptr) found->second = {nullptr, now};
  return found->second.since >= since;
}

}  // namespace dkron::net
