// ClientSessions: the latest TLS session with each server, with which a new connection needs no
// certificate. No early data is ever sent. Thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "lib/base/time.h"

struct ssl_ctx_st;
struct ssl_session_st;

namespace dkron::net {

class ClientSessions {
 public:
  using Session = std::shared_ptr<ssl_session_st>;

  // A server shows its certificate again after this time, or when that has expired.
  static constexpr Duration kVerifiedFor = minutes(10);
  static constexpr std::size_t kLimit = 1'024;

  // The connections of `context` resume the session under `key`, and replace it.
  static void attach(ssl_ctx_st* context, std::shared_ptr<ClientSessions> sessions,
                     std::string key);

  // Both copy the session, because OpenSSL spoils one that it has used. `now` is steady time.
  void save(const std::string& key, const ssl_session_st* session, bool is_resumed, Duration now);
  Session find(const std::string& key, Duration now);
  // After a failed handshake, for which a session may be to blame: the server gets none for
  // kVerifiedFor. Returns whether it has had one since `since`.
  bool suspend(const std::string& key, Duration since, Duration now);

 private:
  struct Entry {
    Session session;    // Null: they are suspended.
    Duration since{0};  // That, or the server's last certificate.
  };

  std::mutex mutex_;
  std::map<std::string, Entry> entries_;
};

}  // namespace dkron::net
