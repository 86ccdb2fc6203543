// Access tokens for Google's APIs, from a service account's key, a user's refresh token or the
// metadata server of this machine.
//
// Free functions; blocking, thread-safe. Keys and tokens are secrets of the session from then on.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/time.h"
#include "lib/cloud/cloud.h"

namespace dkron::cloud {

struct GoogleAccess {
  std::string token;
  std::string project;  // The one that the key or this machine belongs to.
  Duration lifetime{0};         // Of the token; zero if the server did not say.
  std::string quota_project{};  // The project that pays for a user's requests; may be empty.
};

struct GoogleNeeds {
  std::string_view scope;  // Only a service account's key can choose it.
  bool needs_project = false;
  bool accepts_users = false;  // Credentials of the type authorized_user.
  std::string_view hint;       // Ends the error if there is no file and the metadata server fails.
};

// Uses the first that exists of: the file that the key `credentials_file` or the variable
// GOOGLE_APPLICATION_CREDENTIALS names; with `accepts_users`, the file that
// `gcloud auth application-default login` writes; the metadata server, which GCE_METADATA_HOST
// moves.
Result<GoogleAccess> find_google_access(CloudSession* session, const GoogleNeeds& needs);

// What a service account's file holds.
struct ServiceAccount {
  std::string email;
  std::string key_id;
  std::string private_key;  // PEM
  std::string token_url;
  std::string project;
};

// InvalidArgument for a file of another kind of credentials, Corrupt for what is none.
Result<ServiceAccount> parse_service_account(std::string_view json);

// The signed statement that is exchanged for a token (RFC 7523, RS256), valid for ten minutes.
// InvalidArgument when the key is not readable or no RSA key.
Result<std::string> make_google_assertion(const ServiceAccount& account, std::string_view scope,
                                          Instant now);

}  // namespace dkron::cloud
