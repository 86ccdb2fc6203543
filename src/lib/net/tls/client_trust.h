// What outgoing TLS connections trust. Parsing CA certificates takes tens of milliseconds, so
// connections with the same ones share a store.
//
// When no setting names any, as in Go, SSL_CERT_FILE replaces the system's bundle, and
// SSL_CERT_DIR, a colon-separated list, replaces the system's directory. Every file in a directory
// is read, whatever its name. Changes to those files take effect within a minute, and changes to a
// file that a setting names at once. Free functions; thread-safe.
#pragma once

#include <memory>
#include <string>

#include "lib/net/tls/client_sessions.h"

struct x509_store_st;

namespace dkron::net {

// One version of a set of CA certificates, and the sessions with servers that they have verified.
struct Trust {
  std::shared_ptr<x509_store_st> store;  // Null: nothing is verified.
  ClientSessions sessions{};
};
using TrustPtr = std::shared_ptr<Trust>;

// The certificates as PEM. Empty if neither variable is set.
std::string roots_from_environment();

// With an empty `ca_file`, that of the variables. Null if neither is set, or if the file is not
// valid. It blocks while it parses a file that is new or has changed.
TrustPtr find_trust(const std::string& ca_file);
// That of the variables, or else of the system's bundle. Null if there is neither.
TrustPtr find_default_trust();
TrustPtr trust_in_anybody();

// Appends a text that changes when the file does.
void append_file_version(const std::string& path, std::string* key);

struct ClientTls {
  TrustPtr trust;  // Null: libcurl reads `ca_file`, or else the system's certificates.
  std::string ca_file{};
  std::string session_key{};  // Connections with the same one resume each other's. Empty: none do.
};
// Prepares a libcurl handle (a CURL*). `settings` must live until it has connected.
void set_up_client_tls(void* curl, const ClientTls* settings);

}  // namespace dkron::net
